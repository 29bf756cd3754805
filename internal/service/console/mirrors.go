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
	m, err := c.cluster.Metadata(c)
	if err != nil {
		return v, err
	}

	status, _, err := callAnyBroker[adminapi.MirrorStatus](c, c.cluster, m, adminapi.MirrorStatusOperation)
	if f, ok := errors.AsType[*failure.Error](err); ok && f.Status == http.StatusNotImplemented {
		return view.Mirrors{Unsupported: true}, nil
	} else if err != nil {
		return v, err
	}

	for _, mirror := range status.Mirrors {
		v.Mirrors = append(v.Mirrors, c.cluster.mirrorView(&mirror))
	}
	return v, nil
}

func (k *cluster) mirrorView(mirror *adminapi.Mirror) view.Mirror {
	result := view.Mirror{Name: mirror.Name, SourceClusterID: mirror.SourceClusterID, State: mirror.State,
		Error: mirror.Error, Lag: mirrorLagView(mirror.MirrorLag),
		OffsetAgeSeconds: mirror.OffsetAgeSeconds, PromoteCommand: k.BrolgaCommand("mirror", "promote", mirror.Name).String()}
	if mirror.Unreachable {
		result.Error = cmp.Or(mirror.Error, "the source is unreachable")
	}
	if mirror.Settings.Throttle != nil {
		result.Throttle = jsontype.Int64(*mirror.Settings.Throttle)
	}

	for _, issue := range slices.Concat(mirror.Conflicts, mirror.SkippedGroups) {
		result.Remarks = append(result.Remarks, "Not copied: "+issue.String())
	}
	for _, issue := range mirror.Warnings {
		result.Remarks = append(result.Remarks, "Warning: "+issue.String())
	}
	for _, issue := range mirror.OffsetObstacles {
		result.Remarks = append(result.Remarks, "Group offsets are delayed: "+issue.String())
	}

	for _, t := range mirror.Topics {
		result.Topics = append(result.Topics, mirrorTopicView(&t))
	}
	return result
}

func mirrorLagView(lag adminapi.MirrorLag) view.MirrorLag {
	return view.MirrorLag{Records: (*jsontype.Int64)(lag.LagRecords), Seconds: lag.LagSeconds}
}

func mirrorTopicView(topic *adminapi.MirrorTopic) view.MirrorTopic {
	result := view.MirrorTopic{Name: topic.Topic, State: topic.State, Lag: mirrorLagView(topic.MirrorLag)}

	caughtUp := topic.LagRecords != nil && *topic.LagRecords == 0
	if caughtUp {
		result.Percent = new(100.0)
	} else if topic.LagRecords != nil && topic.CopiedRecords != nil {
		result.Percent = new(100 * float64(*topic.CopiedRecords) / float64(max(1, *topic.CopiedRecords+*topic.LagRecords)))
	}

	for _, o := range topic.Obstacles {
		o.Topic = "" // the row already names it
		result.Problems = append(result.Problems, o.String())
	}
	for _, text := range []string{topic.Cause, topic.Error, topic.Unverified} {
		// This skips the empty texts too.
		if !strings.Contains(strings.Join(result.Problems, "\n"), text) {
			result.Problems = append(result.Problems, text)
		}
	}
	if topic.SourceGrowth != nil && *topic.SourceGrowth > 0 {
		result.Problems = append(result.Problems,
			fmt.Sprintf("the source's end offsets have grown by %d since the promotion", *topic.SourceGrowth))
	}

	result.Ready = topic.State == adminapi.MirrorMirroring && caughtUp && len(result.Problems) == 0
	return result
}
