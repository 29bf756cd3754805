package manage_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/records"
)

func header(name, value string) []kgo.RecordHeader {
	return []kgo.RecordHeader{{Key: name, Value: []byte(value)}}
}

func TestRedriveTo(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for _, topic := range []string{"failed", "work", "elsewhere"} {
		f.topic(topic, 1)
	}
	f.produce("failed", &kgo.Record{Key: []byte("k"), Value: []byte("1"), Headers: header("reason", "timeout")},
		&kgo.Record{Value: []byte("2"), Headers: header("__connect.errors.topic", "elsewhere")})
	redrive := func(to string) records.RedriveEnd {
		t.Helper()
		o := records.RedriveOptions{To: to, MustTrack: true, Progress: func(records.RedriveProgress) error { return nil }}
		end, err := f.Redrive(f.reader("failed"), o)
		f.check(err)
		return end
	}
	if end := redrive("failed"); end.Failed != 2 || !strings.Contains(end.Reasons[0].Name, "itself") {
		t.Errorf("to the same topic: %+v", end)
	}
	redrive("work")
	if end := redrive("work"); end.Before != 2 || end.Failed != 0 {
		t.Errorf("twice: %+v", end)
	}
	sent := f.readAll("work")
	if len(sent) != 2 || len(f.readAll("elsewhere")) != 0 {
		t.Fatalf("got %d records in work, want 2 there and none elsewhere", len(sent))
	}
	switch r := sent[0]; {
	case string(r.Key) != "k":
		t.Errorf("the record without an origin has the key %q, want k", r.Key)
	case string(r.Value) != "1":
		t.Errorf("the record without an origin has the value %q, want 1", r.Value)
	case len(r.Headers) != 1 || r.Headers[0].Key != "reason":
		t.Errorf("the record without an origin has the headers %+v, want only reason", r.Headers)
	}
	switch r := sent[1]; {
	case r.Key != nil:
		t.Errorf("the record with an origin has the key %q, want null", r.Key)
	case string(r.Value) != "2":
		t.Errorf("the record with an origin has the value %q, want 2", r.Value)
	case len(r.Headers) != 0:
		t.Errorf("the record with an origin has the headers %+v, want none", r.Headers)
	}
}

// The command suggests --untracked for ErrUntrackable, which is the wrong advice after Ctrl-C.
func TestInterruptedRedriveIsNotUntrackable(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("orders", 3)
	f.topic("orders-dlq", 1)
	f.produce("orders-dlq", &kgo.Record{Value: []byte("v"), Headers: header("__connect.errors.topic", "orders")})
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	f.fake.ControlKey(kmsg.JoinGroup.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		interrupt()
		return nil, nil, true
	})
	client := f.connect(ctx)
	letters, err := client.Reader(records.Selection{Topic: "orders-dlq", Raw: true, Warn: func(string) {}})
	if err != nil {
		t.Fatal(err)
	}
	o := records.RedriveOptions{MustTrack: true, Progress: func(records.RedriveProgress) error { return nil }}
	if _, err := client.Redrive(letters, o); err == nil || errors.Is(err, records.ErrUntrackable) {
		t.Errorf("got %v", err)
	}
}
