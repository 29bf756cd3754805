package worker

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/failure"
)

// idleWait is how long a worker without a job waits at a broker, or before it repeats a request. A stop can be delayed by as much.
const idleWait = 250 * time.Millisecond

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

	assignments *sync.Map   // from each *member of the process to its partitions, as of its last heartbeat
	routed      atomic.Bool // false if leaders may be outdated

	topicID   [16]byte
	leaders   map[int32][]int32 // the partitions to fetch, by broker
	epochs    map[int32]int32   // of the share sessions, by broker; 0 opens a session
	turn      int               // selects the broker of a fetch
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
}

type acknowledgement struct {
	*delivery
	kind int8
}

func newMember(opts []kgo.Opt, group, topic string, assignments *sync.Map) (*member, error) {
	var least kversion.Versions
	least.SetMaxKeyVersion(kmsg.ShareFetch.Int16(), 2) // earlier versions can neither limit a fetch nor renew a lock
	client, err := kgo.NewClient(append(slices.Clip(opts), kgo.MinVersions(&least))...)

	id := uuid.New()
	return &member{
		client: client, id: base64.RawURLEncoding.EncodeToString(id[:]), group: group, topic: topic,
		assignments: assignments, epochs: map[int32]int32{},
		turn: int(id[0]), // spreads the workers over the brokers
	}, err
}

// heartbeat keeps the member in the group until ctx ends, and then leaves it.
func (m *member) heartbeat(ctx context.Context, report func(error)) {
	req := kmsg.ShareGroupHeartbeatRequest{GroupID: m.group, MemberID: m.id}
	var partitions []int32
	for wait := time.Duration(0); sched.Sleep(ctx, wait) == nil; {
		wait = idleWait
		req.SubscribedTopicNames = nil
		if req.MemberEpoch == 0 {
			req.SubscribedTopicNames = []string{m.topic}
		}

		resp, err := req.RequestWith(ctx, m.client)
		if err == nil {
			err = failure.BrokerError(resp.ErrorCode, resp.ErrorMessage)
		}
		if err != nil {
			if req.MemberEpoch == 0 {
				report(err)
			}
			req.MemberEpoch = 0 // joining again keeps the lock, which belongs to the share session
			continue
		}

		req.MemberEpoch = resp.MemberEpoch
		if resp.Assignment != nil {
			partitions = nil
			for _, topic := range resp.Assignment.TopicPartitions {
				partitions = topic.Partitions
			}
			m.assignments.Store(m, partitions)
			for other := range m.assignments.Range {
				other.(*member).routed.Store(false)
			}
		}
		m.routed.Store(false)    // also finds the new leader of a partition that had none
		if len(partitions) > 0 { // a new group's first assignment comes with a later heartbeat
			wait = time.Duration(resp.HeartbeatIntervalMillis) * time.Millisecond
		}
	}

	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	req.MemberEpoch = -1
	_, _ = req.RequestWith(ctx, m.client) // after a failure, the membership expires
}

// route looks up the leaders of the partitions that are assigned to any member of the process, unless they are known. With only its own
// partitions, a worker would be idle while jobs wait for a busy one. Brokers do not check a fetch against the assignment.
// The member must hold no record.
func (m *member) route(ctx context.Context) error {
	if _, joined := m.assignments.Load(m); !joined || m.routed.Swap(true) {
		return nil
	}

	req := kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{{Topic: &m.topic}}}
	resp, err := req.RequestWith(ctx, m.client)
	if err != nil {
		return err
	}

	var assigned []int32
	for _, partitions := range m.assignments.Range {
		assigned = append(assigned, partitions.([]int32)...)
	}

	leaders, formerID := map[int32][]int32{}, m.topicID
	for _, topic := range resp.Topics {
		m.topicID, err = topic.TopicID, kerr.ErrorForCode(topic.ErrorCode)
		for _, p := range topic.Partitions {
			if p.Leader >= 0 && slices.Contains(assigned, p.Partition) {
				leaders[p.Leader] = append(leaders[p.Leader], p.Partition)
				slices.Sort(leaders[p.Leader])
			}
		}
	}

	if m.topicID != formerID || !maps.EqualFunc(leaders, m.leaders, slices.Equal) {
		clear(m.epochs) // a session would go on fetching its former partitions
	}
	m.leaders = leaders
	return err
}

// fetch asks the next broker for one record, and returns nil if there is none. A delivery can come with another partition's error.
func (m *member) fetch() (*delivery, error) {
	brokers := slices.Sorted(maps.Keys(m.leaders))
	if len(brokers) == 0 {
		time.Sleep(idleWait)
		return nil, nil
	}

	m.turn++
	m.turnBegan = time.Now()
	acquired, err := m.send(brokers[m.turn%len(brokers)], nil, true)
	if errors.Is(err, kerr.ShareSessionNotFound) { // it has ended while the member was busy with another broker's job
		err = nil
	}
	return acquired, err
}

// acknowledge returns once the broker has stored an acknowledgement. If mayFetch is set, the same request may acquire the next record,
// even if the acknowledgement fails.
func (m *member) acknowledge(d *delivery, kind int8, mayFetch bool) (next *delivery, _ error) {
	// Fetching from the same broker saves a request, but must not keep other brokers, or a new assignment, from their turn. Chance has a
	// part, because Kafka rotates a session's partitions with each request: two requests for every job would skip every other partition.
	stays := time.Since(m.turnBegan) < idleWait || rand.IntN(len(m.leaders)) == 0
	return m.send(d.broker, &acknowledgement{d, kind}, mayFetch && stays && m.routed.Load())
}

// send sends a ShareFetch request, and returns the error of ack or, if that is nil, of the fetch. It takes no context, because a canceled
// request may have used an attempt of some job. The client's timeouts apply.
func (m *member) send(broker int32, ack *acknowledgement, fetches bool) (acquired *delivery, err error) {
	resp, err := m.newRequest(broker, ack, fetches).RequestWith(context.Background(), m.client.Broker(int(broker)))
	if err == nil {
		err = failure.BrokerError(resp.ErrorCode, resp.ErrorMessage)
	}
	if err != nil {
		delete(m.epochs, broker)
		return nil, err
	}
	m.epochs[broker]++

	for _, topic := range resp.Topics {
		for _, p := range topic.Partitions {
			if ack != nil {
				err = cmp.Or(err, failure.BrokerError(p.AcknowledgeErrorCode, p.AcknowledgeErrorMessage))
			} else {
				err = cmp.Or(err, failure.BrokerError(p.ErrorCode, p.ErrorMessage))
			}

			for _, offsets := range p.AcquiredRecords {
				m.misses = 0
				lock := time.Duration(resp.AcquisitionLockTimeoutMillis) * time.Millisecond
				acquired = &delivery{broker, p.Partition, offsets.FirstOffset, offsets.DeliveryCount, lock, p.Records}
			}
		}
	}
	return acquired, err
}

func (m *member) newRequest(broker int32, ack *acknowledgement, fetches bool) *kmsg.ShareFetchRequest {
	topic := kmsg.ShareFetchRequestTopic{TopicID: m.topicID}
	for _, number := range m.leaders[broker] {
		partition := kmsg.ShareFetchRequestTopicPartition{Partition: number}
		if ack != nil && ack.partition == number {
			partition.AcknowledgementBatches = []kmsg.ShareFetchRequestTopicPartitionAcknowledgementBatch{
				{FirstOffset: ack.offset, LastOffset: ack.offset, AcknowledgeTypes: []int8{ack.kind}},
			}
		}
		topic.Partitions = append(topic.Partitions, partition)
	}

	const recordLimit = 1 // the acquire mode in which MaxRecords is strict
	req := &kmsg.ShareFetchRequest{
		GroupID: &m.group, MemberID: &m.id, ShareSessionEpoch: m.epochs[broker], Topics: []kmsg.ShareFetchRequestTopic{topic},
		ShareAcquireMode: recordLimit,
		IsRenewAck:       !fetches, // such a request acquires nothing, and can have any type of acknowledgement
	}
	if fetches {
		req.MinBytes, req.MaxBytes = 1, 1<<20
		req.MaxRecords, req.BatchSize = 1, 1
		m.misses++
		if m.misses >= len(m.leaders) { // an idle broker must not delay the jobs of a busy one
			req.MaxWaitMillis = int32(idleWait.Milliseconds())
		}
	}
	return req
}
