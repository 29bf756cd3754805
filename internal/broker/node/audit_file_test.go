package node

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// auditEvents reads an audit file and returns selected fields of each event.
func auditEvents(t *testing.T, path string) []string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for line := range strings.Lines(string(text)) {
		var e map[string]any
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		if _, err := time.Parse(time.RFC3339Nano, fmt.Sprint(e["time"])); err != nil || e["node"] != 1.0 {
			t.Errorf("%q has no time or no node", line)
		}
		var b strings.Builder
		for _, field := range []string{
			"event", "principal", "verdict", "listener", "mechanism", "operation", "resourceName", "rule", "repeated", "count",
		} {
			if v, ok := e[field]; ok {
				fmt.Fprintf(&b, " %v", v)
			}
		}
		all = append(all, b.String()[1:])
	}
	return all
}

// TestAuditFile verifies that audit.log.file records authentications, denials and changes, but not reads, and that
// repeated events are counted.
func TestAuditFile(t *testing.T) {
	t.Parallel()
	const repeatsShown = 5 // the number of times that package logging writes a repeated line
	path := filepath.Join(t.TempDir(), "audit.json")
	n := start(t, t.TempDir(), withLogins(standardAuthorizer, "super.users=User:alice", "audit.log.file="+path)...)
	n.raw().authenticate("bob", "wrong")
	bob := n.raw()
	bob.authenticate("bob", "pw")
	for range repeatsShown + 2 {
		var rejected wire.CreateTopicsResponse
		bob.roundTrip(createRequest(small("t")), 7, &rejected)
		mustEqual(t, rejected.Topics[0].ErrorCode, wire.TopicAuthorizationFailed)
	}
	alice := n.raw()
	alice.authenticate("alice", "pw")
	alice.roundTrip(createRequest(small("t")), 7, &wire.CreateTopicsResponse{})
	alice.roundTrip(&wire.MetadataRequest{}, 9, &wire.MetadataResponse{})
	n.stop()
	// Skip the node's own authentication, and the events that TestEveryAdministrativeAPIIsAudited covers.
	events := slices.DeleteFunc(auditEvents(t, path), func(e string) bool {
		return strings.Contains(e, "User:node") || strings.HasPrefix(e, "change")
	})
	want := []string{"login Refused SASL_PLAINTEXT PLAIN", "login User:bob LoggedIn SASL_PLAINTEXT PLAIN"}
	for range repeatsShown {
		want = append(want, "decision User:bob Denied SASL_PLAINTEXT CREATE t DefaultDeny")
	}
	want = append(want, "login User:alice LoggedIn SASL_PLAINTEXT PLAIN",
		"decision User:alice Allowed SASL_PLAINTEXT CREATE kafka-cluster SuperUser",
		"decision User:bob Denied SASL_PLAINTEXT CREATE t DefaultDeny 2")
	slices.Sort(events)
	slices.Sort(want)
	if !slices.Equal(events, want) {
		t.Errorf("events:\n%s\nwant:\n%s", strings.Join(events, "\n"), strings.Join(want, "\n"))
	}
	if _, err := tryStart(t, t.TempDir(), "audit.log.file=/no/such/directory/file"); err == nil ||
		!strings.Contains(err.Error(), "configuration audit.log.file") {
		t.Errorf("a directory that is not there: %v", err)
	}
}

// TestUserWithoutACLsCannotFillTheAuditFile sends different requests to every API, and then makes a change as another user.
func TestUserWithoutACLsCannotFillTheAuditFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "audit.json")
	n := start(t, t.TempDir(), withLogins(standardAuthorizer, "super.users=User:alice", "audit.log.file="+path)...)
	bob := n.raw()
	bob.authenticate("bob", "pw")
	for i := range 500 {
		bob.roundTrip(createRequest(small(fmt.Sprint(i, strings.Repeat("\x01", 20_000)))), 7, &wire.CreateTopicsResponse{})
	}
	// An empty request needs no permission in many APIs, and must not count as a change.
	for _, key := range []int16{
		wire.APIKeyCreateTopics, wire.APIKeyDeleteTopics, wire.APIKeyCreatePartitions, wire.APIKeyDeleteRecords, wire.APIKeyDeleteGroups,
		wire.APIKeyOffsetCommit, wire.APIKeyOffsetDelete, wire.APIKeyCreateAcls, wire.APIKeyDeleteAcls, wire.APIKeyAlterConfigs,
		wire.APIKeyIncrementalAlterConfigs, wire.APIKeyAlterClientQuotas, wire.APIKeyAlterUserScramCredentials, wire.APIKeyElectLeaders,
		wire.APIKeyAlterPartitionReassignments, wire.APIKeyAlterReplicaLogDirs, wire.APIKeyUpdateFeatures, wire.APIKeyWriteTxnMarkers,
	} {
		api, _ := wire.LookupAPI(key)
		bob.roundTrip(wire.NewRequest(key), api.MinVersion, wire.NewResponse(key))
	}
	alice := n.raw()
	alice.authenticate("alice", "pw")
	alice.roundTrip(createRequest(small("t")), 7, &wire.CreateTopicsResponse{})
	n.stop()
	events := auditEvents(t, path)
	if !slices.Contains(events, "change User:alice SASL_PLAINTEXT t") {
		t.Error("the change is missing")
	}
	events = slices.DeleteFunc(events, func(e string) bool { return !strings.Contains(e, "User:bob") })
	const want = 1 + 100 + 100 + 1 // the login, the first denials and failed changes, and the count
	if last := events[len(events)-1]; len(events) != want || !strings.HasPrefix(last, "suppressed User:bob ") {
		t.Errorf("%d events, want %d; the last is %.100q", len(events), want, last)
	}
	if info, err := os.Stat(path); err != nil || info.Size() > 2<<20 {
		t.Errorf("the file has %d bytes", info.Size())
	}
}
