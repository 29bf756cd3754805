// Package nodeset runs the nodes of a test cluster in one process, and stops and starts them on the same ports and with the same
// data. Package embedded and the ephemeral server build on it.
package nodeset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

const (
	maxNodes       = 100
	maxControllers = 5
	// startTimeout limits the wait for nodes to become ready if the context has no earlier deadline.
	startTimeout = 2 * time.Minute
	pollInterval = 2 * time.Millisecond
)

// The errors of commands that do not fit the state of the nodes.
var (
	ErrClosed  = errors.New("the cluster is closed")
	ErrStopped = errors.New("already stopped")
)

// Set is the nodes of a cluster. Once they have been added and are ready, it is safe for concurrent use;
// nodes start or stop one call at a time.
type Set struct {
	clusterID string
	quorum    []string // the controller address of each voter; empty for a single node
	ports     []*port
	members   []*member
	failed    func()

	mu        sync.Mutex // held while nodes start or stop
	minOffset int64      // the metadata that a ready node must have
	closed    atomic.Bool
}

// New returns a set for 1 to 100 nodes, which the caller must Add and Close. The first 1, 3 or 5 form the quorum, because an even number
// tolerates no more failures. failed is called when a node that serves clients fails; Stop or Close then returns the error.
func New(size int, failed func()) (*Set, error) {
	if size < 1 || size > maxNodes {
		return nil, fmt.Errorf("invalid number of nodes %d: must be between 1 and %d", size, maxNodes)
	}

	s := &Set{clusterID: bootstrap.NewUUID().String(), failed: failed}
	largestOdd := size - 1 + size%2
	for size > 1 && len(s.quorum) < min(largestOdd, maxControllers) {
		address, err := s.Reserve("127.0.0.1:0")
		if err != nil {
			return nil, errors.Join(err, s.Close())
		}
		s.quorum = append(s.quorum, address)
	}
	return s, nil
}

// Reserve replaces each port 0 in a list of addresses or URLs with a free port, which the kernel gives to nobody else until Close.
func (s *Set) Reserve(addresses string) (string, error) {
	anyPort := regexp.MustCompile(`:0([,/]|$)`)
	for at := anyPort.FindStringIndex(addresses); at != nil; at = anyPort.FindStringIndex(addresses) {
		p, err := reservePort()
		if err != nil {
			return "", err
		}
		s.ports = append(s.ports, p)
		addresses = addresses[:at[0]] + strings.TrimPrefix(p.address, "127.0.0.1") + addresses[at[0]+len(":0"):]
	}
	return addresses, nil
}

// Defaults returns the default configuration of a node in a set of the given size.
func Defaults(size int) config.Properties {
	props := config.ForTests()
	replicas := strconv.Itoa(min(size, 3))
	props["default.replication.factor"] = replicas
	props["offsets.topic.replication.factor"] = replicas
	props["transaction.state.log.replication.factor"] = replicas
	props["share.coordinator.state.topic.replication.factor"] = replicas
	// A node that is started without a quorum waits until the test starts the others.
	props["initial.broker.registration.timeout.ms"] = "86400000"
	return props
}

// Join adds the quorum, and the role in it of the node with an ID from 1 to the size of the set, to that node's configuration.
func (s *Set) Join(id int, props config.Properties) {
	if len(s.quorum) == 0 {
		return
	}

	var voters []string
	for i, address := range s.quorum {
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, address))
	}
	props["controller.quorum.voters"] = strings.Join(voters, ",")
	props["controller.listener.names"] = "CONTROLLER"

	if id <= len(s.quorum) {
		props["listeners"] += ",CONTROLLER://" + s.quorum[id-1]
	} else {
		props["process.roles"] = "broker"
	}
}

// Add adds a stopped node. The IDs must be consecutive. The set completes o before it passes it to launch.
func (s *Set) Add(id int, o node.Options, launch Launch) {
	o.Listen = s.listen
	o.Disposable = s.closed.Load // after Close the data is discarded, so it need not be synced
	o.ClusterID = cmp.Or(o.ClusterID, s.clusterID)
	s.members = append(s.members, &member{id: id, options: o, launch: launch, failed: s.failed})
}

// Closed reports whether Close has been called.
func (s *Set) Closed() bool { return s.closed.Load() }

// Serving returns the node that was added at an index if it serves clients, and otherwise nil.
func (s *Set) Serving(index int) *node.Node { return s.members[index].serving() }

func (s *Set) isStopped(id int32) bool {
	return !slices.ContainsFunc(s.members, func(m *member) bool { return m.id == int(id) && m.isStarted() })
}

// withMembers calls f with the members that have the given IDs, or with all members, while no other node starts or stops.
func (s *Set) withMembers(ids []int, f func([]*member) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.Closed() {
		return ErrClosed
	}

	first, last := s.members[0].id, s.members[len(s.members)-1].id
	if i := slices.IndexFunc(ids, func(id int) bool { return id < first || id > last }); i >= 0 {
		return fmt.Errorf("invalid node %d: the nodes are %d to %d", ids[i], first, last)
	}

	selected := slices.Clone(s.members)
	if len(ids) > 0 {
		selected = slices.DeleteFunc(selected, func(m *member) bool { return !slices.Contains(ids, m.id) })
	}
	return f(selected)
}

// Stop gracefully shuts down the nodes with the given IDs, or all nodes, at the same time, and returns the errors of those that had
// failed. It returns ErrStopped if none of them is running.
func (s *Set) Stop(ids ...int) error {
	return s.withMembers(ids, func(members []*member) error {
		if !slices.ContainsFunc(members, (*member).isStarted) {
			return fmt.Errorf("node %d is %w", members[0].id, ErrStopped)
		}
		return stop(members)
	})
}

// Start starts those of the nodes with the given IDs, or of all nodes, that are stopped, and waits until the cluster is ready, unless
// most voters are stopped. If ctx ends or two minutes pass first, it stops them again.
func (s *Set) Start(ctx context.Context, ids ...int) error {
	return s.withMembers(ids, func(members []*member) error { return s.start(ctx, members) })
}

// Restart is Stop followed by Start, and also accepts stopped nodes.
func (s *Set) Restart(ctx context.Context, ids ...int) error {
	return s.withMembers(ids, func(members []*member) error {
		if err := stop(members); err != nil {
			return err
		}
		return s.start(ctx, members)
	})
}

// AwaitMetadata waits until every running node has the metadata that any of them has now, such as the initial topics.
func (s *Set) AwaitMetadata(ctx context.Context) error {
	for _, m := range s.members {
		if n := m.serving(); n != nil {
			s.minOffset = max(s.minOffset, n.Image().EndOffset())
		}
	}
	return s.awaitReady(ctx)
}

// Close stops all nodes without syncing their data, and releases the ports. It returns the errors of nodes that had failed.
func (s *Set) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed.Store(true)

	err := stop(s.members)
	for _, p := range s.ports {
		p.release()
	}
	return err
}

func stop(members []*member) error {
	errs := make([]error, len(members))
	var stopping sync.WaitGroup
	for i, m := range members {
		stopping.Go(func() { errs[i] = m.stop() })
	}
	stopping.Wait()
	return errors.Join(errs...)
}

// start starts the stopped ones among members, and overwrites that slice. The caller holds mu.
func (s *Set) start(ctx context.Context, members []*member) error {
	members = slices.DeleteFunc(members, (*member).isStarted)
	for _, m := range members {
		m.start()
	}

	// Without a majority of the voters no node can become ready, so there is nothing to wait for.
	voters := s.members[:max(1, len(s.quorum))]
	if stopped := slices.DeleteFunc(slices.Clone(voters), (*member).isStarted); len(stopped) > len(voters)/2 {
		return nil
	}

	err := s.awaitReady(ctx)
	if err != nil {
		_ = stop(members) // their errors repeat the cause
	}
	return err
}

// awaitReady waits until every started node is ready, or one has failed.
func (s *Set) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	tick := time.NewTicker(pollInterval)
	defer tick.Stop()

	for {
		var waiting []int
		for _, m := range s.members {
			if err := m.failure(); err != nil {
				return err
			}
			if m.isStarted() && !s.isReady(m) {
				waiting = append(waiting, m.id)
			}
		}

		if len(waiting) == 0 {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("nodes %v did not become ready: %w", waiting, ctx.Err())
		}
	}
}

// isReady reports whether m serves clients and its Metadata responses list exactly the started nodes, with their partitions. Until
// then, a client could see a smaller cluster, depending on the broker that it asks, or be sent to a stopped leader.
func (s *Set) isReady(m *member) bool {
	n := m.serving()
	if n == nil || n.Unready() != "" || n.Image().EndOffset() < s.minOffset {
		return false
	}

	image := n.Image()
	for _, other := range s.members {
		seen := image.Broker(int32(other.id))
		listed := seen != nil && !seen.Fenced
		if listed != other.isStarted() {
			return false
		}
		// The registration that m sees may be from before the other node's restart.
		if otherNode := other.serving(); listed && otherNode != nil {
			if own := otherNode.Image().Broker(int32(other.id)); own == nil || seen.Epoch != own.Epoch {
				return false
			}
		}
	}

	for t := range image.Topics() {
		for _, p := range t.Partitions() {
			if !s.hasRecovered(p) {
				return false
			}
		}
	}
	return true
}

// hasRecovered reports whether the started replicas of a partition are in sync, so that acks=all works and another node can be
// stopped. A partition without a leader may have to wait for a stopped replica, which the caller must not.
func (s *Set) hasRecovered(p *metadata.Partition) bool {
	if p.Leader == metadata.NoLeader {
		return slices.ContainsFunc(p.Replicas, s.isStopped)
	}
	return !slices.ContainsFunc(p.Replicas, func(id int32) bool { return !s.isStopped(id) && !slices.Contains(p.ISR, id) })
}
