package console

import (
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// A topic that another client has just created is missing from the console's cached metadata. A route must not report that it does
// not exist, because a form keeps showing that error until the user edits it.
func TestRoutesFindATopicThatAnotherClientHasJustCreated(t *testing.T) {
	w := newTestEnv(t)
	w.topic("old", 1)
	w.fill("old", 1, 1, strconv.Itoa)
	admin := kadm.NewClient(w.client())

	for _, route := range []struct {
		topic, method, path string
		body                any
	}{
		{"planned", "POST", "reassignments/plan", view.PlanQuery{Topics: []string{"old", "planned"}}},
		{"moved", "POST", "reassignments?dryRun=true", view.Reassign{Partitions: []view.NewReplicas{{Topic: "moved", Replicas: []int32{1}}}}},
		{"cloned", "POST", "topics/cloned/clone?dryRun=true", view.CloneTopic{Name: "clone"}},
		{"resent", "POST", "topics/old/messages/resend?dryRun=true", view.Resend{Messages: []records.RecordRef{{}}, Topic: "resent"}},
		{"copied", "POST", "topics/old/messages/copy?dryRun=true", view.CopyRange{To: "copied"}},
		{"deleted", "POST", "topics/bulk?dryRun=true", view.BulkTopics{Action: view.ActionDelete, Topics: []string{"deleted"}}},
		{"keyed", "GET", "/api/v1/learn/partitioner?cluster=fake&topic=keyed&key=k", nil},
	} {
		w.s.clusters.find("fake").RefreshMetadata(t.Context())
		if _, err := admin.CreateTopic(t.Context(), 1, 1, nil, route.topic); err != nil {
			t.Fatal(err)
		}

		// A bulk action succeeds, and reports a missing topic in its results.
		status, text := w.send(route.method, route.path, route.body)
		if status != http.StatusOK || strings.Contains(text, "does not exist") {
			t.Errorf("%s %s: %d %s", route.method, route.path, status, text)
		}
	}
}
