package records_test

import (
	"context"
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
)

func unchanged(err error) error { return err }

// produce writes values with a Producer.
func (f *fixture) produce(topic string, values ...string) {
	f.t.Helper()
	p, err := f.NewProducer(f.t.Context(), topic, records.StreamOptions{Timeout: waittest.Timeout, Explain: unchanged})
	f.check(err)
	defer p.Close()
	var batch []*kgo.Record
	for _, value := range values {
		r := &kgo.Record{Partition: records.AnyPartition, Value: []byte(value)}
		f.check(p.Prepare(r))
		batch = append(batch, r)
	}
	_, err = p.Write(f.t.Context(), batch, new(records.Produced))
	f.check(err)
}

// reader returns a reader that must not warn.
func (f *fixture) reader(in records.Selection) *records.Reader {
	f.t.Helper()
	in.Warn = func(text string) { f.t.Errorf("%s: %s", in.Topic, text) }
	if in.Flush == nil {
		in.Flush = func() error { return nil }
	}
	r, err := f.NewReader(f.t.Context(), in, records.ReaderOptions{
		Patience: waittest.Timeout, Explain: unchanged, Registry: func() (*codec.Registry, error) { return nil, errors.New("no registry") },
	})
	f.check(err)
	return r
}

func TestSeveralTopics(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("ord-1", 1)
	f.topic("ord-2", 1)
	f.produce("ord-1", "1", "2", "3")
	f.produce("ord-2", "4", "5")
	open := func(offset int64) []*records.Reader {
		return []*records.Reader{
			f.reader(records.Selection{Topic: "ord-1", Offset: &offset}), f.reader(records.Selection{Topic: "ord-2", Offset: &offset}),
		}
	}
	const unlimited = -1
	expect := func(readers []*records.Reader, limit int, want string) {
		t.Helper()
		got := ""
		f.check(f.Read(t.Context(), readers, false, func(r *kgo.Record) (bool, error) {
			got += string(r.Value)
			return len(got) != limit, nil
		}))
		for _, r := range readers {
			f.check(r.Finish())
		}
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	expect(open(-2), unlimited, "2345")
	expect(open(-9), unlimited, "12345")

	stopped := open(0)
	expect(stopped, 4, "1234")
	f.produce("ord-1", "6")
	resumed := open(0)
	for i, r := range resumed {
		r.Resume(map[clusterinfo.TopicPartition]int64{{Topic: r.Topic()}: stopped[i].Offsets()[r.Topic()][0].At})
	}
	expect(resumed, unlimited, "65")

	followers := open(0)
	for _, r := range followers {
		f.check(r.KeepLast(t.Context(), 1))
	}
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	defer cancel()
	got := ""
	err := f.Read(ctx, followers, true, func(r *kgo.Record) (bool, error) {
		got += string(r.Value)
		switch len(got) {
		case 2:
			f.produce("ord-2", "7")
		case 3:
			f.produce("ord-1", "8")
		}
		return len(got) < 4, nil
	})
	if err != nil || got != "6578" {
		t.Errorf("a follower got %q and %v", got, err)
	}
}
