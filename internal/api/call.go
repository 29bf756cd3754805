package api

import (
	"time"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/server"
	"github.com/brolga-io/brolga/internal/wire"
)

// Call is a request in progress. It is reused: a handler must not keep it.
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
	// ownName says that the broker asks the controller for itself, not for its client.
	ownName bool
	// unreachable, if not nil, is why the active controller was not asked.
	unreachable error

	// row serves the request. waited is how long a handler has waited for something other than its
	// own work.
	row    *served
	waited time.Duration
	// errors are those of the response.
	errors errorTally

	reader wire.Reader
	// reserved is the request's share of API.budget, and logged is the number of its denials.
	reserved reservation
	logged   int

	// rows are kept for the next Metadata response: every client asks for its topics again and
	// again, and a partition takes more memory here than in the response.
	rows []wire.MetadataResponsePartition
}

// maxKeptRows is how many rows a call keeps.
const maxKeptRows = 4096

// partitionRows returns n rows for the response. Their content is undefined.
func (c *Call) partitionRows(n int) []wire.MetadataResponsePartition {
	if n > cap(c.rows)-len(c.rows) {
		size := max(n, min(2*cap(c.rows), maxKeptRows))
		c.rows = make([]wire.MetadataResponsePartition, 0, size)
	}
	from := len(c.rows)
	c.rows = c.rows[:from+n]
	return c.rows[from : from+n : from+n]
}

// forgetRows makes room for the next response.
func (c *Call) forgetRows() {
	if c.rows = c.rows[:0]; cap(c.rows) > maxKeptRows {
		c.rows = nil
	}
}

// ClientID returns the client id, "" if there is none.
func (c *Call) ClientID() string {
	if c.Header.ClientID == nil {
		return ""
	}
	return *c.Header.ClientID
}

// waits adds the time since begin to the time spent waiting for others.
func (c *Call) waits(begin time.Time) { c.waited += time.Since(begin) }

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

// connState is what is known about a connection's client.
type connState struct {
	clientID        *string // of the last request, shared between requests
	softwareName    string  // from ApiVersions 3 and later
	softwareVersion string
	heart           *process // the broker process whose heartbeats it carried, or nil
	number          uint64   // grows with each new connection
	prepared        preparedProduce
}

func state(c *server.Conn) *connState { return c.State.(*connState) }
