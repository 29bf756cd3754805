package simulator

import (
	"testing"
	"time"
)

// pinned returns a run that once found a bug; only and lasting reduce it to a minimal reproduction. Any change to the
// plan or to the use of random numbers makes it a different run, so each bug also has its own test next to the fix.
func pinned(seed uint64) Run { return Of(seed) }

func (r Run) only(places ...int) Run {
	r.Only = append([]int{}, places...)
	return r
}

func (r Run) withoutFsync() Run {
	r.Fsync = false
	return r
}

func (r Run) tiered() Run {
	r.Tiered = true
	return r
}

func (r Run) backedUp() Run {
	r.Backups = true
	return r
}

func (r Run) withHandover() Run {
	r.Handover = true
	return r
}

func (r Run) mirrored() Run {
	r.Mirrored = true
	return r
}

func (r Run) paced() Run {
	r.Paced = true
	return r
}

// ordered also paces every other seed.
func (r Run) ordered() Run {
	r.Ordered, r.Paced = true, r.Seed%2 == 0
	return r
}

func (r Run) withOutages() Run {
	r.Outages = true
	return r
}

func (r Run) lasting(d time.Duration) Run {
	r.Span = d
	return r
}

// TestPinned repeats the runs that found bugs in the past.
func TestPinned(t *testing.T) {
	for _, r := range []Run{
		pinned(1).only(0).lasting(1125 * time.Millisecond),
		pinned(3).withoutFsync().only(0, 1, 2, 6).lasting(3000 * time.Millisecond),
		pinned(6).only(14, 16, 17).lasting(3000 * time.Millisecond),
		pinned(35).withoutFsync().only(0, 1, 2, 4).lasting(5250 * time.Millisecond),
		pinned(5322).only(0).lasting(1750 * time.Millisecond),
		pinned(7750),
		pinned(8016).withoutFsync().only(0, 1, 2, 3, 9, 15, 16, 17),
		pinned(8341).only(0, 1, 2, 4, 5, 6, 7, 8, 10, 11, 12, 14, 15, 16, 17, 18, 19, 20, 22, 23, 24, 25, 27),
		pinned(8882).withoutFsync(),
		pinned(10422).only(1, 2, 3, 4, 6, 8, 10),
		pinned(13078).only(0, 2, 3),
		pinned(2026122900953).withoutFsync().tiered(),
		pinned(129).tiered().ordered(),
	} {
		t.Run(r.String(), func(t *testing.T) {
			for _, f := range r.Do(t, nil).Found {
				t.Error(f)
			}
		})
	}
}

// TestTieredPinned repeats tiered runs that the mutants of the storage checkers rely on.
func TestTieredPinned(t *testing.T) {
	for _, r := range []Run{pinned(3).withoutFsync().tiered(), pinned(7).withoutFsync().tiered()} {
		for _, f := range r.Do(t, nil).Found {
			t.Errorf("%v: %s", r, f)
		}
	}
}

// TestOrderPinned has the seeds that catch the mutants named order-sim-*. It stops at the first failure.
func TestOrderPinned(t *testing.T) {
	seeds := bySize(0, 0, 30)
	if seeds == 0 {
		t.Skip("set BROLGA_TEST_FULL=1")
	}
	for seed := uint64(1); seed <= seeds; seed++ {
		r := pinned(seed).ordered()
		if found := r.Do(t, nil).Found; len(found) > 0 {
			t.Fatalf("%v:\n%s", r, list(found))
		}
	}
}

// TestBackupPinned has the seeds that catch the mutants named backup-sim-*. Most are caught by one of the first few, but every
// change to the code shifts the runs, so there are enough to spare. It stops at the first failure.
func TestBackupPinned(t *testing.T) {
	seeds := bySize(0, 0, 40)
	if seeds == 0 {
		t.Skip("set BROLGA_TEST_FULL=1")
	}
	for seed := uint64(1); seed <= seeds; seed++ {
		r := pinned(seed).backedUp()
		if found := r.Do(t, nil).Found; len(found) > 0 {
			t.Fatalf("%v:\n%s", r, list(found))
		}
	}
}
