package replica

import (
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// FetchPart is a partition of a fetch request or of a fetch session.
type FetchPart struct {
	Name   string    // empty if the request uses topic IDs
	ID     wire.UUID // zero if the request uses topic names
	Number int32

	offset      int64
	maxBytes    int32
	leaderEpoch int32 // the client's current leader epoch, or -1
	lastEpoch   int32 // leader epoch of the client's last batch, or -1
	readTo      int64 // offset after the last records read for the client, or 0
	sequential  bool  // offset equals readTo

	// The following fields are used only for followers.
	condition   int8  // see wire.ReplicaCorrupt
	logStart    int64 // the follower's log start offset
	durable     int64 // see Syncer
	fresh       bool  // offset has not been recorded yet
	changeEntry *changeEntry

	replica *Partition // cached lookup; validated before each use

	// The values last sent in the session. The partition is included in a response when either changes.
	sentWatermark int64
	sentLogStart  int64

	turn int64 // a session reads its partitions in ascending order of turn

	// The following fields are used only while the partition is idle in a consumer's session.
	idle      *idleParts // nil while the partition is active
	idleIndex int        // position in idle.all
	parked    bool       // in replica.idleFetches; guarded by replica.mu

	prev, next *FetchPart
}

// partKey identifies a partition in a session. A session uses either topic IDs or topic names.
type partKey struct {
	id     wire.UUID
	name   string
	number int32
}

func (fp *FetchPart) key() partKey {
	return partKey{id: fp.ID, name: fp.Name, number: fp.Number}
}

// update stores the parameters of the client's latest request.
func (fp *FetchPart) update(p *wire.FetchRequestFetchPartition) {
	fp.offset = p.FetchOffset
	fp.maxBytes = p.PartitionMaxBytes
	fp.leaderEpoch = p.CurrentLeaderEpoch
	fp.lastEpoch = p.LastFetchedEpoch
	fp.logStart = p.LogStartOffset
	fp.durable = p.DurableEndOffset
	fp.condition = p.ReplicaCondition
	fp.fresh = true
	fp.sequential = fp.readTo > 0 && fp.offset == fp.readTo
}

// recordRead records a read. It clears sequential, because an incremental fetch that retries the same offset does not
// list the partition again.
func (fp *FetchPart) recordRead(records *commitlog.Slice) {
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
