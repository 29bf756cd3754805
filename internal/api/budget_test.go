package api

import (
	"errors"
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/wire"
)

func TestRepeatedPartitionsAreDescribedOnce(t *testing.T) {
	topic := func(partitions ...int32) []wire.OffsetFetchRequestTopics {
		return []wire.OffsetFetchRequestTopics{{Name: "t", PartitionIndexes: partitions}}
	}
	req := &wire.OffsetFetchRequest{Groups: []wire.OffsetFetchRequestGroup{
		{GroupId: "g", Topics: topic(0, 0, 1)}, {GroupId: "g", MemberEpoch: 1, Topics: topic(1, 2)}, {GroupId: "h", Topics: topic(0)},
		{GroupId: "g"}, {GroupId: "g", MemberEpoch: 1},
	}}
	dropRepeatedPartitions(req)
	if len(req.Groups) != 4 {
		t.Fatalf("got %d groups, want 4", len(req.Groups))
	}
	for i, want := range []int{2, 1, 1} {
		if got := req.Groups[i].Topics[0].PartitionIndexes; len(got) != want {
			t.Errorf("group %d has the partitions %v, want %d", i, got, want)
		}
	}
}

func TestOneClientCannotExhaustMemoryBudget(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newMemoryBudget()
		mallory, alice := budgetOwner{principal: auth.User("mallory")}, budgetOwner{principal: auth.User("alice")}
		held, err := b.reserve(mallory, clientBudget)
		if err != nil {
			t.Fatal(err)
		}
		second := make(chan error)
		go func() {
			_, err := b.reserve(mallory, clientBudget)
			second <- err
		}()
		synctest.Wait()
		other, err := b.reserve(alice, clientBudget)
		if err != nil {
			t.Errorf("another client: %v", err)
		}
		if err := <-second; !errors.Is(err, errOverBudget) {
			t.Errorf("second reservation of one client: got %v, want %v", err, errOverBudget)
		}
		if _, err := b.reserve(budgetOwner{principal: auth.User("bob")}, 1); !errors.Is(err, errOverBudget) {
			t.Errorf("reservation beyond the total: got %v, want %v", err, errOverBudget)
		}
		held.shrink(1)
		held.release()
		held.release()
		other.release()
		if b.Used() != 0 {
			t.Errorf("%d bytes remain after all reservations were released", b.Used())
		}
	})
}

func TestLongPollsCannotFillMemoryBudget(t *testing.T) {
	const size, waitMs = 1 << 20, 600_000
	b, waiting := newMemoryBudget(), 0
	for i := range totalBudget / size {
		r, err := b.reserve(budgetOwner{principal: auth.User(strconv.Itoa(i))}, size)
		if err != nil {
			t.Fatal(err)
		}
		if r.limitWait(waitMs) == waitMs {
			waiting += size
		} else {
			r.release()
		}
	}
	if waiting != longPollBudget {
		t.Errorf("long polls hold %d bytes, want %d", waiting, longPollBudget)
	}
}
