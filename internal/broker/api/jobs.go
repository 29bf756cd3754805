package api

import (
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// jobOperation returns an operation on a share partition, which requires a permission on its group and READ on its topic. f gets the ID of
// the topic.
func jobOperation[A interface{ Of() adminapi.JobPartition }, R any](
	onGroup auth.Operation, f func(a *API, c *Call, topic wire.UUID, arguments A) (R, error),
) adminHandler {
	return selfAuthorized(adminOperation(servedLocally, onGroup, func(a *API, c *Call, arguments A) (none R, _ error) {
		named := arguments.Of()
		topic := c.Image.TopicByName(named.Topic)
		switch {
		case !a.checkAccess(c, onGroup, auth.Group, named.Group):
			return none, wire.GroupAuthorizationFailed
		case !a.checkTopicAccess(c, auth.Read, named.Topic):
			return none, wire.TopicAuthorizationFailed
		case topic == nil || topic.ID.String() != named.TopicID:
			return none, wire.UnknownTopicId
		case a.Shares == nil:
			return none, wire.NotLeaderOrFollower
		}
		return f(a, c, topic.ID, arguments)
	}))
}

func (a *API) listJobs(c *Call, topic wire.UUID, query adminapi.JobQuery) (adminapi.Jobs, error) {
	return a.Shares.Jobs(topic, query, c.Conn.Memory())
}

func (a *API) retryJobs(_ *Call, topic wire.UUID, change adminapi.JobChange) (adminapi.JobProgress, error) {
	return a.Shares.RetryJobs(topic, change)
}

func (a *API) skipJobs(c *Call, topic wire.UUID, change adminapi.JobChange) (adminapi.JobProgress, error) {
	return a.Shares.SkipJobs(topic, change, c.Conn.Memory().Account())
}

func (a *API) continueSkip(_ *Call, topic wire.UUID, change adminapi.JobChange) (adminapi.JobProgress, error) {
	return a.Shares.ContinueSkip(topic, change)
}
