package logdir

import (
	"path/filepath"
	"sync"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/ratelimit"
)

// syncCreatesPerSecond limits how many partition directories per second Create makes synchronously. The directories of a
// small topic appear immediately, but creating thousands of partitions does not wait for the disk.
const syncCreatesPerSecond = 200

// maker is the queue of partitions whose directories runMaker must create.
type maker struct {
	wake chan struct{} // capacity 1: signals a new element in queue

	limiter *ratelimit.Limiter // limits synchronous creation

	mu    sync.Mutex
	queue []*partition // oldest first
}

// mayMakeNow reports whether Create may create a directory synchronously.
func (m *maker) mayMakeNow() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return len(m.queue) == 0 && m.limiter.Allow()
}

// add queues a new partition for runMaker.
func (m *maker) add(p *partition) {
	m.mu.Lock()
	m.queue = append(m.queue, p)
	m.mu.Unlock()
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// next returns the oldest partition in the queue, or nil.
func (m *maker) next() *partition {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.queue) == 0 {
		m.queue = nil
		return nil
	}
	p := m.queue[0]
	m.queue = m.queue[1:]
	return p
}

// runMaker creates the directories of new partitions in the background, in FIFO order.
func (d *Dirs) runMaker(wake <-chan struct{}) {
	defer d.wg.Done()
	for {
		select {
		case <-d.stop:
			return
		case <-wake:
		}
		for d.makeNext() {
			select {
			case <-d.stop:
				return // the remaining directories are created after the next start
			default:
			}
		}
	}
}

// makeNext creates the next queued directory. It returns false if the queue is empty.
func (d *Dirs) makeNext() bool {
	p := d.maker.next()
	if p == nil {
		return false
	}
	if err := d.makeNow(p); err != nil {
		d.fail(p.dir, err)
	}
	return true
}

// makeNow creates the directory of p unless it exists.
func (d *Dirs) makeNow(p *partition) error {
	d.makeMu.Lock()
	defer d.makeMu.Unlock()
	return d.makeLocked(p)
}

// makeLocked creates the directory of p and its partition.metadata. The caller holds makeMu, so that a partially
// created directory is never used.
func (d *Dirs) makeLocked(p *partition) error {
	if !p.unmade || p.dir.offline() {
		return nil
	}
	path := filepath.Join(p.dir.path, p.tp.String())
	if err := d.fs.MkdirAll(path, 0o750); err != nil {
		return err
	}
	if err := commitlog.WritePartitionMetadata(d.fs, path, FormatID(p.topicID), false); err != nil {
		return err
	}
	p.unmade = false
	return nil
}

// makeDir implements commitlog.Env.MakeDir. If the partition is unknown, it has just been deleted and its log is about
// to be closed.
func (d *Dirs) makeDir(dir string) error {
	tp, _ := commitlog.ParseTopicPartition(filepath.Base(dir))
	d.mu.RLock()
	p := d.partitions[tp]
	d.mu.RUnlock()
	if p == nil {
		return commitlog.ErrClosed
	}
	return d.makeNow(p)
}

// cancelMake cancels the pending creation of a deleted partition's directory, and reports whether the directory was
// never created.
func (d *Dirs) cancelMake(p *partition) bool {
	d.makeMu.Lock()
	defer d.makeMu.Unlock()
	never := p.unmade
	p.unmade = false
	return never
}
