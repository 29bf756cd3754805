package records

import (
	"context"
	"errors"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/clusterinfo"
	"github.com/brolga-io/brolga/internal/records/deadletter"
	"github.com/brolga-io/brolga/internal/sched"
)

// RedriveGroupPrefix is the prefix of the groups in which the console tracks redriven dead letters. No consumer joins
// these groups, so Groups omits them.
const RedriveGroupPrefix = "sent-back."

// RedriveProtocolType is the protocol type with which a redrive joins such a group to lock it.
const RedriveProtocolType = "brolga-redrive"

// RedriveLog tracks which records of a dead letter topic have been redriven. It is stored as the committed offsets
// of a group, so all consoles and commands share it.
type RedriveLog struct {
	k     *Cluster
	topic *clusterinfo.Topic
	lock  *redriveLock // nil if it is not held
	at    map[int32]*deadletter.Offsets
	dirty map[int32]bool
	whole bool // false if the offset metadata had to be truncated
}

// RedriveGroup returns the name of the group that stores a topic's redrive progress.
func RedriveGroup(topic string) string { return RedriveGroupPrefix + topic }

// awaitCoordinator repeats a request for a few seconds while the group's coordinator is starting or moving. The cluster's client
// gives up sooner than Kafka needs to create __consumer_offsets for the first group.
func awaitCoordinator(ctx context.Context, request func(context.Context) error) error {
	const attempts, backoff = 8, 400 * time.Millisecond
	for attempt := 1; ; attempt++ {
		err := request(ctx)
		unavailable := errors.Is(err, kerr.CoordinatorNotAvailable) || errors.Is(err, kerr.CoordinatorLoadInProgress) ||
			errors.Is(err, kerr.NotCoordinator)
		if !unavailable || attempt == attempts || sched.Sleep(ctx, backoff) != nil {
			return err
		}
	}
}

// LoadRedriveLog fetches the redrive progress of the partitions of the plan. The result is usable even after an error.
func (p *Plan) LoadRedriveLog(ctx context.Context) (*RedriveLog, error) {
	k, topic, bounds := p.k, p.Topic, p.Bounds
	m := &RedriveLog{k: k, topic: topic, at: map[int32]*deadletter.Offsets{}, dirty: map[int32]bool{}, whole: true}
	var responses kadm.OffsetResponses
	err := awaitCoordinator(ctx, func(ctx context.Context) (err error) {
		responses, err = kadm.NewClient(k.Client).FetchOffsets(ctx, RedriveGroup(topic.Name))
		return err
	})
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return m.startAt(bounds), err
	}
	for partition := range bounds {
		if o, ok := responses.Lookup(topic.Name, partition); ok && o.Err == nil && o.At >= 0 {
			m.at[partition] = deadletter.ParseOffsets(o.At, o.Metadata)
		}
	}
	return m.startAt(bounds), responses.Error()
}

func (m *RedriveLog) startAt(bounds map[int32]clusterinfo.Bounds) *RedriveLog {
	for partition, b := range bounds {
		o := m.at[partition]
		if o == nil {
			o = &deadletter.Offsets{}
			m.at[partition] = o
		}
		o.StartAt(b.Start)
	}
	return m
}

// Count returns how many records of a partition have been redriven, from an offset on.
func (m *RedriveLog) Count(partition int32, from int64) int64 { return m.at[partition].Count(from) }

// Has reports whether a record has been redriven.
func (m *RedriveLog) Has(partition int32, offset int64) bool { return m.at[partition].Has(offset) }

func (m *RedriveLog) add(partition int32, offset int64) {
	m.at[partition].Add(offset)
	m.dirty[partition] = true
}

// fits reports whether the offset metadata has room for all offsets.
func (m *RedriveLog) fits() bool {
	for partition := range m.dirty {
		if _, whole := m.at[partition].Metadata(); !whole {
			return false
		}
	}
	return m.whole
}

// save commits the offsets added since the last save. It ignores cancellation of ctx, because the records have already
// been produced.
func (m *RedriveLog) save(ctx context.Context) error {
	if len(m.dirty) == 0 {
		return nil
	}
	const timeout = 10 * time.Second
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()
	topic := kmsg.OffsetCommitRequestTopic{Topic: m.topic.Name, TopicID: m.topic.ID}
	for partition := range m.dirty {
		text, whole := m.at[partition].Metadata()
		m.whole = m.whole && whole
		offset := kmsg.NewOffsetCommitRequestTopicPartition()
		offset.Partition, offset.Offset, offset.Metadata = partition, m.at[partition].Next, &text
		topic.Partitions = append(topic.Partitions, offset)
	}
	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group, req.Topics = RedriveGroup(m.topic.Name), []kmsg.OffsetCommitRequestTopic{topic}
	if m.lock != nil {
		req.MemberID, req.Generation = m.lock.member, m.lock.generation
	}
	if err := awaitCoordinator(ctx, func(ctx context.Context) error { return m.commit(ctx, req) }); err != nil {
		return err
	}
	clear(m.dirty)
	return nil
}

func (m *RedriveLog) commit(ctx context.Context, req *kmsg.OffsetCommitRequest) error {
	resp, err := req.RequestWith(ctx, m.k.Client)
	if err != nil {
		return err
	}
	for _, t := range resp.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return err
			}
		}
	}
	return nil
}
