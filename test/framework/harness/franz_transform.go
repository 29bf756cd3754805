package harness

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Transform copies records in transactions. After an abort, franz-go's session returns to its
// committed position and reads the records again.
func (Franz) Transform(t testing.TB, address string, w Transformation, props ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), clientTimeout)
	defer cancel()
	s, err := newSession(address, w)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for left, commit := w.Count, false; left > 0; commit = !commit {
		fetches := s.PollRecords(ctx, 5)
		if err := fetches.Err0(); err != nil {
			t.Fatalf("franz-go: %v, %d records left", err, left)
		}
		if fetches.NumRecords() == 0 {
			commit = !commit
			continue
		}
		committed, err := transact(ctx, s, w.To, fetches.Records(), commit)
		if err != nil || committed != commit {
			t.Fatalf("franz-go: committed %v instead of %v, %v", committed, commit, err)
		}
		if commit {
			left -= fetches.NumRecords()
		}
	}
}

func newSession(address string, w Transformation) (*kgo.GroupTransactSession, error) {
	return kgo.NewGroupTransactSession(kgo.SeedBrokers(strings.Split(address, ",")...), kgo.TransactionalID(w.TransactionalID),
		kgo.ConsumerGroup(w.Group), kgo.ConsumeTopics(w.From), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		// These timeouts bound how long a new session waits for the member and the transaction of a failed one.
		kgo.SessionTimeout(6*time.Second), kgo.TransactionTimeout(8*time.Second))
}

// transact copies records in a transaction and reports whether it was committed.
func transact(ctx context.Context, s *kgo.GroupTransactSession, to string, records []*kgo.Record, commit bool) (bool, error) {
	if err := s.Begin(); err != nil {
		return false, err
	}
	for _, r := range records {
		value := r.Value
		if !commit {
			value = []byte("aborted")
		}
		s.Produce(ctx, &kgo.Record{Topic: to, Partition: r.Partition, Key: r.Key, Value: value}, nil)
	}
	return s.End(ctx, kgo.TransactionEndTry(commit))
}

// franzRelay implements Relay for franz-go. After an error, a new session aborts the open transaction and resumes from
// the last committed one.
func franzRelay(t testing.TB, address string, w Transformation) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for ctx.Err() == nil {
			s, err := newSession(address, w)
			if err != nil {
				t.Errorf("franz-go: %v", err)
				return
			}
			for commit := false; err == nil; {
				fetches := s.PollRecords(ctx, 100)
				if ctx.Err() != nil {
					break
				}
				if fetches.NumRecords() == 0 {
					continue
				}
				var committed bool
				if committed, err = transact(context.WithoutCancel(ctx), s, w.To, fetches.Records(), commit); err != nil {
					t.Logf("franz-go: %v", err)
				}
				commit = !commit || !committed
			}
			s.Close()
		}
	}()
	return func() {
		cancel()
		<-ended
	}
}
