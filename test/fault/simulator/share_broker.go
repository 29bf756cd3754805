package simulator

import (
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Share group settings used in every run.
const (
	shareLock       = time.Second // share.record.lock.duration.ms
	shareDeliveries = 4           // share.delivery.count.limit, until it is raised
	shareStates     = 2           // partitions of __share_group_state
	shareTimeout    = 2 * time.Second
)

// shareDelay is the share.delivery.delay.ms of paced runs.
const shareDelay = 700 * time.Millisecond

// shareBackoff returns share.retry.backoff.ms and share.retry.backoff.max.ms.
func (r Run) shareBackoff() (first, longest time.Duration) {
	switch {
	case r.Paced:
		return 300 * time.Millisecond, 800 * time.Millisecond
	case r.Seed%5 == 0:
		return 0, time.Minute // Kafka's behavior
	}
	return time.Second, time.Minute // the defaults
}

// buildShares creates the share group components, as package node does.
func (p *process) buildShares() {
	image := func() *metadata.Image { return p.feed.image }
	p.shareStates = p.newShareStates()
	p.persister = share.NewPersister(share.PersisterOptions{
		Runtime: p.runtime, Image: image, Sender: shareSender{p}, RetryTimeout: shareTimeout,
	})
	p.shares = share.NewLeader(share.LeaderOptions{
		Runtime: p.runtime, States: watchedStates{p.persister, p.w}, MaxSessions: 100, MaxBytes: 1 << 20, DeadLetters: deadLetters{p},
		Find: func(topic wire.UUID, number int32) (share.Source, error) {
			part, err := p.replicas.FindByID(p.feed.image, topic, number)
			if err != nil {
				return nil, err
			}
			return watchedSource{part, p}, nil
		},
		Group: p.shareConfig,
	})
}

// shareConfig returns a share group's config from this process's metadata, as package node does.
func (p *process) shareConfig(id string) share.GroupConfig {
	set := p.feed.image.Config(metadata.GroupResource, id)
	text := func(name, otherwise string) string {
		if value, ok := set[name]; ok {
			return value
		}
		return otherwise
	}
	number := func(name string, otherwise int64) int64 {
		n, err := strconv.ParseInt(text(name, strconv.FormatInt(otherwise, 10)), 10, 64)
		must(err)
		return n
	}
	reset := text("share.auto.offset.reset", "earliest")
	c := share.GroupConfig{
		LockMs:     number("share.record.lock.duration.ms", shareLock.Milliseconds()),
		Deliveries: int16(number("share.delivery.count.limit", shareDeliveries)),
		Locks:      200, Renew: true, CommittedOnly: text("share.isolation.level", "read_committed") == "read_committed",
		Begin: func(nowMs int64) int64 {
			if a := p.w.clients.shareOffsetAdmin; a != nil {
				a.begins(id, reset)
			}
			return config.ResetTimestamp(reset, nowMs)
		},
	}
	backoff, maxBackoff := p.w.run.shareBackoff()
	c.BackoffMs, c.MaxBackoffMs = backoff.Milliseconds(), maxBackoff.Milliseconds()
	if id == shareGroupID {
		c.DeadLetters = true
	}
	if id == shareGroupID && p.w.run.Ordered {
		c.Ordered, c.Locks = true, orderedLocks
	}
	if id == shareGroupID && p.w.run.Paced {
		c.DelayMs = shareDelay.Milliseconds()
	}
	return c
}

// listOffsets requests the start or end offsets of partitions from their leaders, as package node does.
func (p *process) listOffsets(q *wire.ListOffsetsRequest) *wire.ListOffsetsResponse {
	resp := &wire.ListOffsetsResponse{}
	for _, t := range q.Topics {
		row := wire.ListOffsetsResponseListOffsetsTopicResponse{Name: t.Name}
		for _, requested := range t.Partitions {
			out := wire.ListOffsetsResponseListOffsetsPartitionResponse{PartitionIndex: requested.PartitionIndex, ErrorCode: wire.LeaderNotAvailable}
			if topic := p.feed.image.TopicByName(t.Name); topic != nil && topic.Partition(requested.PartitionIndex).Leader > 0 {
				offset, err := roundTrip[int64](p, topic.Partition(requested.PartitionIndex).Leader, "ends", func(to *process, reply func(any)) {
					if part, err := to.replicas.FindByID(to.feed.image, topic.ID, requested.PartitionIndex); err == nil {
						if offset, err := part.OffsetAt(requested.Timestamp, false); err == nil {
							reply(offset)
						}
					}
				})
				if err == nil {
					out.Offset, out.ErrorCode = offset, wire.None
				}
			}
			row.Partitions = append(row.Partitions, out)
		}
		resp.Topics = append(resp.Topics, row)
	}
	return resp
}

func (p *process) newShareStates() *share.Coordinator {
	return share.New(share.Options{
		Runtime: p.runtime, Partitions: func() int32 { return shareStates },
		Config: share.Config{UpdatesPerSnapshot: 20, WriteTimeoutMs: 1000, SnapshotAfterMs: 3000, PruneIntervalMs: 1500},
		Exists: func(topic wire.UUID, number int32) bool {
			t := p.feed.image.TopicByID(topic)
			return t != nil && t.Partition(number) != nil
		},
	})
}

// shareSender implements share.Sender. As in a node, its calls block.
type shareSender struct{ p *process }

// callShareCoordinator sends a request to the share coordinator on a broker, which may be this one.
func callShareCoordinator[Q, R any](s shareSender, broker int32, q Q, handle func(*share.Coordinator, Q) R) (R, error) {
	if broker == s.p.node.id {
		return handle(s.p.shareStates, q), nil
	}
	return roundTrip[R](s.p, broker, "share state", func(to *process, reply func(any)) {
		to.call(func() {
			response := handle(to.shareStates, q)
			to.wakeFetches()
			reply(response)
		})
		to.wakeFetches()
	})
}

// InitializeShareGroupState implements share.Sender.
func (s shareSender) InitializeShareGroupState(
	broker int32, q *wire.InitializeShareGroupStateRequest,
) (*wire.InitializeShareGroupStateResponse, error) {
	return callShareCoordinator(s, broker, q, (*share.Coordinator).Initialize)
}

// ReadShareGroupState implements share.Sender.
func (s shareSender) ReadShareGroupState(broker int32, q *wire.ReadShareGroupStateRequest) (*wire.ReadShareGroupStateResponse, error) {
	return callShareCoordinator(s, broker, q, (*share.Coordinator).Read)
}

// WriteShareGroupState implements share.Sender.
func (s shareSender) WriteShareGroupState(broker int32, q *wire.WriteShareGroupStateRequest) (*wire.WriteShareGroupStateResponse, error) {
	return callShareCoordinator(s, broker, q, (*share.Coordinator).Write)
}

// DeleteShareGroupState implements share.Sender.
func (s shareSender) DeleteShareGroupState(
	broker int32, q *wire.DeleteShareGroupStateRequest,
) (*wire.DeleteShareGroupStateResponse, error) {
	return callShareCoordinator(s, broker, q, (*share.Coordinator).Delete)
}

// ReadShareGroupStateSummary implements share.Sender.
func (s shareSender) ReadShareGroupStateSummary(
	broker int32, q *wire.ReadShareGroupStateSummaryRequest,
) (*wire.ReadShareGroupStateSummaryResponse, error) {
	return callShareCoordinator(s, broker, q, (*share.Coordinator).ReadSummary)
}

// deadLetters implements share.DeadLetterWriter like package node.
type deadLetters struct{ p *process }

// Topic implements share.DeadLetterWriter.
func (d deadLetters) Topic(string) (share.DeadLetterTopic, error) {
	// A batch must fit into a segment.
	segmentBytes, err := strconv.Atoi(d.p.w.spec(deadTopic).configs["internal.segment.bytes"])
	must(err)
	return share.DeadLetterTopic{Name: deadTopic, Copy: true, MaxBytes: segmentBytes}, nil
}

// Exposure implements share.DeadLetterWriter. The simulator has no authorizer.
func (d deadLetters) Exposure(_, _ string) string { return "" }

// Write implements share.DeadLetterWriter.
func (d deadLetters) Write(topic, _ string, _ int32, b []byte) error {
	t := d.p.feed.image.TopicByName(topic)
	if t == nil || t.Partition(0).Leader < 0 {
		return wire.LeaderNotAvailable
	}
	req := &produceRequest{topic: t.ID, batch: b, all: true, waitMs: requestLimit.Milliseconds() / 2}
	got, err := roundTrip[produced](d.p, t.Partition(0).Leader, "dead letters", func(to *process, reply func(any)) {
		to.serveProduce(req, reply)
	})
	switch {
	case err != nil:
		return wire.NetworkException // the batch may have been written, and will be retried
	case got.code != wire.None:
		d.p.w.note("dead-letter batch was rejected: %v", got.code)
		return got.code
	}
	return nil
}
