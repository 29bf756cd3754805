package records

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records/deadletter"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// RedriveLog tracks which records of a dead letter topic have been redriven. It is stored as the committed offsets
// of a group, so all consoles and commands share it.
type RedriveLog struct {
	rw       *ReadWriter
	topic    *clusterinfo.Topic
	lock     *redriveLock                  // nil if it is not held
	redriven map[int32]*deadletter.Offsets // by partition
	dirty    map[int32]bool                // the partitions to save
}

// RedriveGroup returns the name of the group that stores a topic's redrive progress.
func RedriveGroup(topic string) string { return adminapi.RedriveGroupPrefix + topic }

// awaitCoordinator repeats a request for a few seconds while the group's coordinator is starting or moving. ReadWriter.Client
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
	topic, bounds := p.Topic, p.Bounds
	log := &RedriveLog{rw: p.rw, topic: topic, redriven: map[int32]*deadletter.Offsets{}, dirty: map[int32]bool{}}

	var responses kadm.OffsetResponses
	err := awaitCoordinator(ctx, func(ctx context.Context) (err error) {
		responses, err = kadm.NewClient(p.rw.Client).FetchOffsets(ctx, RedriveGroup(topic.Name))
		return err
	})
	if err != nil && !errors.Is(err, kerr.GroupIDNotFound) {
		return log.startAt(bounds), err
	}

	for partition := range bounds {
		if o, ok := responses.Lookup(topic.Name, partition); ok && o.Err == nil && o.At >= 0 {
			log.redriven[partition] = deadletter.ParseOffsets(o.At, o.Metadata)
		}
	}
	return log.startAt(bounds), responses.Error()
}

// startAt gives each partition a set of offsets, in which those below the log start offset count as redriven.
func (l *RedriveLog) startAt(bounds map[int32]clusterinfo.Bounds) *RedriveLog {
	for partition, b := range bounds {
		offsets := l.redriven[partition]
		if offsets == nil {
			offsets = &deadletter.Offsets{}
			l.redriven[partition] = offsets
		}
		offsets.StartAt(b.Start)
	}
	return l
}

// Count returns how many records of a partition have been redriven, from an offset on.
func (l *RedriveLog) Count(partition int32, from int64) int64 {
	return l.redriven[partition].Count(from)
}

// Has reports whether a record has been redriven.
func (l *RedriveLog) Has(partition int32, offset int64) bool {
	return l.redriven[partition].Has(offset)
}

func (l *RedriveLog) add(sent letterPosition) {
	l.redriven[sent.partition].AddRange(sent.from, sent.offset+1)
	l.dirty[sent.partition] = true
}

// fits reports whether the offset metadata has room for all offsets.
func (l *RedriveLog) fits() bool {
	for _, offsets := range l.redriven {
		if _, whole := offsets.Metadata(); !whole {
			return false
		}
	}
	return true
}

// save commits the offsets added since the last save. It ignores cancellation of ctx, because the records have already
// been produced.
func (l *RedriveLog) save(ctx context.Context) error {
	if len(l.dirty) == 0 {
		return nil
	}

	const timeout = 10 * time.Second
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()

	topic := kmsg.OffsetCommitRequestTopic{Topic: l.topic.Name, TopicID: l.topic.ID}
	for partition := range l.dirty {
		text, _ := l.redriven[partition].Metadata() // what does not fit now may fit once gaps have been filled
		offset := kmsg.NewOffsetCommitRequestTopicPartition()
		offset.Partition, offset.Offset, offset.Metadata = partition, l.redriven[partition].Next, &text
		topic.Partitions = append(topic.Partitions, offset)
	}

	req := kmsg.NewPtrOffsetCommitRequest()
	req.Group, req.Topics = RedriveGroup(l.topic.Name), []kmsg.OffsetCommitRequestTopic{topic}
	if l.lock != nil {
		req.MemberID, req.Generation = l.lock.member, l.lock.generation
	}

	if err := awaitCoordinator(ctx, func(ctx context.Context) error { return l.commit(ctx, req) }); err != nil {
		return err
	}
	clear(l.dirty)
	return nil
}

// commit sends an OffsetCommit request and returns its first error.
func (l *RedriveLog) commit(ctx context.Context, req *kmsg.OffsetCommitRequest) error {
	resp, err := req.RequestWith(ctx, l.rw.Client)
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

// redriveSessionTimeout is how long the lock outlives a process that was killed.
const redriveSessionTimeout = 30 * time.Second

var errRedriveLocked = errors.New("the redrive lock is held")

// redriveLock keeps two redrives of a topic from sending the same records. Its holder is the only member of the topic's redrive
// group: every redrive joins with a random protocol name, and a coordinator rejects a member that has no protocol in common with
// the others. The coordinator also rejects the commits of a holder whose session has expired.
//
// The member is static (KIP-345), with a random instance ID. It therefore joins with one request, and can leave before that has
// been answered. A dynamic member that loses the race would stay pending, and Kafka rebalances the group when it leaves.
type redriveLock struct {
	client     *kgo.Client
	group      string
	instance   string
	member     string
	generation int32
	stop       context.CancelFunc
	heartbeats sync.WaitGroup
}

// lockRedrive acquires the lock of a dead letter topic, which on Kafka takes as long as group.initial.rebalance.delay.ms. It
// returns errRedriveLocked if the lock is held. The caller must call release.
func (rw *ReadWriter) lockRedrive(ctx context.Context, topic string) (*redriveLock, error) {
	// A JoinGroup request blocks its connection, so the shared client would delay the redrives of other topics.
	client, err := kgo.NewClient(rw.ClientOptions...)
	if err != nil {
		return nil, err
	}

	lock := &redriveLock{client: client, group: RedriveGroup(topic), instance: "redrive-" + rand.Text()}
	held, stop := context.WithCancel(context.WithoutCancel(ctx)) // a canceled redrive still commits its last batch
	lock.stop = stop

	if err := awaitCoordinator(ctx, lock.join); err != nil {
		lock.release()
		return nil, err
	}

	lock.heartbeats.Go(func() { lock.heartbeat(held) })
	return lock, nil
}

// join makes the lock's member join the group and completes the rebalance. It returns errRedriveLocked if the lock is held.
func (l *redriveLock) join(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, redriveSessionTimeout)
	defer cancel()

	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.InstanceID, join.ProtocolType = l.group, &l.instance, adminapi.RedriveProtocolType
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: l.instance}}
	join.SessionTimeoutMillis = int32(redriveSessionTimeout.Milliseconds())
	join.RebalanceTimeoutMillis = join.SessionTimeoutMillis

	joined, err := join.RequestWith(ctx, l.client)
	if err != nil {
		return err
	}
	if joined.ErrorCode == kerr.InconsistentGroupProtocol.Code {
		return errRedriveLocked
	}
	if err := kerr.ErrorForCode(joined.ErrorCode); err != nil {
		return err
	}
	l.member, l.generation = joined.MemberID, joined.Generation

	assign := kmsg.NewPtrSyncGroupRequest()
	assign.Group, assign.MemberID, assign.Generation = l.group, l.member, l.generation
	assign.InstanceID, assign.ProtocolType, assign.Protocol = &l.instance, &join.ProtocolType, &l.instance
	assign.GroupAssignment = []kmsg.SyncGroupRequestGroupAssignment{{MemberID: l.member}}
	assigned, err := assign.RequestWith(ctx, l.client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(assigned.ErrorCode)
}

func (l *redriveLock) heartbeat(ctx context.Context) {
	tick := time.NewTicker(redriveSessionTimeout / 10)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			req := kmsg.NewPtrHeartbeatRequest()
			req.Group, req.Generation = l.group, l.generation
			req.InstanceID, req.MemberID = &l.instance, l.member
			_, _ = req.RequestWith(ctx, l.client) // if the session expires, the next commit fails
		}
	}
}

// release leaves the group and closes the client.
func (l *redriveLock) release() {
	l.stop()
	l.heartbeats.Wait()
	defer l.client.Close()

	const timeout = 2 * time.Second
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group, req.Members = l.group, []kmsg.LeaveGroupRequestMember{{InstanceID: &l.instance}}
	_, _ = req.RequestWith(ctx, l.client) // otherwise the session expires
}

// lostLock reports whether a commit was rejected because its sender no longer holds the lock.
func lostLock(err error) bool {
	return errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.IllegalGeneration)
}

func redriveRunning(topic string) error {
	return &failure.Error{
		Status: http.StatusConflict, Code: failure.CodeNotAvailable,
		Message: fmt.Sprintf("Another redrive of %s is running, or group %s has other members.", topic, RedriveGroup(topic)),
		Hint:    fmt.Sprintf("Try again when it has finished. If it was killed, wait %.0f seconds.", redriveSessionTimeout.Seconds()),
	}
}

func redriveLockLost() error {
	return &failure.Error{
		Status: http.StatusConflict, Code: failure.CodeNotAvailable,
		Message: "The redrive lost its lock, so its latest batch was sent but not tracked.",
		Hint:    fmt.Sprintf("Another redrive may send up to %d of these records again.", RedriveBatch),
	}
}
