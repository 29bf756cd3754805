package connpool

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// DirectTimeout limits each dial and each request of a Direct.
const DirectTimeout = 2 * time.Second

// Direct holds connections to fixed addresses. They are separate from those of a Pool, because a request such as DescribeQuorum
// blocks its connection while there is no active controller. The zero value is ready for use. It is not safe for concurrent use.
type Direct struct {
	client    *kgo.Client // nil before the first Connect
	addresses []string    // the seed brokers of client
}

// Close closes the connections.
func (d *Direct) Close() {
	if d.client != nil {
		d.client.Close()
	}
}

// Connect returns a handle for each address. If the addresses have changed, it closes the previous connections.
func (d *Direct) Connect(options []kgo.Opt, addresses []string) ([]*kgo.Broker, error) {
	if !slices.Equal(addresses, d.addresses) {
		// Only the client's own timeout closes a blocked connection; canceling the context does not.
		client, err := kgo.NewClient(append(slices.Concat(adminapi.ClientOptions(), options), kgo.SeedBrokers(addresses...),
			kgo.RequestTimeoutOverhead(DirectTimeout), kgo.DialTimeout(DirectTimeout))...)
		if err != nil {
			return nil, err
		}
		d.Close()
		d.client, d.addresses = client, addresses
	}
	return d.client.SeedBrokers(), nil
}

// directClients holds the clients for CallBroker.
type directClients struct {
	mu       sync.Mutex
	byBroker map[int32]*Direct // nil after close
}

// CallBroker runs an operation that a broker answers from its own state. It has a separate connection, because the cluster's
// is blocked by any request that waits for an absent controller, which would make a live broker look unreachable.
func CallBroker[T any](ctx context.Context, p *Pool, b clusterinfo.Broker, operation string, arguments any) (*T, error) {
	to, err := p.direct.connect(p.ClientOptions, b)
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
		d.byBroker[b.ID] = &Direct{}
	}
	seeds, err := d.byBroker[b.ID].Connect(options, []string{b.Address()})
	if err != nil {
		return nil, err
	}
	return seeds[0], nil
}

func (d *directClients) close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, direct := range d.byBroker {
		direct.Close()
	}
	d.byBroker = nil
}
