package api

import (
	"encoding/json"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// jobOperations has the operations on jobs, and whether each changes any.
var jobOperations = map[string]bool{
	adminapi.ListJobsOperation: false, adminapi.RetryJobsOperation: true, adminapi.SkipJobsOperation: true,
	adminapi.ContinueSkipOperation: true,
}

func TestJobsRequirePermissionsOnTheGroupAndTheTopic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const topic, group = 2, 3
		b := newDataBroker(t)
		b.api.Authorizer = &auth.Authorizer{}
		b.apply(allow(1, topic, "read", auth.Read), allow(2, topic, "described", auth.Describe),
			allow(3, group, "read", auth.Read), allow(4, group, "described", auth.Describe))

		const authorized = wire.UnknownTopicId // the query has no ID
		for operation, changes := range jobOperations {
			for names, want := range map[[2]string]wire.ErrorCode{
				{"read", "read"}: authorized, {"read", "described"}: wire.TopicAuthorizationFailed,
				{"other", "read"}: wire.GroupAuthorizationFailed, {"described", "read"}: authorized,
			} {
				if changes && names[0] == "described" {
					want = wire.GroupAuthorizationFailed
				}
				arguments, _ := json.Marshal(adminapi.JobPartition{Group: names[0], Topic: names[1]})
				var resp wire.DocumentResponse
				b.client().roundTrip(&wire.AdminRequest{Operation: operation, Arguments: arguments}, 0, &resp)
				expectEqual(t, resp.ErrorCode, want, "%s with the group and the topic %v", operation, names)
			}
		}
	})
}
