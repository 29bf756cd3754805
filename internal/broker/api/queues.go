package api

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// queueStatus implements adminapi.QueueStatusOperation. A queue that this broker does not lead, or that the caller may not describe, has a
// nil status.
func (a *API) queueStatus(c *Call, query adminapi.QueueQuery) (adminapi.QueueStatuses, error) {
	if len(query.Queues) > adminapi.MaxQueues {
		return adminapi.QueueStatuses{}, wire.Errorf(wire.InvalidRequest, "A query may name at most %d partitions.", adminapi.MaxQueues)
	}

	statuses := make([]*adminapi.QueueStatus, len(query.Queues))
	for i, q := range query.Queues {
		t := c.Image.TopicByName(q.Topic)
		if t != nil && a.Shares != nil && a.mayDescribeQueue(c, q.Group, q.Topic) {
			a.Shares.ReadKeys(q.Group, t.ID, q.Partition, c.Conn.Memory(), 0) // for the jobs that could start
			statuses[i], _ = a.Shares.Status(t.ID, q)                         // nil if this broker is not the leader
		}
	}
	return adminapi.QueueStatuses{Statuses: statuses}, nil
}

// resumeQueue implements share.ResumeOperation.
func (a *API) resumeQueue(_ *Call, u share.Unfinished) (struct{}, error) {
	if a.Shares != nil {
		a.Shares.Resume(u)
	}
	return struct{}{}, nil
}

// mayDescribeQueue does not audit a denial, because monitoring asks for whatever the caller may see.
func (a *API) mayDescribeQueue(c *Call, group, topic string) bool {
	return a.isAllowed(c, auth.Describe, auth.Group, group) && a.isAllowed(c, auth.Describe, auth.Topic, topic)
}

// groupWaits implements adminapi.GroupWaitsOperation. Groups with a warning come first, so that the limit drops the others.
func (a *API) groupWaits(c *Call, query adminapi.GroupWaitsQuery) (result adminapi.GroupWaits, _ error) {
	if a.GroupWaits == nil {
		return result, nil
	}

	if len(query.Groups) > adminapi.MaxGroupWaits {
		return result, wire.Errorf(wire.InvalidRequest, "At most %d groups can be named.", adminapi.MaxGroupWaits)
	}

	var groups, others []health.Group
	groups, result.Watched = a.GroupWaits()
	for _, group := range groups {
		selected := (query.Group == "" || group.Name == query.Group) && (query.Groups == nil || slices.Contains(query.Groups, group.Name))
		if !selected || !a.isAllowed(c, auth.Describe, auth.Group, group.Name) {
			continue
		}
		group = group.Restrict(func(topic string) bool { return a.isAllowed(c, auth.Describe, auth.Topic, topic) })
		group.Waits = group.Waits[:min(len(group.Waits), adminapi.MaxGroupWaits)]
		if name, _ := group.Problem(); name != "" && name.Severity() == health.Warning {
			result.Groups = append(result.Groups, group)
		} else if len(group.Waits) > 0 {
			others = append(others, group)
		}
	}

	result.Groups = append(result.Groups, others...)
	kept := min(len(result.Groups), adminapi.MaxGroupWaits)
	result.Truncated = slices.ContainsFunc(result.Groups[kept:], func(g health.Group) bool { return g.Exceeds(g.Longest()) })
	result.Groups = result.Groups[:kept]
	return result, nil
}

func (a *API) lagExport(*Call, struct{}) (adminapi.LagExport, error) {
	if a.LagExport == nil {
		return adminapi.LagExport{}, nil
	}
	return a.LagExport(), nil
}
