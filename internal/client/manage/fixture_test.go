package manage_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/manage/resources"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
)

// fixture is a fake cluster. It embeds the Client that a command would use, and operation is what the console would use.
type fixture struct {
	*manage.Client
	t       *testing.T
	fake    *kfake.Cluster
	cluster *manage.Manager
	now     time.Time // the frozen clock of cluster
}

// newFixture starts three brokers.
func newFixture(t *testing.T) *fixture {
	t.Helper()
	return start(t, nil, kfake.NumBrokers(3))
}

func start(t *testing.T, security []kgo.Opt, options ...kfake.Opt) *fixture {
	t.Helper()
	f := &fixture{t: t, now: time.Now()}
	var err error
	f.fake, err = kfake.NewCluster(options...)
	f.check(err)
	t.Cleanup(f.fake.Close)
	k, err := sampler.OpenManual(sampler.Options{Bootstrap: f.fake.ListenAddrs(), Security: security}, func() time.Time { return f.now })
	f.check(err)
	t.Cleanup(k.Close)
	f.cluster = manage.NewManager(k, nil)
	f.Client = f.connect(t.Context(), security...)
	return f
}

func (f *fixture) connect(ctx context.Context, security ...kgo.Opt) *manage.Client {
	f.t.Helper()
	client, err := manage.NewClient(ctx, manage.ClientOptions{
		Kafka: append(security, kgo.SeedBrokers(f.fake.ListenAddrs()...)), Timeout: waittest.Timeout, Now: time.Now,
	})
	f.check(err)
	f.t.Cleanup(client.Close)
	return client
}

// operation returns an operation that sees the current topics and groups.
func (f *fixture) operation() *manage.Operation {
	f.t.Helper()
	_, err := f.cluster.LoadGroups(f.t.Context())
	f.check(err)
	return &manage.Operation{Context: f.t.Context(), Manager: f.cluster, Log: f.cluster.Log}
}

func (f *fixture) dryRun() *manage.Operation {
	f.t.Helper()
	o := f.operation()
	o.DryRun = true
	return o
}

// failsWith checks the code of a Client's error.
func (f *fixture) failsWith(err error, code string) {
	f.t.Helper()
	if got, ok := errors.AsType[*manage.CommandError](err); !ok || got.Code != code {
		f.t.Fatalf("got %#v, want %s", err, code)
	}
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

func (f *fixture) topic(name string, partitions int32) {
	f.t.Helper()
	_, err := f.CreateTopic(resources.NewTopic{Name: name, Partitions: partitions, ReplicationFactor: 3})
	f.check(err)
}

// produce writes records to the partitions that they name.
func (f *fixture) produce(topic string, batch ...*kgo.Record) {
	f.t.Helper()
	p, err := f.Producer(topic, records.StreamOptions{AllowExpired: true})
	f.check(err)
	defer p.Close()
	for _, r := range batch {
		f.check(p.Prepare(r))
	}
	_, err = p.Write(f.t.Context(), batch, new(records.Produced))
	f.check(err)
}

// fill writes n records. Record i has the value i, and is written to partition i mod partitions, i seconds after the Unix time
// 1,700,000,000.
func (f *fixture) fill(topic string, partitions, n int) {
	f.t.Helper()
	var batch []*kgo.Record
	for i := range n {
		batch = append(batch, &kgo.Record{
			Partition: int32(i % partitions), Timestamp: time.Unix(int64(1_700_000_000+i), 0), Value: fmt.Append(nil, i),
		})
	}
	f.produce(topic, batch...)
}

func (f *fixture) reader(topic string) *records.Reader {
	f.t.Helper()
	r, err := f.Reader(records.Selection{Topic: topic, Raw: true, Warn: func(text string) { f.t.Error(text) }})
	f.check(err)
	return r
}

func (f *fixture) readAll(topic string) (all []*kgo.Record) {
	f.t.Helper()
	f.check(f.Read([]*records.Reader{f.reader(topic)}, false, func(r *kgo.Record) (bool, error) {
		all = append(all, r)
		return true, nil
	}))
	return all
}

// consume reads n records in a group and commits its position.
func (f *fixture) consume(group, topic string, n int) *kgo.Client {
	f.t.Helper()
	c := f.client(kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic), kgo.DisableAutoCommit(), kgo.ClientID("reader"))
	ctx, cancel := context.WithTimeout(f.t.Context(), waittest.Timeout)
	defer cancel()
	var got []*kgo.Record
	for len(got) < n {
		fetches := c.PollRecords(ctx, n-len(got))
		f.check(fetches.Err())
		got = append(got, fetches.Records()...)
	}
	f.check(c.CommitRecords(ctx, got...))
	return c
}
