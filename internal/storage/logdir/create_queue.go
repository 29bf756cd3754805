package logdir

import (
	"path/filepath"
	"sync"

	"github.com/brolga-io/brolga/internal/base/ratelimit"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// syncCreatesPerSecond limits how many partition directories per second Create makes synchronously. The directories of a
// small topic appear immediately, but creating thousands of partitions does not wait for the disk.
const syncCreatesPerSecond = 200

// createQueue is the queue of partitions whose directories runCreateQueue must create.
type createQueue struct {
	wake chan struct{} // capacity 1: signals a new element in queue

	limiter *ratelimit.Limiter // limits synchronous creation

	mu    sync.Mutex
	queue []*partition // oldest first
}

// allowSyncCreate reports whether Create may create a directory synchronously.
func (m *createQueue) allowSyncCreate() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.queue) == 0 && m.limiter.Allow()
}

// add queues a new partition for runCreateQueue.
func (m *createQueue) add(p *partition) {
	m.mu.Lock()
	m.queue = append(m.queue, p)
	m.mu.Unlock()
	sched.Notify(m.wake)
}

// next returns the oldest partition in the queue, or nil.
func (m *createQueue) next() *partition {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.queue) == 0 {
		m.queue = nil // releases the array, which still refers to the removed partitions
		return nil
	}

	p := m.queue[0]
	m.queue = m.queue[1:]
	return p
}

// runCreateQueue creates the directories of new partitions in the background, in FIFO order.
func (d *Dirs) runCreateQueue(wake <-chan struct{}) {
	defer d.wg.Done()
	for {
		select {
		case <-d.stop:
			return
		case <-wake:
		}

		for d.createNextDir() {
			if sched.Closed(d.stop) {
				return // the remaining directories are created after the next start
			}
		}
	}
}

// createNextDir creates the next queued directory. It returns false if the queue is empty.
func (d *Dirs) createNextDir() bool {
	p := d.createQueue.next()
	if p == nil {
		return false
	}
	if err := d.createDirNow(p); err != nil {
		d.fail(p.dir, err)
	}
	return true
}

// createDirNow creates the directory of p unless it exists.
func (d *Dirs) createDirNow(p *partition) error {
	d.createMu.Lock()
	defer d.createMu.Unlock()
	return d.createDirLocked(p)
}

// createDirLocked creates the directory of part and its partition.metadata. The caller holds createMu, so that a partially
// created directory is never used.
func (d *Dirs) createDirLocked(part *partition) error {
	if !part.dirPending || part.dir.offline() {
		return nil
	}

	path := filepath.Join(part.dir.path, part.tp.String())
	if err := d.fs.MkdirAll(path, 0o750); err != nil {
		return err
	}
	if err := commitlog.WritePartitionMetadata(d.fs, path, FormatID(part.topicID), false); err != nil {
		return err
	}
	part.dirPending = false
	return nil
}

// createDir implements commitlog.Env.MakeDir. If the partition is unknown, it has just been deleted and its log is about
// to be closed.
func (d *Dirs) createDir(logDir string) error {
	tp, _ := commitlog.ParseTopicPartition(filepath.Base(logDir))
	d.mu.RLock()
	p := d.partitions[tp]
	d.mu.RUnlock()
	if p == nil {
		return commitlog.ErrClosed
	}
	return d.createDirNow(p)
}

// cancelCreateDir cancels the pending creation of a deleted partition's directory, and reports whether the directory was
// never created.
func (d *Dirs) cancelCreateDir(p *partition) bool {
	d.createMu.Lock()
	defer d.createMu.Unlock()
	wasPending := p.dirPending
	p.dirPending = false
	return wasPending
}
