package embedded

import (
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/broker/api/fault"
)

// Unlimited is the [Fault.Count] of a fault that applies until it is removed.
const Unlimited = fault.Unlimited

// Fault selects client requests and says what happens to them. It needs an API and at least one of Error, Delay and
// DropResponse. A filter that is not set matches everything.
type Fault struct {
	// API is the request's name in the Kafka protocol, such as "Produce", "Fetch" or "OffsetCommit". "SchemaRegistry"
	// selects the HTTP requests to the schema registry, for which Error is an HTTP status and there are no filters.
	API string
	// Topic selects the requests that include this topic.
	Topic string
	// Partition selects the requests that include this partition, for example new(int32(0)).
	Partition *int32
	// ClientID selects the requests of the clients with this client.id.
	ClientID string
	// Group selects the requests for this group.
	Group string
	// Count is the number of requests to affect in the whole cluster, or [Unlimited]. The default is 1.
	Count int

	// Error is the name or number of a Kafka error, such as "NOT_ENOUGH_REPLICAS" or "19". The selected parts of the request get
	// this error and are not executed. The other parts are executed as usual.
	Error string
	// Delay holds the request, and those after it on the same connection, before it is handled. The limit is five minutes.
	Delay time.Duration
	// DropResponse executes the request and then closes the connection instead of responding. It excludes Error.
	DropResponse bool
}

// InjectedFault is a fault that has been passed to [Cluster.Inject]. Its methods are safe for concurrent use.
type InjectedFault struct{ handle *fault.Handle }

// Inject applies a fault to the next matching requests on any broker. If several faults match a request, the oldest applies.
// Requests of the nodes and of the schema registry are never affected. Faults survive the restart of a node.
//
// Inject returns an error if the fault is invalid, or uses a filter or an effect that its API does not support.
func (c *Cluster) Inject(f Fault) (*InjectedFault, error) {
	if c.nodes.Closed() {
		return nil, ErrClosed
	}
	handle, err := c.faults.Add(fault.Rule(f))
	if err != nil {
		return nil, fmt.Errorf("embedded: %w", err)
	}
	return &InjectedFault{handle}, nil
}

// ClearFaults removes all faults.
func (c *Cluster) ClearFaults() { c.faults.Clear() }

// Hits returns the number of requests that the fault has matched.
func (f *InjectedFault) Hits() int {
	hits, _ := f.handle.Counts()
	return hits
}

// Remaining returns the number of requests that the fault will still affect, or [Unlimited].
func (f *InjectedFault) Remaining() int {
	_, remaining := f.handle.Counts()
	return remaining
}

// Remove ends the fault and releases the requests that it is delaying. Further calls do nothing.
func (f *InjectedFault) Remove() { f.handle.Remove() }
