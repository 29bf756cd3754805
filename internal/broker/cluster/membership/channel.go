package membership

import (
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Timeouts for requests to the controller: heartbeats and forwarded client requests.
const (
	HeartbeatTimeout = time.Second
	ForwardTimeout   = 30 * time.Second
)

// Channel sends requests to the active controller: by a function call if that is in this
// process, otherwise through its controller listener.
type Channel struct {
	Self   int32
	Local  *controller.Controller // nil if this node is not a controller
	Leader func() int32           // node ID of the active controller, -1 if unknown
	// Address returns the active controller's address, or false if it is unknown.
	Address func() (string, bool)
	// Heartbeats carries only registrations and heartbeats, so that other requests cannot delay them. If that
	// connection breaks, the controller probes whether this process is dead. Requests carries all other requests.
	Heartbeats, Requests *peer.Conn
}

// caller identifies this broker to the in-process controller.
func (c *Channel) caller(version int16) controller.Caller {
	return controller.Caller{Principal: auth.Anonymous, Version: version, Broker: c.Self, InProcess: true}
}

// NewestVersion returns the highest supported version of a request. peer.Conn negotiates a lower one if the other node
// runs an earlier release.
func NewestVersion(req wire.Request) int16 {
	api, ok := wire.LookupAPI(req.APIKey())
	if !ok {
		panic(fmt.Sprintf("BUG: unknown API key %d", req.APIKey()))
	}
	return api.MaxVersion
}

// callController calls the active controller directly if it is in this process, and sends the request over conn
// otherwise.
func callController[Q wire.Request, R any, PR interface {
	*R
	wire.Message
}](c *Channel, conn *peer.Conn, req Q, local func(controller.Caller, Q) (PR, error)) (PR, error) {
	version := NewestVersion(req)
	if c.Local != nil && c.Leader() == c.Self {
		return local(c.caller(version), req)
	}
	resp := PR(new(R))
	if err := conn.RoundTrip(req, version, resp); err != nil {
		return nil, err
	}
	return resp, nil
}

func (c *Channel) register(req *wire.BrokerRegistrationRequest) (*wire.BrokerRegistrationResponse, error) {
	return callController(c, c.Heartbeats, req, c.Local.BrokerRegistration)
}

func (c *Channel) heartbeat(req *wire.BrokerHeartbeatRequest) (*wire.BrokerHeartbeatResponse, error) {
	return callController(c, c.Heartbeats, req, c.Local.BrokerHeartbeat)
}

// AlterPartition sends the request to the active controller, which may be this node.
func (c *Channel) AlterPartition(req *wire.AlterPartitionRequest) (*wire.AlterPartitionResponse, error) {
	return callController(c, c.Requests, req, c.Local.AlterPartition)
}

// CreateTopics sends the request to the active controller, which may be this node.
func (c *Channel) CreateTopics(req *wire.CreateTopicsRequest) (*wire.CreateTopicsResponse, error) {
	return callController(c, c.Requests, req, c.Local.CreateTopics)
}

// AllocateProducerIDs sends the request to the active controller, which may be this node.
func (c *Channel) AllocateProducerIDs(req *wire.AllocateProducerIdsRequest) (*wire.AllocateProducerIdsResponse, error) {
	return callController(c, c.Requests, req, c.Local.AllocateProducerIDs)
}

// AssignDirs sends the request to the active controller, which may be this node.
func (c *Channel) AssignDirs(req *wire.AssignReplicasToDirsRequest) (*wire.AssignReplicasToDirsResponse, error) {
	return callController(c, c.Requests, req, c.Local.AssignReplicasToDirs)
}

// UpdateRemoteLogs sends the request to the active controller, which may be this node.
func (c *Channel) UpdateRemoteLogs(req *wire.UpdateRemoteLogsRequest) (*wire.UpdateRemoteLogsResponse, error) {
	return callController(c, c.Requests, req, c.Local.UpdateRemoteLogs)
}

// UpdateStorage sends the request to the active controller, which may be this node.
func (c *Channel) UpdateStorage(req *wire.UpdateStorageRequest) (*wire.UpdateStorageResponse, error) {
	return callController(c, c.Requests, req, c.Local.UpdateStorage)
}

// ChangeStorage sends the request to the active controller, which may be this node.
func (c *Channel) ChangeStorage(req *wire.ChangeStorageRequest) (*wire.DocumentResponse, error) {
	return callController(c, c.Requests, req, c.Local.ChangeStorage)
}

// ReportDiskUsage sends the request to the active controller, or passes it to local if that is this node.
func (c *Channel) ReportDiskUsage(req *wire.ReportDiskUsageRequest, local func(*wire.ReportDiskUsageRequest) error) error {
	if c.Local != nil && c.Leader() == c.Self {
		return local(req)
	}

	var resp wire.ReportDiskUsageResponse
	if err := c.Requests.RoundTrip(req, NewestVersion(req), &resp); err != nil {
		return err
	}
	if resp.ErrorCode != wire.None {
		return resp.ErrorCode
	}
	return nil
}

func (c *Channel) registerController(req *wire.ControllerRegistrationRequest) (*wire.ControllerRegistrationResponse, error) {
	return callController(c, c.Requests, req, c.Local.ControllerRegistration)
}

// Close aborts requests in progress.
func (c *Channel) Close() {
	_ = c.Heartbeats.Close() // the error is ignored because no data can be lost
	_ = c.Requests.Close()
}
