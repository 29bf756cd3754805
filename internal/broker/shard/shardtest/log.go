package shardtest

import (
	"bytes"
	"sync"

	"github.com/brolga-io/brolga/internal/broker/shard"
)

// Log is an in-memory shard.Log.
type Log struct {
	mu        sync.Mutex
	records   []shard.Record
	batches   []int64 // exclusive end offset of each batch
	epoch     int32
	open      bool // epoch has a leader
	committed int64
	frozen    map[int32]int64 // final committed offset of each ended epoch
	held      bool            // see Hold
	failure   error           // see FailAppends
	listeners []func()
	readHook  func(offset int64) error
	start     int64 // log start offset
}

// NewLog returns an empty log that commits every append immediately. An append with a higher epoch implicitly starts
// that epoch.
func NewLog() *Log { return &Log{frozen: map[int32]int64{}} }

// Append implements shard.Log.
func (l *Log) Append(epoch int32, records []shard.Record) (int64, error) {
	l.mu.Lock()
	switch {
	case l.failure != nil:
		defer l.mu.Unlock()
		return 0, l.failure
	case epoch < l.epoch:
		defer l.mu.Unlock()
		return 0, shard.ErrStaleEpoch
	case epoch > l.epoch:
		l.electLocked(epoch)
	case !l.open && epoch > 0:
		defer l.mu.Unlock()
		return 0, shard.ErrNotLeader
	}

	for _, r := range records {
		l.records = append(l.records, shard.Record{Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value), Txn: r.Txn})
	}
	end := int64(len(l.records))
	l.batches = append(l.batches, end)

	if l.held {
		l.mu.Unlock()
		return end, nil
	}
	l.committed = end
	l.unlockAndNotify()
	return end, nil
}

// unlockAndNotify releases mu and notifies the listeners of a commit.
func (l *Log) unlockAndNotify() {
	listeners := l.listeners
	l.mu.Unlock()
	for _, fn := range listeners {
		fn()
	}
}

// Committed implements shard.Log.
func (l *Log) Committed(epoch int32) int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if at, ended := l.frozen[epoch]; ended {
		return at
	}
	return l.committed
}

// OnCommit implements shard.Log.
func (l *Log) OnCommit(fn func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.listeners = append(l.listeners, fn)
}

// Read implements shard.Log.
func (l *Log) Read(from int64, fn func(offset int64, r shard.Record) error) (int64, error) {
	l.mu.Lock()
	records, hook, start := l.records[:len(l.records):len(l.records)], l.readHook, l.start
	l.mu.Unlock()

	for offset := max(from, start); offset < int64(len(records)); offset++ {
		if hook != nil {
			if err := hook(offset); err != nil {
				return 0, err
			}
		}
		if err := fn(offset, records[offset]); err != nil {
			return 0, err
		}
	}
	return int64(len(records)), nil
}

// DeleteBefore implements shard.PrefixDeleter.
func (l *Log) DeleteBefore(epoch int32, offset int64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case epoch != l.epoch || !l.open:
		return shard.ErrStaleEpoch
	case offset > l.committed:
		panic("BUG: deleting uncommitted records")
	}
	l.start = max(l.start, offset)
	return nil
}

// Start returns the offset of the first record.
func (l *Log) Start() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.start
}

// Elect starts a leader epoch. Appends with older epochs are rejected from now on, and their committed offsets are
// frozen.
func (l *Log) Elect(epoch int32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.electLocked(epoch)
}

func (l *Log) electLocked(epoch int32) {
	if l.epoch > 0 {
		if _, ended := l.frozen[l.epoch]; !ended {
			l.frozen[l.epoch] = l.committed
		}
	}
	l.epoch, l.open = epoch, true
}

// Depose ends the current epoch without a new leader on this node.
func (l *Log) Depose() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.frozen[l.epoch], l.open = l.committed, false
}

// Hold keeps appends uncommitted until CommitTo or Release.
func (l *Log) Hold() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held = true
}

// CommitTo commits the records below offset and notifies the listeners.
func (l *Log) CommitTo(offset int64) {
	l.mu.Lock()
	l.committed = max(l.committed, min(offset, int64(len(l.records))))
	l.unlockAndNotify()
}

// Release commits all records and resumes committing immediately.
func (l *Log) Release() {
	l.mu.Lock()
	l.held = false
	l.committed = int64(len(l.records))
	l.unlockAndNotify()
}

// FailAppends makes every append fail with err. A nil err restores normal operation.
func (l *Log) FailAppends(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failure = err
}

// HookReads registers fn to be called before each record that Read delivers. An error from fn aborts the read.
func (l *Log) HookReads(fn func(offset int64) error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.readHook = fn
}

// TruncateTo truncates an uncommitted suffix, as happens to an old leader's log after a leader change.
func (l *Log) TruncateTo(offset int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if offset < l.committed {
		panic("shardtest: truncation below the committed offset")
	}

	l.records = l.records[:offset]
	for len(l.batches) > 0 && l.batches[len(l.batches)-1] > offset {
		l.batches = l.batches[:len(l.batches)-1]
	}
}

// End returns the exclusive end offset.
func (l *Log) End() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return int64(len(l.records))
}

// Batches returns the records as they were appended, one slice for each batch.
func (l *Log) Batches() [][]shard.Record {
	l.mu.Lock()
	defer l.mu.Unlock()
	out := make([][]shard.Record, 0, len(l.batches))
	var first int64
	for _, end := range l.batches {
		out = append(out, l.records[first:end])
		first = end
	}
	return out
}
