package membership

import (
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// Probes checks whether a broker's process is dead after its connection has broken. The process is dead if two dials, a
// short time apart, are both refused. Neither a frozen process nor a network failure causes refused connections.
type Probes struct {
	dial     peer.Dial
	listener string // name of the inter-broker listener
	dead     func(brokerID int32, brokerEpoch int64)

	running sync.WaitGroup
	stop    chan struct{}
}

const (
	probePause   = 100 * time.Millisecond
	probeTimeout = time.Second
)

// NewProbes returns a Probes that dials the given listener and calls dead for each dead broker.
func NewProbes(dial peer.Dial, listener string, dead func(brokerID int32, brokerEpoch int64)) *Probes {
	return &Probes{dial: dial, listener: listener, dead: dead, stop: make(chan struct{})}
}

// Begin starts a probe. It implements controller.Options.Probe.
func (p *Probes) Begin(brokerID int32, brokerEpoch int64, endpoints []metadata.Endpoint) {
	if address, ok := p.address(endpoints); ok {
		p.running.Go(func() { p.run(brokerID, brokerEpoch, address) })
	}
}

// address returns the address at which to probe a broker, or false if it has no endpoints.
func (p *Probes) address(endpoints []metadata.Endpoint) (string, bool) {
	for _, e := range endpoints {
		if e.Name == p.listener {
			return endpointOf(e), true
		}
	}
	if len(endpoints) == 0 {
		return "", false
	}
	return endpointOf(endpoints[0]), true // a controller may not know the inter-broker listener name
}

func endpointOf(e metadata.Endpoint) string {
	return net.JoinHostPort(e.Host, strconv.Itoa(int(e.Port)))
}

func (p *Probes) run(brokerID int32, brokerEpoch int64, address string) {
	if !p.refused(address) {
		return
	}
	if !sched.SleepUnless(p.stop, probePause) {
		return
	}
	if p.refused(address) {
		p.dead(brokerID, brokerEpoch)
	}
}

// refused reports whether a connection to the address is refused. A timeout or any other error does not count.
func (p *Probes) refused(address string) bool {
	nc, err := p.dial(address, probeTimeout)
	if err == nil {
		nc.Close()
	}
	return peer.Refused(err)
}

// Close cancels all probes.
func (p *Probes) Close() {
	close(p.stop)
	p.running.Wait()
}

// BeginAll is called when this node becomes the active controller. A new controller has no broker connections whose
// loss it could detect, so BeginAll dials all brokers to find those that failed together with the previous controller.
// It calls lost for each broker that refuses the connection, which triggers a full probe.
func (p *Probes) BeginAll(image *metadata.Image, self int32, lost func(brokerID int32, brokerEpoch int64)) {
	for b := range image.Brokers() {
		address, ok := p.address(b.Endpoints)
		if b.Fenced || b.ID == self || !ok {
			continue
		}
		p.running.Go(func() {
			if p.refused(address) {
				lost(b.ID, b.Epoch)
			}
		})
	}
}
