package api

import (
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// twoTopics is a backup with the topics "old" and "secret", and offsets of the groups "mine" and "theirs".
type twoTopics struct{}

func (twoTopics) Topics(adminapi.BackupQuery) (adminapi.BackupTopics, error) {
	return adminapi.BackupTopics{Topics: []adminapi.BackupTopic{{Topic: "old"}, {Topic: "secret"}}}, nil
}

func (twoTopics) Plan(q adminapi.RestoreTopic) (adminapi.RestorePlan, error) {
	return adminapi.RestorePlan{As: q.As}, nil
}

func (twoTopics) Restore(q adminapi.RestoreTopic, mayCommit func(string) bool) (adminapi.RestoredTopic, error) {
	result := adminapi.RestoredTopic{Topic: q.As}
	for _, group := range []string{"mine", "theirs"} {
		if mayCommit(group) {
			result.Groups = append(result.Groups, group)
		}
	}
	return result, nil
}

func TestTopicRestorePermissions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newDataBroker(t)
		b.api.Authorizer, b.api.TopicRestorer, b.api.AwaitMetadata = &auth.Authorizer{}, twoTopics{}, func() {}
		c := b.client()
		arguments, _ := json.Marshal(adminapi.RestoreTopic{Topic: "old", As: "new", WithOffsets: true})
		expect := func(operation, want, unwanted string) {
			t.Helper()
			var resp wire.DocumentResponse
			c.roundTrip(&wire.AdminRequest{Operation: operation, Arguments: arguments}, 0, &resp)
			got := string(resp.Body)
			if resp.ErrorMessage != nil {
				got = *resp.ErrorMessage
			}
			if !strings.Contains(got, want) || strings.Contains(got, unwanted) {
				t.Errorf("%s: got %s, want %s without %s", operation, got, want, unwanted)
			}
		}
		const topic, groupResource, cluster = 2, 3, 4
		const list, restore = adminapi.BackupTopicsOperation, adminapi.RestoreTopicOperation
		b.apply(allow(1, cluster, auth.ClusterName, auth.Describe), allow(2, groupResource, "mine", auth.Read))
		expect(list, "ALTER permission on the cluster", "old")
		expect(restore, "ALTER permission on the cluster", "mine")
		b.apply(allow(3, cluster, auth.ClusterName, auth.Alter), allow(4, topic, "old", auth.Describe))
		expect(list, "old", "secret")
		expect(restore, "READ permission on topic old", "mine")
		expect(adminapi.RestorePlanOperation, "READ permission on topic old", "new")
		b.apply(allow(5, topic, "old", auth.Read))
		expect(restore, "CREATE permission on topic new", "mine")
		b.apply(allow(6, topic, "new", auth.Create))
		expect(restore, `"topic":"new"`, "mine")
		b.apply(allow(7, topic, "new", auth.Read))
		expect(restore, "mine", "theirs")
	})
}
