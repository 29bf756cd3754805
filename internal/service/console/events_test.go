package console

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/auth"
)

func (w *testEnv) eventSentences() (all []string) {
	for _, e := range get[history.EventPage](w, "GET", "events", nil).Events {
		all = append(all, e.Sentence)
	}
	return all
}

func TestTopicChangesAreListedOnce(t *testing.T) {
	w := newTestEnv(t)
	for _, name := range []string{"a", "b", "c"} {
		w.topic(name, 1)
	}
	get[jsontype.Done](w, "POST", "topics/a/partitions", map[string]int{"total": 2})
	if _, err := kadm.NewClient(w.client()).DeleteTopic(t.Context(), "a"); err != nil {
		t.Fatal(err)
	}
	get[manage.BulkResult](w, "POST", "topics/bulk", map[string]any{"action": "delete", "topics": []string{"b", "c"}})
	want := []string{
		"2 topics were deleted.", "Topic a was deleted.", "Topic a was expanded from 1 to 2 partitions.",
		"Topic c was created with 1 partition.", "Topic b was created with 1 partition.", "Topic a was created with 1 partition.",
	}
	waittest.Until(t, "all deletions are listed", func() bool { return len(w.eventSentences()) >= len(want) })
	if got := w.eventSentences(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// For a cluster in another process, the permissions come from the brokers, also for topics that no longer exist.
func TestHistoryOfARemoteClusterIsFiltered(t *testing.T) {
	w := newSecured(t, func(o *Options) {
		root := o.Clusters[0]
		root.Mechanisms, root.Properties = nil, map[string]string{
			"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-256",
			"sasl.jaas.config": auth.PlainModule + ` required username="root" password="pw";`,
		}
		o.Clusters[0].CollectAs = &root
	})
	w.login("root", "pw")
	get[jsontype.Done](w, "POST", "topics", resources.NewTopic{Name: "hidden", Partitions: 1, ReplicationFactor: 1})
	get[jsontype.Done](w, "DELETE", "topics/secret", nil)
	get[jsontype.Done](w, "DELETE", "topics/orders", nil)
	waittest.Until(t, "root sees all events", func() bool { return len(w.eventSentences()) == 3 })
	root := maps.Clone(w.extra)
	w.extra = http.Header{}
	w.login("ada", "pw")
	waittest.Until(t, "ada sees an event", func() bool { return len(w.eventSentences()) > 0 })
	_, text := w.send("GET", "events", nil)
	for _, private := range []string{"secret", "hidden", "root"} {
		if strings.Contains(text, private) {
			t.Errorf("ada sees %q in %s", private, text)
		}
	}
	if want := "Topic orders was deleted."; !strings.Contains(text, want) {
		t.Errorf("ada does not see %q in %s", want, text)
	}
	w.extra = root
	if got := w.eventSentences(); len(got) != 3 {
		t.Errorf("root sees %q", got)
	}
}
