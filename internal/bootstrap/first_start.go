package bootstrap

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/peer"
	"github.com/brolga-io/brolga/internal/server"
	"github.com/brolga-io/brolga/internal/wire"
)

// On the first start of an unformatted cluster, the controllers in controller.quorum.voters
// agree on a cluster id.
//
// Only the voter with the lowest node id generates one, and only after all other voters have
// answered that they have no data. It stores the id before it reports it; the others adopt it
// from any node that has it. So one configuration never leads to two clusters, even if voters
// are late, cut off or killed: without all voters there is no first start. An id is not
// adopted from a voter with data but without a leader, because most of the others may have
// lost their data, and together they would start an empty cluster with the same id.

// clusterAnswer is a controller's answer about its cluster.
type clusterAnswer struct {
	clusterID string  // "" if the controller has no data
	decided   bool    // it has metadata, but there is no leader
	self      int32   // node id of a controller without data
	voters    []int32 // its controller.quorum.voters, if it has no data
}

// agreeOnClusterID waits until the cluster has an id.
func (o Options) agreeOnClusterID(ctx context.Context) (string, error) {
	stop, err := o.Serve(&undecided{answer: o.undecidedAnswer(), authenticate: o.Authenticate})
	if err != nil {
		return "", err
	}
	defer stop()
	for said := time.Now().Add(learnTimeout - logInterval); ; {
		id, waitsFor := o.askVoters()
		if id != "" {
			return id, nil
		}
		if waitsFor != "" && time.Since(said) >= logInterval {
			o.Log.Warn("This node has no data, and waits: " + waitsFor)
			said = time.Now()
		}
		if !sleep(ctx, learnPause) {
			return "", ctx.Err()
		}
	}
}

// askVoters asks every other voter once. It returns the id, or the voters that are missing.
func (o Options) askVoters() (id, waitsFor string) {
	var missing []string
	for _, v := range o.Config.Voters() {
		if v.ID == o.Config.NodeID() {
			continue
		}
		address := net.JoinHostPort(v.Host, strconv.Itoa(v.Port))
		is, ok := o.askClusterID(address)
		switch {
		case !ok:
			missing = append(missing, fmt.Sprintf("%d (%s)", v.ID, address))
		case is.clusterID != "" && is.decided && !o.isSole(address):
			return "", fmt.Sprintf("controller %d at %s has data of cluster %s, and too few controllers are there to lead it. "+
				"If this node had data, bring it back; if it never had any, format it: kafka-storage format --cluster-id %s --config <file>",
				v.ID, address, is.clusterID, is.clusterID)
		case is.clusterID != "":
			o.Log.Info("A controller told the id of its cluster", "clusterId", is.clusterID, "controller", address)
			return is.clusterID, ""
		case is.self != v.ID:
			return "", fmt.Sprintf("controller.quorum.voters names controller %d at %s, but controller %d is there", v.ID, address, is.self)
		case !slices.Equal(is.voters, idsOf(o.Config.Voters())):
			return "", fmt.Sprintf("controller.quorum.voters names the controllers %v here and %v on controller %d: "+
				"it has to be the same on all of them",
				idsOf(o.Config.Voters()), is.voters, v.ID)
		}
	}
	if missing != nil {
		return "", fmt.Sprintf(
			"the controllers %s of controller.quorum.voters do not answer, and on the first start of a cluster all of them have to be there. "+
				"To start without them, format every node: kafka-storage format --cluster-id <id> --config <file>", strings.Join(missing, ", "))
	}
	if idsOf(o.Config.Voters())[0] != o.Config.NodeID() {
		return "", "" // it is about to report it
	}
	id = NewUUID().String()
	o.Log.Info("All controllers of controller.quorum.voters are there and none has data: this is the first start of a new cluster",
		"clusterId", id)
	return id, ""
}

// isVoter reports whether this node is in controller.quorum.voters.
func isVoter(cfg *config.Static) bool {
	return slices.ContainsFunc(cfg.Voters(), func(v config.Voter) bool { return v.ID == cfg.NodeID() })
}

// idsOf returns the node ids in controller.quorum.voters, in their order. Hosts are not
// compared, because they may have several names.
func idsOf(voters []config.Voter) []int32 {
	ids := make([]int32, len(voters))
	for i, v := range voters {
		ids[i] = v.ID
	}
	slices.Sort(ids)
	return ids
}

// clusterAnswerVersion is the version of DescribeCluster between nodes without a cluster id, whatever
// their release.
const clusterAnswerVersion = 2

// askClusterID asks one controller; false if it does not answer.
func (o Options) askClusterID(address string) (clusterAnswer, bool) {
	conn := peer.NewConn(o.Peer, func() (string, bool) { return address, true })
	defer conn.Close()
	req := &wire.DescribeClusterRequest{}
	req.SetDefaults()
	req.EndpointType = toControllers
	var resp wire.DescribeClusterResponse
	if err := conn.RoundTrip(req, clusterAnswerVersion, &resp); err != nil || resp.ErrorCode != wire.None {
		return clusterAnswer{}, false
	}
	if resp.ClusterId != "" {
		return clusterAnswer{clusterID: resp.ClusterId, decided: resp.ControllerId < 0 && len(resp.Brokers) > 0}, true
	}
	is := clusterAnswer{self: -1}
	for _, b := range resp.Brokers {
		is.voters = append(is.voters, b.BrokerId)
		if !b.IsFenced {
			is.self = b.BrokerId
		}
	}
	slices.Sort(is.voters)
	return is, true
}

// undecidedAnswer is the response of a controller without data: no cluster id, and the voters
// that it knows. The responding controller is marked by not being fenced.
func (o Options) undecidedAnswer() *wire.DescribeClusterResponse {
	resp := &wire.DescribeClusterResponse{}
	resp.SetDefaults()
	resp.EndpointType, resp.ControllerId = toControllers, -1
	for _, v := range o.Config.Voters() {
		resp.Brokers = append(resp.Brokers, wire.DescribeClusterResponseDescribeClusterBroker{
			BrokerId: v.ID, Host: v.Host, Port: int32(v.Port), IsFenced: v.ID != o.Config.NodeID(),
		})
	}
	return resp
}

// undecided responds on the controller listeners until the cluster has an id. It implements
// server.Handler.
type undecided struct {
	answer       *wire.DescribeClusterResponse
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

// Serve answers DescribeCluster in the version that nodes use. Clients with other requests are
// disconnected and retry later.
func (u *undecided) Serve(c *server.Conn, frame []byte, out *server.Response) error {
	if !c.Open() {
		return u.authenticate(c, frame, out)
	}
	header, err := wire.DecodeRequestHeader(wire.NewReader(frame))
	if err != nil {
		return err
	}
	req := &wire.DescribeClusterRequest{}
	if header.APIKey != req.APIKey() || header.APIVersion != clusterAnswerVersion {
		return fmt.Errorf("request with API key %d version %d before the cluster has an id", header.APIKey, header.APIVersion)
	}
	out.B = wire.AppendResponseHeader(out.B, header.APIKey, header.APIVersion, header.CorrelationID)
	out.B = u.answer.Append(out.B, header.APIVersion)
	return nil
}
