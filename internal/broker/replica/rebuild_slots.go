package replica

import (
	"errors"
	"fmt"
	"sync"
)

// maxRebuilds is the number of replicas that a broker rebuilds at a time. It is above 1, so that a large partition does not hold
// up all the small ones.
const maxRebuilds = 4

// errNotItsTurn means that a rebuild can start once others have finished.
var errNotItsTurn = errors.New("other replicas are being rebuilt")

// rebuildSlots shares a broker's free disk space among its rebuilds, each of which needs a second copy of a partition. Otherwise
// they could fill the disk together, and none of them would finish.
type rebuildSlots struct {
	mu      sync.Mutex
	running map[*Partition]rebuildSpace
}

// rebuildSpace holds the bytes that a rebuild has written, and those that it has yet to write.
type rebuildSpace struct{ written, needed int64 }

// claim takes or renews the slot of a rebuild. After an error, it has no slot. Any error other than errNotItsTurn means that the
// rebuild would not fit even if it were the only one.
func (s *rebuildSlots) claim(p *Partition, space rebuildSpace) error {
	freeNow := p.freeBytes()
	freeAfterOthers := freeNow

	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.running, p)
	for _, other := range s.running { // those on other disks count too, which at worst delays this rebuild
		freeNow -= other.needed
		freeAfterOthers += other.written // it replaces an old log of about that size
	}

	switch {
	case space.needed > freeAfterOthers:
		missingMiB := (space.needed-freeAfterOthers)/(1<<20) + 1
		return fmt.Errorf("not enough disk space for a second copy of the partition, which needs another %d MiB", missingMiB)
	case space.needed > freeNow || len(s.running) >= maxRebuilds:
		return errNotItsTurn
	}

	if s.running == nil {
		s.running = map[*Partition]rebuildSpace{}
	}
	s.running[p] = space
	return nil
}

// release gives up the slot of a rebuild, if it has one.
func (s *rebuildSlots) release(p *Partition) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.running, p)
}
