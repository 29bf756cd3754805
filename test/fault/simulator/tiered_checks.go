package simulator

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// shortened is called when local retention has deleted segments. That is legitimate while the replica's topic is untiered.
func (t *tier) shortened(p *process, tp commitlog.TopicPartition) {
	part, err := p.replicas.Find(p.feed.image, tp.Topic, tp.Partition)
	if err == nil && tp.Topic == shortTopic && !config.IsTiered(p.feed.image.Config(metadata.TopicResource, tp.Topic)) {
		t.named(tp.Topic, part.TopicID(), tp.Partition).allow(part.Log().StartOffset())
	}
}

// proposed is called when a leader sends pointer updates. It raises the allowed log start offset to what retention
// permits, which it computes from the batches, independently of the sizes and timestamps in manifests.
func (t *tier) proposed(p *process, req *wire.UpdateRemoteLogsRequest) {
	for i := range req.Updates {
		key, next := metadata.RemoteLogOf(&req.Updates[i].Log)
		l := t.byKey[key]
		part, err := p.replicas.FindByID(p.feed.image, key.TopicID, key.Partition)
		if l == nil || l.topic != shortTopic || next.StartOffset <= l.allowed || err != nil {
			continue
		}
		batches := l.withLocal(part)
		var kept int
		newest := int64(-1)
		for _, b := range batches {
			if b.Last >= next.StartOffset {
				kept += b.size
			} else if b.Last >= l.allowed {
				newest = max(newest, b.maxTimestamp)
			}
		}
		if ms := t.params.retentionMs; (ms > 0 && p.wallMs()-newest > ms) || (ms == 0 && kept >= t.retentionBytes()) {
			l.allow(next.StartOffset)
		}
	}
}

// withLocal returns the batches that were ever in the remote log, followed by the later ones of a replica.
func (l *remoteLog) withLocal(part *replica.Partition) []remoteBatch {
	all, log := l.batches[:len(l.batches):len(l.batches)], part.Log()
	next := log.LocalStartOffset()
	if len(all) > 0 {
		next = max(next, all[len(all)-1].Last+1)
	}
	for next < log.EndOffset() {
		s, err := log.Read(next, 1<<20, log.EndOffset(), true)
		if err != nil || s.Len() == 0 {
			break // the disk has failed
		}
		b, _ := s.Bytes()
		next = s.NextOffset
		s.Release()
		_ = batch.ForEach(b, func(h batch.Header, raw []byte) error {
			one := remoteBatch{size: len(raw), maxTimestamp: h.MaxTimestamp}
			one.Base, one.Last = h.BaseOffset, h.LastOffset()
			all = append(all, one)
			return nil
		})
	}
	return all
}

// served checks T3, T4 and T5 on the response to a consumer's fetch of one partition.
func (t *tier) served(p *process, req *wire.FetchRequest, resp *wire.FetchResponse) {
	q := &req.Topics[0].Partitions[0]
	part, err := p.replicas.FindByID(p.feed.image, req.Topics[0].TopicId, q.Partition)
	if err != nil || part.Log() == nil || len(resp.Responses) == 0 || p.failedIO || p.dead {
		return
	}
	d, l := &resp.Responses[0].Partitions[0], t.named(part.Topic(), part.TopicID(), q.Partition)
	switch {
	case d.ErrorCode == wire.OffsetOutOfRange && l.allowed <= q.FetchOffset && q.FetchOffset < part.HighWatermark():
		t.w.fail("T4 range: %v@%d is out of range on node %d, whose log starts at %d (locally at %d) and is committed up to %d",
			l.at, q.FetchOffset, p.node.id, part.Log().StartOffset(), part.Log().LocalStartOffset(), part.HighWatermark())
	case d.ErrorCode == wire.None && d.LogStartOffset > l.allowed:
		t.w.fail("T5 log start: %v starts at %d on node %d, but only %d is allowed", l.at, d.LogStartOffset, p.node.id, l.allowed)
	}
	next := q.FetchOffset
	_ = batch.ForEach(d.Records, func(h batch.Header, _ []byte) error { // the reader reports invalid batches
		if !l.abandoned(next, h.BaseOffset) || h.LastOffset() < next {
			t.w.fail("T3 no skip: a fetch of %v@%d from node %d continues at %d instead of %d", l.at, q.FetchOffset, p.node.id, h.BaseOffset, next)
		}
		next = h.LastOffset() + 1
		return nil
	})
	if len(d.Records) > 0 && q.FetchOffset < part.Log().LocalStartOffset() {
		t.counts.RemoteReads++
	}
}

// checkStarts checks T5 on the leaders at the end, before the checkers disregard the records below their log start offsets.
func (t *tier) checkStarts() {
	for _, l := range t.logs {
		if topic := t.w.newestImage().TopicByID(l.key.TopicID); topic != nil {
			p := t.w.node(topic.Partition(l.key.Partition).Leader).proc
			if part, err := p.replicas.FindByID(p.feed.image, topic.ID, l.key.Partition); err == nil && part.Log().StartOffset() > l.allowed {
				t.w.fail("T5 log start: %v starts at %d in the end, but only %d is allowed", l.at, part.Log().StartOffset(), l.allowed)
			}
		}
	}
}

// lookUpTimestamps checks T9 by looking up the timestamps of batches in the steady topic's remote logs.
func (t *tier) lookUpTimestamps(s *script) {
	for !t.w.stopped {
		s.sleep(50*time.Millisecond, 400*time.Millisecond)
		s.update()
		number := int32(s.rng.IntN(2))
		topic, mp := s.partition(steadyTopic, number)
		if mp == nil || mp.Leader < 0 || len(t.of(topic, number).batches) == 0 {
			continue
		}
		l := t.of(topic, number)
		timestamp := l.batches[s.rng.IntN(len(l.batches))].maxTimestamp
		var want remoteBatch
		for _, want = range l.batches {
			if want.maxTimestamp >= timestamp {
				break
			}
		}
		found, ok := s.request(mp.Leader, "timestamp", 2*time.Second, func(p *process) any {
			part, err := p.replicas.FindByID(p.feed.image, topic.ID, number)
			if err != nil {
				return err
			}
			found, err := part.OffsetFor(replica.OffsetQuery{Timestamp: timestamp, LeaderEpoch: -1})
			if err != nil || want.Last >= part.HighWatermark() { // a deposed leader may not have the record
				return err
			}
			if found.Offset < part.Log().LocalStartOffset() {
				t.counts.Lookups++
			}
			return found
		}).(replica.FoundOffset)
		if ok && (found.Offset < want.Base || found.Offset > want.Last) {
			t.w.fail("T9 timestamps: %d was found at %v@%d instead of in the batch at %d", timestamp, l.at, found.Offset, want.Base)
		}
	}
}
