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
	mu     sync.Mutex
	needed map[*Partition]int64 // the bytes that each running rebuild has yet to write
}

// claim takes or renews the slot of a rebuild that has yet to write the given number of bytes. After an error, it has no slot.
// Any error other than errNotItsTurn means that the rebuild cannot proceed without more disk space.
func (s *rebuildSlots) claim(p *Partition, bytes int64) error {
	free := p.freeBytes()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.needed, p)
	if bytes > free {
		return fmt.Errorf("not enough disk space for a second copy of the partition, which needs another %d MiB", (bytes-free)>>20+1)
	}
	for _, other := range s.needed {
		free -= other // even on another disk, which at worst delays this rebuild
	}
	if bytes > free || len(s.needed) >= maxRebuilds {
		return errNotItsTurn
	}
	if s.needed == nil {
		s.needed = map[*Partition]int64{}
	}
	s.needed[p] = bytes
	return nil
}

// release gives up the slot of a rebuild, if it has one.
func (s *rebuildSlots) release(p *Partition) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.needed, p)
}
