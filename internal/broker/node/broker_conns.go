package node

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/cluster/membership"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// brokerConns are connections to other brokers. Close aborts in-flight requests.
type brokerConns struct{ *peer.Pool }

// connectBrokers returns a connection pool with the given request timeout.
func (n *Node) connectBrokers(timeout time.Duration) *brokerConns {
	return &brokerConns{peer.NewPool(n.descriptors.pooled, func(broker int32, purpose string) *peer.Conn {
		o := n.peerOptions(purpose, timeout)
		o.Dial = n.security.DialBroker(n.opts.Dial)
		return peer.NewConn(o, func() (string, bool) { return n.brokerAddress(broker) })
	})}
}

// send sends a request to a broker and decodes the response. Only requests with the same purpose and key queue behind
// each other.
func (s *brokerConns) send(broker int32, purpose, key string, req wire.Request, resp wire.Message) error {
	return s.RoundTrip(broker, purpose, key, req, membership.NewestVersion(req), resp)
}
