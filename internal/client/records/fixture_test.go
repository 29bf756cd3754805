package records_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
)

// fixture is a fake cluster with three brokers.
type fixture struct {
	*records.ReadWriter
	t       *testing.T
	fake    *kfake.Cluster
	sampler *sampler.Sampler
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	fake, err := kfake.NewCluster(kfake.NumBrokers(3))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(fake.Close)
	return connect(t, fake)
}

// connect returns a fixture with its own connections. Its clock is frozen, so that a slow machine does not exhaust a scan's budget.
func connect(t *testing.T, fake *kfake.Cluster) *fixture {
	t.Helper()
	k, err := sampler.OpenManual(sampler.Options{Bootstrap: fake.ListenAddrs()}, time.Now)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(k.Close)
	now := time.Now()
	rw := &records.ReadWriter{Topics: k, Client: k.Client, ClientOptions: k.ClientOptions, Now: func() time.Time { return now }}
	f := &fixture{ReadWriter: rw, t: t, fake: fake, sampler: k}
	f.loadTopics()
	return f
}

func (f *fixture) loadTopics() *clusterinfo.Metadata {
	f.t.Helper()
	m, err := f.sampler.LoadTopics(f.t.Context())
	f.check(err)
	return m
}

func (f *fixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// rejected checks the status and the code with which an error is explained to the user.
func (f *fixture) rejected(err error, status int, code string) *failure.Error {
	f.t.Helper()
	if err == nil {
		f.t.Fatalf("got no error, want %s", code)
	}
	got, _ := failure.Explain(err)
	if got.Status != status || got.Code != code {
		f.t.Errorf("got %d %s (%v), want %d %s", got.Status, got.Code, err, status, code)
	}
	return got
}

func errorOf[T any](_ T, err error) error { return err }

func number(n jsontype.Int64) *jsontype.Int64 { return &n }

func (f *fixture) client(options ...kgo.Opt) *kgo.Client {
	f.t.Helper()
	c, err := kgo.NewClient(append(options, kgo.SeedBrokers(f.fake.ListenAddrs()...))...)
	f.check(err)
	f.t.Cleanup(c.CloseAllowingRebalance)
	return c
}

func (f *fixture) topic(name string, partitions int32) *clusterinfo.Topic {
	f.t.Helper()
	_, err := kadm.NewClient(f.Client).CreateTopic(f.t.Context(), partitions, 3, nil, name)
	f.check(err)
	return f.loadTopics().Topics[name]
}

// write produces records to the partitions that they name.
func (f *fixture) write(topic string, batch ...*kgo.Record) {
	f.t.Helper()
	c := f.client(kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	f.check(c.ProduceSync(f.t.Context(), batch...).FirstErr())
}

// fill writes n records. Record i is written to partition i mod partitions, i seconds after the Unix time 1,700,000,000.
func (f *fixture) fill(topic string, partitions, n int, value func(i int) string) {
	f.t.Helper()
	var batch []*kgo.Record
	for i := range n {
		batch = append(batch, &kgo.Record{Partition: int32(i % partitions), Timestamp: time.Unix(int64(1_700_000_000+i), 0),
			Key: fmt.Appendf(nil, "key-%d", i%7), Value: []byte(value(i))})
	}
	f.write(topic, batch...)
}

// scanResult is a finished scan with the records that it has passed on.
type scanResult struct {
	*records.Scan
	Messages []records.Message
	Next     string // the cursor, or "" if no records remain
}

// scan runs a query to its end, or to its limit if it has one.
func (f *fixture) scan(topic string, q records.MessageQuery) scanResult {
	f.t.Helper()
	p, err := f.Plan(f.t.Context(), topic, q)
	f.check(err)
	result := scanResult{Scan: p.Scan(records.ShortBudget)}
	f.check(result.Run(f.t.Context(), func(r *kgo.Record) error {
		if q.Limit > 0 && len(result.Messages) == q.Limit {
			return records.ErrStopScan
		}
		result.Messages = append(result.Messages, p.Message(r))
		return nil
	}))
	if cursor, left := result.Cursor(); left {
		result.Next = cursor.Encode()
	}
	return result
}
