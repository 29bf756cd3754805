package simulator

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// The invariants of a mirrored run. M1 to M8 are those of internal/broker/mirror/DESIGN.md.
//
//	M1 equality:   a mirrored batch is the source's batch at that offset, and follows the same batch as in the source.
//	M2 one writer: local clients write only after the stop, and the mirror only before it.
//	M3 no removal: a copy loses no committed records, except below the source's log start offset.
//	M4 offsets:    a copied offset exceeds no high watermark, replaces no local commit, and is not ahead of the application's output.
//	M5 producers:  a leader has no producer or transaction of the source after the stop.
//	M6 promotion:  the copy has exactly the source's records and offsets, and each order is processed once in all clusters together.
//	M7 read-only:  brokers send only reads to the source, and a restored cluster sends nothing.
//	M8 aborts:     read_committed consumers receive only what the source has committed.
//	M9 progress:   every command succeeds once the faults have ended, and a topic fails only for a reason.

type servedBatch struct {
	partitionName
	offset int64
	crc    uint32
}

// growingLog identifies a log that can only grow.
type growingLog struct {
	part  *replica.Partition
	epoch int32
}

func nameOf(part *replica.Partition) partitionName { return partitionName{part.Topic(), part.Number()} }

// crcBefore returns the CRC of the local batch that ends at an offset, or 0.
func crcBefore(log *commitlog.Log, offset int64) uint32 {
	b, _, _ := readLocal(log, offset-1, offset)
	h, _ := batch.ParseHeader(b)
	return h.CRC
}

// recordServed remembers what a source leader sends to a mirror.
func (m *mirrorRun) recordServed(part *replica.Partition, records []byte) {
	must(batch.ForEach(records, func(h batch.Header, _ []byte) error {
		key := servedBatch{nameOf(part), h.BaseOffset, h.CRC}
		m.served[key] = append(m.served[key], crcBefore(part.Log(), h.BaseOffset))
		return nil
	}))
}

func (w *simulation) watchCopies() {
	w.checkLeaders()
	w.after(25*time.Millisecond, nil, "watch", w.watchCopies)
}

func (w *simulation) checkLeaders() {
	for _, n := range w.nodes {
		if n.proc != nil {
			n.proc.checkLeaders()
		}
	}
}

func (p *process) checkLeaders() {
	if p.dead || p.failedIO || p.replicas == nil || len(p.w.found) > 0 {
		return
	}
	for _, part := range p.replicas.Sorted() {
		epoch, leads := part.Leads()
		if !leads {
			continue
		}
		side, name := p.w.mirror, nameOf(part)
		side.committed[name] = max(side.committed[name], part.HighWatermark())
		if m, ok := p.feed.image.MirrorPartition(part.TopicID(), part.Number()); ok {
			p.checkBatches(growingLog{part, epoch}, &m)
			p.checkCopy(part, &m)
		}
	}
}

// checkBatches checks the batches of a leader that are new since the last call. Compaction rewrites batches, so M6 covers those topics.
func (p *process) checkBatches(term growingLog, m *metadata.MirrorPartition) {
	side, log, name := p.w.mirror, term.part.Log(), nameOf(term.part)
	for from := max(side.checked[term], log.LocalStartOffset()); from < log.EndOffset() && !isCompacted(name.topic); {
		data, next, err := readLocal(log, from, log.EndOffset())
		if err != nil {
			return // an injected fault; the final read finds lasting ones
		}
		from, side.checked[term] = next, next
		must(batch.ForEach(data, func(h batch.Header, _ []byte) error {
			predecessors, served := side.served[servedBatch{name, h.BaseOffset, h.CRC}]
			switch previous := crcBefore(log, h.BaseOffset); {
			case h.PartitionLeaderEpoch < m.BaseEpoch:
			case m.StoppingEpoch >= 0 && h.PartitionLeaderEpoch >= m.StoppingEpoch:
				if !h.IsControl() && h.HasProducerID() && h.ProducerID>>40 != side.number {
					p.w.fail("M2 one writer: %v@%d on node %d was mirrored after the stop", name, h.BaseOffset, p.node.id)
				}
			case !served:
				p.w.fail("M1 equality: %v@%d on node %d is not from the source", name, h.BaseOffset, p.node.id)
			case previous != 0 && !slices.Contains(predecessors, 0) && !slices.Contains(predecessors, previous):
				p.w.fail("M1 equality: %v@%d on node %d continues a log from which the source has diverged", name, h.BaseOffset, p.node.id)
			}
			return nil
		}))
	}
}

func (p *process) checkCopy(part *replica.Partition, m *metadata.MirrorPartition) {
	side, name := p.w.mirror, nameOf(part)
	start, end := part.Log().StartOffset(), part.Log().EndOffset()
	_, code := p.currentLeader(name.topic, name.number)
	if code == wire.None && !p.dead && !p.failedIO && name.topic != lossyTopic && end < side.committed[name] {
		p.w.fail("M3 no removal: %v on node %d ends at %d, but %d was committed", name, p.node.id, end, side.committed[name])
	}
	if !m.Writable && side.number > 0 && start > side.starts[name] {
		p.w.fail("M3 no removal: %v on node %d starts at %d, but the source at %d", name, p.node.id, start, side.starts[name])
	}
	if m.StoppingEpoch < 0 {
		return
	}
	producers, _ := part.Log().ActiveProducers()
	for _, producer := range producers {
		if producer.ProducerID>>40 != side.number {
			p.w.fail("M5 producers: %v on node %d has %+v after the stop", name, p.node.id, producer)
		}
	}
}

func (w *simulation) checkFailure(topic, cause string) {
	w.note("%s has failed: %s", topic, cause)
	w.effective["failure of "+topic]++
	if slices.Contains(bankTopics(), topic) && (!isCompacted(topic) || w.mirror.tombstoneMs != shortTombstoneMs) {
		w.fail("M9 progress: %s has failed although the source is intact: %s", topic, cause)
	}
}

// checkedGroups checks the offsets that a mirror stores.
type checkedGroups struct {
	*group.Coordinator
	p *process
}

// StoreMirrored implements mirror.Groups.
func (g checkedGroups) StoreMirrored(q group.MirroredOffsets) (string, error) {
	w := g.p.w
	w.checkLeaders()
	for _, o := range q.Offsets {
		if committed := w.mirror.committed[partitionName{o.Topic, o.Partition}]; o.Offset > committed && len(w.found) == 0 {
			w.fail("M4 offsets: %s-%d@%d is stored, but the high watermark is %d", o.Topic, o.Partition, o.Offset, committed)
		}
	}
	defer g.p.wakeFetches()
	return g.Coordinator.StoreMirrored(q)
}

// readCommitted returns what a read_committed consumer receives from a partition of a healthy cluster, and its log start offset.
func (s *script) readCommitted(w *simulation, name partitionName) (records []batch.Record, start int64) {
	for next := int64(0); ; s.sleep(time.Millisecond, 5*time.Millisecond) {
		s.obstacle = fmt.Sprintf("a consumer stops at %v@%d in cluster %s", name, next, w.clusterID)
		leader := w.seen.latest.TopicByName(name.topic).Partition(name.number).Leader
		if leader < 0 || w.node(leader).proc == nil {
			continue
		}
		p := w.node(leader).proc
		part, code := p.currentLeader(name.topic, name.number)
		if code != wire.None {
			continue
		}
		start = part.Log().StartOffset()
		if isCompacted(name.topic) { // a pause could hide a tombstone
			_, downloading := part.Remote()
			if downloading {
				continue
			}
			records, next = nil, start
		}
		for before := int64(-1); before != next; {
			next = max(next, start)
			before = next
			req := fetchOf(part.TopicID(), name.number, next)
			req.IsolationLevel = readCommitted
			must(committedRecords(&p.serveConsumer(req).Responses[0].Partitions[0], next, func(_ batch.Header, r batch.Record) {
				records = append(records, batch.Record{Offset: r.Offset, Key: slices.Clone(r.Key), Value: slices.Clone(r.Value)})
			}, &next))
		}
		if next >= part.Log().EndOffset() {
			return records, start
		}
	}
}

// copied is the committed content of a stopped partition.
type copied struct {
	partitionName
	records     []batch.Record
	start, stop int64
	complete    bool
}

// readCopies reads all topics that were mirrored, and checks M8.
func (s *script) readCopies() (all []copied) {
	image, bank := s.w.seen.latest, s.w.mirror.bank
	for t, mt := range image.AllMirrorTopics() {
		for number := range t.Partitions() {
			m, _ := image.MirrorPartition(t.ID, number)
			c := copied{partitionName: partitionName{t.Name, number}, stop: m.StopOffset, complete: mt.IncompleteAt == 0}
			c.records, c.start = s.readCommitted(s.w, c.partitionName)
			for _, r := range c.records {
				value := string(r.Value)
				one, posted := bank.postings[value]
				if (posted && !bank.txns[one.txn].requested) || strings.HasPrefix(value, abortedValue) || strings.HasPrefix(value, hangingValue) {
					s.w.fail("M8 aborts: a consumer receives %s at %v@%d", value, c.partitionName, r.Offset)
				}
			}
			all = append(all, c)
		}
	}
	return all
}

// checkMoved checks the destination after a promotion or failover of the bank.
func (s *script) checkMoved(promoted bool) {
	copies := s.readCopies()
	postings := [tellers]map[int64]int{{}, {}} // by order
	for _, c := range copies {
		for _, r := range c.records {
			if one, ok := s.w.mirror.bank.postings[string(r.Value)]; ok {
				postings[one.teller][one.order]++
			}
		}
		if promoted && slices.Contains(bankTopics(), c.topic) {
			s.compareWithSource(c)
		}
	}
	for _, c := range copies {
		if c.topic == ordersTopic {
			s.checkPosition(c, postings[c.number], promoted)
		}
	}
	for _, topic := range bankTopics() {
		if state := s.w.seen.latest.MirrorState(topic); promoted && state != metadata.MirrorStopped {
			s.w.fail("M6 promotion: %s is %v", topic, state)
		}
	}
}

func (s *script) compareWithSource(c copied) {
	want, start := s.readCommitted(s.w.mirror.source, c.partitionName)
	// A purge may not have been copied yet, and may have been undone by an election in the source.
	got := slices.DeleteFunc(slices.Clone(c.records), func(r batch.Record) bool { return r.Offset < start })
	want = slices.DeleteFunc(want, func(r batch.Record) bool { return r.Offset < c.start })
	if isCompacted(c.topic) {
		if s.w.mirror.unverified[c.topic] && s.w.mirror.tombstoneMs == shortTombstoneMs {
			return
		}
		got, want = liveRecords(got), liveRecords(want)
	}
	if !slices.EqualFunc(got, want, sameRecord) {
		s.w.fail("M6 promotion: the %d records of %v differ from the source's %d", len(got), c.partitionName, len(want))
	}
}

// liveRecords returns the last record of each key, unless it is a tombstone.
func liveRecords(records []batch.Record) []batch.Record {
	last := map[string]int64{}
	for _, r := range records {
		last[string(r.Key)] = r.Offset
	}
	return slices.DeleteFunc(records, func(r batch.Record) bool { return r.Value == nil || last[string(r.Key)] != r.Offset })
}

// checkPosition checks that the bank would skip no order and, after a promotion, repeat none.
func (s *script) checkPosition(orders copied, postings map[int64]int, promoted bool) {
	position, ok := int64(0), false
	for !ok {
		position, ok = s.fetchOffset(bankGroup, ordersTopic, orders.number)
	}
	if (orders.complete || promoted) && position < orders.start {
		s.w.fail("M4 offsets: the bank is at %v@%d, but the copy starts at %d", orders.partitionName, position, orders.start)
	}
	// On the way back, the orders include the reset marker of the first move.
	source := s.w.mirror.source.seen.latest
	first, returned := source.MirrorPartition(source.TopicByName(ordersTopic).ID, orders.number)
	for order := range orders.stop {
		switch n := postings[order]; {
		case returned && order == first.ResetOffset:
		case order < position && n != 2:
			s.w.fail("M4 offsets: the bank is at %v@%d, but order %d has %d postings", orders.partitionName, position, order, n)
			return
		case order >= position && n > 0 && promoted:
			s.w.fail("M6 promotion: the bank is at %v@%d, but has processed order %d", orders.partitionName, position, order)
			return
		}
	}
}
