package records_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
)

// letterOf returns the dead letter of a record of orders. Its value is the original offset, which the headers omit if it is negative.
func letterOf(partition, offset int) *kgo.Record {
	letter := &kgo.Record{Value: fmt.Append(nil, offset), Headers: []kgo.RecordHeader{
		{Key: "__dlq.errors.topic", Value: []byte("orders")}, {Key: "__dlq.errors.partition", Value: fmt.Append(nil, partition)},
	}}
	if offset >= 0 {
		letter.Headers = append(letter.Headers, kgo.RecordHeader{Key: "__dlq.errors.offset", Value: letter.Value})
	}
	return letter
}

// newShuffledFixture returns a fixture with a letter for each of the given offsets of the only partition of orders.
func newShuffledFixture(t *testing.T, offsets []int) *fixture {
	f := newFixture(t)
	f.topic("orders", 1)
	f.topic("orders-dlq", 1)
	var letters []*kgo.Record
	for _, offset := range offsets {
		letters = append(letters, letterOf(0, offset))
	}
	f.write("orders-dlq", letters...)
	return f
}

func shuffled(count int) []int { return rand.New(rand.NewPCG(1, 2)).Perm(count) }

// redriven returns the values in a partition of orders.
func (f *fixture) redriven(partition int32) (values []int) {
	for _, m := range f.scan("orders", records.MessageQuery{Position: records.PositionOldest, Partitions: []int32{partition}}).Messages {
		value, err := strconv.Atoi(m.Value.Data)
		f.check(err)
		values = append(values, value)
	}
	return values
}

func (f *fixture) expectRedriven(partition int32, want ...int) {
	f.t.Helper()
	if got := f.redriven(partition); !slices.Equal(got, want) {
		f.t.Errorf("partition %d has %d records, %.200s, want %d, %.200s", partition, len(got), fmt.Sprint(got), len(want), fmt.Sprint(want))
	}
}

// newJobPlan returns the plan of an unfiltered redrive.
func (f *fixture) newJobPlan() *records.Plan {
	plan, err := f.StrictPlan(f.t.Context(), "orders-dlq", records.MessageQuery{Position: records.PositionOldest})
	f.check(err)
	return plan
}

func ignoreProgress(records.RedriveProgress) error { return nil }

func TestRedriveRestoresTheOriginalOrder(t *testing.T) {
	t.Parallel()
	var chosen []records.RecordRef
	for i := range 8 {
		chosen = append(chosen, records.RecordRef{Partition: int32(i % 2), Offset: jsontype.Int64(i / 2)})
	}
	for name, redrive := range map[string]records.Redrive{"all": {}, "with a search": {Search: "orders"}, "chosen": {Records: chosen}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFixture(t)
			f.topic("orders", 3)
			f.topic("orders-dlq", 2)
			first := []*kgo.Record{letterOf(0, 30), letterOf(2, -2), letterOf(1, 7), letterOf(2, -1)}
			second := []*kgo.Record{letterOf(0, 100), letterOf(1, 5), letterOf(0, 4), letterOf(1, 6)}
			for _, letter := range second {
				letter.Partition = 1
			}
			f.write("orders-dlq", slices.Concat(first, second)...)

			f.redrive(redrive)
			f.expectRedriven(0, 4, 30, 100)
			f.expectRedriven(1, 5, 6, 7)
			f.expectRedriven(2, -2, -1)
		})
	}
}

func TestInterruptedRedriveMarksOnlyWhatItHasSent(t *testing.T) {
	t.Parallel()
	offsets := shuffled(3 * records.RedriveBatch)
	f := newShuffledFixture(t, offsets)
	ctx, interrupt := context.WithCancel(t.Context())
	f.fake.ControlKey(kmsg.Produce.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		interrupt()
		return nil, nil, false
	})
	plan := f.newJobPlan()
	if err := plan.NewRedrive(ctx, records.RedriveOptions{Progress: ignoreProgress}).Run(); !errors.Is(err, context.Canceled) {
		t.Fatalf("got %v, want an interruption", err)
	}

	log, err := plan.LoadRedriveLog(t.Context())
	f.check(err)
	for letter, original := range offsets {
		if marked, sent := log.Has(0, int64(letter)), original < records.RedriveBatch; marked != sent {
			t.Fatalf("the letter of offset %d: marked is %v, but sent is %v", original, marked, sent)
		}
	}

	f.redrive(records.Redrive{})
	f.expectRedriven(0, slices.Sorted(slices.Values(offsets))...)
}

func TestRedriveThatOutgrowsItsLogOnTheWaySucceeds(t *testing.T) {
	t.Parallel()
	offsets := shuffled(12_000)
	f := newShuffledFixture(t, offsets)
	preview, err := f.tryRedrive(records.RedriveOptions{DryRun: true, MustTrack: true})
	f.check(err)
	if got := strings.Join(preview.Warnings, " "); !strings.Contains(got, "interrupted, the next one may repeat records") {
		t.Errorf("the preview warns %q", got)
	}

	var fetches atomic.Int32
	f.fake.ControlKey(kmsg.Fetch.Int16(), func(kmsg.Request) (kmsg.Response, error, bool) {
		fetches.Add(1)
		return nil, nil, false
	})
	end, err := f.tryRedrive(records.RedriveOptions{MustTrack: true})
	f.check(err)
	if len(end.Warnings) > 0 {
		t.Errorf("the redrive warns %q", end.Warnings)
	}
	if n := fetches.Load(); n > 100 {
		t.Errorf("got %d fetches for %d letters", n, len(offsets))
	}
	f.redrive(records.Redrive{}) // finds nothing left
	f.expectRedriven(0, slices.Sorted(slices.Values(offsets))...)
}

// One partition after the other would leave a gap after every letter.
func TestRedriveInterleavesTheOriginalPartitions(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.topic("orders", 2)
	f.topic("orders-dlq", 1)
	var letters []*kgo.Record
	for i := range 12_000 {
		letters = append(letters, letterOf(i%2, i/2^7))
	}
	f.write("orders-dlq", letters...)

	preview, err := f.tryRedrive(records.RedriveOptions{DryRun: true})
	f.check(err)
	if got := strings.Join(preview.Warnings, " "); strings.Contains(got, "interrupted") {
		t.Errorf("the preview warns %q", got)
	}
}

func TestSlowRedriveFinishesInOrder(t *testing.T) {
	t.Parallel()
	f := newShuffledFixture(t, []int{2, 0, 1})
	plan, began := f.newJobPlan(), time.Now()
	var hours atomic.Int64
	f.Now = func() time.Time { return began.Add(time.Duration(hours.Add(1)) * time.Hour) }
	f.check(plan.NewRedrive(t.Context(), records.RedriveOptions{MaxSorted: 3, Progress: ignoreProgress}).Run())

	f.Now = func() time.Time { return began }
	f.expectRedriven(0, 0, 1, 2)
}

func TestRedriveSaysIfItSortsInParts(t *testing.T) {
	t.Parallel()
	f := newShuffledFixture(t, []int{4, 3, 2, 1, 0})
	end, err := f.tryRedrive(records.RedriveOptions{MaxSorted: 3})
	f.check(err)
	if got := strings.Join(end.Warnings, " "); !strings.Contains(got, "only 3 at a time") {
		t.Errorf("the redrive warns %q", got)
	}
	f.expectRedriven(0, 2, 3, 4, 0, 1)
}

func TestLetterThatIsDeletedDuringARedriveIsReported(t *testing.T) {
	t.Parallel()
	f := newShuffledFixture(t, []int{2, 1, 0})
	deleteFirst := func(records.RedriveProgress) error { // the clock is frozen, so this is called only for the first letter
		var offsets kadm.Offsets
		offsets.AddOffset("orders-dlq", 0, 1, -1)
		return errorOf(kadm.NewClient(f.Client).DeleteRecords(t.Context(), offsets))
	}
	job := f.newJobPlan().NewRedrive(t.Context(), records.RedriveOptions{Progress: deleteFirst})
	f.check(job.Run())

	if got := fmt.Sprint(job.Result().Reasons); got != "[{The dead letter was deleted during the redrive. 1}]" {
		t.Errorf("got the reasons %s", got)
	}
	f.expectRedriven(0, 0, 1)
}

func TestRedriveHoldsPositionsInsteadOfRecords(t *testing.T) {
	f := newFixture(t)
	f.topic("orders", 1)
	f.topic("orders-dlq", 1)
	const count, size = 2000, 64 << 10
	var letters []*kgo.Record
	for _, offset := range shuffled(count) {
		letters = append(letters, letterOf(0, offset))
		letters[len(letters)-1].Key = make([]byte, size)
	}
	f.write("orders-dlq", letters...)
	clear(letters)

	liveHeap := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	plan, now := f.newJobPlan(), time.Now()
	f.Now = func() time.Time { now = now.Add(2 * time.Millisecond); return now } // for a report after about every hundredth letter
	before, peak := liveHeap(), int64(0)
	measure := func(records.RedriveProgress) error {
		peak = max(peak, liveHeap()-before)
		return nil
	}
	f.check(plan.NewRedrive(t.Context(), records.RedriveOptions{DryRun: true, Progress: measure}).Run())
	if peak > count*size/2 {
		t.Errorf("the redrive of %d MiB held %d MiB", count*size>>20, peak>>20)
	}
}
