package node

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	createProtected = `{"Topics":[{"Name":"t","NumPartitions":1,"ReplicationFactor":1,
		"Configs":[{"Name":"deletion.protection.enable","Value":"true"}]}],"TimeoutMs":30000}`
	protect = `{"Name":"deletion.protection.enable","Value":"true"}`
	disable = `{"Name":"deletion.protection.enable","Value":"false"}`
)

// sendJSON sends a request that is given as JSON, in a version that all APIs of these tests have.
func sendJSON(t *testing.T, c *rawClient, key int16, request string) wire.Message {
	t.Helper()
	req, resp := wire.NewRequest(key), wire.NewResponse(key)
	mustEqual(t, json.Unmarshal([]byte(request), req), nil)
	versions := map[int16]int16{wire.APIKeyCreateTopics: 5, wire.APIKeyDeleteTopics: 5, wire.APIKeyDeleteRecords: 2, wire.APIKeyCreateAcls: 3}
	c.roundTrip(req, versions[key], resp)
	return resp
}

// alterT returns a request of either API that changes the given configs of topic t.
func alterT(configs string) string {
	return `{"Resources":[{"ResourceType":2,"ResourceName":"t","Configs":[` + configs + `]}]}`
}

func TestDeletionProtectionBindsSuperUsersAndSurvivesARestart(t *testing.T) {
	t.Parallel()
	dir, secured := t.TempDir(), withLogins(standardAuthorizer, "super.users=User:alice")
	n := start(t, dir, secured...)
	login := func(user string) *rawClient {
		c := n.raw()
		c.authenticate(user, "pw")
		return c
	}
	expect := func(c *rawClient, want wire.ErrorCode) {
		t.Helper()
		var got wire.ErrorCode
		waittest.Eventually(t, func() error { // the broker may not lead the partition yet
			resp := sendJSON(t, c, wire.APIKeyDeleteRecords, `{"Topics":[{"Name":"t","Partitions":[{"Offset":-1}]}],"TimeoutMs":30000}`)
			got = resp.(*wire.DeleteRecordsResponse).Topics[0].Partitions[0].ErrorCode
			if got == wire.NotLeaderOrFollower || got == wire.UnknownTopicOrPartition {
				return got
			}
			return nil
		})
		mustEqual(t, got, want)

		resp := sendJSON(t, c, wire.APIKeyDeleteTopics, `{"TopicNames":["t"],"TimeoutMs":30000}`)
		mustEqual(t, resp.(*wire.DeleteTopicsResponse).Responses[0].ErrorCode, want)
	}

	sendJSON(t, login("alice"), wire.APIKeyCreateTopics, createProtected)
	expect(login("alice"), wire.PolicyViolation)
	expect(login("bob"), wire.TopicAuthorizationFailed) // as for any other topic

	n.stop()
	n = start(t, dir, secured...)
	expect(login("alice"), wire.PolicyViolation)

	sendJSON(t, login("alice"), wire.APIKeyAlterConfigs, alterT(""))
	expect(login("alice"), wire.PolicyViolation)

	sendJSON(t, login("alice"), wire.APIKeyAlterConfigs, alterT(disable))
	expect(login("alice"), wire.None)
}

func TestEveryRemovalOfDeletionProtectionIsAudited(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "audit.json")
	n := start(t, t.TempDir(), withLogins("audit.log.file="+path)...)
	c := n.raw()
	c.authenticate("alice", "pw")
	sendJSON(t, c, wire.APIKeyCreateTopics, createProtected)

	removals := []struct {
		key            int16
		configs, event string
	}{
		{wire.APIKeyIncrementalAlterConfigs, `{"Name":"deletion.protection.enable","ConfigOperation":1}`,
			`"deletion.protection.enable","configOperation":"DELETE"`},
		{wire.APIKeyIncrementalAlterConfigs, disable, `"deletion.protection.enable","configOperation":"SET","value":"false"`},
		{wire.APIKeyAlterConfigs, disable, `"deletion.protection.enable","value":"false"`},
	}
	for _, removal := range removals {
		sendJSON(t, c, wire.APIKeyAlterConfigs, alterT(protect))
		sendJSON(t, c, removal.key, alterT(removal.configs))
	}
	n.stop()

	text, err := os.ReadFile(path)
	mustEqual(t, err, nil)
	for _, removal := range removals {
		if !regexp.MustCompile(`"User:alice".*"Succeeded","resourceName":"t".*` + removal.event).Match(text) {
			t.Errorf("no event matches %s:\n%s", removal.event, text)
		}
	}
}
