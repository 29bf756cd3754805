package simulator

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// served checks the response to a consumer's fetch of one partition against the committed log.
func (b *backups) served(p *process, req *wire.FetchRequest, resp *wire.FetchResponse) {
	q := &req.Topics[0].Partitions[0]
	part, err := p.replicas.FindByID(p.feed.image, req.Topics[0].TopicId, q.Partition)
	if err != nil || len(resp.Responses) == 0 || p.failedIO || p.dead {
		return
	}
	topic, d := part.Topic(), &resp.Responses[0].Partitions[0]
	if !b.follows(topic) || topic == lossyTopic || isCompacted(topic) {
		return
	}
	b.commits.follow()
	key := metadata.PartitionID{TopicID: part.TopicID(), Partition: q.Partition}
	l := b.commits.of(topic, key, 0)
	if _, leads := part.Leads(); leads && d.ErrorCode == wire.OffsetOutOfRange && (topic == steadyTopic || topic == creditsTopic) &&
		q.FetchOffset < part.HighWatermark() {
		b.w.fail("B8 restore: %s-%d@%d is out of range on node %d", topic, q.Partition, q.FetchOffset, p.node.id)
	}
	got, err := l.parse(nil, d.Records)
	if want := l.entries[l.search(q.FetchOffset):]; err != nil || len(got) > len(want) || !slices.Equal(got, want[:len(got)]) {
		b.w.fail("B8 restore: a fetch of %s-%d@%d from node %d returns other batches than were committed, starting with %s: %v",
			topic, q.Partition, q.FetchOffset, p.node.id, got.describe(0), err)
	}
}

// checkCluster reads the whole cluster once it is idle. It checks the same invariants as on a backup, that no transaction is
// open, and that every replica without a pointer has the whole log.
func (b *backups) checkCluster() *cut {
	c := &cut{w: b.w, name: "the cluster"}
	for t := range b.image.Topics() {
		for number := range t.Partitions() {
			if t.Name == lossyTopic {
				continue
			}
			p := &cutPart{topic: t.Name, key: keyOf(t, number), log: b.commits.of(t.Name, keyOf(t, number), 0)}
			if err := b.consume(p); err != nil {
				c.fail("B8 restore", "%v: %v", p, err)
				return c
			}
			c.parts = append(c.parts, p)
		}
	}
	c.check()
	for _, p := range c.parts {
		b.checkReplicas(p)
	}
	return c
}

// consume fills in a partition by reading it from the leader with isolation level read_committed. It checks the records that
// such a consumer sees against the markers.
func (b *backups) consume(p *cutPart) (err error) {
	var (
		part *replica.Partition
		seen []batch.Record
	)
	for next, failures := int64(-1), 0; part == nil || next < p.end; {
		leader := b.w.node(b.image.TopicByID(p.key.TopicID).Partition(p.key.Partition).Leader).proc
		if part, err = leader.replicas.FindByID(leader.feed.image, p.key.TopicID, p.key.Partition); err != nil {
			return err
		}
		if start := part.Log().StartOffset(); start > next { // retention may run during a download
			p.start, p.end, p.entries, next, seen = start, part.HighWatermark(), nil, start, nil
			continue
		}
		before, req := next, fetchOf(p.key.TopicID, p.key.Partition, next)
		req.IsolationLevel, req.Topics[0].Partitions[0].PartitionMaxBytes = readCommitted, 1<<20
		d := leader.awaitRecords(req)
		if p.entries, err = p.log.parse(p.entries, d.Records); err == nil {
			err = committedRecords(d, next, func(_ batch.Header, r batch.Record) {
				seen = append(seen, batch.Record{Offset: r.Offset, Key: slices.Clone(r.Key), Value: slices.Clone(r.Value)})
			}, &next)
		}
		if next == before { // a preferred election may have moved the partition
			failures++
			b.w.runUntil(b.w.now() + requestLimit)
		}
		if err != nil || failures > 2 {
			return fmt.Errorf("a consumer stops at offset %d of %d (last stable offset %d): %v %v", next, p.end, d.LastStableOffset,
				d.ErrorCode, err)
		}
		p.end = max(p.end, next)
	}
	var want []batch.Record
	new(cut).visible(p, func(r batch.Record) { want = append(want, r) })
	if !slices.EqualFunc(seen, want, sameRecord) {
		return fmt.Errorf("a read_committed consumer sees %d records, but the markers commit %d", len(seen), len(want))
	}
	return nil
}

// checkReplicas checks the local logs of a partition that does not depend on the store.
func (b *backups) checkReplicas(leader *cutPart) {
	if _, ok := b.image.RemoteLog(leader.key.TopicID, leader.key.Partition); ok {
		return
	}
	for _, id := range b.image.TopicByID(leader.key.TopicID).Partition(leader.key.Partition).Replicas {
		c, node := &cut{w: b.w, name: fmt.Sprint("node ", id)}, b.w.node(id).proc
		part, err := node.replicas.FindByID(node.feed.image, leader.key.TopicID, leader.key.Partition)
		if err != nil {
			c.fail("B8 restore", "%v: %v", leader, err)
			continue
		}
		p := &cutPart{topic: leader.topic, key: leader.key, start: part.Log().StartOffset(), end: part.HighWatermark(), log: leader.log}
		for next := p.start; next < p.end && err == nil; {
			var data []byte
			if data, next, err = readLocal(part.Log(), next, p.end); err == nil {
				p.entries, err = p.log.parse(p.entries, data)
			}
		}
		if err != nil {
			c.fail("B8 restore", "%v: %v", p, err)
			continue
		}
		c.checkContent(p)
	}
}
