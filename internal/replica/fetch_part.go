package replica

import (
	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/wire"
)

// FetchPart is a partition of a fetch request or of a fetch session.
type FetchPart struct {
	Name   string    // "" in requests with topic ids
	ID     wire.UUID // zero in requests with names
	Number int32

	offset      int64
	maxBytes    int32
	leaderEpoch int32 // of the client, -1 for none
	lastEpoch   int32 // leader epoch of the client's last batch, -1 for none
	readTo      int64 // offset after the last records that were read for the client; 0 if there were none
	sequential  bool  // offset continues those records

	// Of followers only.
	condition wire.UUID // see reportCorrupt
	logStart  int64     // of the follower's log
	durable   int64     // see Flusher
	fresh     bool      // offset has not been recorded yet
	feedEntry *feedEntry

	replica *Partition // the last replica found; checked before each use

	// What the client of a session got last. The partition is returned again when one of them
	// changes.
	sentWatermark int64
	sentLogStart  int64

	prev, next *FetchPart
}

// partKey is the key of a partition in a session. Sessions use either ids or names.
type partKey struct {
	id     wire.UUID
	name   string
	number int32
}

func (fp *FetchPart) key() partKey {
	return partKey{id: fp.ID, name: fp.Name, number: fp.Number}
}

// update stores what the client requests now.
func (fp *FetchPart) update(p *wire.FetchRequestFetchPartition) {
	fp.offset, fp.maxBytes, fp.leaderEpoch = p.FetchOffset, p.PartitionMaxBytes, p.CurrentLeaderEpoch
	fp.lastEpoch, fp.logStart, fp.durable, fp.fresh = p.LastFetchedEpoch, p.LogStartOffset, p.HighWatermark, true
	fp.sequential, fp.condition = fp.readTo > 0 && fp.offset == fp.readTo, p.ReplicaDirectoryId
}

// noteRead records a read. A session that retries it does not name the partition again.
func (fp *FetchPart) noteRead(records *commitlog.Slice) {
	if records.Len() > 0 {
		fp.readTo, fp.sequential = records.NextOffset, false
	}
}

// partList is a list of partitions in the order in which they are read.
type partList struct {
	first, last *FetchPart
	count       int
}

func (l *partList) pushBack(fp *FetchPart) {
	fp.prev, fp.next = l.last, nil
	if l.last != nil {
		l.last.next = fp
	} else {
		l.first = fp
	}
	l.last = fp
	l.count++
}

func (l *partList) remove(fp *FetchPart) {
	if fp.prev != nil {
		fp.prev.next = fp.next
	} else {
		l.first = fp.next
	}
	if fp.next != nil {
		fp.next.prev = fp.prev
	} else {
		l.last = fp.prev
	}
	fp.prev, fp.next = nil, nil
	l.count--
}
