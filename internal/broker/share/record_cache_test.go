package share

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// worker returns a consumer that takes at most the given number of records in a poll.
func (w *leaderEnv) worker(id string, records int32) *consumer {
	c := w.consumer(id)
	c.mode, c.max = recordLimit, records
	return c
}

// countCodecUses counts how often the leader decodes a stored batch or encodes a sparse one.
func (w *leaderEnv) countCodecUses() *int {
	uses := new(int)
	w.l.opts.WithDecoder = func(_ memory.Owner, _ bool, work func()) {
		*uses++
		work()
	}
	return uses
}

func TestWorkersReceiveOnlyTheirJobsFromABatchThatIsDecodedOnce(t *testing.T) {
	t.Parallel()
	for codec := range batch.Zstd + 1 {
		t.Run(codec.String(), func(t *testing.T) {
			withLeader(t, func(w *leaderEnv) {
				const jobs = 20
				uses := w.countCodecUses()
				o := batch.NoProducer()
				o.Codec = codec
				w.appendBatch(keyed(o, strings.Repeat("a", jobs)))

				workers := []*consumer{w.worker("a", 1), w.worker("b", 1)}
				for i := range jobs {
					w.expect(strings.Join(workers[i%2].sent(), ", "), fmt.Sprintf("%d %d value %d", i, 1000+i, i))
				}
				if decoded := *uses - jobs; decoded != 1 {
					t.Errorf("the batch was decoded %d times, want once", decoded)
				}
			})
		})
	}
}

func TestSmallPollSpansBatches(t *testing.T) {
	t.Parallel()
	withLeader(t, func(w *leaderEnv) {
		w.produceKeys("aaaaaaaaa")
		w.produceKeys("aaaaaaaaa")
		a := w.worker("a", 2)
		for range 4 {
			a.sent()
		}
		w.expect(strings.Join(a.sent(), ", "), "8 1008 value 8, 9 1000 value 0")
	})
}

func TestLargePollsAreSentFromTheLog(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		stored, polled int
		codec          batch.Codec
	}{
		"half of a batch":               {10, 5, batch.None},
		"many records":                  {1000, maxSmallPoll + 1, batch.None},
		"a fifth of a compressed batch": {250, 50, batch.Zstd},
	} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(w *leaderEnv) {
				uses := w.countCodecUses()
				o := batch.NoProducer()
				o.Codec = test.codec
				w.appendBatch(keyed(o, strings.Repeat("a", test.stored)))
				if sent := w.worker("a", int32(test.polled)).sent(); len(sent) != test.stored {
					t.Errorf("%d records were sent, want %d", len(sent), test.stored)
				}
				if *uses != 0 {
					t.Errorf("a codec was used %d times", *uses)
				}
			})
		})
	}
}

// librdkafka never acknowledges a response without records.
func TestOffsetWithoutARecordIsSentInItsWholeBatch(t *testing.T) {
	t.Parallel()
	withLeader(t, func(w *leaderEnv) {
		w.produceKeys("a aaaaaaaa")
		a := w.worker("a", 1)
		for i, want := range []int{1, 9, 1} {
			if sent := a.sent(); len(sent) != want {
				t.Errorf("poll %d: %d records were sent, want %d", i, len(sent), want)
			}
		}
	})
}

func TestSmallPollDoesNotHideACorruptRecord(t *testing.T) {
	t.Parallel()
	withLeader(t, func(w *leaderEnv) {
		corrupt := keyed(batch.NoProducer(), "aaaaaaaaaa")
		corrupt[strings.Index(string(corrupt), "value 0")] = 'V'
		w.appendBatch(corrupt)

		a := w.worker("a", 1)
		a.wait = ackTimeout
		got, err := a.fetch()
		if err != nil {
			t.Fatal(err)
		}
		defer got.Release()
		if sent, err := got.Parts[0].Records.Bytes(); err != nil || batch.CheckCRC(sent) {
			t.Errorf("the corrupt batch was not sent as it is: %v", err)
		}
		if w.source.failedReads.Load() == 0 {
			t.Error("the log was not checked")
		}
	})
}

func TestCachedRecordsServeOnlyOnePrincipal(t *testing.T) {
	t.Parallel()
	withLeader(t, func(w *leaderEnv) {
		uses := w.countCodecUses()
		accounts := memory.New(memory.Limits{})
		w.produce(10)
		alice, bob := w.worker("alice", 1), w.worker("bob", 1)
		alice.meter = accounts.Open(memory.Owner{Principal: "alice"}, nil)
		bob.meter = accounts.Open(memory.Owner{Principal: "bob"}, nil)

		const rounds = 3
		for range rounds {
			if sent := alice.sent(); len(sent) != 1 {
				t.Errorf("the cache's principal received %d records, want 1", len(sent))
			}
			if sent := bob.sent(); len(sent) != 10 {
				t.Errorf("another principal received %d records, want the whole batch", len(sent))
			}
		}
		if decoded := *uses - rounds; decoded != 1 {
			t.Errorf("the batch was decoded %d times, want once", decoded)
		}
	})
}

func TestCachedRecordsLeaveMemoryForKeyOrder(t *testing.T) {
	t.Parallel()
	const total = 120 << 20
	for name, test := range map[string]struct {
		userHolds, nodeHolds int64
		ordered              bool
		sent                 int
	}{
		"plenty":                     {sent: 1},
		"the user's part is used":    {userHolds: total / 12, sent: 10},
		"the node's part is used":    {nodeHolds: maxNodeCopiedBytes / 3, sent: 10},
		"key order has larger parts": {userHolds: total / 12, nodeHolds: maxNodeCopiedBytes / 3, ordered: true, sent: 1},
	} {
		t.Run(name, func(t *testing.T) {
			withLeader(t, func(w *leaderEnv) {
				w.setOrdered(test.ordered)
				w.produceKeys("aaaaaaaaaa")
				a := w.worker("a", 1)
				a.meter = memory.New(memory.Limits{Total: func() int64 { return total }}).Open(memory.Owner{}, nil)
				if !a.meter.Account().Retain(test.userHolds) {
					t.Fatal("the user's memory was refused")
				}
				w.l.copiedBytes.Add(test.nodeHolds)

				if sent := a.sent(); len(sent) != test.sent {
					t.Errorf("%d records were sent, want %d", len(sent), test.sent)
				}
			})
		})
	}
}

func TestCachedRecordsCountTowardTheLimitOfTheNode(t *testing.T) {
	t.Parallel()
	withLeader(t, func(w *leaderEnv) {
		expectCached := func(when string, want bool) {
			t.Helper()
			synctest.Wait()
			if got := w.l.copiedBytes.Load(); (got != 0) != want {
				t.Errorf("%s: the node counts %d bytes", when, got)
			}
		}
		w.produce(4)
		a := w.worker("a", 1)

		w.l.copiedBytes.Add(maxNodeCopiedBytes)
		if sent := a.sent(); len(sent) != 4 {
			t.Errorf("without memory, %d records were sent, want the whole batch", len(sent))
		}
		w.l.copiedBytes.Add(-maxNodeCopiedBytes)

		for range 3 {
			a.sent()
			expectCached("during a batch", true)
		}
		w.expect(a.poll(), "")
		expectCached("after the batch", false)

		w.produce(4)
		a.sent()
		if err := a.close(); err != nil {
			t.Fatal(err)
		}
		expectCached("after the last session", false)
	})
}
