package logdir

import (
	"path/filepath"
	"sync"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/ratelimit"
)

// atOncePerSecond is how many directories Create makes itself. A user who creates a topic
// finds its directories at once, but creating thousands of partitions does not wait for the
// disk.
const atOncePerSecond = 200

// maker is the queue of runMaker.
type maker struct {
	wake chan struct{} // capacity 1: signals a new element in queue

	limiter *ratelimit.Limiter // directories that Create makes itself

	mu    sync.Mutex
	queue []*partition // oldest first
}

// mayMakeNow reports whether Create may make a directory itself.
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

// runMaker makes the directories of new partitions, in the order in which the partitions were
// created.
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
				return // the next start makes the rest
			default:
			}
		}
	}
}

// makeNext makes one directory, and returns false if there is none to make.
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

// makeNow makes the directory of p unless it exists.
func (d *Dirs) makeNow(p *partition) error {
	d.makeMu.Lock()
	defer d.makeMu.Unlock()
	return d.makeLocked(p)
}

// makeLocked makes the directory of p with its topic id. The caller holds makeMu, so that
// nobody sees an unfinished directory.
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

// makeDir is commitlog.Env.MakeDir. If the partition is gone, it was deleted a moment ago, and
// its log is about to be closed.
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

// cancelMake removes a deleted partition from the queue and reports whether its directory was
// never made.
func (d *Dirs) cancelMake(p *partition) bool {
	d.makeMu.Lock()
	defer d.makeMu.Unlock()
	never := p.unmade
	p.unmade = false
	return never
}
