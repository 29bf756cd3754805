package api

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/api/flow"
	"github.com/brolga-io/brolga/internal/broker/api/telemetry"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Call is a request in progress. Calls are pooled, so a handler must not retain one.
type Call struct {
	Conn    *server.Conn
	Header  wire.RequestHeader
	Version int16
	// Image is the metadata image for this request.
	Image *metadata.Image
	// NowMs is the wall clock in milliseconds at the start of processing.
	NowMs int64

	// forwarded is set if a broker forwarded the request.
	forwarded *forwarded
	// detachedAs is the principal of a detached call, whose connection may authenticate again at any time.
	detachedAs *auth.Principal
	// asBroker is true if the broker sends a request to the controller on its own behalf instead of the client's.
	asBroker bool
	// controllerErr, if not nil, is the reason why the request cannot be passed to the active controller.
	controllerErr error
	// postponed is set if the handler of a forwarded request has done nothing, and the broker should send it again.
	postponed bool

	// staged is set for an OffsetCommit in a run. pending is its outcome, if the handler has returned without knowing it.
	staged  bool
	pending *shard.Pending

	// row is the API being served. waited is the time that the handler spent waiting instead of processing.
	row    *served
	waited time.Duration
	// errors counts the error codes in the response.
	errors errorCounts
	quotas callQuotas

	reader wire.Reader
	memory *memory.Meter // nil for the requests of other nodes, which are not limited
	logged int           // the request's denials and other client errors so far; see maxLoggedErrors

	// partitionBuffer is reused across Metadata responses. Clients refresh their metadata constantly, and a partition
	// takes more memory here than in the encoded response.
	partitionBuffer []wire.MetadataResponsePartition
}

// detach returns a call for a request to the controller that may outlast c.
func (c *Call) detach() *Call {
	return &Call{
		Conn:       c.Conn,
		Header:     wire.RequestHeader{ClientID: new(c.ClientID())},
		Version:    c.Version,
		Image:      c.Image,
		detachedAs: new(c.principal()),
		quotas:     callQuotas{mutations: c.mutations()},
	}
}

// maxKeptRows is the maximum capacity of Call.partitionBuffer that is retained for reuse.
const maxKeptRows = 4096

// partitionRows returns n rows for the response. Their content is undefined.
func (c *Call) partitionRows(n int) []wire.MetadataResponsePartition {
	if n > cap(c.partitionBuffer)-len(c.partitionBuffer) {
		size := max(n, min(2*cap(c.partitionBuffer), maxKeptRows))
		c.partitionBuffer = make([]wire.MetadataResponsePartition, 0, size)
	}

	from := len(c.partitionBuffer)
	c.partitionBuffer = c.partitionBuffer[:from+n]
	return c.partitionBuffer[from : from+n : from+n]
}

// resetRows resets the buffer for the next response.
func (c *Call) resetRows() {
	c.partitionBuffer = c.partitionBuffer[:0]
	if cap(c.partitionBuffer) > maxKeptRows {
		c.partitionBuffer = nil
	}
}

// ClientID returns the client ID, "" if there is none.
func (c *Call) ClientID() string { return stringOrEmpty(c.Header.ClientID) }

func stringOrEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// addRemoteTime adds the time since begin to the request's remote time.
func (c *Call) addRemoteTime(begin time.Time) { c.waited += time.Since(begin) }

// Host returns the client's address as Kafka's tools print it and its coordinators store it:
// "/127.0.0.1".
func (c *Call) Host() string {
	ip := c.Conn.RemoteAddr().Addr().Unmap()
	if c.forwarded != nil {
		ip = c.forwarded.host
	}
	if !ip.IsValid() {
		return "/unknown"
	}
	return "/" + ip.String()
}

// connState holds per-connection information about the client.
type connState struct {
	clientID         *string // from the last request; shared between requests
	longestClientID  int     // the length that has been charged
	softwareName     string  // from ApiVersions 3 and later
	softwareVersion  string
	heartbeatSource  *brokerIncarnation // the broker process whose heartbeats use this connection, or nil
	number           uint64             // increases with each new connection
	fault            connFault
	prepared         preparedProduce
	reservedElements int           // elements of the next Produce request, if Prepare has run for it
	prepareTime      time.Duration // how long the next run of Produce requests has waited in Prepare
	grants           writeGrants
	telemetry        telemetry.Session
	flow             flow.Session

	// The remaining fields are used only while the cluster has client quotas.
	held           *heldProduce
	hasProduced    bool          // a Produce request has been received
	prepaid        bool          // the next Produce request has already been charged
	fetchThrottled time.Duration // the throttle times since the last admitted fetch
	fetchTurns     replica.Turns
}

func stateOf(c *server.Conn) *connState { return c.State.(*connState) }
