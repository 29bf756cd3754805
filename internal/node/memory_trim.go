package node

import (
	"runtime"
	"runtime/debug"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/metadata"
)

// A large metadata change, such as the first image of a process, leaves garbage of several times its final size, which
// the Go runtime would otherwise retain.
const (
	trimAfterPartitions = 2000 // partitions changed since the last trim
	trimDelay           = 5 * time.Second
)

// trimmer returns memory to the operating system after a large metadata change.
type trimmer struct {
	trim func()

	mu      sync.Mutex
	touched int
	timer   *time.Timer // nil until the first trim is scheduled
	closed  bool
}

func newTrimmer() *trimmer { return &trimmer{trim: debug.FreeOSMemory} }

// trimMemory also releases pooled memory, which takes a second garbage collection.
func trimMemory() {
	runtime.GC()
	debug.FreeOSMemory()
}

// step is a publisher step that schedules a trim once enough partitions have changed.
func (t *trimmer) step(_ *metadata.Image, d *metadata.Delta) {
	n := 0
	for _, topic := range d.CreatedTopics {
		n += topic.PartitionCount()
	}
	for _, topic := range d.DeletedTopics {
		n += topic.PartitionCount()
	}
	for _, c := range d.ChangedTopics {
		n += len(c.Partitions)
	}
	if n == 0 {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.touched += n; t.touched < trimAfterPartitions || t.closed {
		return
	}
	if t.timer == nil {
		t.timer = time.AfterFunc(trimDelay, t.run)
		return
	}
	t.timer.Reset(trimDelay) // postpone the trim until the changes stop
}

func (t *trimmer) run() {
	t.mu.Lock()
	t.touched = 0
	t.mu.Unlock()
	t.trim()
}

func (t *trimmer) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
	if t.timer != nil {
		t.timer.Stop()
	}
}
