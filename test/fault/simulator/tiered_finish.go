package simulator

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/history"
)

// heal ends the faults of the store. Before that, it may check T6: with the store down, brokers start, and an untiered
// topic gets a new leader and accepts records.
func (t *tier) heal() {
	defer func() { t.faults, t.healedAt = storeFaults{}, t.w.now() }()
	t.mount()
	if !t.params.outageAtEnd {
		return
	}
	w := t.w
	t.faults = storeFaults{down: allNodes, hangs: t.rng.IntN(2) == 0}
	for round := range 2 {
		var reason string
		if !w.await(healLimit, func() bool { reason = t.plainUnavailable(); return reason == "" }) {
			w.fail("T6 availability: with the store down, %s", reason)
			return
		}
		if !t.produceToPlain() {
			w.fail("T6 availability: with the store down, %s accepts no records", plainTopic)
			return
		}
		if leader := w.newestImage().TopicByName(plainTopic).Partition(0).Leader; round == 0 && leader > 0 {
			w.node(leader).kill("during the store's outage")
			w.node(leader).startIn(restartDelay(t.rng))
		}
	}
}

// plainUnavailable describes why the untiered topic is not fully available, or returns "".
func (t *tier) plainUnavailable() string {
	for _, n := range t.w.nodes {
		if n.proc == nil || !n.proc.registrar.alive() {
			return fmt.Sprintf("node %d is not serving", n.id)
		}
	}
	if mp := t.w.newestImage().TopicByName(plainTopic).Partition(0); mp.Leader < 0 || len(mp.ISR) < len(mp.Replicas) {
		return fmt.Sprintf("%s has leader %d and ISR %v", plainTopic, mp.Leader, mp.ISR)
	}
	return ""
}

// produceToPlain reports whether a record is acknowledged within a few seconds.
func (t *tier) produceToPlain() (acked bool) {
	w := t.w
	return w.await(10*time.Second, func() bool {
		topic := w.newestImage().TopicByName(plainTopic)
		leader := topic.Partition(0).Leader
		if acked || leader < 0 || w.node(leader).proc == nil {
			return acked
		}
		value := fmt.Sprintf("v%d", w.clients.nextValue)
		w.clients.nextValue++
		w.seen.h.Produces = append(w.seen.h.Produces, history.Produce{Partition: w.seen.at(plainTopic, topic.ID, 0), Value: value})
		builder := batch.NewBuilder(batch.NoProducer())
		builder.Append(w.node(leader).proc.wallMs(), nil, []byte(value)) // its clock may have jumped
		req := &produceRequest{topic: topic.ID, batch: builder.Build(nil), all: true, waitMs: produceWait.Milliseconds()}
		w.node(leader).proc.serveProduce(req, func(response any) { acked = acked || response.(produced).code == wire.None })
		return false
	})
}

// unfinished describes tiering work that is outstanding, or returns "" if there is none (T7).
func (t *tier) unfinished() string {
	for _, l := range t.logs {
		if l.damage != nil {
			return fmt.Sprintf("T10 repair: %v is still damaged", l.at)
		}
	}
	image := t.w.newestImage()
	for topic := range image.Topics() {
		for number, mp := range topic.Partitions() {
			if !config.IsTiered(image.Config(metadata.TopicResource, topic.Name)) {
				break
			}
			for _, id := range mp.Replicas {
				if reason := t.outstanding(t.w.node(id).proc, topic, number); reason != "" {
					return fmt.Sprintf("T7 progress: %s-%d on node %d %s", topic.Name, number, id, reason)
				}
			}
		}
	}
	return ""
}

func (t *tier) outstanding(p *process, topic *metadata.Topic, number int32) string {
	part, err := p.replicas.FindByID(p.feed.image, topic.ID, number)
	if err != nil {
		return err.Error()
	}
	pointer, ok := p.feed.image.RemoteLog(topic.ID, number)
	segments, err := part.Log().Segments()
	switch {
	case !ok:
		return "has no pointer"
	case err != nil:
		return err.Error()
	case len(segments) == 0:
		return ""
	}
	_, leads := part.Leads()
	var following int64
	for _, s := range segments[1:] {
		following += s.Bytes
	}
	switch {
	case leads && segments[len(segments)-1].Base > pointer.EndOffset:
		return fmt.Sprintf("has closed segments %v beyond the remote end %d", segments, pointer.EndOffset)
	case part.Log().StartOffset() < pointer.StartOffset || (leads && part.Log().StartOffset() > pointer.StartOffset):
		return fmt.Sprintf("starts at %d, but the pointer at %d", part.Log().StartOffset(), pointer.StartOffset)
	case len(segments) > 1 && segments[0].End <= pointer.EndOffset && following >= int64(t.params.localBytes):
		return fmt.Sprintf("has not evicted the first of %v; the remote end is %d", segments, pointer.EndOffset)
	case topic.Name == shortTopic && t.params.retentionMs == 0 && pointer.Bytes > int64(t.retentionBytes()+t.largestSegment()):
		return fmt.Sprintf("has a remote log of %d bytes despite retention.bytes=%d", pointer.Bytes, t.retentionBytes())
	}
	return ""
}

// largestSegment returns a bound on the size of a remote segment.
func (t *tier) largestSegment() int { return t.params.objectBytes + 500 }

// prepareHistory removes what an unclean election may invalidate: everything that clients saw of the lossy topic. Its
// remote records remain, and must be in the final log.
func (t *tier) prepareHistory(h *history.History) {
	lossy := func(p history.Partition) bool { return strings.HasPrefix(p.Topic, lossyTopic) }
	for i := range h.Produces {
		if lossy(h.Produces[i].Partition) {
			h.Produces[i].Outcome = history.Unknown
		}
	}
	h.Polls = slices.DeleteFunc(h.Polls, func(p history.Poll) bool { return lossy(p.Partition) && p.Consumer != remoteReader })
	h.Ends = slices.DeleteFunc(h.Ends, func(e history.End) bool { return lossy(e.Partition) })
	h.Replicas = slices.DeleteFunc(h.Replicas, func(r history.Replica) bool { return lossy(r.Partition) && !r.Final })
	// The checkers know no holes. T2 and T3 have compared the records of such a log.
	if slices.ContainsFunc(t.logs, func(l *remoteLog) bool { return len(l.holes) > 0 }) {
		h.Polls = slices.DeleteFunc(h.Polls, func(p history.Poll) bool { return lossy(p.Partition) })
		h.Final = slices.DeleteFunc(h.Final, func(p history.Poll) bool { return lossy(p.Partition) })
		h.Replicas = slices.DeleteFunc(h.Replicas, func(r history.Replica) bool { return lossy(r.Partition) })
	}
	h.Replicas = append(h.Replicas, t.asReplicas()...)
}

// checkLeaks checks T8: in the end, the store holds exactly the objects that are referenced.
func (t *tier) checkLeaks() {
	var leaked []string
	if !t.w.await(healLimit, func() bool {
		t.w.runUntil(t.w.now() + gcInterval)
		t.bucket.ApplyLate()
		referenced := t.verifyAll()
		leaked = slices.DeleteFunc(t.bucket.Names(""), func(name string) bool { return !strings.Contains(name, "/data/") || referenced[name] })
		return len(leaked) == 0
	}) {
		t.w.fail("T8 leaks: %d unreferenced objects were not deleted, such as %s", len(leaked), leaked[0])
	}
	for _, registry := range t.registries {
		for _, topic := range []string{steadyTopic, lossyTopic} {
			t.counts.Restores += int(registry.Topics.Get(topic).Remote().AuxStateRequests.Value())
		}
	}
	for _, n := range t.w.nodes {
		for _, part := range n.proc.replicas.Sorted() {
			if log := part.Log(); log != nil && log.LocalStartOffset() > log.StartOffset() {
				t.counts.Evictions++
			}
		}
	}
}
