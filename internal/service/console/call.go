package console

import (
	"bytes"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"

	jsonv2 "github.com/go-json-experiment/json"
	jsonv1 "github.com/go-json-experiment/json/v1"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// call is one API request or one subscription update. For a subscription update, w and r are nil.
type call struct {
	manage.Operation
	// cluster is the caller's view of the cluster, whose Manager is also Operation.Manager. It is nil for a request that names no
	// cluster. Set it with selectCluster.
	cluster   *cluster
	identity  identity // set it with setIdentity
	trail     *auditTrail
	server    *Server
	w         http.ResponseWriter
	r         *http.Request
	pathValue func(name string) string
	route     *route
	body      []byte
	memory    *lease
}

// selectCluster makes the call and its operations use the caller's current view of a cluster.
func (c *call) selectCluster(id string) (err error) {
	c.Manager = nil
	if c.cluster, err = c.findCluster(id); err == nil {
		c.Manager = c.cluster.Manager
	}
	return err
}

// setIdentity sets the caller for both the console and the embedded operation.
func (c *call) setIdentity(id identity) {
	c.identity, c.Caller = id, manage.Caller{Name: id.name, Address: id.address, IP: id.ip}
}

// bodyOptions accept what encoding/json does, but in one pass over the text.
var bodyOptions = jsonv2.JoinOptions(
	jsonv1.DefaultOptionsV1(), jsonv1.ReportErrorsWithLegacySemantics(false), jsonv2.RejectUnknownMembers(true))

// readBody decodes a JSON body. Unknown fields are errors, because they would otherwise be
// ignored silently.
func (c *call) readBody(into any) error {
	if jsonv2.Unmarshal(c.body, into, bodyOptions) == nil {
		return nil
	}

	// The API's error messages and field names are those of encoding/json, which is several times slower.
	d := json.NewDecoder(bytes.NewReader(c.body))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return badBody(err)
	}

	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return failure.Invalid("", "Unexpected data after the JSON body.")
	}
	return nil
}

func tooLarge(message string) error {
	return &failure.Error{Status: http.StatusRequestEntityTooLarge, Code: failure.CodeInvalid, Message: message}
}

// badBody converts an error from reading or decoding a request body to a user-facing error.
func badBody(err error) error {
	var exceeded *http.MaxBytesError
	var typed *json.UnmarshalTypeError
	switch {
	case errors.As(err, &exceeded):
		return tooLarge(fmt.Sprintf("The request is larger than %d bytes.", exceeded.Limit))
	case errors.Is(err, io.EOF):
		return failure.Invalid("", "The request body is missing.")
	case errors.As(err, &typed):
		return failure.Invalid(typed.Field, "Expected a value of type "+typed.Type.Name()+".")
	}
	return failure.Invalid("", "Invalid request body: "+wording.Clip(err.Error(), 200))
}

// brokerID parses the broker ID in the request path.
func (c *call) brokerID() (int32, error) {
	id, err := strconv.ParseInt(c.pathValue("broker"), 10, 32)
	if err != nil {
		return 0, failure.NotFound("Broker not found.")
	}
	return int32(id), nil
}

// respond writes a JSON response, or returns err.
func (c *call) respond(a any, err error) error {
	if err != nil {
		return err
	}
	b, err := encode(a)
	if err != nil {
		return err
	}
	if c.trail != nil {
		c.trail.response = b
	}

	// The response stays in memory until the client has read it, so it counts against the budget. The result of a
	// change is sent even if the budget is exhausted.
	if err := c.memory.add(int64(cap(b))); err != nil && !c.route.Changes {
		return err
	}

	c.w.Header().Set("Content-Type", "application/json; charset=utf-8")
	_, err = c.w.Write(b)
	return ignoreDisconnect(err)
}

// ignoreDisconnect discards a write error, which means that the client has disconnected.
func ignoreDisconnect(error) error { return nil }

// respondError writes an error as the response.
func (c *call) respondError(err error) {
	f, p := c.explainError(err)
	b, err := encode(view.Failure{Error: p})
	if err != nil {
		b = []byte("{}")
	}

	c.w.Header().Set("Content-Type", "application/json; charset=utf-8")
	c.w.WriteHeader(f.Status)
	_ = ignoreDisconnect(writeAll(c.w, b))
}

// explainError is Explain for the topic and the group that the request names.
func (c *call) explainError(err error) (*failure.Error, failure.Problem) {
	return c.Explain(err, c.requestedTopic(), c.pathValue("group"))
}

func writeAll(w http.ResponseWriter, b []byte) error {
	_, err := w.Write(b)
	return err
}

// newToken returns n random bytes in hex.
func newToken(n int) string {
	b := make([]byte, n)
	_, _ = rand.Read(b) // crypto/rand.Read never returns an error
	return hex.EncodeToString(b)
}

// findCluster returns the caller's current view of a cluster.
func (c *call) findCluster(id string) (*cluster, error) {
	cluster, err := c.viewOf(c.server.clusters.find(id))
	if err != nil {
		return nil, err
	}
	cluster.Touch()
	return cluster, nil
}

// find returns the caller's view of a cluster, or nil if the cluster does not exist or the caller has no access.
func (c *call) find(id string) *cluster {
	cluster, _ := c.viewOf(c.server.clusters.find(id)) // callers that need the error use findCluster
	return cluster
}

// visibleClusters returns the clusters that are visible to the caller.
func (c *call) visibleClusters() []*cluster {
	var all []*cluster
	for _, listed := range c.server.clusters.list() {
		if visible, err := c.viewOf(listed); err == nil {
			all = append(all, visible)
		}
	}
	return all
}

// viewOf returns the caller's view of listed, which may be nil. Every request must obtain its cluster through viewOf.
func (c *call) viewOf(listed *cluster) (*cluster, error) {
	switch {
	case listed == nil || !listed.VisibleTo(c.identity.name, c.identity.holder): // reported below as not found
	case listed.anonymous != nil:
		return listed.anonymous.at(c.identity.ip)
	case len(listed.Mechanisms) > 0:
		if c.identity.session != nil && c.identity.session.ClusterUser != nil {
			return c.identity.session.ClusterUser.Views.at(c.identity.ip)
		}
	case listed.Source == sampler.SourceAdded: // the console connects to it from its own host
		const message = "You need ALTER on the console's own cluster to use clusters that were added in the console."
		if err := c.requireClusterAlter(message); err != nil {
			return nil, err
		}
		if err := c.server.clusters.requireOwnAlter(c); err != nil {
			return nil, err
		}
		return listed, nil
	case c.identity.session.Tokens() != nil: // an account with the identity provider must not be enough to use shared credentials
		const message = "You need ALTER on the console's own cluster to use clusters whose credentials all users share."
		if err := c.requireClusterAlter(message); err != nil {
			return nil, err
		}
		return listed, nil
	default:
		return listed, nil
	}
	return nil, failure.NotFound("Cluster not found.")
}
