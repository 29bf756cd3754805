package node

import (
	"testing"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestPeerShutdownTriggersHeartbeat verifies that a broker sends an immediate heartbeat when another broker is shutting down, and
// in no other case.
func TestPeerShutdownTriggersHeartbeat(t *testing.T) {
	image := func(change wire.BrokerRegistrationChangeRecord) *metadata.Image {
		p, _ := newTestPublisher(func(*metadata.Image) bool { return true })
		change.BrokerId = 2
		if err := p.Batch(stored(3, &wire.RegisterBrokerRecord{BrokerId: 1}, &wire.RegisterBrokerRecord{BrokerId: 2}, &change)); err != nil {
			t.Fatal(err)
		}
		return p.Image()
	}
	leaving := wire.BrokerRegistrationChangeRecord{InControlledShutdown: 1}
	for _, c := range []struct {
		name   string
		self   string
		change wire.BrokerRegistrationChangeRecord
		want   int
	}{
		{"another leaves", "1", leaving, 1},
		{"this one leaves", "2", leaving, 0},
		{"another has left", "1", wire.BrokerRegistrationChangeRecord{InControlledShutdown: 1, Fenced: 1}, 0},
		{"nobody leaves", "1", wire.BrokerRegistrationChangeRecord{}, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg, err := config.Load(config.Standalone(), []string{"node.id=" + c.self})
			if err != nil {
				t.Fatal(err)
			}
			n := &Node{cfg: cfg, heartbeatWanted: make(chan struct{}, 1)}
			for range 2 { // the second iteration finds the first signal still pending
				n.confirmShutdowns(image(c.change), nil)
			}
			if len(n.heartbeatWanted) != c.want {
				t.Errorf("%d heartbeats leave at once", len(n.heartbeatWanted))
			}
		})
	}
}
