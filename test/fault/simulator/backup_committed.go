package simulator

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// entry is a parsed batch.
type entry struct {
	batch.Header
	raw     []byte
	records []batch.Record // nil in a control batch
	marker  outcome        // undecided unless the batch has a transaction marker
	// step is the number of the event that committed the batch.
	step int
}

// outcome is what became of a transaction.
type outcome int8

const (
	undecided outcome = iota
	committed
	aborted
)

func (o outcome) String() string { return [...]string{"open", "committed", "aborted"}[o] }

func parseEntry(h batch.Header, raw []byte) (*entry, error) {
	e := &entry{Header: h, raw: bytes.Clone(raw)}
	if !batch.CheckCRC(raw) {
		return nil, fmt.Errorf("the batch at offset %d has an invalid CRC", h.BaseOffset)
	}
	if h.IsControl() {
		m, _, ok, err := batch.ParseMarker(raw)
		if ok && m.Commit {
			e.marker = committed
		} else if ok {
			e.marker = aborted
		}
		return e, err
	}
	var next int64
	return e, eachRecordOf(raw, 0, func(_ batch.Header, r batch.Record) {
		e.records = append(e.records, batch.Record{Offset: r.Offset, Key: bytes.Clone(r.Key), Value: bytes.Clone(r.Value)})
	}, &next)
}

// entries are batches in offset order.
type entries []*entry

// search returns the index of the first batch that ends after offset.
func (all entries) search(offset int64) int {
	i, _ := slices.BinarySearchFunc(all, offset, func(e *entry, offset int64) int { return int(e.LastOffset() - offset) })
	return i
}

// outcomes returns the outcome of each batch according to the markers that follow it. A batch outside a transaction is committed.
func (all entries) outcomes() []outcome {
	out, next := make([]outcome, len(all)), map[int64]outcome{}
	for i, e := range slices.Backward(all) {
		switch {
		case e.marker != undecided:
			next[e.ProducerID] = e.marker
		case e.IsTransactional():
			out[i] = next[e.ProducerID]
		default:
			out[i] = committed
		}
	}
	return out
}

// committedLog has every batch that was ever committed to a partition, whatever retention and compaction did afterwards.
type committedLog struct {
	entries
	end int64
}

// parse appends the batches in data to list. It reuses the log's entries where they are identical.
func (l *committedLog) parse(list entries, data []byte) (entries, error) {
	err := batch.ForEach(data, func(h batch.Header, raw []byte) error {
		if i := l.search(h.BaseOffset); i < len(l.entries) && bytes.Equal(l.entries[i].raw, raw) {
			list = append(list, l.entries[i])
			return nil
		}
		e, err := parseEntry(h, raw)
		if err == nil {
			list = append(list, e)
		}
		return err
	})
	return list, err
}

// leaderTerm is a leader epoch of a partition.
type leaderTerm struct {
	key   metadata.PartitionID
	epoch int32
}

// commits follows the high watermarks of all replicas, and copies each batch in the event that commits it. It is the reference
// with which backups and restored clusters are compared.
type commits struct {
	w       *simulation
	logs    map[leaderTerm]*committedLog
	elected map[leaderTerm]int // the event in which the first node learned of the epoch
	watched map[*replica.Partition]bool
	moved   []movedReplica
}

type movedReplica struct {
	p    *process
	part *replica.Partition
}

func newCommits(w *simulation) *commits {
	return &commits{w: w, logs: map[leaderTerm]*committedLog{}, elected: map[leaderTerm]int{}, watched: map[*replica.Partition]bool{}}
}

// of returns the committed log of a partition. Unclean elections rewrite the lossy topic, which therefore has one log for each
// leader epoch.
func (c *commits) of(topic string, key metadata.PartitionID, epoch int32) *committedLog {
	at := leaderTerm{key, epoch}
	if topic != lossyTopic {
		at.epoch = 0
	}
	if c.logs[at] == nil {
		c.logs[at] = new(committedLog)
	}
	return c.logs[at]
}

// noteElections is called with each image that is newer than all before it.
func (c *commits) noteElections(image *metadata.Image) {
	for t := range image.Topics() {
		for number, mp := range t.Partitions() {
			if at := (leaderTerm{keyOf(t, number), mp.LeaderEpoch}); c.elected[at] == 0 {
				c.elected[at] = c.w.count
			}
		}
	}
}

func keyOf(t *metadata.Topic, number int32) metadata.PartitionID {
	return metadata.PartitionID{TopicID: t.ID, Partition: number}
}

// watch starts to follow the new replicas of a process.
func (c *commits) watch(p *process) {
	for _, part := range p.replicas.Sorted() {
		if c.watched[part] {
			continue
		}
		c.watched[part] = true
		moved := func() { c.moved = append(c.moved, movedReplica{p, part}) }
		part.Watch(moved)
		if part.Topic() == lossyTopic {
			moved()
		}
	}
}

// follow copies the batches that have been committed since the last call. It is called after every event.
func (c *commits) follow() {
	for i := 0; i < len(c.moved); i++ {
		p, part := c.moved[i].p, c.moved[i].part
		if p.dead || part.Gone() || part.Log() == nil {
			continue
		}
		if err := c.copyFrom(part); err != nil && !p.dead && !p.failedIO {
			c.w.fail("failed to follow %s-%d on node %d: %v", part.Topic(), part.Number(), p.node.id, err)
		}
	}
	c.moved = c.moved[:0]
}

func (c *commits) copyFrom(part *replica.Partition) error {
	epoch, leads := part.Leads()
	if !leads || !c.w.backups.follows(part.Topic()) {
		return nil
	}
	key, log := metadata.PartitionID{TopicID: part.TopicID(), Partition: part.Number()}, part.Log()
	l, end := c.of(part.Topic(), key, epoch), part.HighWatermark()
	if part.Topic() == lossyTopic { // the leader's log up to the start of its epoch defines the partition
		end = max(end, log.EndOffset())
		epochs, err := log.Epochs()
		if err != nil {
			return err
		}
		for _, e := range epochs {
			if e.Epoch == epoch {
				end = max(part.HighWatermark(), e.StartOffset)
			}
		}
	}
	for l.end < end {
		data, _, err := readLocal(log, l.end, end)
		if err != nil {
			return err
		}
		fresh, err := l.parse(nil, data)
		if err != nil {
			return err
		}
		if len(fresh) == 0 || fresh[0].BaseOffset != l.end {
			return fmt.Errorf("offset %d was removed before it was committed", l.end)
		}
		for _, e := range fresh {
			e.step, l.end = c.w.count, e.NextOffset()
		}
		l.entries = append(l.entries, fresh...)
	}
	return nil
}

// readLocal returns some batches of a log from offset from on, and the offset at which to continue.
func readLocal(log *commitlog.Log, from, end int64) (data []byte, next int64, err error) {
	s, err := log.Read(from, 1<<20, end, true)
	if err != nil || s.Len() == 0 {
		return nil, end, err
	}
	defer s.Release()
	data, err = s.Bytes()
	return data, s.NextOffset, err
}
