package api

import (
	"cmp"
	"slices"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TopicRestorer serves the Admin API's operations on the topics in backups. *topicrestore.Restorer implements it.
type TopicRestorer interface {
	Topics(adminapi.BackupQuery) (adminapi.BackupTopics, error)
	Plan(adminapi.RestoreTopic) (adminapi.RestorePlan, error)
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

// checkRestore requires READ on the topic in the backup, and CREATE on the new topic or the cluster. It also fills in the default of q.As.
func (a *API) checkRestore(c *Call, q *adminapi.RestoreTopic) error {
	denied := func(op auth.Operation, topic string) error {
		return wire.Errorf(wire.TopicAuthorizationFailed, "%s needs the %s permission on topic %s.", c.principal(), op, topic)
	}

	q.As = cmp.Or(q.As, q.Topic)
	switch {
	case !a.checkTopicAccess(c, auth.Read, q.Topic):
		return denied(auth.Read, q.Topic)
	case !a.hasClusterWideAccess(c, auth.Create) && !a.checkTopicAccess(c, auth.Create, q.As):
		return denied(auth.Create, q.As)
	case a.TopicRestorer == nil:
		return errNoBackups()
	}
	return nil
}

func (a *API) restorePlan(c *Call, q adminapi.RestoreTopic) (adminapi.RestorePlan, error) {
	if err := a.checkRestore(c, &q); err != nil {
		return adminapi.RestorePlan{}, err
	}
	return a.TopicRestorer.Plan(q)
}

// restoreTopic restores only the offsets that the caller could commit as a client.
func (a *API) restoreTopic(c *Call, q adminapi.RestoreTopic) (adminapi.RestoredTopic, error) {
	if err := a.checkRestore(c, &q); err != nil {
		return adminapi.RestoredTopic{}, err
	}

	readable := q.WithOffsets && a.checkTopicAccess(c, auth.Read, q.As)
	result, err := a.TopicRestorer.Restore(q, func(group string) bool { return readable && a.isAllowed(c, auth.Read, auth.Group, group) })
	if err == nil {
		a.AwaitMetadata()
	}
	return result, err
}
