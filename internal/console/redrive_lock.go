package console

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

	"github.com/brolga-io/brolga/internal/console/failure"
	"github.com/brolga-io/brolga/internal/console/sampler"
)

// redriveSessionTimeout is how long the lock outlives a process that was killed.
const redriveSessionTimeout = 30 * time.Second

// redriveLock keeps two redrives of a topic from sending the same records. Its holder is the only member of the topic's redrive
// group: every redrive joins with a random protocol name, and a coordinator rejects a member that has no protocol in common with
// the others. The coordinator also rejects the commits of a holder whose session has expired.
type redriveLock struct {
	client     *kgo.Client
	group      string
	member     string
	generation int32
	stop       context.CancelFunc
	heartbeats sync.WaitGroup
}

// lockRedrive acquires the lock of a dead letter topic, which takes as long as the brokers' group.initial.rebalance.delay.ms. It
// returns kerr.InconsistentGroupProtocol if the lock is held. The caller must call release.
func (k *cluster) lockRedrive(ctx context.Context, topic string) (*redriveLock, error) {
	// A JoinGroup request blocks its connection, so the shared client would delay the redrives of other topics.
	client, err := kgo.NewClient(k.ClientOptions...)
	if err != nil {
		return nil, err
	}
	l := &redriveLock{client: client, group: redriveGroup(topic)}
	ctx, l.stop = context.WithCancel(context.WithoutCancel(ctx)) // an abandoned join would leave the lock held
	if err := l.join(ctx); err != nil {
		l.release()
		return nil, err
	}
	l.heartbeats.Go(func() { l.heartbeat(ctx) })
	return l, nil
}

func (l *redriveLock) join(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, redriveSessionTimeout)
	defer cancel()
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.ProtocolType = l.group, sampler.RedriveProtocolType
	join.Protocols = []kmsg.JoinGroupRequestProtocol{{Name: rand.Text()}}
	join.SessionTimeoutMillis = int32(redriveSessionTimeout.Milliseconds())
	join.RebalanceTimeoutMillis = join.SessionTimeoutMillis
	joined, err := join.RequestWith(ctx, l.client)
	if err == nil && joined.ErrorCode == kerr.MemberIDRequired.Code {
		l.member, join.MemberID = joined.MemberID, joined.MemberID
		joined, err = join.RequestWith(ctx, l.client)
	}
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(joined.ErrorCode); err != nil {
		return err
	}
	l.member, l.generation = joined.MemberID, joined.Generation

	assign := kmsg.NewPtrSyncGroupRequest()
	assign.Group, assign.MemberID, assign.Generation = l.group, l.member, l.generation
	assign.ProtocolType, assign.Protocol = &join.ProtocolType, &join.Protocols[0].Name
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
			req.Group, req.MemberID, req.Generation = l.group, l.member, l.generation
			_, _ = req.RequestWith(ctx, l.client) // if the session expires, the next commit fails
		}
	}
}

// release leaves the group and closes the client.
func (l *redriveLock) release() {
	l.stop()
	l.heartbeats.Wait()
	defer l.client.Close()
	if l.member == "" {
		return
	}
	const timeout = 5 * time.Second
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	req := kmsg.NewPtrLeaveGroupRequest()
	req.Group, req.MemberID = l.group, l.member
	req.Members = []kmsg.LeaveGroupRequestMember{{MemberID: l.member}}
	_, _ = req.RequestWith(ctx, l.client) // otherwise the session expires
}

// lostLock reports whether a commit was rejected because its sender no longer holds the lock.
func lostLock(err error) bool {
	return errors.Is(err, kerr.UnknownMemberID) || errors.Is(err, kerr.IllegalGeneration)
}

func redriveRunning(topic string) error {
	return &failure.Error{
		Status: http.StatusConflict, Code: failure.CodeNotAvailable,
		Message: fmt.Sprintf("Another redrive of %s is running, or group %s has other members.", topic, redriveGroup(topic)),
		Hint:    fmt.Sprintf("Try again when it has finished. If it was killed, wait %.0f seconds.", redriveSessionTimeout.Seconds()),
	}
}

func redriveLockLost() error {
	return &failure.Error{
		Status: http.StatusConflict, Code: failure.CodeNotAvailable,
		Message: "The redrive lost its lock, so its latest batch was sent but not tracked.",
		Hint:    fmt.Sprintf("Another redrive may send up to %d of these records again.", redriveBatch),
	}
}
