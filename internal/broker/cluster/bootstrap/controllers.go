package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// discoveryTimeout is how long an unformatted node waits for a first response, and discoveryBackoff is the delay between
	// attempts.
	discoveryTimeout = 3 * time.Second
	discoveryBackoff = 200 * time.Millisecond
	// duplicateTimeout is how long the leader must keep reporting another process with this node ID before startup
	// fails. After a restart, the node's previous process is still reported for one election timeout.
	duplicateTimeout = 5 * time.Second
	// logInterval is the interval between log messages about unreachable controllers.
	logInterval = 10 * time.Second
	// toControllers is the DescribeCluster endpoint type for controllers (KIP-919). describeClusterVersion is a version
	// that every release supports.
	toControllers          = 2
	describeClusterVersion = 2
)

// controller holds a controller's address and its response to a query.
type controller struct {
	address string
	quorum.PeerState
	err error // set only by queryAll
}

// responded reports whether the controller responded, even with an error code, and did not reject this node.
func (c controller) responded() bool {
	return c.err == nil || (errors.As(c.err, new(wire.ErrorCode)) && !peer.Rejected(c.err))
}

// hasLog reports whether the controller has a usable metadata log.
func (c controller) hasLog() bool { return c.LastIndex > 0 && !c.Rejoining }

// knowsQuorum reports whether the controller has responded, and has a usable log or a leader.
func (c controller) knowsQuorum() bool { return c.err == nil && (c.hasLog() || c.LeaderID >= 0) }

// excludes reports whether the controller belongs to the cluster and has a dynamic quorum without the node.
func (c controller) excludes(nodeID int32, clusterID string) bool {
	return c.hasLog() && c.ClusterID == clusterID && c.Mode.Dynamic && c.Member(nodeID) == nil
}

// queryAll queries the addresses in parallel, and returns a result for each.
func (o Options) queryAll(addresses []string) []controller {
	all := make([]controller, len(addresses))
	var running sync.WaitGroup
	for i, address := range addresses {
		running.Go(func() {
			state, err := o.query(address)
			all[i] = controller{address: address, PeerState: state, err: err}
		})
	}
	running.Wait()
	return all
}

// queryControllers returns the responses of the controllers at these addresses, the most authoritative first.
func (o Options) queryControllers(addresses []string) []controller {
	return byAuthority(o.queryAll(addresses))
}

// byAuthority returns the successful results of queryAll, the most authoritative first.
func byAuthority(results []controller) []controller {
	all := slices.DeleteFunc(slices.Clone(results), func(c controller) bool { return c.err != nil })
	// The rank is the position of the first condition that holds.
	rank := func(c controller) int {
		return slices.Index([]bool{c.Active, c.LeaderID >= 0, c.hasLog(), true}, true)
	}
	slices.SortFunc(all, func(a, b controller) int {
		if d := rank(a) - rank(b); d != 0 {
			return d
		}
		return strings.Compare(a.address, b.address)
	})
	return all
}

// query returns the state of the controller at an address. For an observer, it contains only the cluster ID and the leader.
func (o Options) query(address string) (quorum.PeerState, error) {
	conn := peer.NewConn(o.Peer, func() (string, bool) { return address, true })
	defer conn.Close()
	state, err := quorum.QueryPeer(conn, o.Config.NodeID(), wire.ZeroUUID, quorum.Query{})
	if err != error(wire.NotController) {
		return state, err
	}

	// A controller that is an observer reports only its cluster ID and leader, through DescribeCluster.
	req := &wire.DescribeClusterRequest{}
	req.SetDefaults()
	req.EndpointType = toControllers
	var resp wire.DescribeClusterResponse
	if err := conn.RoundTrip(req, describeClusterVersion, &resp); err != nil {
		return state, err
	}
	if resp.ErrorCode != wire.None {
		return state, resp.ErrorCode
	}

	state.ClusterID, state.LeaderID = resp.ClusterId, resp.ControllerId
	return state, nil
}

// checkJoin returns an error if a node without a metadata log must not join the controllers that have one. clusterID is
// the node's cluster ID, or "" if it has none yet. One matching controller is enough, because the others may be
// misconfigured.
func (o Options) checkJoin(controllers []controller, clusterID string) (err error) {
	configured := idsOf(o.Config.Voters())
	// The controllers are sorted by authority. Going backward leaves the error of the most authoritative one.
	for _, c := range slices.Backward(controllers) {
		switch peerVoters := quorum.NodeIDs(c.Members); {
		case !c.hasLog(): // it has no quorum to compare with
		case clusterID != "" && c.ClusterID != clusterID:
			err = fmt.Errorf("Node %d belongs to cluster %s, but the controllers belong to another cluster: the controller at %s belongs to "+
				"cluster %s. To join them, empty the data directories (log.dirs) and use CLUSTER_ID=%[4]s or kafka-storage format "+
				"--cluster-id %[4]s; otherwise correct the controllers' addresses", o.Config.NodeID(), clusterID, c.address, c.ClusterID)
		case len(configured) > 0 && !slices.Equal(peerVoters, configured):
			err = fmt.Errorf("Node %d has no metadata log and cannot join the quorum at %s: that quorum has the voters %v, "+
				"but controller.quorum.voters lists %v. %s", o.Config.NodeID(), c.address, peerVoters, configured, joinAdvice)
		default:
			return nil
		}
	}
	return err
}

const joinAdvice = "Correct controller.quorum.voters. To add a controller, run kafka-features upgrade --feature kraft.version=1, " +
	"configure the new node with controller.quorum.bootstrap.servers instead, and run kafka-metadata-quorum add-controller"

// awaitOwnNodeID queries the controllers until the leader reports no other process under this node ID, and returns their
// last responses.
func (o Options) awaitOwnNodeID(ctx context.Context, addresses []string) ([]controller, error) {
	for began := time.Now(); ; {
		controllers := o.queryControllers(addresses)
		switch {
		case !slices.ContainsFunc(controllers, func(c controller) bool { return c.InUse }):
			return controllers, nil
		case time.Since(began) > duplicateTimeout:
			return nil, Explain(o, quorum.ErrDuplicateNode)
		case sched.Sleep(ctx, discoveryBackoff) != nil:
			return nil, ctx.Err()
		}
	}
}

// discoverClusterID queries the configured controllers for their cluster ID. It fails if they reject this node, or if none
// responds in time. Once one has responded, it keeps waiting even if that one falls silent: a controller that is starting closes
// its listener until it has opened its metadata log.
func (o Options) discoverClusterID(ctx context.Context) (string, error) {
	o.Peer.ConnectTimeout = max(o.Peer.ConnectTimeout, peer.RejectionTimeout) // a busy controller is slow to authenticate
	wait := o.AwaitControllers
	for nextReport := time.Now().Add(discoveryTimeout); ; {
		// An unreachable controller can delay a query past the deadline, and another may start meanwhile. Only a query that
		// began after the deadline shows that none responds.
		overdue := time.Now().After(nextReport)
		results := o.queryAll(o.configuredControllers())
		wait = wait || slices.ContainsFunc(results, controller.responded)

		controllers := byAuthority(results)
		if err := o.checkJoin(controllers, ""); err != nil {
			return "", err
		}
		for _, c := range controllers {
			if c.ClusterID != "" && o.hasConfiguredVoters(c) {
				o.Log.Info("Learned the cluster ID from a controller", "clusterId", c.ClusterID, "controller", c.address)
				return c.ClusterID, nil
			}
		}

		if overdue {
			contact := o.contactOf(results)
			switch {
			case contact.Rejected && len(controllers) == 0:
				return "", fmt.Errorf("This node has no data and cannot join the cluster (%s). %s", contact.Answers, contact.Remedy)
			case !wait:
				return "", fmt.Errorf("No readable meta.properties files found, and no controller reported a cluster ID (tried %s). Start "+
					"the controllers, or correct their addresses in this node's configuration. To start this node before them, format the data "+
					"directory %s with kafka-storage format --cluster-id <id> --config <file>, using the same ID on every node",
					contact.Answers, filepath.Clean(o.Config.LogDirs()[0]))
			}
			o.Log.Warn("This node has no data and is waiting for a controller to report the cluster ID", "controllers", contact.Answers)
			nextReport = time.Now().Add(logInterval)
		}

		if sched.Sleep(ctx, discoveryBackoff) != nil {
			return "", ctx.Err()
		}
	}
}

// hasConfiguredVoters reports whether a controller's members match controller.quorum.voters. It returns true if either
// is unknown; an observer does not report its members.
func (o Options) hasConfiguredVoters(c controller) bool {
	return len(c.Members) == 0 || len(o.Config.Voters()) == 0 || slices.Equal(quorum.NodeIDs(c.Members), idsOf(o.Config.Voters()))
}

// configuredControllers returns the configured addresses of controllers, without this node's entry among the voters.
func (o Options) configuredControllers() []string {
	var all []string
	for _, v := range o.Config.Voters() {
		if v.ID != o.Config.NodeID() {
			all = append(all, addressOf(v))
		}
	}
	for _, b := range o.Config.BootstrapControllers() {
		all = append(all, net.JoinHostPort(b.Host, strconv.Itoa(b.Port)))
	}
	return all
}

func addressOf(v config.Voter) string { return net.JoinHostPort(v.Host, strconv.Itoa(v.Port)) }

// isVoter reports whether this node is in controller.quorum.voters.
func isVoter(cfg *config.Static) bool { return slices.Contains(idsOf(cfg.Voters()), cfg.NodeID()) }

// idsOf returns the sorted node IDs of controller.quorum.voters. Hosts are not compared, because they may change.
func idsOf(voters []config.Voter) []int32 {
	ids := make([]int32, len(voters))
	for i, v := range voters {
		ids[i] = v.ID
	}
	slices.Sort(ids)
	return ids
}
