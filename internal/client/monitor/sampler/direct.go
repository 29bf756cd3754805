package sampler

import (
	"context"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// directClients holds the clients for CallBroker.
type directClients struct {
	mu       sync.Mutex
	byBroker map[int32]*prober // nil after close
}

// CallBroker runs an operation that a broker answers from its own state. It has a separate connection, because the cluster's
// is blocked by any request that waits for an absent controller, which would make a live broker look unreachable.
func CallBroker[T any](ctx context.Context, k *Cluster, b clusterinfo.Broker, operation string, arguments any) (*T, error) {
	to, err := k.direct.connect(k.ClientOptions, b)
	if err != nil {
		return nil, err
	}
	return adminapi.Call[T](ctx, retrying{to}, operation, arguments)
}

func (d *directClients) connect(options []kgo.Opt, b clusterinfo.Broker) (*kgo.Broker, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byBroker == nil {
		return nil, kgo.ErrClientClosed
	}
	if d.byBroker[b.ID] == nil {
		d.byBroker[b.ID] = &prober{}
	}
	seeds, err := d.byBroker[b.ID].connect(options, []string{b.Address()})
	if err != nil {
		return nil, err
	}
	return seeds[0], nil
}

func (d *directClients) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range d.byBroker {
		p.close()
	}
	d.byBroker = nil
}
