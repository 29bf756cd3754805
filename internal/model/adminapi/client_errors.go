package adminapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ClientErrorsOperation takes a ClientErrorsQuery and returns ClientErrors. It requires DESCRIBE on the cluster.
// Its name and JSON fields say "denials" for every kind of error, because other releases use them.
const ClientErrorsOperation = "acl.denials"

// ConsoleClientID is the client ID of the console's connections.
const ConsoleClientID = "brolga-console"

// ClientErrorsQuery selects a node and its entries.
type ClientErrorsQuery struct {
	// Controller selects the active controller, which authorizes forwarded requests such as CreateTopics, instead of the
	// broker that receives the query.
	Controller bool `json:"controller,omitempty"`
	// AllErrors selects all client errors, instead of only failed authorizations.
	AllErrors bool `json:"allErrors,omitempty"`
	// OnlyRecent selects the entries that have AgesMs.
	OnlyRecent bool `json:"onlyRecent,omitempty"`
	// Topic and Group, unless both are empty, select the entries of these resources.
	Topic string `json:"topic,omitempty"`
	Group string `json:"group,omitempty"`
}

// Matches reports whether the query selects an entry.
func (q ClientErrorsQuery) Matches(d *ClientError) bool {
	is := func(kind auth.ResourceType, name string) bool {
		return name != "" && d.ResourceName == name && d.ResourceType == int8(kind)
	}
	anyResource := q.Topic == "" && q.Group == ""
	resourceMatches := anyResource || is(auth.Topic, q.Topic) || is(auth.Group, q.Group)
	failedAuthorization := d.Operation != 0
	recent := len(d.AgesMs) > 0
	return resourceMatches && (q.AllErrors || failedAuthorization) && (!q.OnlyRecent || recent)
}

// ClientErrors are the requests and connections that one node has rejected recently.
type ClientErrors struct {
	Node    int32         `json:"node"`
	Denials []ClientError `json:"denials"`
}

// ClientErrorKey identifies the errors that are counted together. ResourceType and Operation have the values of the Kafka protocol.
// Operation is 0 unless an authorization failed, and Principal is empty if the client has not logged in. Without a
// ResourceType, ResourceName is a listener.
type ClientErrorKey struct {
	Principal    string `json:"principal"`
	Host         string `json:"host"`
	ResourceType int8   `json:"resourceType"`
	ResourceName string `json:"resourceName"`
	Operation    int8   `json:"operation"`
	// Inexact is set if Principal or ResourceName was truncated or is not valid UTF-8.
	Inexact bool `json:"inexact,omitempty"`
	// Console is set if the client ID was ConsoleClientID. Any client can claim that ID.
	Console  bool   `json:"console,omitempty"`
	ClientID string `json:"clientId"`
	// Error is Kafka's name of the error code, or a name in the same style if the client receives none.
	Error string `json:"error,omitempty"`
	// Splittable is set for oversized batches of several records, which a client may split and send again.
	Splittable bool `json:"splittable,omitempty"`
}

// ClientError describes repeated rejections of one operation. Times are in Unix milliseconds.
type ClientError struct {
	ClientErrorKey
	Count   int64 `json:"count"`
	FirstMs int64 `json:"firstMs"`
	LastMs  int64 `json:"lastMs"`
	// Request is the API name of the last denied request, or empty if a connection was rejected.
	Request string `json:"request"`
	// PrintedAs has the names under which clients print the error. Advice says what to change.
	PrintedAs string `json:"printedAs,omitempty"`
	Advice    string `json:"advice,omitempty"`
	// AgesMs has the ages of the latest failures within FailingWindowMs, and of earlier ones for writes that are still being rejected.
	// It is empty if they do not make a failing client.
	AgesMs []int64 `json:"agesMs,omitempty"`
	// PersistMs is how long the failures must go on to make a failing client.
	PersistMs int64 `json:"persistMs,omitempty"`
	// Routine is set if healthy clients also get the error now and then, so that it is listed only after FailingCount times.
	Routine bool `json:"routine,omitempty"`
	// Allowed reports whether the current ACLs allow the operation.
	Allowed bool `json:"allowed,omitempty"`
	// Rule is the current ACL that decides the operation, or nil if none applies.
	Rule *ACL `json:"rule,omitempty"`
}

// ACL is an access control entry. Its numbers are those of the Kafka protocol.
type ACL struct {
	ResourceType int8   `json:"resourceType"`
	PatternType  int8   `json:"patternType"`
	ResourceName string `json:"resourceName"`
	Principal    string `json:"principal"`
	Host         string `json:"host"`
	Operation    int8   `json:"operation"`
	Permission   int8   `json:"permission"`
}

// A client is failing if it gets the same error FailingCount times within FailingWindowMs.
const (
	FailingCount    = 3
	FailingWindowMs = 60_000
)

const (
	concurrentNodeQueries = 16  // the number of nodes that are queried at a time
	clientErrorBytes      = 600 // the memory for one ClientError, not counting the strings of variable size
)

// Failing reports whether the client has failed repeatedly within the last minute.
func (d *ClientError) Failing() bool {
	return len(d.AgesMs) >= FailingCount && slices.Max(d.AgesMs)-slices.Min(d.AgesMs) >= d.PersistMs
}

// ClientErrorCollector combines the client errors of a cluster's nodes. It can be used once.
type ClientErrorCollector struct {
	// Query is sent to each broker. With Query.Controller, the active controller is queried as well.
	Query ClientErrorsQuery
	// Timeout is how long to wait for each node.
	Timeout time.Duration
	// Reserve, if not nil, is charged the bytes of each entry. Its error fails the collection.
	Reserve func(bytes int64) error
	// Missing is set by Collect. It says why a node's entries are missing or incomplete, by the node's description.
	Missing map[string]error

	mu    sync.Mutex
	byKey map[ClientErrorKey]ClientError
	nodes []int32 // the nodes that have responded
}

// Collect returns the entries of the brokers, newest first. A nil broker is offline. It fails if no broker responds. If Reserve fails,
// its error is returned with the entries so far.
func (c *ClientErrorCollector) Collect(ctx context.Context, brokers map[int32]kmsg.Requestor) ([]ClientError, error) {
	c.byKey, c.Missing = map[ClientErrorKey]ClientError{}, map[string]error{}

	queryNode := func(node string, broker kmsg.Requestor, controller bool) error {
		if broker == nil {
			return c.add(node, nil, wire.Errorf(wire.BrokerNotAvailable, "It is offline."))
		}
		ctx, cancel := context.WithTimeout(ctx, c.Timeout)
		defer cancel()
		query := c.Query
		query.Controller = controller
		result, err := Call[ClientErrors](ctx, broker, ClientErrorsOperation, query)
		return c.add(node, result, err)
	}

	var running errgroup.Group
	running.SetLimit(concurrentNodeQueries)
	for id, broker := range brokers {
		running.Go(func() error { return queryNode(fmt.Sprintf("broker %d", id), broker, false) })
	}
	err := running.Wait()

	if len(c.nodes) == 0 {
		// A rejection explains more than a network error. The deadline error is returned if there are no brokers at all.
		problems := append(slices.Collect(maps.Values(c.Missing)), context.DeadlineExceeded)
		isRejection := func(err error) bool { return IsUnsupported(err) || errors.Is(err, wire.ClusterAuthorizationFailed) }
		if i := slices.IndexFunc(problems, isRejection); i >= 0 {
			return nil, problems[i]
		}
		return nil, problems[0]
	}

	if err == nil && c.Query.Controller {
		// Any broker forwards the query, so one that has just responded is used.
		err = queryNode("the active controller", brokers[c.nodes[0]], true)
	}

	// A routine error is counted across all nodes.
	maps.DeleteFunc(c.byKey, func(_ ClientErrorKey, d ClientError) bool { return d.Routine && d.Count < FailingCount })
	sorted := slices.SortedFunc(maps.Values(c.byKey), func(a, b ClientError) int {
		return cmp.Or(cmp.Compare(b.LastMs, a.LastMs), cmp.Compare(a.Principal, b.Principal), cmp.Compare(a.ResourceName, b.ResourceName))
	})
	return sorted, err
}

// add merges the response of a node, or records the problem that prevented one. It fails only if Reserve does.
func (c *ClientErrorCollector) add(node string, result *ClientErrors, problem error) error {
	c.mu.Lock()
	defer c.mu.Unlock()

	if problem != nil {
		c.Missing[node] = problem
		return nil
	}

	if slices.Contains(c.nodes, result.Node) { // the active controller is also a broker
		return nil
	}
	c.nodes = append(c.nodes, result.Node)

	for _, entry := range result.Denials {
		if old, ok := c.byKey[entry.ClientErrorKey]; ok {
			// The entry with the later failure provides the details.
			merged := entry
			if old.LastMs > entry.LastMs {
				merged = old
			}
			merged.Count = old.Count + entry.Count
			merged.FirstMs = min(old.FirstMs, entry.FirstMs)
			merged.AgesMs = slices.Concat(old.AgesMs, entry.AgesMs)
			entry = merged
		} else if c.Reserve != nil {
			size := clientErrorBytes + len(entry.Principal) + len(entry.ResourceName) + len(entry.ClientID) + len(entry.Advice)
			if err := c.Reserve(int64(size)); err != nil {
				return err
			}
		}
		c.byKey[entry.ClientErrorKey] = entry
	}
	return nil
}
