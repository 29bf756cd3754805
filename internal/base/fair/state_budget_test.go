package fair

import (
	"fmt"
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const testCapacity = 1 << 20

// fill stores entries of 100 bytes until one is rejected, and returns their size.
func fill(b *StateBudget, owner StateOwner, kind Growth) (bytes int64) {
	for b.Admit(owner, 100, kind) {
		b.Add(owner, 100)
		bytes += 100
	}
	return bytes
}

func wantAbout(t *testing.T, what string, got, want int64) {
	t.Helper()
	if got < want-200 || got > want+200 {
		t.Errorf("%s: got %d bytes, want about %d", what, got, want)
	}
}

func TestOneOwnerFillsAllButTheReserve(t *testing.T) {
	b := NewStateBudget(testCapacity)
	wantAbout(t, "first owner", fill(b, ByUser("job"), Create), testCapacity*7/8)
	want := Usage{Used: b.Used(), Capacity: testCapacity, Largest: "User:job", LargestUsed: b.Used(), Rejections: 1}
	if diff := cmp.Diff(want, b.Usage()); diff != "" {
		t.Errorf("usage (-want +got):\n%s", diff)
	}
	wantAbout(t, "second owner", fill(b, ByTopic("job"), Create), testCapacity*7/64)
}

func TestLargestOwnerIsRejectedFirst(t *testing.T) {
	b := NewStateBudget(testCapacity)
	b.Add(ByUser("steady"), testCapacity/3)
	fill(b, ByHost(netip.MustParseAddr("10.0.0.7")), Create)
	if got := fill(b, ByUser("steady"), Create); got < testCapacity/50 || b.Usage().Largest != "host 10.0.0.7" {
		t.Errorf("the smaller owner could add %d bytes: %+v", got, b.Usage())
	}
}

func TestCopiedStateDoesNotStopSmallOwnersOrUpdates(t *testing.T) {
	b := NewStateBudget(testCapacity)
	for i := range 100 {
		b.Add(ByTopic(fmt.Sprint("mirrored", i)), testCapacity/20)
	}
	large := ByTopic("mirrored0")
	b.Add(large, testCapacity/20)
	b.Add(ByKind("partitions"), testCapacity/30)
	if !b.Admit(ByKind("partitions"), 100, Create) {
		t.Error("an owner of ordinary size cannot add anything")
	}
	wantAbout(t, "large owner", fill(b, large, Create), 0)
	wantAbout(t, "small owner", fill(b, ByTopic("local"), Create), testCapacity/40)
	b.Add(ByTopic("local"), -b.owners[ByTopic("local")].bytes)
	wantAbout(t, "extensions", fill(b, large, Extend), testCapacity/24)
	wantAbout(t, "updates", fill(b, large, Update), testCapacity/16-testCapacity/24)
	for range 10_000 { // like the pending offsets of transactions
		b.Add(large, -100)
		if !b.Admit(large, 100, Update) {
			t.Fatal("releasing state did not pay the overdraft back")
		}
		b.Add(large, 100)
	}
	wantAbout(t, "small owner afterwards", fill(b, ByTopic("local"), Create), testCapacity/80)
}

func TestManyOwnersCannotExceedTheOverdraft(t *testing.T) {
	b := NewStateBudget(testCapacity)
	for i := range 1000 {
		for _, kind := range []Growth{Create, Extend, Update} {
			fill(b, ByUser(fmt.Sprint(i)), kind)
		}
	}
	if b.Used() > testCapacity*9/8 {
		t.Errorf("%d bytes are used", b.Used())
	}
}

func TestRestartsGiveNoNewShare(t *testing.T) {
	var loaded int64
	for restarts := range 4 {
		b := NewStateBudget(testCapacity)
		b.Add(ByKind("loaded"), loaded)
		added := fill(b, ByUser("mallory"), Create)
		if restarts > 0 && added > testCapacity/8 {
			t.Fatalf("after %d restarts, mallory added %d bytes, want at most %d: %+v", restarts, added, testCapacity/8, b.Usage())
		}
		if got := fill(b, ByUser("alice"), Create); got < testCapacity/100 {
			t.Fatalf("after %d restarts, alice added %d bytes, want at least %d: %+v", restarts, got, testCapacity/100, b.Usage())
		}
		loaded += added
	}
}

func TestNilStateBudgetHasNoLimit(t *testing.T) {
	b := NewStateBudget(0)
	b.Add(ByUser("a"), 1<<40)
	if !b.Admit(ByUser("a"), 1<<40, Create) {
		t.Error("a budget without a limit rejected a request")
	}
	if used := b.Used(); used != 0 {
		t.Errorf("%d bytes are used, want 0", used)
	}
	if u := b.Usage(); u != (Usage{}) {
		t.Errorf("got the usage %+v, want the zero value", u)
	}
}
