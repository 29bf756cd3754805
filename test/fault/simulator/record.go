package simulator

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/test/framework/history"
)

// record collects the history for the checkers.
type record struct {
	w *simulation
	h history.History
	// names maps topic IDs to unique names, because a recreated topic is a different topic.
	names map[wire.UUID]string
	count map[string]int
	state int64                       // metadata offset up to which states were recorded
	last  map[history.Partition]int32 // the last recorded partition epoch
	// latest is the newest image that any node has had.
	latest *metadata.Image
	// handovers holds the times at which leaders were replaced although their sessions had not expired.
	handovers map[term]time.Duration
}

// term is a leader epoch of a partition.
type term struct {
	history.Partition
	epoch int32
}

func newRecord(w *simulation) *record {
	return &record{
		w: w, h: history.History{MinISR: 2}, names: map[wire.UUID]string{}, count: map[string]int{}, last: map[history.Partition]int32{},
		handovers: map[term]time.Duration{}, latest: metadata.Empty(),
	}
}

// at returns a partition's name in the history.
func (r *record) at(name string, id wire.UUID, number int32) history.Partition {
	known, ok := r.names[id]
	if !ok {
		r.count[name]++
		known = fmt.Sprintf("%s#%d", name, r.count[name])
		r.names[id] = known
	}
	return history.Partition{Topic: known, Number: number}
}

// image records a sample of a node's metadata images in the history.
func (r *record) image(p *process, source string, image *metadata.Image) {
	if r.w.backups != nil || r.w.mirror != nil || ((image.EndOffset()/entryOffsets)%16 != 0 && !r.w.stopped) {
		return
	}
	h := sha256.New()
	for _, value := range recordsOf(image) {
		h.Write(value)
	}
	one := history.Metadata{Node: p.node.id, How: source, EndOffset: image.EndOffset()}
	h.Sum(one.Hash[:0])
	r.h.Metadata = append(r.h.Metadata, one)
}

// states records the versions of partitions in the metadata log, once for all nodes.
func (r *record) states(image *metadata.Image, delta *metadata.Delta) {
	if image.EndOffset() <= r.state {
		return
	}
	r.state = image.EndOffset()
	r.latest = image
	if r.w.mirror != nil {
		defer r.w.aimAtStop(image, delta)
	} else if r.w.backups != nil {
		defer r.w.backups.committed(image)
	} else if r.w.tier != nil {
		defer r.w.tier.committed(image)
	}
	for _, b := range delta.Brokers {
		if b := image.Broker(b); b != nil {
			r.w.note("broker %d epoch %d fenced %v leaving %v", b.ID, b.Epoch, b.Fenced, b.InControlledShutdown)
		}
	}
	for _, t := range delta.DeletedTopics {
		r.w.note("%s is deleted", r.names[t.ID])
	}
	for _, t := range delta.CreatedTopics {
		for number, p := range t.Partitions() {
			r.addState(image, t, number, p)
		}
	}
	for _, c := range delta.ChangedTopics {
		for _, number := range c.Partitions {
			r.addState(image, c.New, number, c.New.Partition(number))
			if old := c.Old.Partition(number); old != nil && old.Leader != c.New.Partition(number).Leader {
				if b := image.Broker(old.Leader); b != nil && (!b.Fenced || b.InControlledShutdown) {
					r.handovers[term{r.at(c.New.Name, c.New.ID, number), old.LeaderEpoch}] = r.w.now()
				}
			}
		}
	}
}

// currentAt returns the time as of which a ListOffsets response from the leader of a term must be current (I7). That is
// normally the time of the request. However, as in Kafka, a preferred election, reassignment or controlled shutdown does
// not wait for the old leader, which responds with its own high watermark until it receives the new metadata or its
// session expires. KIP-207 constrains only the new leader. A leader that was fenced gets no such allowance.
func (r *record) currentAt(t term, invoked time.Duration) time.Duration {
	if at, ok := r.handovers[t]; ok && at < invoked && invoked-at < staleResponseWindow {
		return at
	}
	return invoked
}

func (r *record) addState(image *metadata.Image, t *metadata.Topic, number int32, p *metadata.Partition) {
	at := r.at(t.Name, t.ID, number)
	r.h.States = append(r.h.States, history.State{Partition: at, Offset: image.EndOffset(),
		Leader: p.Leader, Epoch: p.LeaderEpoch, ISR: slices.Clone(p.ISR)})
	r.w.note("%v: leader %d epoch %d ISR %v ELR %v of %v", at, p.Leader, p.LeaderEpoch, p.ISR, p.ELR, p.Replicas)
}

// dump records the content of a process's logs.
func (r *record) dump(p *process, when string, final bool) {
	if p.replicas == nil || r.w.backups != nil || r.w.mirror != nil {
		return
	}
	for _, part := range p.replicas.Sorted() {
		if part.Log() == nil || part.Topic() == keyedTopic || (replica.IsInternal(part.Topic()) && !final) {
			continue
		}
		one := history.Replica{Partition: r.at(part.Topic(), part.TopicID(), part.Number()), Node: p.node.id, When: when, Final: final}
		if err := readReplica(part, &one); err != nil {
			if !p.failedIO && !p.dead {
				r.w.fail("failed to read %v on node %d: %v", one.Partition, p.node.id, err)
			}
			continue
		}
		r.h.Replicas = append(r.h.Replicas, one)
	}
}

// readReplica reads a whole local log.
func readReplica(part *replica.Partition, into *history.Replica) error {
	log := part.Log()
	if err := log.Load(); err != nil {
		return err
	}
	into.HighWatermark, into.Start = part.HighWatermark(), log.LocalStartOffset()
	epochs, err := log.Epochs()
	if err != nil {
		return err
	}
	for _, e := range epochs {
		into.Epochs = append(into.Epochs, history.EpochStart{Epoch: e.Epoch, Start: e.StartOffset})
	}
	end := log.EndOffset()
	for next := into.Start; next < end; {
		s, err := log.Read(next, 1<<20, end, true)
		if err != nil {
			return err
		}
		if s.Len() == 0 {
			return nil
		}
		b, err := s.Bytes()
		next = s.NextOffset
		s.Release()
		if err != nil {
			return err
		}
		if err := eachBatch(b, func(h batch.Header, raw []byte, values []string) {
			into.Batches = append(into.Batches, history.Batch{
				Base: h.BaseOffset, Last: h.LastOffset(), Epoch: h.PartitionLeaderEpoch, Hash: sha256.Sum256(raw), Values: values,
			})
		}); err != nil {
			return err
		}
	}
	// If a log starts in the middle of a batch, its first epoch starts there too.
	if len(into.Epochs) > 0 && len(into.Batches) > 0 && into.Epochs[0].Start == into.Start {
		into.Epochs[0].Start = into.Batches[0].Base
	}
	return nil
}

// eachBatch calls fn for each batch.
func eachBatch(b []byte, fn func(h batch.Header, raw []byte, values []string)) error {
	return batch.ForEach(b, func(h batch.Header, raw []byte) error {
		if !batch.CheckCRC(raw) {
			return fmt.Errorf("the batch at offset %d has an invalid CRC", h.BaseOffset)
		}
		r, err := batch.NewReader(raw, batch.OutputCap(len(raw)))
		if err != nil {
			return err
		}
		var values []string
		for r.Next() && !h.IsControl() {
			values = append(values, string(bytes.Clone(r.Record().Value)))
		}
		fn(h, raw, values)
		return r.Err()
	})
}
