package bootstrap

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/quorum"
	"github.com/brolga-io/brolga/internal/server"
	"github.com/brolga-io/brolga/internal/wire"
)

// On the first start of an unformatted cluster, the controllers in controller.quorum.voters agree on a cluster id.
//
// Only the voter with the lowest node id generates one, and only after all other voters have responded that they have no
// data. It stores the id before it reports it; the others adopt it from any node that has it. So one configuration never
// leads to two clusters, even if voters are late, cut off or killed: without all voters there is no first start. A voter
// that has lost its disk waits, unformatted, until the others have a leader.

// agreeOnClusterID waits until the cluster has an id.
func (o Options) agreeOnClusterID(ctx context.Context) (string, error) {
	u := &undecided{authenticate: o.Authenticate, state: quorum.PeerState{
		LeaderID: -1, NodeID: o.Config.NodeID(), Members: ConfiguredVoters(o.Config),
	}}
	stop, err := o.Serve(u)
	if err != nil {
		return "", err
	}
	defer stop()
	for logged := time.Now().Add(learnTimeout - logInterval); ; {
		controllers := o.queryControllers(o.configuredControllers())
		if err := o.checkJoin(controllers, ""); err != nil {
			return "", err
		}
		id, waitsFor := o.chooseClusterID(controllers, u)
		if id != "" {
			return id, nil
		}
		if waitsFor != "" && time.Since(logged) >= logInterval {
			o.Log.Warn("This node has no data, and waits: " + waitsFor)
			logged = time.Now()
		}
		if !sleep(ctx, learnPause) {
			return "", ctx.Err()
		}
	}
}

// chooseClusterID returns the cluster id that follows from the other voters' responses, or what this node waits for.
func (o Options) chooseClusterID(controllers []controller, u *undecided) (id, waitsFor string) {
	self := o.Config.NodeID()
	for _, c := range controllers {
		switch {
		case !o.hasConfiguredVoters(c):
			waitsFor = fmt.Sprintf("controller.quorum.voters names the controllers %v here and %v on controller %d: "+
				"it has to be the same on all of them", idsOf(o.Config.Voters()), quorum.NodeIDs(c.Members), c.NodeID)
		case c.ClusterID == "":
		case c.LeaderID < 0 && (c.Rejoining || c.hasLog() && !c.Unseen(self)):
			u.rejoining.Store(true)
			return "", fmt.Sprintf("the controller at %s belongs to cluster %s, whose quorum has no leader. Start the other voters, or "+
				"mount this node's disk. If a majority has lost its disks, run brolga quorum recover on a surviving controller",
				c.address, c.ClusterID)
		default:
			o.Log.Info("Learned the cluster id from a controller", "clusterId", c.ClusterID, "controller", c.address)
			return c.ClusterID, ""
		}
	}
	var missing []string
	for _, v := range o.Config.Voters() {
		i := slices.IndexFunc(controllers, func(c controller) bool { return c.address == addressOf(v) })
		switch {
		case v.ID == self:
		case i < 0:
			missing = append(missing, fmt.Sprintf("%d (%s)", v.ID, addressOf(v)))
		case controllers[i].NodeID != v.ID:
			waitsFor = fmt.Sprintf("controller.quorum.voters names controller %d at %s, but controller %d is there",
				v.ID, addressOf(v), controllers[i].NodeID)
		}
	}
	switch {
	case waitsFor != "":
		return "", waitsFor
	case missing != nil && u.rejoining.Load():
		return "", fmt.Sprintf("the controllers %s do not respond. If a majority has lost its disks, run brolga quorum recover on a "+
			"surviving controller and start it; this node then joins it", strings.Join(missing, ", "))
	case missing != nil:
		return "", fmt.Sprintf("the controllers %s of controller.quorum.voters do not respond, and the first start of a cluster needs "+
			"all of them. To start without them, format every node: kafka-storage format --cluster-id <id> --config <file>",
			strings.Join(missing, ", "))
	}
	u.rejoining.Store(false) // no voter has data any more
	if idsOf(o.Config.Voters())[0] != self {
		return "", "" // that voter is about to report the id
	}
	id = NewUUID().String()
	o.Log.Info("All controllers of controller.quorum.voters are there and none has data: this is the first start of a new cluster",
		"clusterId", id)
	return id, ""
}

// undecided responds on the controller listeners until the cluster has an id. It implements server.Handler.
type undecided struct {
	state quorum.PeerState
	// rejoining is set when another voter has a log in which this node took part.
	rejoining    atomic.Bool
	authenticate func(*server.Conn, []byte, *server.Response) error
}

func (*undecided) Connected(*server.Conn)       {}
func (*undecided) Disconnected(*server.Conn)    {}
func (*undecided) Stages(int16) bool            { return false }
func (*undecided) Prepare(*server.Conn, []byte) {}
func (*undecided) LargeResponse(int16) bool     { return false }
func (*undecided) NewRun(*server.Conn, *server.StagedResponses) server.Run {
	panic("BUG: nothing is staged")
}

// Serve responds to every RaftMessages request with this node's state. Clients with other requests are disconnected and
// retry later.
func (u *undecided) Serve(c *server.Conn, frame []byte, out *server.Response) error {
	if !c.Open() {
		return u.authenticate(c, frame, out)
	}
	header, err := wire.DecodeRequestHeader(wire.NewReader(frame))
	if err != nil {
		return err
	}
	if header.APIKey != wire.APIKeyRaftMessages || header.APIVersion != 0 {
		return fmt.Errorf("request with API key %d version %d before the cluster has an id", header.APIKey, header.APIVersion)
	}
	state := u.state
	state.Rejoining = u.rejoining.Load()
	out.B = wire.AppendResponseHeader(out.B, header.APIKey, header.APIVersion, header.CorrelationID)
	out.B = (&wire.RaftMessagesResponse{State: state.Wire()}).Append(out.B, header.APIVersion)
	return nil
}
