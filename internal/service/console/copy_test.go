package console

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// copyAll copies a whole topic, and returns the events.
func (w *testEnv) copyAll(from string, in view.CopyRange) string {
	w.t.Helper()
	in.Position = records.PositionOldest
	_, text := w.send("POST", "topics/"+from+"/messages/copy", in)
	return text
}

func TestTheConsoleRefusesARecordThatIsPastTheRetention(t *testing.T) {
	t.Parallel()
	w := newTestEnv(t)
	configs := map[string]*string{"retention.ms": new("3600000"), "cleanup.policy": new("delete")}
	if _, err := kadm.NewClient(w.client()).CreateTopic(t.Context(), 1, 1, configs, "brief"); err != nil {
		t.Fatal(err)
	}
	w.topic("from", 1)

	old := producing(view.NewMessage{Value: new("1"), Timestamp: new(jsontype.Int64(1000))})
	w.rejected("POST", "topics/brief/messages", old, 400, "INVALID_REQUEST")
	old.AllowExpired = true
	get[records.Produced](w, "POST", "topics/brief/messages", old)
	get[records.Produced](w, "POST", "topics/from/messages", old)

	for in, want := range map[*view.CopyRange]string{
		{To: "brief", KeepTimestamp: true}:                     "retention.ms=3600000",
		{To: "brief", KeepTimestamp: true, AllowExpired: true}: "1 record copied",
		{To: "brief"}: "1 record copied",
	} {
		if got := w.copyAll("from", *in); !strings.Contains(got, want) {
			t.Errorf("%+v: got %s, want %q", in, got, want)
		}
	}

	w.topic("mixed", 1)
	get[records.Produced](w, "POST", "topics/mixed/messages", producing(view.NewMessage{Value: new("fresh")}))
	get[records.Produced](w, "POST", "topics/mixed/messages", old)
	const halfway = "after 1 record, at offset 1 of partition 0. Running it again would repeat the records already copied."
	if got := w.copyAll("mixed", view.CopyRange{To: "brief", KeepTimestamp: true}); !strings.Contains(got, halfway) {
		t.Errorf("got %s, want %q", got, halfway)
	}
}
