package quorum

import (
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/wire"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

const (
	// maxQueuedMessages and maxQueuedBytes limit the queue for one controller. Raft retransmits dropped messages.
	maxQueuedMessages = 1024
	maxQueuedBytes    = 64 << 20
	// sendBytes is the approximate size of one request.
	sendBytes = 1 << 20
	// minRedial and maxRedial bound the backoff after a failed dial.
	minRedial = 50 * time.Millisecond
	maxRedial = 500 * time.Millisecond
	// deathCheckPause is the delay between two dials that must both be refused before a process is considered dead.
	deathCheckPause = 100 * time.Millisecond
)

// sender sends raft's messages on one lane, in order.
type sender struct {
	net  *Network
	to   uint64
	wake chan struct{} // capacity 1

	// Owned by the sender's goroutine.
	pipe        *peer.Pipe
	failedDials int
	nextDial    time.Time

	// mu guards the fields below. It is not held while dialing or writing, so an unreachable controller never blocks Send.
	mu            sync.Mutex
	queue         []*raftpb.Message
	bytes         int
	lastRejection string // the last rejection that was logged
}

// push queues a message, or drops it if the queue is full.
func (s *sender) push(m *raftpb.Message) {
	size := proto.Size(m)
	s.mu.Lock()
	full := len(s.queue) >= maxQueuedMessages || s.bytes+size > maxQueuedBytes
	if !full {
		s.queue = append(s.queue, m)
		s.bytes += size
	}
	s.mu.Unlock()

	sched.Notify(s.wake)
}

// run sends queued messages until the network is closed.
func (s *sender) run() {
	defer s.net.running.Done()
	defer s.disconnect()
	for {
		// Without a connection the channel stays nil, which disables its case.
		var closed <-chan struct{}
		if s.pipe != nil {
			closed = s.pipe.Done()
		}
		select {
		case <-s.net.stop:
			return
		case <-closed:
			s.handleBroken()
		case <-s.wake:
			s.sendAll()
		}
	}
}

func (s *sender) disconnect() {
	if s.pipe != nil {
		s.pipe.Close()
		s.pipe = nil
	}
}

// sendAll sends the queued messages, or drops them while the controller is unreachable.
func (s *sender) sendAll() {
	for {
		msgs := s.nextRequest()
		if len(msgs) == 0 {
			return
		}

		if s.pipe == nil && !s.connect() {
			s.net.opts.Unreachable(s.to)
			continue
		}
		if err := s.write(msgs); err != nil {
			s.handleBroken()
		}
	}
}

// nextRequest removes about one request's worth of messages from the queue.
func (s *sender) nextRequest() []*raftpb.Message {
	s.mu.Lock()
	defer s.mu.Unlock()

	n, bytes := 0, 0
	for n < len(s.queue) && (n == 0 || bytes < sendBytes) {
		bytes += proto.Size(s.queue[n])
		n++
	}

	msgs := s.queue[:n:n]
	s.queue = s.queue[n:]
	s.bytes -= bytes
	return msgs
}

// write sends the messages in one request, without waiting for the response.
func (s *sender) write(msgs []*raftpb.Message) error {
	envelope := s.net.opts.Envelope(s.to)
	envelope.MaxLevel = s.net.opts.MaxLevel
	req := &wire.RaftMessagesRequest{
		ClusterId: s.net.opts.ClusterID, NodeId: s.net.opts.NodeID, DirectoryId: s.net.opts.DirectoryID,
		Messages: make([][]byte, len(msgs)), Context: envelope.encode(),
	}

	for i, m := range msgs {
		b, err := proto.Marshal(m)
		if err != nil {
			panic("BUG: cannot encode raft message: " + err.Error())
		}
		req.Messages[i] = b
	}
	return s.pipe.Write(req)
}

// connect dials unless the last failure is too recent, and reports whether there is a connection now.
func (s *sender) connect() bool {
	if time.Now().Before(s.nextDial) {
		return false
	}
	return s.open() == nil
}

// open dials and records the result.
func (s *sender) open() error {
	address, ok := s.net.opts.Address(s.to)
	if !ok {
		return peer.ErrNoAddress
	}

	pipe, err := peer.OpenPipe(s.net.opts.Peer, address, wire.APIKeyRaftMessages, 0, s.handleResponse)
	if err != nil {
		backoff := sched.Backoff{Min: s.net.opts.RetryBackoff, Max: max(maxRedial, s.net.opts.RetryBackoff)}
		s.nextDial = time.Now().Add(backoff.Delay(s.failedDials))
		s.failedDials++
		return err
	}

	s.pipe, s.failedDials = pipe, 0
	return nil
}

// handleResponse logs rejections, the only information that a response carries. It runs on the connection's goroutine.
func (s *sender) handleResponse(r *wire.Reader) error {
	var resp wire.RaftMessagesResponse
	resp.Decode(r, 0)
	// NotController is normal while a controller starts or stops.
	if err := r.Err(); err != nil || resp.ErrorCode == wire.None || resp.ErrorCode == wire.NotController {
		return err
	}

	s.net.opts.Rejected()
	reason := resp.ErrorCode.Error()
	if resp.ErrorMessage != nil {
		reason = *resp.ErrorMessage
	}

	s.mu.Lock()
	changed := reason != s.lastRejection
	s.lastRejection = reason
	s.mu.Unlock()
	if changed {
		s.net.opts.Logger.Error("Another controller rejected this controller's messages", "controller", s.net.opts.Name(s.to), "err", reason)
	}
	return nil
}

// handleBroken closes a failed connection. If the peer closed it, two more dials determine whether the process is dead; a
// frozen process still accepts connections.
func (s *sender) handleBroken() {
	s.pipe.Close()
	wasLost := s.pipe.Lost()
	s.pipe = nil
	s.net.opts.Unreachable(s.to)

	if !wasLost {
		return
	}
	// If a dial succeeds, it leaves the sender connected.
	if !peer.Refused(s.open()) {
		return
	}
	if !sched.SleepUnless(s.net.stop, deathCheckPause) {
		return
	}
	if peer.Refused(s.open()) {
		s.net.opts.Dead(s.to)
	}
}
