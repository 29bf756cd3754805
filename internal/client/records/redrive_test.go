package records_test

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// letters writes n dead letters in the format of a Connect sink, with origins that alternate between the partitions of
// orders.
func (f *fixture) letters(topic string, n int) {
	f.t.Helper()
	var all []*kgo.Record
	for i := range n {
		h := func(name, value string) kgo.RecordHeader { return kgo.RecordHeader{Key: name, Value: []byte(value)} }
		all = append(all, &kgo.Record{Key: fmt.Appendf(nil, "k%d", i), Value: fmt.Appendf(nil, "v%d", i),
			Headers: []kgo.RecordHeader{h("trace", "t"), h("__connect.errors.topic", "orders"), h("__connect.errors.partition", fmt.Sprint(i%3)),
				h("__connect.errors.offset", fmt.Sprint(i)), h("__connect.errors.exception.message", "no")}})
	}
	f.write(topic, all...)
}

// tryRedrive redrives the topic orders-dlq.
func (f *fixture) tryRedrive(o records.RedriveOptions) (records.RedriveEnd, error) {
	q := records.MessageQuery{Position: records.PositionOldest, Search: o.Search, Isolation: records.ReadCommitted}
	p, err := f.StrictPlan(f.t.Context(), "orders-dlq", q)
	if err != nil {
		return records.RedriveEnd{}, err
	}
	o.Progress = ignoreProgress
	job := p.NewRedrive(f.t.Context(), o)
	err = job.Run()
	return job.Result(), err
}

func (f *fixture) redrive(in records.Redrive) records.RedriveEnd {
	f.t.Helper()
	end, err := f.tryRedrive(records.RedriveOptions{Redrive: in})
	f.check(err)
	return end
}

func TestRedrive(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("orders", 3)
	f.topic("orders-dlq", 1)
	f.letters("orders-dlq", 7)
	f.fill("orders-dlq", 1, 1, func(int) string { return "no dead letter" })

	one := f.redrive(records.Redrive{Records: []records.RecordRef{{Offset: 5}}})
	if one.Sent != 1 {
		t.Errorf("one: %+v", one)
	}
	trial, err := f.tryRedrive(records.RedriveOptions{DryRun: true})
	f.check(err)
	if got, want := fmt.Sprint(trial.Sent, trial.Before, trial.Failed), "6 1 1"; got != want {
		t.Errorf("trial: sent, sent before and failed are %s, want %s", got, want)
	}
	if len(trial.Reasons) != 1 {
		t.Errorf("trial: got reasons %+v, want 1", trial.Reasons)
	}
	if len(trial.Targets) != 1 || trial.Targets[0].Name != "orders" {
		t.Errorf("trial: got targets %+v, want only orders", trial.Targets)
	}
	all := f.redrive(records.Redrive{})
	if got, want := fmt.Sprint(all.Sent, all.Before, all.Failed), "6 1 1"; got != want {
		t.Errorf("all: sent, sent before and failed are %s, want %s", got, want)
	}
	if len(all.Warnings) != 0 {
		t.Errorf("all: got warnings %q, want none", all.Warnings)
	}
	if twice := f.redrive(records.Redrive{}); twice.Sent != 0 || twice.Before != 7 {
		t.Errorf("twice: %+v", twice)
	}
	if again := f.redrive(records.Redrive{Again: true, Search: "v3"}); again.Sent != 1 {
		t.Errorf("again: %+v", again)
	}

	page := f.scan("orders", records.MessageQuery{})
	if len(page.Messages) != 8 {
		t.Fatalf("got %d records", len(page.Messages))
	}
	for _, m := range page.Messages {
		var i int32
		fmt.Sscanf(m.Key.Data, "k%d", &i)
		if want := i % 3; m.Partition != want {
			t.Errorf("%s: got partition %d, want %d", m.Key.Data, m.Partition, want)
		}
		if want := fmt.Sprintf("v%d", i); m.Value.Data != want {
			t.Errorf("%s: got value %q, want %q", m.Key.Data, m.Value.Data, want)
		}
		if len(m.Headers) != 1 || m.Headers[0].Name != "trace" {
			t.Errorf("%s: got headers %+v, want only trace", m.Key.Data, m.Headers)
		}
	}
	p, err := f.Plan(t.Context(), "orders-dlq", records.MessageQuery{})
	f.check(err)
	log, err := p.LoadRedriveLog(t.Context())
	f.check(err)
	if n := log.Count(0, 0); n != 7 || !log.Has(0, 0) {
		t.Errorf("the log has %d records, want offsets 0 to 6", n)
	}
}

// The dead letters of a share group that does not copy its records only point to them.
func TestRedriveOfDeadLettersWithoutAPayload(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("orders", 1)
	f.topic("orders-dlq", 1)
	failed := time.Now().Add(-time.Hour)
	all := []*kgo.Record{
		{Topic: "orders", Value: []byte("wanted"), Timestamp: failed},
		{Topic: "orders", Value: []byte("poison"), Timestamp: failed},
		{Topic: "orders", Value: []byte("written after the topic was re-created")},
	}
	for offset := range 3 {
		all = append(all, &kgo.Record{Topic: "orders-dlq", Timestamp: failed, Headers: []kgo.RecordHeader{
			{Key: "__dlq.errors.topic", Value: []byte("orders")}, {Key: "__dlq.errors.partition", Value: []byte("0")},
			{Key: "__dlq.errors.offset", Value: fmt.Append(nil, offset)},
		}})
	}
	if err := f.client().ProduceSync(f.t.Context(), all...).FirstErr(); err != nil {
		t.Fatal(err)
	}
	if end := f.redrive(records.Redrive{Search: "wanted"}); end.Sent != 1 || end.Failed != 1 { // the third might have matched
		t.Errorf("with a search: %+v", end)
	}
	rest := f.redrive(records.Redrive{})
	if rest.Sent != 1 {
		t.Errorf("the rest: sent %d records, want 1", rest.Sent)
	}
	if rest.Failed != 1 {
		t.Errorf("the rest: %d records failed, want 1", rest.Failed)
	} else if got := rest.Reasons[0].Name; !strings.Contains(got, "re-created") {
		t.Errorf("the rest: got reason %q, want a re-created topic", got)
	}
	if end := f.redrive(records.Redrive{IgnoreTimestamps: true}); end.Sent != 1 || end.Failed != 0 {
		t.Errorf("ignoring timestamps: %+v", end)
	}
}

func TestRedriveDoesNotFetchForEachRecord(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders := f.topic("orders", 2)
	f.topic("orders-dlq", 1)
	const count = 200
	f.fill("orders", 2, count, func(i int) string { return fmt.Sprint("job ", i) })
	var letters []*kgo.Record
	var chosen []records.RecordRef
	for i := range count {
		letters = append(letters, &kgo.Record{Headers: []kgo.RecordHeader{
			{Key: "__dlq.errors.topic", Value: []byte("orders")}, {Key: "__dlq.errors.partition", Value: fmt.Append(nil, i%2)},
			{Key: "__dlq.errors.offset", Value: fmt.Append(nil, i/2)},
		}})
		chosen = append(chosen, records.RecordRef{Offset: jsontype.Int64(i)})
	}
	f.write("orders-dlq", letters...)

	var fetches atomic.Int32
	f.fake.ControlKey(kmsg.Fetch.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		fetches.Add(1)
		return nil, nil, false
	})
	redrives := map[string]records.Redrive{"all": {}, "with a search": {Search: "job"}, "chosen": {Records: chosen}}
	for name, redrive := range redrives {
		fetches.Store(0)
		redrive.Again = true
		if end := f.redrive(redrive); end.Sent != count {
			t.Errorf("%s: sent %d records, want %d", name, end.Sent, count)
		}
		if n := fetches.Load(); n > 10 {
			t.Errorf("%s: got %d fetches for three small partitions", name, n)
		}
	}

	for partition := range int32(2) {
		for offset := range int64(len(redrives)+1) * count / 2 {
			got, err := f.ReadRecord(t.Context(), orders, partition, offset)
			f.check(err)
			if want := fmt.Sprint("job ", offset%(count/2)*2+int64(partition)); string(got.Value) != want {
				t.Fatalf("partition %d, offset %d: got %q, want %q", partition, offset, got.Value, want)
			}
		}
	}
}

func TestRedriveReadsAheadOnlyForConsecutiveRecords(t *testing.T) {
	t.Parallel()
	const stored = 40
	for name, test := range map[string]struct{ step, oneBatch, readAhead int32 }{
		"consecutive": {step: 1, oneBatch: 1, readAhead: 1},
		"scattered":   {step: 10, oneBatch: 4},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			orders := f.topic("orders", 1)
			f.topic("orders-dlq", 1)
			producer := f.client(kgo.DefaultProduceTopic("orders"), kgo.ProducerLinger(0))
			for range stored {
				f.check(producer.ProduceSync(t.Context(), kgo.StringRecord("a job in its own batch")).FirstErr())
			}
			var letters []*kgo.Record
			for offset := int32(0); offset < stored; offset += test.step {
				letters = append(letters, &kgo.Record{Headers: []kgo.RecordHeader{
					{Key: "__dlq.errors.topic", Value: []byte("orders")}, {Key: "__dlq.errors.partition", Value: []byte("0")},
					{Key: "__dlq.errors.offset", Value: fmt.Append(nil, offset)},
				}})
			}
			f.write("orders-dlq", letters...)

			var oneBatch, readAhead atomic.Int32
			f.fake.ControlKey(kmsg.Fetch.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
				for _, topic := range req.(*kmsg.FetchRequest).Topics {
					switch {
					case topic.TopicID != orders.ID:
					case topic.Partitions[0].PartitionMaxBytes == 1:
						oneBatch.Add(1)
					default:
						readAhead.Add(1)
					}
				}
				return nil, nil, false
			})
			if end := f.redrive(records.Redrive{}); int(end.Sent) != len(letters) {
				t.Errorf("sent %d records, want %d", end.Sent, len(letters))
			}
			if got := oneBatch.Load(); got != test.oneBatch {
				t.Errorf("got %d fetches of one batch, want %d", got, test.oneBatch)
			}
			if got := readAhead.Load(); got != test.readAhead {
				t.Errorf("got %d fetches that read ahead, want %d", got, test.readAhead)
			}
		})
	}
}

func TestChosenLettersAreRedrivenInTheirOrder(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("orders", 1)
	f.topic("orders-dlq", 2)
	for i, value := range []string{"first", "second", "third", "fourth"} {
		origin := []kgo.RecordHeader{{Key: "__connect.errors.topic", Value: []byte("orders")}}
		f.write("orders-dlq", &kgo.Record{Partition: int32(i / 2), Value: []byte(value), Headers: origin})
	}

	f.redrive(records.Redrive{Records: []records.RecordRef{{Partition: 1, Offset: 1}, {Offset: 1}, {Partition: 1}, {}, {Offset: 1}}})
	var got []string
	for _, m := range f.scan("orders", records.MessageQuery{Position: records.PositionOldest}).Messages {
		got = append(got, m.Value.Data)
	}
	if want := "first second third fourth"; strings.Join(got, " ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}

func TestRedriveSendsNothingForACorruptOriginal(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	orders := f.topic("orders", 1)
	f.topic("orders-dlq", 1)
	f.write("orders-dlq", &kgo.Record{Headers: []kgo.RecordHeader{
		{Key: "__dlq.errors.topic", Value: []byte("orders")}, {Key: "__dlq.errors.partition", Value: []byte("0")},
		{Key: "__dlq.errors.offset", Value: []byte("0")},
	}})

	builder := batch.NewBuilder(batch.NoProducer())
	builder.Append(1, nil, []byte("pay 100"))
	damaged := bytes.Replace(builder.Build(nil), []byte("pay 100"), []byte("pay 900"), 1)
	f.fake.ControlKey(kmsg.Fetch.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		if r.(*kmsg.FetchRequest).Topics[0].TopicID != orders.ID {
			return nil, nil, false
		}
		partition := kmsg.NewFetchResponseTopicPartition()
		partition.HighWatermark, partition.RecordBatches = 1, damaged
		resp := r.ResponseKind().(*kmsg.FetchResponse)
		resp.Topics = []kmsg.FetchResponseTopic{{TopicID: orders.ID, Partitions: []kmsg.FetchResponseTopicPartition{partition}}}
		return resp, nil, true
	})

	end := f.redrive(records.Redrive{})
	if end.Sent != 0 {
		t.Errorf("sent %d records, want none", end.Sent)
	}
	if got := fmt.Sprint(end.Reasons); !strings.Contains(got, "the original record is corrupt") {
		t.Errorf("got the reasons %s, want a corrupt original", got)
	}
}

func TestOnlyOneRedriveOfATopicRunsAtATime(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("orders", 3)
	f.topic("orders-dlq", 1)
	f.letters("orders-dlq", 1)
	writing, resume := make(chan struct{}), make(chan struct{})
	f.fake.ControlKey(kmsg.Produce.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		f.fake.DropControl()
		close(writing)
		f.fake.SleepControl(func() { <-resume })
		return nil, nil, false
	})
	var first sync.WaitGroup
	other := connect(t, f.fake)
	first.Go(func() {
		if _, err := other.tryRedrive(records.RedriveOptions{}); err != nil {
			t.Error(err)
		}
	})
	<-writing
	_, err := f.tryRedrive(records.RedriveOptions{})
	close(resume)
	first.Wait()
	if err == nil || !strings.Contains(err.Error(), "Another redrive of orders-dlq is running") {
		t.Errorf("the second redrive returned %v", err)
	}
	if later := f.redrive(records.Redrive{}); later.Sent != 0 || later.Before != 1 {
		t.Errorf("a later redrive: %+v", later)
	}
	if page := f.scan("orders", records.MessageQuery{}); len(page.Messages) != 1 {
		t.Errorf("got %d records, want 1", len(page.Messages))
	}
}

func TestRedriveFailsIfItLosesItsLock(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("orders", 3)
	f.topic("orders-dlq", 1)
	f.letters("orders-dlq", 2*records.RedriveBatch)
	f.fake.ControlKey(kmsg.OffsetCommit.Int16(), func(r kmsg.Request) (kmsg.Response, error, bool) {
		resp := r.ResponseKind().(*kmsg.OffsetCommitResponse)
		topic := r.(*kmsg.OffsetCommitRequest).Topics[0]
		resp.Topics = []kmsg.OffsetCommitResponseTopic{{Topic: topic.Topic, TopicID: topic.TopicID,
			Partitions: []kmsg.OffsetCommitResponseTopicPartition{{ErrorCode: kerr.UnknownMemberID.Code}}}}
		return resp, nil, true
	})
	if _, err := f.tryRedrive(records.RedriveOptions{}); err == nil || !strings.Contains(err.Error(), "lost its lock") {
		t.Errorf("the redrive returned %v", err)
	}
}
