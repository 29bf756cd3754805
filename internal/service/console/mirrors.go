package console

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (t *routeTable) mirrors() {
	t.tag = "mirrors"
	t.get("/clusters/{cluster}/mirrors", "listMirrors", "List the mirrors, with their progress, lag and readiness for promotion.",
		noInput((*call).mirrors))
}

func (c *call) mirrors() (v view.Mirrors, _ error) {
	m, err := c.k.Metadata(c)
	if err != nil {
		return v, err
	}

	status, _, err := callAnyBroker[adminapi.MirrorStatus](c, c.k, m, adminapi.MirrorStatusOperation)
	if f, ok := errors.AsType[*failure.Error](err); ok && f.Status == http.StatusNotImplemented {
		return view.Mirrors{Unsupported: true}, nil
	} else if err != nil {
		return v, err
	}

	for _, mirror := range status.Mirrors {
		v.Mirrors = append(v.Mirrors, c.k.mirrorView(&mirror))
	}
	return v, nil
}

func (k *cluster) mirrorView(m *adminapi.Mirror) view.Mirror {
	v := view.Mirror{Name: m.Name, SourceClusterID: m.SourceClusterID, State: m.State, Error: m.Error, Lag: mirrorLagView(m.MirrorLag),
		OffsetAgeSeconds: m.OffsetAgeSeconds, PromoteCommand: k.BrolgaCommand("mirror", "promote", m.Name).String()}
	if m.Unreachable {
		v.Error = cmp.Or(m.Error, "the source is unreachable")
	}
	if m.Settings.Throttle != nil {
		v.Throttle = jsontype.Int64(*m.Settings.Throttle)
	}

	for _, issue := range slices.Concat(m.Conflicts, m.SkippedGroups) {
		v.Remarks = append(v.Remarks, "Not copied: "+issue.String())
	}
	for _, issue := range m.Warnings {
		v.Remarks = append(v.Remarks, "Warning: "+issue.String())
	}
	for _, issue := range m.OffsetObstacles {
		v.Remarks = append(v.Remarks, "Group offsets are delayed: "+issue.String())
	}

	for _, t := range m.Topics {
		v.Topics = append(v.Topics, mirrorTopicView(&t))
	}
	return v
}

func mirrorLagView(lag adminapi.MirrorLag) view.MirrorLag {
	return view.MirrorLag{Records: (*jsontype.Int64)(lag.LagRecords), Seconds: lag.LagSeconds}
}

func mirrorTopicView(t *adminapi.MirrorTopic) view.MirrorTopic {
	v := view.MirrorTopic{Name: t.Topic, State: t.State, Lag: mirrorLagView(t.MirrorLag)}

	caughtUp := t.LagRecords != nil && *t.LagRecords == 0
	if caughtUp {
		v.Percent = new(100.0)
	} else if t.LagRecords != nil && t.CopiedRecords != nil {
		v.Percent = new(100 * float64(*t.CopiedRecords) / float64(max(1, *t.CopiedRecords+*t.LagRecords)))
	}

	for _, o := range t.Obstacles {
		o.Topic = "" // the row already names it
		v.Problems = append(v.Problems, o.String())
	}
	for _, text := range []string{t.Cause, t.Error, t.Unverified} {
		// This skips the empty texts too.
		if !strings.Contains(strings.Join(v.Problems, "\n"), text) {
			v.Problems = append(v.Problems, text)
		}
	}
	if t.SourceGrowth != nil && *t.SourceGrowth > 0 {
		v.Problems = append(v.Problems, fmt.Sprintf("the source's end offsets have grown by %d since the promotion", *t.SourceGrowth))
	}

	v.Ready = t.State == adminapi.MirrorMirroring && caughtUp && len(v.Problems) == 0
	return v
}
