package api

import (
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TableStatusFunc responds to a user's query about the topics that are visible. The caller may modify the elements of the result's lists.
type TableStatusFunc func(q adminapi.TableQuery, user string, visible func(topic string) bool) adminapi.TableStatus

// tableStatus implements adminapi.TableStatusOperation.
func (a *API) tableStatus(c *Call, query adminapi.TableQuery) (status adminapi.TableStatus, _ error) {
	switch {
	case query.Topic != "" && metadata.InvalidTopicNameReason(query.Topic) != "":
		return status, wire.Errorf(wire.InvalidTopicException, "Invalid topic name.")
	case query.Topic != "" && !a.checkTopicAccess(c, auth.Describe, query.Topic):
		return status, wire.Errorf(wire.TopicAuthorizationFailed, "%s needs the Describe permission on topic %s.", c.principal(), query.Topic)
	case a.TableStatus == nil:
		return status, wire.Errorf(wire.InvalidRequest, "This node is not a broker.")
	}

	status = a.TableStatus(query, c.principal().String(), func(topic string) bool {
		return (query.Topic == "" || query.Topic == topic) && a.isAllowed(c, auth.Describe, auth.Topic, topic)
	})

	for _, tables := range [][]adminapi.Table{status.Tables, status.Others} {
		for i := range tables {
			if !a.isAllowed(c, auth.Read, auth.Topic, tables[i].Topic) {
				tables[i].OmitColumns()
				tables[i].LastError = ""
			}
		}
	}
	if status.StoreError != "" && query.Topic == "" && !a.isAllowed(c, auth.Describe, auth.Cluster, auth.ClusterName) {
		status.StoreError = "failed to read the store; the cause requires the Describe permission on the cluster"
	}
	return status, nil
}
