package simulator

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// cut is the content of all partitions, as read from a backup or from a cluster.
type cut struct {
	w     *simulation
	name  string
	parts []*cutPart
	// prepared holds the producers whose transactions are in PrepareCommit. It is nil unless the bank has been checked.
	prepared map[int64]bool
}

// cutPart is the content of one partition.
type cutPart struct {
	topic      string
	key        metadata.PartitionID
	epoch      int32 // leader epoch
	start, end int64
	entries
	log *committedLog
}

func (p *cutPart) String() string { return fmt.Sprintf("%s-%d", p.topic, p.key.Partition) }

func (c *cut) fail(invariant, format string, args ...any) {
	c.w.fail("%s: in %s, %s", invariant, c.name, fmt.Sprintf(format, args...))
}

// part returns a partition, or nil.
func (c *cut) part(topic string, number int32) *cutPart {
	for _, p := range c.parts {
		if p.topic == topic && p.key.Partition == number {
			return p
		}
	}
	return nil
}

// visible calls fn for each record that a read_committed consumer sees after the prepared transactions have been completed and
// the others aborted.
func (c *cut) visible(p *cutPart, fn func(batch.Record)) {
	for i, o := range p.outcomes() {
		if e := p.entries[i]; o == committed || (o == undecided && c.prepared[e.ProducerID]) {
			for _, r := range e.records {
				if r.Offset >= p.start {
					fn(r)
				}
			}
		}
	}
}

// latest returns the latest visible value of each key in a topic.
func (c *cut) latest(topic string) map[string][]byte {
	values := map[string][]byte{}
	for _, p := range c.parts {
		if p.topic != topic {
			continue
		}
		c.visible(p, func(r batch.Record) {
			if values[string(r.Key)] = r.Value; r.Value == nil {
				delete(values, string(r.Key))
			}
		})
	}
	return values
}

// check checks the invariants that hold for backups and running clusters alike.
func (c *cut) check() {
	before := len(c.w.found)
	for _, p := range c.parts {
		c.checkContent(p)
	}
	if len(c.w.found) > before {
		return // the rest would only report consequences
	}
	if c.part(balancesTopic, 0) == nil {
		return // a scheduled backup may precede the last topic, and thus the load
	}
	const prepareCommit = 2
	prepared := map[int64]bool{}
	for _, value := range c.latest(metadata.TransactionTopic) {
		r, _, err := wire.DecodeTransactionRecordValue(0, value)
		must(err)
		if v := r.(*wire.TransactionLogValue); v.TransactionStatus == prepareCommit {
			prepared[v.ProducerId] = true
		}
	}
	c.prepared = prepared
	c.w.backups.bank.check(c)
	c.checkAuditor()
	c.checkShareStates()
}

// checkContent checks B2 on one partition.
func (c *cut) checkContent(p *cutPart) {
	switch {
	case isCopy(p.topic):
		c.checkCopy(p)
		return
	case p.end > p.log.end:
		c.fail("B2 content", "%v ends at %d, but is committed only up to %d", p, p.end, p.log.end)
		return
	case p.topic == shortTopic:
		c.w.backups.checkRetention(c, p)
	case p.start > 0 && p.topic != ordersTopic && p.topic != metadata.ShareStateTopic && !isCompacted(p.topic):
		c.fail("B2 content", "%v starts at %d although none of its records was deleted", p, p.start)
	}
	if isCompacted(p.topic) {
		c.checkCompacted(p)
		return
	}
	want := p.log.entries[p.log.search(p.start):p.log.search(p.end)]
	for i := range max(len(want), len(p.entries)) {
		if i >= len(want) || i >= len(p.entries) || want[i] != p.entries[i] {
			c.fail("B2 content", "%v [%d, %d) has %s instead of %s", p, p.start, p.end, p.describe(i), want.describe(i))
			return
		}
	}
}

func (all entries) describe(i int) string {
	if i >= len(all) {
		return "no batch"
	}
	return fmt.Sprintf("the batch [%d, %d) of epoch %d", all[i].BaseOffset, all[i].NextOffset(), all[i].PartitionLeaderEpoch)
}

// checkCompacted checks that a partition is a valid compaction of the committed log up to the same offset.
func (c *cut) checkCompacted(p *cutPart) {
	full := p.log.entries[:p.log.search(p.end)]
	want, got := full.outcomes(), p.outcomes()
	present, last := map[int64]bool{}, int64(-1)
	for i, e := range p.entries {
		k := full.search(e.BaseOffset)
		if e.BaseOffset <= last || k == len(full) || e.ProducerID != full[k].ProducerID || (e.marker != undecided && e.marker != full[k].marker) {
			c.fail("B2 content", "%v has %s, which was not committed there", p, p.describe(i))
			return
		}
		last = e.LastOffset()
		if len(e.records) > 0 && got[i] != want[k] {
			c.fail("B3 compaction", "the transaction at %v@%d is %v instead of %v", p, e.BaseOffset, got[i], want[k])
			return
		}
		for _, r := range e.records {
			present[r.Offset] = true
			if !slices.ContainsFunc(full[k].records, func(o batch.Record) bool { return sameRecord(r, o) }) {
				c.fail("B2 content", "%v@%d has key %q and value %q, which were not committed there", p, r.Offset, r.Key, r.Value)
				return
			}
		}
	}
	// A key's history is needed from its latest committed record on, except that a tombstone may be removed together with
	// all that precedes it.
	latest, stale := map[string]batch.Record{}, map[string]bool{}
	for k, e := range full {
		for _, r := range e.records {
			switch want[k] {
			case committed:
				if old, ok := latest[string(r.Key)]; ok && present[old.Offset] {
					stale[string(r.Key)] = old.Value != nil
				}
				latest[string(r.Key)] = r
			case undecided:
				if !present[r.Offset] {
					c.fail("B3 compaction", "%v@%d is missing from an open transaction", p, r.Offset)
					return
				}
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(latest)) {
		switch r := latest[key]; {
		case present[r.Offset] && r.Offset >= p.start:
		case r.Value != nil:
			c.fail("B3 compaction", "the latest value of key %q at %v@%d is lost", key, p, r.Offset)
		case stale[key]:
			c.fail("B3 compaction", "key %q is revived, because the tombstone at %v@%d is missing", key, p, r.Offset)
		}
	}
}

func sameRecord(a, b batch.Record) bool {
	return a.Offset == b.Offset && bytes.Equal(a.Key, b.Key) && bytes.Equal(a.Value, b.Value) && (a.Value == nil) == (b.Value == nil)
}

// firstOmitted returns the batch that was committed first among those beyond the cut, or nil if there is none yet.
func (c *cut) firstOmitted() (of *cutPart, first *entry) {
	for _, p := range c.parts {
		if i := p.log.search(p.end); i < len(p.log.entries) && (first == nil || p.log.entries[i].step < first.step) {
			of, first = p, p.log.entries[i]
		}
	}
	return of, first
}

// checkInstant checks B4: the cut is the committed state at one instant. That implies causal consistency, because nothing
// acts on a record before it is committed. A new leader also includes the records of earlier epochs that it has yet to commit,
// so those count from its election. A single replica includes all that it has appended, even before it is synced and
// committed, so only what it omits counts.
func (c *cut) checkInstant(elected map[leaderTerm]int) {
	of, omitted := c.firstOmitted()
	for _, p := range c.parts {
		i := p.log.search(p.end) - 1
		if omitted == nil || i < 0 || (p.topic == lossyTopic && c.w.backups.params.lossyReplicas == 1) {
			continue
		}
		last := p.log.entries[i]
		step := last.step
		if last.PartitionLeaderEpoch < p.epoch {
			step = min(step, elected[leaderTerm{p.key, p.epoch}])
		}
		if step > omitted.step {
			c.fail("B4 one instant", "%v@%d is included, but %v@%d, which was committed %d events earlier, is not",
				p, last.BaseOffset, of, omitted.BaseOffset, step-omitted.step)
			return
		}
	}
}

// offset returns the offset that a group has committed, or 0.
func (c *cut) offset(group, topic string, number int32) int64 {
	key := &wire.OffsetCommitKey{Group: group, Topic: topic, Partition: number}
	value, ok := c.latest(metadata.OffsetsTopic)[string(wire.AppendCoordinatorKey(nil, key))]
	if !ok {
		return 0
	}
	r, _, err := wire.DecodeGroupRecordValue(key.RecordType(), value)
	must(err)
	return r.(*wire.OffsetCommitValue).Offset
}

// checkOffset checks B6 on a position in a partition.
func (c *cut) checkOffset(group string, p *cutPart, offset int64) {
	if offset < p.start || offset > p.end {
		c.fail("B6 offsets", "group %q is at %v@%d, but the log has only [%d, %d)", group, p, offset, p.start, p.end)
	}
}

func (c *cut) checkAuditor() {
	c.checkOffset(auditorGroup, c.part(creditsTopic, 0), c.offset(auditorGroup, creditsTopic, 0))
}

// sharePosition bounds the progress of the share group in a partition: it has finished all records below start, and has no
// state for those from end on.
type sharePosition struct{ start, end int64 }

// sharePositions replays the committed share group states up to the cut. It also returns a description of a snapshot that
// is needed but lies below the start of the cut, or "".
func (c *cut) sharePositions() (positions map[metadata.PartitionID]sharePosition, pruned string) {
	positions = map[metadata.PartitionID]sharePosition{}
	for _, p := range c.parts {
		if p.topic != metadata.ShareStateTopic {
			continue
		}
		snapshots := map[metadata.PartitionID]int64{}
		for _, e := range p.log.entries[:p.log.search(p.end)] {
			for _, r := range e.records {
				key, at, snapshot := decodeShareState(r)
				if old := positions[key]; !snapshot {
					at = sharePosition{max(at.start, old.start), max(at.end, old.end)}
				} else {
					snapshots[key] = r.Offset
				}
				positions[key] = at
			}
		}
		for _, offset := range slices.Sorted(maps.Values(snapshots)) {
			if offset < p.start {
				pruned = fmt.Sprintf("%v starts at %d, after the snapshot at %d", p, p.start, offset)
			}
		}
	}
	return positions, pruned
}

func decodeShareState(r batch.Record) (key metadata.PartitionID, at sharePosition, snapshot bool) {
	k, err := wire.DecodeShareRecordKey(r.Key)
	must(err)
	v, _, err := wire.DecodeShareRecordValue(k.RecordType(), r.Value)
	must(err)
	switch k := k.(type) {
	case *wire.ShareSnapshotKey:
		v := v.(*wire.ShareSnapshotValue)
		key, at.start, snapshot = metadata.PartitionID{TopicID: k.TopicId, Partition: k.Partition}, v.StartOffset, true
		for _, b := range v.StateBatches {
			at.end = max(at.end, b.LastOffset+1)
		}
	case *wire.ShareUpdateKey:
		v := v.(*wire.ShareUpdateValue)
		key, at.start = metadata.PartitionID{TopicID: k.TopicId, Partition: k.Partition}, v.StartOffset
		for _, b := range v.StateBatches {
			at.end = max(at.end, b.LastOffset+1)
		}
	}
	at.end = max(at.end, at.start)
	return key, at, snapshot
}

func (c *cut) checkShareStates() {
	positions, pruned := c.sharePositions()
	if pruned != "" {
		c.fail("B6 offsets", "%s", pruned)
	}
	for _, p := range c.parts {
		if at, ok := positions[p.key]; ok {
			c.checkOffset(shareGroupID, p, at.end)
		}
	}
}
