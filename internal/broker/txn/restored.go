package txn

import (
	"encoding/json"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// A restored cluster retires the producer IDs of its source. Coordinators complete the prepared transactions of those
// producers, abort the open ones and reject their requests. A transactional ID gets a new producer ID when it is initialized
// again, so no new transaction can include records from the backup.
//
// A partition may also have an open transaction that its coordinator does not know, mainly if the backup is incomplete. Its
// leader aborts such an orphan, but only when every coordinator has settled, that is, ended all transactions from the backup.
// Until then, the leader cannot distinguish an orphan from a transaction that is about to be committed.

// retired reports whether a producer ID was allocated by the cluster from which this one was restored.
func retired(image *metadata.Image, producerID int64) bool {
	return producerID >= 0 && producerID < image.Restore().FirstProducerID
}

func (m *machine) retired(p Producer) bool { return retired(m.opts.Image(), p.ID) }

// SettledOperation is the operation of the Admin API that returns the result of Coordinator.Settled. Brokers send it to each
// other.
const SettledOperation = "restore.transactions"

// Settled returns the sorted numbers of the partitions of __transaction_state that this broker coordinates, and in which all
// transactions of retired producers are complete.
func (c *Coordinator) Settled() []int32 {
	parts := c.partitions.All()
	replies := make([]*shard.Reply[bool], len(parts))
	for i, p := range parts {
		reply := shard.NewReply[bool](c.opts.Runtime)
		p.Run(reply, func(op *shard.Operation) {
			reply.Value = true
			for _, tx := range p.Machine.ids {
				if (tx.status == ongoing || tx.status.isPreparing()) && p.Machine.retired(tx.producer) {
					reply.Value = false
				}
			}
			op.Respond(reply)
		})
		replies[i] = reply
	}

	settled := []int32{}
	for i, reply := range replies {
		if ok, code := reply.Wait(); ok && code == wire.None {
			settled = append(settled, parts[i].Number)
		}
	}
	return settled
}

// orphanBackoff is the delay between attempts to abort orphans.
const orphanBackoff = 250 * time.Millisecond

// OrphanOptions configures Orphans. All fields are required.
type OrphanOptions struct {
	Runtime  *shard.Runtime
	BrokerID int32
	// Coordinator is this broker's coordinator. Markers are written through its Sender.
	Coordinator *Coordinator
	// Admin sends a request to another broker and waits for the response.
	Admin func(broker int32, req *wire.AdminRequest) (*wire.DocumentResponse, error)
	// Producers returns the producers of a partition that this broker leads, or an error if it is not ready for clients.
	Producers func(image *metadata.Image, topicID wire.UUID, partition int32) ([]commitlog.ProducerState, error)
	Log       *slog.Logger
}

// Orphans aborts the transactions from a backup that no coordinator knows, in the restored partitions that this broker leads.
// It has a goroutine only while there are partitions to check.
type Orphans struct {
	opts OrphanOptions
	// settled holds the partitions of __transaction_state that have settled, which is permanent, and logged those whose
	// orphans have been logged. Both belong to the goroutine.
	settled map[int32]bool
	logged  map[commitlog.TopicPartition]bool
	closing chan struct{}
	running sync.WaitGroup

	mu              sync.Mutex
	image           *metadata.Image
	queued          map[commitlog.TopicPartition]bool
	started, closed bool
}

// NewOrphans returns an idle Orphans.
func NewOrphans(o OrphanOptions) *Orphans {
	return &Orphans{
		opts: o, settled: map[int32]bool{}, logged: map[commitlog.TopicPartition]bool{}, queued: map[commitlog.TopicPartition]bool{},
		closing: make(chan struct{}),
	}
}

// Apply is a metadata publisher step. It must run after the replicas have applied the image.
func (s *Orphans) Apply(image *metadata.Image, delta *metadata.Delta) {
	if image.Restore().FirstProducerID == 0 {
		return // the cluster was not restored
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.image = image

	queue := func(topic *metadata.Topic, number int32) {
		// Only restored partitions can have orphans.
		if topic.Partition(number).Leader == s.opts.BrokerID && (image.RetentionSuspended(topic.ID) || image.Restoring(topic.ID, number)) {
			s.queued[commitlog.TopicPartition{Topic: topic.Name, Partition: number}] = true
		}
	}
	for _, topic := range delta.CreatedTopics {
		for number := range topic.Partitions() {
			queue(topic, number)
		}
	}
	for _, change := range delta.ChangedTopics {
		for _, number := range change.Partitions {
			if old := change.Old.Partition(number); old == nil || old.LeaderEpoch != change.New.Partition(number).LeaderEpoch {
				queue(change.New, number)
			}
		}
	}

	if len(s.queued) > 0 && !s.started && !s.closed {
		s.started = true
		s.running.Add(1)
		s.opts.Runtime.Go(s.run)
	}
}

// Close waits for the goroutine to stop. Close the Sender first.
func (s *Orphans) Close() {
	s.mu.Lock()
	if !s.closed {
		s.closed = true
		close(s.closing)
	}
	s.mu.Unlock()
	s.running.Wait()
}

// run checks the queued partitions until none are left or Orphans is closed.
func (s *Orphans) run() {
	defer s.running.Done()
	pending := map[commitlog.TopicPartition]bool{}
	for {
		s.opts.Runtime.SleepUnless(s.closing, orphanBackoff)

		s.mu.Lock()
		maps.Copy(pending, s.queued)
		clear(s.queued)
		s.started = len(pending) > 0 && !s.closed
		image, more := s.image, s.started
		s.mu.Unlock()
		if !more {
			return
		}

		if !s.allSettled(image) {
			continue
		}
		for _, p := range slices.SortedFunc(maps.Keys(pending), comparePartitions) {
			if !sched.Closed(s.closing) && s.abortOrphans(image, p) {
				delete(pending, p)
			}
		}
	}
}

// allSettled queries the coordinators that are not known to have settled, and reports whether all have.
func (s *Orphans) allSettled(image *metadata.Image) bool {
	topic := image.TopicByName(Topic)
	if topic == nil {
		return true
	}

	queried := map[int32]bool{noLeader: true} // an offline partition has no coordinator to query
	for number, p := range topic.Partitions() {
		if !s.settled[number] && !queried[p.Leader] {
			queried[p.Leader] = true
			for _, n := range s.querySettled(p.Leader) {
				s.settled[n] = true
			}
		}
		if !s.settled[number] {
			return false
		}
	}
	return true
}

// querySettled returns the settled partitions of a broker's coordinator, or nil if the request fails.
func (s *Orphans) querySettled(broker int32) (settled []int32) {
	if broker == s.opts.BrokerID {
		return s.opts.Coordinator.Settled()
	}
	resp, err := s.opts.Admin(broker, &wire.AdminRequest{Operation: SettledOperation, Arguments: []byte("{}")})
	if err != nil || resp.ErrorCode != wire.None || json.Unmarshal(resp.Body, &settled) != nil {
		return nil
	}
	return settled
}

// abortOrphans aborts the orphans of a partition, and reports whether it needs no further check.
func (s *Orphans) abortOrphans(image *metadata.Image, part commitlog.TopicPartition) (done bool) {
	topic := image.TopicByName(part.Topic)
	if topic == nil || topic.Partition(part.Partition) == nil || topic.Partition(part.Partition).Leader != s.opts.BrokerID {
		return true
	}

	producers, err := s.opts.Producers(image, topic.ID, part.Partition) // after an error, the partition is checked again
	var jobs []*markerJob
	for _, state := range producers {
		if state.TxnStartOffset < 0 || !retired(image, state.ProducerID) {
			continue
		}
		if !s.logged[part] {
			s.opts.Log.Warn("Aborting a transaction from the backup that no coordinator knows", "topic", part.Topic, "partition", part.Partition,
				"producerId", state.ProducerID, "firstOffset", state.TxnStartOffset)
		}
		abort := Marker{Producer: Producer{state.ProducerID, state.ProducerEpoch}, CoordinatorEpoch: max(state.CoordinatorEpoch, 0)}
		jobs = append(jobs, &markerJob{marker: abort, partitions: []commitlog.TopicPartition{part}})
	}

	if len(jobs) > 0 {
		s.logged[part] = true
		// The next check shows the result. The lane is not one of the coordinator's, whose requests must not be superseded.
		_, _ = s.opts.Coordinator.opts.Sender.WriteTxnMarkers(s.opts.BrokerID, stalledLane+1, markerRequest(jobs))
	}
	return err == nil && len(jobs) == 0
}
