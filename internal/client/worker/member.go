package worker

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// idleWait is how long a worker without a job waits at a broker, or before it repeats a request. In a large group, the wait at a broker
	// grows to maxIdleWait. A stop can be delayed by as much.
	idleWait, maxIdleWait = 250 * time.Millisecond, 2 * time.Second
	// overdueAfter is how late a response must be before the worker checks whether its broker still leads a partition.
	overdueAfter = time.Second
)

// The types of acknowledgement, with the protocol's values.
const (
	gap int8 = iota // the offset has no record for applications
	accept
	release
	reject
	renew
)

// member is a member of a share group that holds at most one record. It has its own client, because a broker handles the requests of a
// connection one at a time, and releases a member's records when its connection closes.
type member struct {
	client           *kgo.Client
	id, group, topic string
	router           *router
	assigned         atomic.Int32 // the size of its latest assignment; 0 until it has had one

	routes    *routes         // of the sessions
	epochs    map[int32]int32 // of the share sessions, by broker; 0 opens a session
	turn      int             // selects the broker of a fetch
	turnBegan time.Time
	misses    int // fetches since the last delivery
}

// delivery is an offset that a member has acquired.
type delivery struct {
	broker, partition int32
	offset            int64
	count             int16
	lock              time.Duration
	batches           []byte
	postponable       bool // the broker can postpone it, and takes a reason for its failure
}

type acknowledgement struct {
	*delivery
	kind  int8
	fault *fault // nil unless the job has failed
}

func newMember(opts []kgo.Opt, group, topic string, r *router) (*member, error) {
	var least kversion.Versions
	least.SetMaxKeyVersion(kmsg.ShareFetch.Int16(), 2) // earlier versions can neither limit a fetch nor renew a lock
	client, err := kgo.NewClient(append(slices.Clip(opts), kgo.MinVersions(&least))...)

	id := uuid.New()
	return &member{
		client: client, id: base64.RawURLEncoding.EncodeToString(id[:]), group: group, topic: topic,
		router: r, routes: r.get(), epochs: map[int32]int32{},
		turn: int(id[0]), // spreads the workers over the brokers
	}, err
}

// heartbeat keeps the member in the group until ctx ends, and then leaves it. report gets nil after each success.
func (m *member) heartbeat(ctx context.Context, report func(error)) {
	req := kmsg.ShareGroupHeartbeatRequest{GroupID: m.group, MemberID: m.id}
	var coordinator *kgo.Broker
	for wait := time.Duration(0); sched.Sleep(ctx, wait) == nil; {
		wait = idleWait
		req.SubscribedTopicNames = nil
		if req.MemberEpoch == 0 {
			req.SubscribedTopicNames = []string{m.topic}
		}

		var resp *kmsg.ShareGroupHeartbeatResponse
		var err error
		if coordinator == nil {
			coordinator, err = m.findCoordinator(ctx)
		}
		if err == nil {
			resp, err = req.RequestWith(ctx, coordinator)
		}
		if err == nil {
			err = failure.BrokerError(resp.ErrorCode, resp.ErrorMessage)
		}
		if err == nil || req.MemberEpoch == 0 {
			report(err)
		}
		if err != nil {
			coordinator, req.MemberEpoch = nil, 0 // joining again keeps the lock, which belongs to the share session
			continue
		}

		req.MemberEpoch = resp.MemberEpoch
		if a := resp.Assignment; a != nil && len(a.TopicPartitions) > 0 {
			m.assigned.Store(int32(len(a.TopicPartitions[0].Partitions)))
			m.router.refresh() // partitions may have been added
		}
		if m.assigned.Load() > 0 { // a new group's first assignment comes with a later heartbeat
			wait = time.Duration(resp.HeartbeatIntervalMillis) * time.Millisecond
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	req.MemberEpoch = -1
	_, _ = req.RequestWith(ctx, m.client) // after a failure, the membership expires
}

// findCoordinator asks the brokers. franz-go would go on sending heartbeats to the first coordinator that it has found.
func (m *member) findCoordinator(ctx context.Context) (*kgo.Broker, error) {
	found := kadm.NewClient(m.client).FindGroupCoordinators(ctx, m.group)[m.group]
	if found.Err != nil {
		return nil, found.Err
	}
	return m.client.Broker(int(found.NodeID)), nil
}

// route takes over the latest routes, and reports whether the member can fetch. It must hold no record.
func (m *member) route() (ready bool) {
	if current, former := m.router.get(), m.routes; current != former {
		// A session would go on fetching its former partitions.
		maps.DeleteFunc(m.epochs, func(broker, _ int32) bool {
			return current.topicID != former.topicID || !slices.Equal(current.leaders[broker], former.leaders[broker])
		})
		m.routes = current
	}

	if len(m.routes.brokers) == 0 {
		m.router.refresh()
	}
	return len(m.routes.brokers) > 0 && m.assigned.Load() > 0
}

// fetch asks the next broker for one record, and returns nil if there is none. A delivery can come with another partition's error.
func (m *member) fetch() (*delivery, error) {
	m.turn++
	m.turnBegan = time.Now()
	acquired, err := m.send(m.routes.brokers[m.turn%len(m.routes.brokers)], nil, true)
	if errors.Is(err, kerr.ShareSessionNotFound) { // it has ended while the member was busy with another broker's job
		err = nil
	}
	return acquired, err
}

// acknowledge returns once the broker has stored an acknowledgement. If mayFetch is set, the same request may acquire the next record,
// even if the acknowledgement fails.
func (m *member) acknowledge(ack acknowledgement, mayFetch bool) (next *delivery, _ error) {
	// Fetching from the same broker saves a request, but must not keep other brokers, or new routes, from their turn. Chance has a
	// part, because Kafka rotates a session's partitions with each request: two requests for every job would skip every other partition.
	stays := time.Since(m.turnBegan) < idleWait || rand.IntN(len(m.routes.brokers)) == 0
	return m.send(ack.broker, &ack, mayFetch && stays && m.routes == m.router.get())
}

// send sends a ShareFetch request, and returns the error of ack or, if that is nil, of the fetch.
func (m *member) send(broker int32, ack *acknowledgement, fetches bool) (acquired *delivery, err error) {
	resp, err := m.request(broker, m.newRequest(broker, ack, fetches))
	if err == nil {
		err = failure.BrokerError(resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		delete(m.epochs, broker)
		return nil, err
	}
	m.epochs[broker]++

	postponable := false
	resp.UnknownTags.Each(func(tag uint32, _ []byte) { postponable = postponable || tag == wire.TagOffersPostponing })
	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			if ack != nil {
				err = cmp.Or(err, failure.BrokerError(p.AcknowledgeErrorCode, p.AcknowledgeErrorMessage))
			} else {
				err = cmp.Or(err, failure.BrokerError(p.ErrorCode, p.ErrorMessage))
			}
			if p.ErrorCode != 0 {
				m.router.refresh()
			}

			for _, offsets := range p.AcquiredRecords {
				m.misses = 0
				lock := time.Duration(resp.AcquisitionLockTimeoutMillis) * time.Millisecond
				acquired = &delivery{broker, p.Partition, offsets.FirstOffset, offsets.DeliveryCount, lock, p.Records, postponable}
			}
		}
	}
	return acquired, err
}

// request waits for a broker until the client's timeout, or until it is late and no longer leads a partition. Giving up any sooner would
// close the connection to a leader that is only slow, and use an attempt of the job that it is sending.
func (m *member) request(broker int32, req *kmsg.ShareFetchRequest) (*kmsg.ShareFetchResponse, error) {
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	watch := time.AfterFunc(time.Duration(req.MaxWaitMillis)*time.Millisecond+overdueAfter, func() {
		for m.router.refresh(); sched.Sleep(ctx, idleWait) == nil; m.router.refresh() {
			if m.router.get().leaders[broker] == nil {
				cancel(fmt.Errorf("broker %d does not respond, and no longer leads a partition", broker))
			}
		}
	})
	defer watch.Stop()

	resp, err := req.RequestWith(ctx, m.client.Broker(int(broker)))
	if err != nil {
		m.router.refresh()
		m.client.ForceMetadataRefresh() // the broker may have a new address
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	return resp, nil
}

func (m *member) newRequest(broker int32, ack *acknowledgement, fetches bool) *kmsg.ShareFetchRequest {
	const recordLimit = 1 // the acquire mode in which MaxRecords is strict
	req := &kmsg.ShareFetchRequest{
		GroupID: &m.group, MemberID: &m.id, ShareSessionEpoch: m.epochs[broker], ShareAcquireMode: recordLimit,
		IsRenewAck: !fetches, // such a request acquires nothing, and can have any type of acknowledgement
	}

	// A session remembers the partitions of its first request, which cannot have an acknowledgement.
	topic := kmsg.ShareFetchRequestTopic{TopicID: m.routes.topicID}
	if ack != nil {
		topic.Partitions = append(topic.Partitions, ack.partitionEntry())
		ack.explain(&req.UnknownTags)
	} else if req.ShareSessionEpoch == 0 {
		for _, number := range m.routes.leaders[broker] {
			topic.Partitions = append(topic.Partitions, kmsg.ShareFetchRequestTopicPartition{Partition: number})
		}
	}
	if topic.Partitions != nil {
		req.Topics = append(req.Topics, topic)
	}

	if fetches {
		req.UnknownTags.Set(wire.TagWantsPostponing, kbin.AppendBool(nil, true))
		req.MinBytes, req.MaxBytes = 1, 1<<20
		req.MaxRecords, req.BatchSize = 1, 1
		m.misses++
		if m.misses >= len(m.routes.brokers) { // an idle broker must not delay the jobs of a busy one
			req.MaxWaitMillis = int32(m.fetchWait().Milliseconds())
		}
	}
	return req
}

// fetchWait returns how long an idle worker waits at a broker. Each fetch costs the broker time for every partition, so the wait grows with
// the size of the group, in which other workers are waiting at the other brokers. The assignment gives a lower bound on that size.
func (m *member) fetchWait() time.Duration {
	const perMember = 20 * time.Millisecond
	members := m.routes.partitions / max(int(m.assigned.Load()), 1)
	return min(max(time.Duration(members)*perMember, idleWait), maxIdleWait)
}

func (a *acknowledgement) partitionEntry() kmsg.ShareFetchRequestTopicPartition {
	batch := kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
		FirstOffset: a.offset, LastOffset: a.offset, AcknowledgeTypes: []int8{a.kind},
	}
	return kmsg.ShareFetchRequestTopicPartition{
		Partition: a.partition, AcknowledgementBatches: []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{batch},
	}
}

// explain adds the tagged fields for a failed job, if its broker understands them.
func (a *acknowledgement) explain(tags *kmsg.Tags) {
	if a.fault != nil && a.postponable {
		tags.Set(wire.TagPostponement, kbin.AppendInt8(nil, int8(a.fault.postponement())))
		tags.Set(wire.TagRetryAfterMs, kbin.AppendInt32(nil, int32(a.fault.retryAfter.Milliseconds())))
		tags.Set(wire.TagFailureReason, kbin.AppendCompactString(nil, a.fault.reason))
		if success := a.fault.success; success != nil {
			tags.Set(wire.TagSinceSuccessMs, kbin.AppendInt32(nil, int32(min(time.Since(*success).Milliseconds(), math.MaxInt32))))
		}
	}
}
