package console

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// letters writes n dead letters in the format of a Connect sink, with origins that alternate between the partitions of
// orders.
func (w *testEnv) letters(topic string, n int) {
	w.t.Helper()
	var records []*kgo.Record
	for i := range n {
		h := func(name, value string) kgo.RecordHeader { return kgo.RecordHeader{Key: name, Value: []byte(value)} }
		records = append(records, &kgo.Record{Topic: topic, Partition: 0, Key: fmt.Appendf(nil, "k%d", i), Value: fmt.Appendf(nil, "v%d", i),
			Headers: []kgo.RecordHeader{h("trace", "t"), h("__connect.errors.topic", "orders"), h("__connect.errors.partition", fmt.Sprint(i%3)),
				h("__connect.errors.offset", fmt.Sprint(i)), h("__connect.errors.exception.message", "no")}})
	}
	if err := w.client(kgo.RecordPartitioner(kgo.ManualPartitioner())).ProduceSync(w.t.Context(), records...).FirstErr(); err != nil {
		w.t.Fatal(err)
	}
}

// redrive runs a redrive to completion.
func (w *testEnv) redrive(query string, in records.Redrive) records.RedriveEnd {
	w.t.Helper()
	status, text := w.send("POST", "topics/orders-dlq/redrive"+query, in)
	events := readLines[view.RedriveEvent](w.t, text)
	if status != 200 || len(events) == 0 || events[len(events)-1].End == nil {
		w.t.Fatalf("%d %s", status, text)
	}
	return *events[len(events)-1].End
}

func TestRedrive(t *testing.T) {
	w := newTestEnv(t)
	w.topic("orders", 3)
	w.topic("orders-dlq", 1)
	w.letters("orders-dlq", 7)
	w.fill("orders-dlq", 1, 1, func(int) string { return "no dead letter" })

	one := w.redrive("", records.Redrive{Records: []records.RecordRef{{Offset: 5}, {Offset: 5}}})
	if one.Sent != 1 || one.Command == "" {
		t.Errorf("one: %+v", one)
	}
	trial := w.redrive("?dryRun=true", records.Redrive{})
	if trial.Sent != 6 || trial.Before != 1 || trial.Failed != 1 || len(trial.Reasons) != 1 || len(trial.Targets) != 1 ||
		trial.Targets[0].Name != "orders" {
		t.Errorf("trial: %+v", trial)
	}
	if all := w.redrive("", records.Redrive{}); all.Sent != 6 || all.Before != 1 || all.Failed != 1 || len(all.Warnings) != 0 {
		t.Errorf("all: %+v", all)
	}
	if twice := w.redrive("", records.Redrive{}); twice.Sent != 0 || twice.Before != 7 {
		t.Errorf("twice: %+v", twice)
	}
	if again := w.redrive("", records.Redrive{Again: true, Search: "v3"}); again.Sent != 1 {
		t.Errorf("again: %+v", again)
	}

	page := get[view.MessagePage](w, "GET", "topics/orders/messages?limit=100", nil)
	if len(page.Messages) != 8 {
		t.Fatalf("got %d records", len(page.Messages))
	}
	for _, m := range page.Messages {
		var i int32
		fmt.Sscanf(m.Key.Data, "k%d", &i)
		if m.Partition != i%3 || m.Value.Data != fmt.Sprintf("v%d", i) || len(m.Headers) != 1 || m.Headers[0].Name != "trace" {
			t.Errorf("got %+v", m)
		}
	}
	letters := get[view.DeadLetterPage](w, "GET", "topics/orders-dlq/dead-letters", nil)
	if letters.Total != 8 || letters.SentBack != 7 || len(letters.Letters) != 8 || letters.Problem != "" {
		t.Fatalf("letters: %+v", letters)
	}
	if l := letters.Letters[len(letters.Letters)-1]; l.Origin != nil &&
		(!l.SentBack || l.Origin.Topic != "orders" || l.Origin.Message != "no") {
		t.Errorf("letter: %+v", l)
	}
}

// By default, the dead letters of a share group only point to their records.
func TestRedriveOfDeadLettersWithoutAPayload(t *testing.T) {
	w := newTestEnv(t)
	w.topic("orders", 1)
	w.topic("orders-dlq", 1)
	failed := time.Now().Add(-time.Hour)
	batch := []*kgo.Record{
		{Topic: "orders", Value: []byte("wanted"), Timestamp: failed},
		{Topic: "orders", Value: []byte("poison"), Timestamp: failed},
		{Topic: "orders", Value: []byte("written after the topic was re-created")},
	}
	for offset := range 3 {
		batch = append(batch, &kgo.Record{Topic: "orders-dlq", Timestamp: failed, Headers: []kgo.RecordHeader{
			{Key: "__dlq.errors.topic", Value: []byte("orders")}, {Key: "__dlq.errors.partition", Value: []byte("0")},
			{Key: "__dlq.errors.offset", Value: fmt.Append(nil, offset)},
		}})
	}
	if err := w.client().ProduceSync(w.t.Context(), batch...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if end := w.redrive("", records.Redrive{Search: "wanted"}); end.Sent != 1 || end.Failed != 1 { // the third might have matched
		t.Errorf("with a search: %+v", end)
	}
	if end := w.redrive("", records.Redrive{}); end.Sent != 1 || end.Failed != 1 || !strings.Contains(end.Reasons[0].Name, "re-created") {
		t.Errorf("the rest: %+v", end)
	}
	if end := w.redrive("", records.Redrive{IgnoreTimestamps: true}); end.Sent != 1 || end.Failed != 0 {
		t.Errorf("ignoring timestamps: %+v", end)
	}
}

func TestOnlyOneRedriveOfATopicRunsAtATime(t *testing.T) {
	w := newTestEnv(t)
	w.topic("orders", 3)
	w.topic("orders-dlq", 1)
	w.letters("orders-dlq", 1)
	writing, resume := make(chan struct{}), make(chan struct{})
	w.fake.ControlKey(kmsg.Produce.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		w.fake.DropControl()
		close(writing)
		w.fake.SleepControl(func() { <-resume })
		return nil, nil, false
	})
	var first sync.WaitGroup
	first.Go(func() { w.send("POST", "topics/orders-dlq/redrive", records.Redrive{}) })
	<-writing
	_, text := w.send("POST", "topics/orders-dlq/redrive", records.Redrive{})
	close(resume)
	first.Wait()
	if !strings.Contains(text, "Another redrive of orders-dlq is running") {
		t.Errorf("the second redrive returned %s", text)
	}
	if later := w.redrive("", records.Redrive{}); later.Sent != 0 || later.Before != 1 {
		t.Errorf("a later redrive: %+v", later)
	}
	if page := get[view.MessagePage](w, "GET", "topics/orders/messages", nil); len(page.Messages) != 1 {
		t.Errorf("got %d records, want 1", len(page.Messages))
	}
}

// The command suggests --untracked for ErrUntrackable, which is the wrong advice after Ctrl-C.
func TestInterruptedRedriveIsNotUntrackable(t *testing.T) {
	w := newTestEnv(t)
	w.topic("orders", 3)
	w.topic("orders-dlq", 1)
	w.letters("orders-dlq", 1)
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	w.fake.ControlKey(kmsg.JoinGroup.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		interrupt()
		return nil, nil, true
	})
	client, err := manage.NewClient(ctx, manage.ClientOptions{
		Kafka: []kgo.Opt{kgo.SeedBrokers(w.fake.ListenAddrs()...)}, Timeout: time.Minute, Now: time.Now,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	letters, err := client.Reader(records.Selection{Topic: "orders-dlq", Raw: true, Warn: func(string) {}})
	if err != nil {
		t.Fatal(err)
	}
	o := records.RedriveOptions{MustTrack: true, Progress: func(records.RedriveProgress) error { return nil }}
	if _, err := client.Redrive(letters, o); err == nil || errors.Is(err, records.ErrUntrackable) {
		t.Errorf("got %v", err)
	}
}

func TestRedriveFailsIfItLosesItsLock(t *testing.T) {
	w := newTestEnv(t)
	w.topic("orders", 3)
	w.topic("orders-dlq", 1)
	w.letters("orders-dlq", 2*records.RedriveBatch)
	w.fake.ControlKey(kmsg.OffsetCommit.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		resp := r.ResponseKind().(*kmsg.OffsetCommitResponse)
		topic := r.(*kmsg.OffsetCommitRequest).Topics[0]
		resp.Topics = []kmsg.OffsetCommitResponseTopic{{Topic: topic.Topic, TopicID: topic.TopicID,
			Partitions: []kmsg.OffsetCommitResponseTopicPartition{{ErrorCode: kerr.UnknownMemberID.Code}}}}
		return resp, nil, true
	})
	if _, text := w.send("POST", "topics/orders-dlq/redrive", records.Redrive{}); !strings.Contains(text, "lost its lock") {
		t.Errorf("the redrive returned %s", text)
	}
}
