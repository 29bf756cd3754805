package records

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/failure"
)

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

// lockRedrive acquires the lock of a dead letter topic, which takes as long as the brokers' group.initial.rebalance.delay.ms. It
// returns errRedriveLocked if the lock is held. The caller must call release.
func (k *Cluster) lockRedrive(ctx context.Context, topic string) (*redriveLock, error) {
	// A JoinGroup request blocks its connection, so the shared client would delay the redrives of other topics.
	client, err := kgo.NewClient(k.ClientOptions...)
	if err != nil {
		return nil, err
	}
	l := &redriveLock{client: client, group: RedriveGroup(topic), instance: "redrive-" + rand.Text()}
	held, stop := context.WithCancel(context.WithoutCancel(ctx)) // a canceled redrive still commits its last batch
	l.stop = stop
	if err := awaitCoordinator(ctx, l.join); err != nil {
		l.release()
		return nil, err
	}
	l.heartbeats.Go(func() { l.heartbeat(held) })
	return l, nil
}

func (l *redriveLock) join(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, redriveSessionTimeout)
	defer cancel()
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.InstanceID, join.ProtocolType = l.group, &l.instance, RedriveProtocolType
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
