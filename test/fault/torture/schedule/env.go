package schedule

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
	"github.com/brolga-io/brolga/test/fault/torture/disk"
	"github.com/brolga-io/brolga/test/fault/torture/proxy"
	"github.com/brolga-io/brolga/test/framework/history"
	"github.com/brolga-io/brolga/test/framework/s3"
)

// World holds everything that faults can act on.
type World struct {
	Cluster         *cluster.Cluster
	Client          *kgo.Client
	Admin           *kadm.Client
	Topic           string
	Partitions      int32
	Groups          []string
	Disks           map[int]*disk.Disk  // by node ID; nil if the data is on the host's file system
	Proxy           *proxy.Proxy        // nil if clients connect directly
	Store           *s3.Server          // nil without tiered storage
	Durable         bool                // log.durability=fsync
	Socket          func(id int) string // path of a node's fault control socket
	ConsumedOffset  func(p int32) int64 // returns an offset that all consumers have passed
	History         *history.History
	Now             func() time.Duration
	ReportViolation func(format string, args ...any)
	Say             func(format string, args ...any)

	mu       sync.Mutex
	reserved map[int]bool
	net      sync.Mutex // serializes network faults
}

// errSkipped is returned by a fault that was skipped because it found no suitable target.
var errSkipped = errors.New("no suitable target")

// reserve reserves a node for a fault. It returns nil if the node is nil or already reserved.
func (w *World) reserve(n *cluster.Node) *cluster.Node {
	if n == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.reserved == nil {
		w.reserved = map[int]bool{}
	}
	if w.reserved[n.ID] {
		return nil
	}
	w.reserved[n.ID] = true
	return n
}

func (w *World) release(nodes ...*cluster.Node) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, n := range nodes {
		delete(w.reserved, n.ID)
	}
}

// reserveSome reserves k nodes, starting with the preferred ones.
func (w *World) reserveSome(rng *rand.Rand, k int, preferred ...*cluster.Node) ([]*cluster.Node, error) {
	var got []*cluster.Node
	try := slices.Clone(preferred)
	for _, i := range rng.Perm(len(w.Cluster.Nodes)) {
		try = append(try, w.Cluster.Nodes[i])
	}
	for _, n := range try {
		if len(got) == k {
			break
		}
		if n = w.reserve(n); n != nil {
			got = append(got, n)
		}
	}
	if len(got) < k {
		w.release(got...)
		return nil, errSkipped
	}
	return got, nil
}

// nodeWithRole returns a node that currently has the given role, such as partition leader.
func (w *World) nodeWithRole(ctx context.Context, rng *rand.Rand, nodeWithRole string) *cluster.Node {
	switch nodeWithRole {
	case "leader":
		return w.Cluster.Leader(ctx, w.Admin, w.Topic, rng.Int32N(w.Partitions))
	case "controller":
		return w.Cluster.ActiveController(ctx, w.Client)
	case "coordinator":
		return w.Cluster.Coordinator(ctx, w.Admin, w.Groups[rng.IntN(len(w.Groups))])
	case "follower":
		leader := w.Cluster.Leader(ctx, w.Admin, w.Topic, rng.Int32N(w.Partitions))
		if leader == nil {
			return nil
		}
		brokers := w.Cluster.Brokers()
		at := slices.Index(brokers, leader)
		return brokers[(at+1+rng.IntN(len(brokers)-1))%len(brokers)]
	}
	return nil
}

// reserveRole reserves a node that has the given role.
func (w *World) reserveRole(ctx context.Context, rng *rand.Rand, role string) (*cluster.Node, error) {
	n := w.reserve(w.nodeWithRole(ctx, rng, role))
	if n == nil {
		return nil, errSkipped
	}
	return n, nil
}

// reserveRandom reserves a random node.
func (w *World) reserveRandom(rng *rand.Rand) (*cluster.Node, error) {
	nodes, err := w.reserveSome(rng, 1)
	if err != nil {
		return nil, err
	}
	return nodes[0], nil
}

// retry repeats a request until it succeeds, because requests may fail during faults.
func retry(ctx context.Context, attempt func(ctx context.Context) error) error {
	for {
		one, cancel := context.WithTimeout(ctx, 5*time.Second)
		err := attempt(one)
		cancel()
		if err == nil || ctx.Err() != nil {
			return err
		}
		sleep(ctx, 300*time.Millisecond)
	}
}

// sleep sleeps for d or until ctx is canceled.
func sleep(ctx context.Context, d time.Duration) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-ctx.Done():
	case <-t.C:
	}
}

// randomDuration returns a duration between low and high.
func randomDuration(rng *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(rng.Int64N(int64(high-low)))
}

// awaitInSync waits until all replicas are in sync, which is a precondition for faults that destroy data.
func (w *World) awaitInSync(ctx context.Context) error {
	if err := w.Cluster.AwaitInSync(ctx, 30*time.Second, w.Topic, "__consumer_offsets"); err != nil {
		return fmt.Errorf("%w: %w", errSkipped, err)
	}
	return nil
}
