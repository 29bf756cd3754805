package adminapi

import (
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/health"
)

func TestMirrorProblems(t *testing.T) {
	now := time.Unix(1e9, 0)
	for name, c := range map[string]struct {
		want   health.Name
		change func(*Mirror, *MirrorTopic)
	}{
		"healthy":           {"", func(*Mirror, *MirrorTopic) {}},
		"initial copy":      {"", func(_ *Mirror, t *MirrorTopic) { t.Incomplete, t.LagSeconds = true, new(999.0) }},
		"source shut down":  {"", func(m *Mirror, t *MirrorTopic) { m.Unreachable, t.State = true, MirrorStopped }},
		"failed over":       {"", func(_ *Mirror, t *MirrorTopic) { t.State, t.Cause = MirrorStopped, "diverged" }},
		"failed and paused": {health.MirrorFailed, func(_ *Mirror, t *MirrorTopic) { t.State, t.Cause = MirrorPaused, "diverged" }},
		"unreachable":       {health.MirrorStalled, func(m *Mirror, t *MirrorTopic) { m.Unreachable, t.Error = true, "timeout" }},
		"denied":            {health.MirrorStalled, func(_ *Mirror, t *MirrorTopic) { t.Error = "not authorized" }},
		"stuck":             {health.MirrorStalled, func(_ *Mirror, t *MirrorTopic) { t.State = MirrorStopping }},
		"conflict":          {health.MirrorIncomplete, func(m *Mirror, _ *MirrorTopic) { m.Conflicts = []MirrorIssue{{Topic: "u"}} }},
		"unverified":        {health.MirrorIncomplete, func(_ *Mirror, t *MirrorTopic) { t.Unverified = "a gap" }},
		"lag":               {health.MirrorLagging, func(_ *Mirror, t *MirrorTopic) { t.LagSeconds = new(999.0) }},
		"tombstones":        {health.MirrorLagging, func(_ *Mirror, t *MirrorTopic) { t.TombstoneAgeSeconds = new(51.0) }},
		"old offsets":       {health.MirrorOffsetsStale, func(m *Mirror, _ *MirrorTopic) { m.OffsetAgeSeconds = new(999.0) }},
		"no offsets":        {health.MirrorOffsetsStale, func(m *Mirror, _ *MirrorTopic) { m.OffsetAgeSeconds = nil }},
		"forgotten producer": {health.MirrorSourceWritten, func(_ *Mirror, t *MirrorTopic) {
			t.State, t.SourceGrowth = MirrorStopped, new(int64(1))
		}},
	} {
		m := Mirror{Name: "old", State: MirrorMirroring, Settings: MirrorSettings{Groups: []string{".*"}}, OffsetAgeSeconds: new(5.0),
			Topics: []MirrorTopic{{Topic: "t", State: MirrorMirroring, TombstoneAgeSeconds: new(49.0), TombstoneLimitSeconds: new(100.0)}}}
		c.change(&m, &m.Topics[0])
		var got health.Name
		for _, p := range (&MirrorStatus{Mirrors: []Mirror{m}}).Observe(now) {
			got += p.Name
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
