package console

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func TestMirrorsOfApacheKafka(t *testing.T) {
	t.Parallel()
	if v := get[view.Mirrors](newTestEnv(t), "GET", "mirrors", nil); !v.Unsupported {
		t.Errorf("%+v", v)
	}
}

// The filter may be one that excludes topics, so nothing need be missing.
func TestMirrorWarningIsNotShownAsUncopied(t *testing.T) {
	k := newTestEnv(t).s.clusters.find("fake")
	v := k.mirrorView(&adminapi.Mirror{Warnings: []adminapi.MirrorIssue{{Topic: "_.*", Reason: "it matches nothing"}}})
	if len(v.Remarks) != 1 || v.Remarks[0] != "Warning: topic _.*: it matches nothing" {
		t.Errorf("%q", v.Remarks)
	}
}

func TestMirrorTopicWithUnknownLagIsNotReady(t *testing.T) {
	topic := adminapi.MirrorTopic{State: adminapi.MirrorMirroring, CopiedRecords: new(int64(5))}
	unknown := mirrorTopicView(&topic)
	if unknown.Ready {
		t.Error("a topic with unknown lag is ready")
	}
	if unknown.Percent != nil {
		t.Errorf("progress is %v percent, want unknown", *unknown.Percent)
	}
	if unknown.Lag.Records != nil {
		t.Errorf("lag is %v records, want unknown", *unknown.Lag.Records)
	}
	topic.LagRecords = new(int64(15))
	if v := mirrorTopicView(&topic); v.Ready || *v.Percent != 25 {
		t.Errorf("%+v", v)
	}
}
