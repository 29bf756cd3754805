package bootstrap

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// On the first start of an unformatted cluster, the controllers in controller.quorum.voters agree on a cluster ID.
//
// Only the voter with the lowest node ID generates one, and only after all other voters have responded that they have
// no data. It stores the ID before reporting it, and the others adopt it from any node that has it. Because the first
// start requires all voters, one configuration never creates two clusters, even if voters are late, partitioned or
// killed. A voter that has lost its disk stays unformatted until the others have a leader. If a backup is to be
// restored, all voters must also have the same restore plan.

// agreeOnClusterID waits until the cluster has an ID.
func (o Options) agreeOnClusterID(ctx context.Context) (id string, err error) {
	handler := &preClusterHandler{authenticate: o.Authenticate, state: quorum.PeerState{
		LeaderID: -1, NodeID: o.Config.NodeID(), Members: ConfiguredVoters(o.Config), RestorePlan: o.restorePlan,
	}}
	err = o.awaitAgreement(ctx, handler, func(results []controller) (done bool, waitsFor string) {
		id, waitsFor = o.chooseClusterID(byAuthority(results), handler)
		return id != "", waitsFor
	})
	return id, err
}

// awaitAgreement serves the controller listeners with handler, and passes the results of querying the configured controllers to
// decide until that is done. Meanwhile, it logs what the node waits for.
func (o Options) awaitAgreement(
	ctx context.Context, handler *preClusterHandler, decide func(results []controller) (done bool, waitsFor string),
) error {
	stop, err := o.Serve(handler)
	if err != nil {
		return err
	}
	defer stop()

	// The first warning is due after discoveryTimeout, and later ones after logInterval.
	for logged := time.Now().Add(discoveryTimeout - logInterval); ; {
		results := o.queryAll(o.configuredControllers())
		if err := o.checkJoin(byAuthority(results), handler.state.ClusterID); err != nil {
			return err
		}
		done, waitsFor := decide(results)
		if done {
			return nil
		}

		if waitsFor != "" && time.Since(logged) >= logInterval {
			contact := o.Contact()
			if contact.Rejected {
				waitsFor = contact.Remedy
			}
			o.Log.Warn("This node has no data and is waiting to join a cluster: "+waitsFor, "controllers", contact.Answers)
			logged = time.Now()
		}

		if sched.Sleep(ctx, discoveryBackoff) != nil {
			return ctx.Err()
		}
	}
}

// chooseClusterID returns the cluster ID determined by the other voters' responses, or else a description of what this
// node is waiting for. Both are empty if it only waits for the lowest voter to generate the ID. It also updates the rejoining flag
// that the handler reports to the other voters.
func (o Options) chooseClusterID(controllers []controller, handler *preClusterHandler) (id, waitsFor string) {
	self := o.Config.NodeID()
	for _, c := range controllers {
		switch {
		case !o.hasConfiguredVoters(c):
			waitsFor = fmt.Sprintf("controller.quorum.voters lists the controllers %v on this node but %v on controller %d; it must be the "+
				"same on all controllers", idsOf(o.Config.Voters()), quorum.NodeIDs(c.Members), c.NodeID)
		case c.ClusterID == "": // it is also waiting for the ID
		case c.LeaderID < 0 && (c.Rejoining || (c.hasLog() && !c.NeverContacted(self))):
			// This node may have voted before it lost its disk, so it stays unformatted until the others have a leader.
			handler.rejoining.Store(true)
			return "", fmt.Sprintf("the controller at %s belongs to cluster %s, whose quorum has no leader. Start the other voters, or "+
				"mount this node's disk", c.address, c.ClusterID)
		default:
			o.Log.Info("Learned the cluster ID from a controller", "clusterId", c.ClusterID, "controller", c.address)
			return c.ClusterID, ""
		}
	}

	// No ID could be adopted. A new one requires a response from every other voter, with the expected node ID and the same plan.
	var missing []string
	for _, v := range o.Config.Voters() {
		i := slices.IndexFunc(controllers, func(c controller) bool { return c.address == addressOf(v) })
		switch {
		case v.ID == self:
		case i < 0:
			missing = append(missing, fmt.Sprintf("%d (%s)", v.ID, addressOf(v)))
		case controllers[i].NodeID != v.ID:
			waitsFor = fmt.Sprintf("controller.quorum.voters lists controller %d at %s, but that address belongs to controller %d",
				v.ID, addressOf(v), controllers[i].NodeID)
		case controllers[i].RestorePlan != o.restorePlan && waitsFor == "":
			waitsFor = o.describeOtherPlan(controllers[i])
		}
	}

	switch {
	case waitsFor != "":
		return "", waitsFor
	case missing != nil && handler.rejoining.Load():
		return "", fmt.Sprintf("the controllers %s are not responding. If a majority has lost its disks, run brolga quorum recover on a "+
			"surviving controller and start it; this node will then join it", strings.Join(missing, ", "))
	case missing != nil:
		return "", fmt.Sprintf("the controllers %s in controller.quorum.voters are not responding, and the first start of a cluster "+
			"requires all of them. To start without them, format every node: kafka-storage format --cluster-id <id> --config <file>",
			strings.Join(missing, ", "))
	}

	handler.rejoining.Store(false) // no voter has data anymore
	if idsOf(o.Config.Voters())[0] != self {
		return "", "" // the voter with the lowest ID will generate the cluster ID
	}

	id = NewUUID().String()
	o.Log.Info("Starting a new cluster: all controllers in controller.quorum.voters are reachable and none has existing data",
		"clusterId", id)
	return id, ""
}

// preClusterHandler serves the controller listeners until the cluster ID and the initial voters have been determined. It
// implements server.Handler.
type preClusterHandler struct {
	state quorum.PeerState
	// rejoining is set when another voter has a log in which this node took part.
	rejoining    atomic.Bool
	authenticate func(*server.Conn, []byte, *server.Response) error
}

func (*preClusterHandler) Connected(*server.Conn)             {}
func (*preClusterHandler) Disconnected(*server.Conn)          {}
func (*preClusterHandler) Stages(int16) bool                  { return false }
func (*preClusterHandler) Prepare(*server.Conn, []byte) error { return nil }
func (*preClusterHandler) MayBeNode(*server.Conn) bool        { return false }
func (*preClusterHandler) NewRun(*server.Conn, int16, *server.StagedResponses) server.Run {
	panic("BUG: nothing is staged")
}

// Serve responds to every RaftMessages request with this node's state. Clients with other requests are disconnected and
// retry later.
func (h *preClusterHandler) Serve(conn *server.Conn, frame []byte, out *server.Response) error {
	if !conn.HasValidSession() {
		return h.authenticate(conn, frame, out)
	}

	header, err := wire.DecodeRequestHeader(wire.NewReader(frame))
	if err != nil {
		return err
	}
	if header.APIKey != wire.APIKeyRaftMessages || header.APIVersion != 0 {
		return fmt.Errorf("received a request with API key %d version %d before the cluster ID was determined",
			header.APIKey, header.APIVersion)
	}

	state := h.state
	state.Rejoining = h.rejoining.Load()
	out.B = wire.AppendResponseHeader(out.B, header.APIKey, header.APIVersion, header.CorrelationID)
	out.B = state.Wire().Append(out.B, header.APIVersion)
	return nil
}
