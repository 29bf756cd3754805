package node

import (
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/membership"
	"github.com/brolga-io/brolga/internal/peer"
	"github.com/brolga-io/brolga/internal/wire"
)

// brokerConns are connections to other brokers, one for each purpose, so that none delays another.
type brokerConns struct {
	n       *Node
	timeout time.Duration // of a request

	mu     sync.Mutex
	conns  map[brokerConn]*peer.Conn
	closed bool
}

type brokerConn struct {
	broker  int32
	purpose string
}

func newBrokerConns(n *Node, timeout time.Duration) *brokerConns {
	return &brokerConns{n: n, timeout: timeout, conns: map[brokerConn]*peer.Conn{}}
}

// ask sends a request to a broker and decodes the response. Requests for the same purpose wait for each other.
func (s *brokerConns) ask(broker int32, purpose string, req wire.Request, resp wire.Message) error {
	conn, err := s.conn(brokerConn{broker, purpose})
	if err != nil {
		return err
	}
	return conn.RoundTrip(req, membership.NewestVersion(req), resp)
}

func (s *brokerConns) conn(key brokerConn) (*peer.Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, peer.ErrClosed
	}
	conn := s.conns[key]
	if conn == nil {
		o := s.n.peerOptions(key.purpose, s.timeout)
		o.Dial = s.n.security.DialBroker(s.n.o.Dial)
		conn = peer.NewConn(o, func() (string, bool) { return s.n.brokerAddress(key.broker) })
		s.conns[key] = conn
	}
	return conn, nil
}

// close interrupts running requests.
func (s *brokerConns) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, conn := range s.conns {
		_ = conn.Close() // whoever waits is told
	}
}
