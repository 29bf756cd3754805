package share

import (
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// copyEnv is a coordinator with a Persister, which does not retry.
type copyEnv struct {
	*coordinatorEnv
	Sender    // nil, for the requests that StoreCompleted must not send
	persister *Persister
	// writesLeft is the number of writes until the connection is lost.
	writesLeft int
}

var copiedTopic = wire.UUID{1}

func newCopyEnv(t *testing.T) *copyEnv {
	editor, stateTopic := metadata.NewEditor(metadata.Empty()), wire.UUID{2}
	if err := errors.Join(
		editor.Apply(&wire.TopicRecord{Name: metadata.ShareStateTopic, TopicId: stateTopic}),
		editor.Apply(&wire.PartitionRecord{TopicId: stateTopic, Replicas: []int32{1}, Isr: []int32{1}, Leader: 1}),
	); err != nil {
		t.Fatal(err)
	}
	image, _ := editor.Publish(2, 1)

	w := &copyEnv{coordinatorEnv: newCoordinatorEnv(t, 500), writesLeft: math.MaxInt}
	w.persister = NewPersister(PersisterOptions{Runtime: w.opts.Runtime, Image: func() *metadata.Image { return image }, Sender: w})
	return w
}

func (w *copyEnv) ReadShareGroupStateSummary(
	_ int32, req *wire.ReadShareGroupStateSummaryRequest,
) (*wire.ReadShareGroupStateSummaryResponse, error) {
	return w.ReadSummary(req), nil
}

func (w *copyEnv) WriteShareGroupState(_ int32, req *wire.WriteShareGroupStateRequest) (*wire.WriteShareGroupStateResponse, error) {
	if w.writesLeft == 0 {
		return nil, errors.New("the connection is lost")
	}
	w.writesLeft--
	return w.Write(req), nil
}

func (w *copyEnv) storeCompleted(start, end int64, ranges ...StoredRange) {
	w.t.Helper()
	if err := w.persister.StoreCompleted(Progress{Group: "g", Topic: copiedTopic, Start: start, End: end, Ranges: ranges}); err != nil {
		w.t.Fatal(err)
	}
}

// expectCompleted requires exactly these stored ranges, each given by its first and last offset, and their count.
func (w *copyEnv) expectCompleted(ranges ...[2]int64) {
	w.t.Helper()
	var want stateBatches
	var count int32
	for _, r := range ranges {
		want = append(want, stateBatch{r[0], r[1], int8(acknowledged), math.MaxInt16})
		count += int32(r[1] - r[0] + 1)
	}

	summary := w.one(w.summary(copiedTopic))
	if got := w.read(copiedTopic, summary.leaderEpoch).batches; !slices.Equal(got, want) {
		w.t.Errorf("got %d ranges, want %d; the first are %v and %v", len(got), len(want), got[:min(len(got), 9)], want[:min(len(want), 9)])
	}
	if summary.complete != count {
		w.t.Errorf("%d records count as complete, want %d", summary.complete, count)
	}
}

func storedRange(first, last int64, s state, count int16) StoredRange {
	return StoredRange{FirstOffset: first, LastOffset: last, DeliveryState: int8(s), DeliveryCount: count}
}

func TestStoreCompletedCarriesOnlyCompleteRecordsBelowTheEnd(t *testing.T) {
	t.Parallel()
	w := newCopyEnv(t)
	w.initialize(copiedTopic, 1, 10)
	w.storeCompleted(10, 30,
		storedRange(40, 50, acknowledged, 1),
		storedRange(28, 35, acknowledged, 1),
		storedRange(0, 5, acknowledged, 1),
		storedRange(10, 14, available, 1),
		storedRange(12, 12, acknowledged, 2),
		storedRange(13, 13, archived, 1),
		storedRange(16, 16, archiving, 5), // its dead letter is missing
		storedRange(20, 22, acknowledged, 1),
		storedRange(21, 21, available, 2), // which outranks it in the coordinator
	)
	w.expectCompleted([2]int64{12, 13}, [2]int64{20, 20}, [2]int64{22, 22}, [2]int64{28, 29})
}

func TestStoreCompletedFencesNoLeaderAndOutranksItsAttempts(t *testing.T) {
	t.Parallel()
	w := newCopyEnv(t)
	w.initialize(copiedTopic, 3, 0)
	attempt := item{topic: copiedTopic, stateEpoch: 3, leaderEpoch: 5, batches: stateBatches{{1, 1, int8(available), 4}}}
	w.write(attempt)

	w.storeCompleted(0, 10, storedRange(1, 1, acknowledged, 1))
	if code := w.write(attempt); code != wire.None {
		t.Errorf("the leader's next write failed with %v", code)
	}
	w.expectCompleted([2]int64{1, 1})
}

func TestStoreCompletedLeavesAGroupThatStartsEarlierAlone(t *testing.T) {
	t.Parallel()
	w := newCopyEnv(t)
	w.storeCompleted(5, 10, storedRange(7, 7, acknowledged, 1)) // the group has no state yet
	w.initialize(copiedTopic, 1, 4)
	w.storeCompleted(5, 10, storedRange(7, 7, acknowledged, 1))
	w.expectCompleted()
}

func TestInterruptedStoreCompletedHasTheLowestRangesAndCanBeRepeated(t *testing.T) {
	t.Parallel()
	const blocked = 300_000
	original := Progress{Group: "g", Topic: copiedTopic, End: 2 * blocked}
	var want [][2]int64
	for offset := int64(1); offset < original.End; offset += 2 {
		original.Ranges = append(original.Ranges, storedRange(offset, offset, acknowledged, 1))
		want = append(want, [2]int64{offset, offset})
	}
	slices.Reverse(original.Ranges)

	w := newCopyEnv(t)
	w.initialize(copiedTopic, 1, 0)
	w.writesLeft = 2
	if err := w.persister.StoreCompleted(original); !errors.Is(err, wire.CoordinatorNotAvailable) {
		t.Fatalf("got the error %v, want %v", err, wire.CoordinatorNotAvailable)
	}
	w.expectCompleted(want[:2*rangesPerWrite]...)

	w.writesLeft = math.MaxInt
	w.storeCompleted(0, original.End, original.Ranges...)
	w.elect()
	w.expectCompleted(want...)
}
