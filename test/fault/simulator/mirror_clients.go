package simulator

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/broker/mirror"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// startBank starts the tellers, and the producers of orders and keyed records.
func (w *simulation) startBank() {
	side := w.mirror
	for number := range int32(tellers) {
		side.tellers = append(side.tellers, w.clients.addTeller(side.bank, number))
	}
	side.customer = w.script(func(s *script) {
		for n := 0; ; n++ {
			value := fmt.Append(nil, w.clusterID[:1], n)
			orders := slices.Repeat([]batch.Record{{Value: value}}, 1+s.rng.IntN(3))
			s.send(ordersTopic, produceRequest{number: s.rng.Int32N(tellers), batch: buildBatch(batch.NoProducer(), orders)})
			update := batch.Record{Key: fmt.Append(nil, "k", s.rng.IntN(1+s.rng.IntN(40))), Value: oneOf(s.rng, value, value, nil)}
			s.send(keyedTopic, produceRequest{batch: buildBatch(batch.NoProducer(), []batch.Record{update})})
			s.sleep(5*time.Millisecond, 80*time.Millisecond)
		}
	})
}

// stopBank kills the bank's clients, which may leave transactions open until they time out.
func (w *simulation) stopBank() {
	w.mirror.customer.p.dead = true
	for _, t := range w.mirror.tellers {
		t.p.dead = true
	}
}

// The values of writeTransactions start with the outcome.
const (
	committedValue = "committed"
	abortedValue   = "aborted"
	hangingValue   = "hanging"
)

// writeTransactions writes each transaction with a new producer ID, and acts as its coordinator.
func (s *script) writeTransactions(topic string) {
	for id := int64(1); !s.w.stopped; id++ {
		outcome := oneOf(s.rng, committedValue, committedValue, committedValue, abortedValue, hangingValue)
		o := batch.NoProducer()
		o.ProducerID, o.ProducerEpoch, o.BaseSequence, o.Transactional = id, 0, 0, true
		b := buildBatch(o, []batch.Record{{Value: fmt.Append(nil, outcome, id)}})
		s.onLeader(topic, func(p *process, part *replica.Partition) {
			if part.Stage(b, replica.StageOptions{NowMs: p.wallMs()}, new(replica.Staged)) == nil {
				_ = part.Commit() // any outcome will do
			}
		})
		if outcome != hangingValue {
			s.sendMarker(topic, replica.Marker{ProducerID: id, Commit: outcome == committedValue})
		}
	}
}

// onLeader calls fn on the node that seems to lead the first partition of a topic, after a pause.
func (s *script) onLeader(topic string, fn func(p *process, part *replica.Partition)) {
	s.sleep(10*time.Millisecond, 120*time.Millisecond)
	s.update()
	s.request(s.leader(topic, 0), "write", requestLimit, func(p *process) any {
		if part, err := p.replicas.Find(p.feed.image, topic, 0); err == nil {
			fn(p, part)
		}
		return nil
	})
}

func (s *script) sendMarker(topic string, m replica.Marker) {
	s.onLeader(topic, func(p *process, part *replica.Partition) {
		_, _, _ = part.AppendMarker(m, p.wallMs()) // any outcome will do
	})
}

// intrude keeps trying to write records and markers to a mirror topic.
func (s *script) intrude(topic string) {
	for !s.w.stopped {
		s.sendMarker(topic, replica.Marker{ProducerID: s.w.mirror.number<<40 + s.rng.Int64N(100), Commit: true})
		s.onLeader(topic, func(p *process, part *replica.Partition) {
			b := buildBatch(batch.NoProducer(), []batch.Record{{Value: []byte("local")}})
			if part.Stage(b, replica.StageOptions{NowMs: p.wallMs()}, new(replica.Staged)) != nil || part.Commit() != nil {
				return
			}
			if m, _ := s.w.seen.latest.MirrorPartition(part.TopicID(), 0); !m.Writable {
				s.w.fail("M2 one writer: node %d accepts a record for %s, which is not writable", p.node.id, topic)
			}
		})
	}
}

func (s *script) commitCredits(group string, offset int64) bool {
	s.sleep(50*time.Millisecond, 400*time.Millisecond)
	s.update()
	req := &wire.OffsetCommitRequest{GroupId: group, GenerationIdOrMemberEpoch: -1, RetentionTimeMs: -1,
		Topics: []wire.OffsetCommitRequestTopic{{Name: creditsTopic,
			Partitions: []wire.OffsetCommitRequestPartition{{CommittedOffset: offset, CommittedLeaderEpoch: -1}}}}}
	return s.call(s.leader(metadata.OffsetsTopic, shard.PartitionOf(group, 2)), "commit", func(p *process) wire.ErrorCode {
		return p.groups.OffsetCommit(8, req).Topics[0].Partitions[0].ErrorCode
	}) == wire.None
}

// commitAsAuditor commits offsets in the source, some of them beyond the end of the log.
func (s *script) commitAsAuditor() {
	for !s.w.mirror.customer.p.dead {
		s.commitCredits(auditorGroup, 2+s.rng.Int64N(200))
	}
}

// keepLocalCommit commits an offset for the auditor in the destination, and checks that it stays.
func (s *script) keepLocalCommit() {
	const local = 1_000_000
	s.sleep(0, s.w.run.Span)
	for s.w.seen.latest.TopicByName(creditsTopic) == nil || !s.commitCredits(auditorGroup, local) {
		s.sleep(100*time.Millisecond, time.Second)
	}
	for ; len(s.w.found) == 0; s.sleep(200*time.Millisecond, time.Second) {
		if offset, ok := s.fetchOffset(auditorGroup, creditsTopic, 0); ok && offset != local {
			s.w.fail("M4 offsets: offset %d has replaced a local commit", offset)
		}
	}
}

// operationMs is the timeout of the operator's commands.
const operationMs = 3000

// operate runs a command on the mirror coordinator, and reports whether it has succeeded.
func operate[Q any](s *script, what string, run func(*mirror.Manager, context.Context, Q) (adminapi.MirrorResult, error), q Q) bool {
	s.sleep(20*time.Millisecond, 200*time.Millisecond)
	s.update()
	to, ok := s.image.MirrorCoordinator()
	if !ok {
		return false
	}
	response := s.request(to, what, 3*operationMs*time.Millisecond, func(p *process) any {
		result, err := run(p.mirrors, context.Background(), q)
		if err != nil {
			return err
		}
		if !result.Done {
			return result.Obstacles
		}
		return true
	})
	s.obstacle = fmt.Sprint(what, ": ", response)
	s.w.note("%s", s.obstacle)
	done, _ := response.(bool)
	return done
}

// createMirror returns false if the topics cannot be reversed.
func (s *script) createMirror(name string, topics []string, reverse bool) bool {
	spec := s.w.spec(topics[0])
	maps.DeleteFunc(spec.configs, func(key, _ string) bool { return config.MirroredTopicConfig(key) })
	if s.w.tier != nil && s.rng.IntN(3) > 0 {
		spec.configs["remote.storage.enable"], spec.configs["local.retention.bytes"] = "true", "1"
	}
	q := adminapi.DefineMirror{Name: name, Reverse: reverse, Confirmed: true, TimeoutMs: operationMs, Settings: adminapi.MirrorSettings{
		Topics: topics, Groups: []string{".*"}, Configs: spec.configs, ReplicationFactor: new(cmp.Or(spec.replicas, 3)),
	}}
	create := func(m *mirror.Manager, ctx context.Context, q adminapi.DefineMirror) (adminapi.MirrorResult, error) {
		return m.Create(ctx, q, nil)
	}
	for !operate(s, "create "+name, create, q) {
		if reverse && s.w.grewAfterPromotion() {
			return false
		}
	}
	if reverse {
		s.w.effective["reversal"]++
	}
	return true
}

// grewAfterPromotion reports whether a late marker has reached this cluster after the bank had left it.
func (w *simulation) grewAfterPromotion() bool {
	image := w.mirror.source.seen.latest
	for t := range image.MirrorTopics(bankMirror) {
		for number := range t.Partitions() {
			m, _ := image.MirrorPartition(t.ID, number)
			if !w.seen.latest.MirrorState(t.Name).Copy() && w.mirror.committed[partitionName{t.Name, number}] > m.StopOffset {
				return true
			}
		}
	}
	return false
}

// promote stops the bank in the source and promotes its topics. It returns false if one of them has failed.
func (s *script) promote() bool {
	s.w.mirror.source.stopBank()
	q := adminapi.MirrorChange{Name: bankMirror, TimeoutMs: operationMs}
	for !operate(s, "promote", (*mirror.Manager).Promote, q) {
		s.w.mirror.source.repeatPurges(s.obstacle)
		image := s.w.seen.latest
		for t, mt := range image.MirrorTopics(bankMirror) {
			if mt.State == metadata.MirrorFailed || stoppedElsewhere(image, t) {
				return false
			}
			if mt.Unverified != "" {
				s.w.mirror.unverified[t.Name] = true
				verified := adminapi.VerifiedMirror{Name: bankMirror, Topics: []string{t.Name}, StartedAt: image.EndOffset()}
				operate(s, "verified", (*mirror.Manager).Verified, verified)
			}
		}
	}
	s.w.effective["promotion"]++
	return true
}

// repeatPurges deletes the processed orders again, up to the offsets that an obstacle names. Promote rejects a copy that starts later
// than its source. That happens if a crash of the source undoes a purge that the mirror has already followed, and on the way back if
// such a purge has returned with the replica that had applied it.
func (w *simulation) repeatPurges(obstacle string) {
	for _, t := range w.mirror.tellers {
		_, rest, found := strings.Cut(obstacle, fmt.Sprintf("%s: partition %d starts at offset ", ordersTopic, t.number))
		if !found {
			continue
		}
		again := &teller{number: t.number}
		_, err := fmt.Sscanf(rest, "%d,", &again.position)
		must(err)
		w.clients.perform(&again.script, func() {
			again.update()
			again.purge()
		})
	}
}

// stoppedElsewhere reports whether a late marker was copied between a promotion's check and its stop.
func stoppedElsewhere(image *metadata.Image, t *metadata.Topic) bool {
	for number := range t.Partitions() {
		if m, _ := image.MirrorPartition(t.ID, number); m.StopOffset > m.ExpectedOffset {
			return true
		}
	}
	return false
}

func (s *script) failOver(name string) {
	q := adminapi.MirrorChange{Name: name, TimeoutMs: operationMs}
	for !operate(s, "fail over "+name, (*mirror.Manager).Failover, q) {
	}
	s.w.effective["failover of "+name]++
}
