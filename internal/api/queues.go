package api

import (
	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/health"
	"github.com/brolga-io/brolga/internal/wire"
)

func (a *API) queueStatus(c *Call, query adminapi.QueueQuery) (adminapi.QueueStatuses, error) {
	if len(query.Queues) > adminapi.MaxQueues {
		return adminapi.QueueStatuses{}, wire.Errorf(wire.InvalidRequest, "A query may name at most %d partitions.", adminapi.MaxQueues)
	}
	statuses := make([]*adminapi.QueueStatus, len(query.Queues))
	for i, q := range query.Queues {
		t := c.Image.TopicByName(q.Topic)
		if t != nil && a.Shares != nil && a.mayDescribeQueue(c, q.Group, q.Topic) {
			statuses[i], _ = a.Shares.Status(t.ID, q) // nil if this broker is not the leader
		}
	}
	return adminapi.QueueStatuses{Statuses: statuses}, nil
}

// mayDescribeQueue does not audit a denial, because monitoring asks for whatever the caller may see.
func (a *API) mayDescribeQueue(c *Call, group, topic string) bool {
	return a.isAllowed(c, auth.Describe, auth.Group, group) && a.isAllowed(c, auth.Describe, auth.Topic, topic)
}

func (a *API) groupProblems(c *Call, _ struct{}) (result adminapi.GroupProblems, _ error) {
	if a.GroupProblems == nil {
		return result, nil
	}
	var groups []health.Group
	groups, result.Watched = a.GroupProblems()
	for _, g := range groups {
		g = g.Restrict(func(topic string) bool { return a.isAllowed(c, auth.Describe, auth.Topic, topic) })
		g.Stuck = g.Stuck[:min(len(g.Stuck), adminapi.MaxGroupProblems)]
		problem, _ := g.Problem()
		if problem != "" && len(result.Groups) < adminapi.MaxGroupProblems && a.isAllowed(c, auth.Describe, auth.Group, g.Name) {
			result.Groups = append(result.Groups, g)
		}
	}
	return result, nil
}
