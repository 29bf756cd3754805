package api

import (
	"cmp"
	"slices"

	"github.com/brolga-io/brolga/internal/adminapi"
	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/wire"
)

// TopicRestorer serves the Admin API's operations on the topics in backups. *topicrestore.Restorer implements it.
type TopicRestorer interface {
	Topics(adminapi.BackupQuery) (adminapi.BackupTopics, error)
	Restore(q adminapi.RestoreTopic, mayCommit func(group string) bool) (adminapi.RestoredTopic, error)
}

func errNoBackups() error {
	return wire.Errorf(wire.InvalidRequest, "This broker cannot read backups. Set storage.url.")
}

func (a *API) backupTopics(c *Call, q adminapi.BackupQuery) (adminapi.BackupTopics, error) {
	if a.TopicRestorer == nil {
		return adminapi.BackupTopics{}, errNoBackups()
	}
	result, err := a.TopicRestorer.Topics(q)
	result.Topics = slices.DeleteFunc(result.Topics, func(t adminapi.BackupTopic) bool {
		return !a.isAllowed(c, auth.Describe, auth.Topic, t.Topic)
	})
	return result, err
}

// restoreTopic requires the permissions that the caller would need to copy the topic and its offsets as a client.
func (a *API) restoreTopic(c *Call, q adminapi.RestoreTopic) (none adminapi.RestoredTopic, _ error) {
	denied := func(op auth.Operation, topic string) error {
		return wire.Errorf(wire.TopicAuthorizationFailed, "%s needs the %s permission on topic %s.", c.principal(), op, topic)
	}
	q.As = cmp.Or(q.As, q.Topic)
	switch {
	case !a.checkTopicAccess(c, auth.Read, q.Topic):
		return none, denied(auth.Read, q.Topic)
	case !a.hasClusterWideAccess(c, auth.Create) && !a.checkTopicAccess(c, auth.Create, q.As):
		return none, denied(auth.Create, q.As)
	case a.TopicRestorer == nil:
		return none, errNoBackups()
	}
	readable := q.WithOffsets && a.checkTopicAccess(c, auth.Read, q.As)
	result, err := a.TopicRestorer.Restore(q, func(group string) bool { return readable && a.isAllowed(c, auth.Read, auth.Group, group) })
	if err == nil {
		a.AwaitMetadata()
	}
	return result, err
}
