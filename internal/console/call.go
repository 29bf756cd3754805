package console

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"

	"github.com/brolga-io/brolga/internal/console/failure"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/console/wording"
)

// call is an API request, or one update of a subscription, for which w and r are nil.
type call struct {
	context.Context
	s         *Server
	w         http.ResponseWriter
	r         *http.Request
	identity  identity
	pathValue func(name string) string
	dryRun    bool
	route     *route
	body      []byte
	memory    *lease
}

// readBody decodes a JSON body. Unknown fields are errors, because they would otherwise be
// ignored silently.
func (c *call) readBody(into any) error {
	d := json.NewDecoder(bytes.NewReader(c.body))
	d.DisallowUnknownFields()
	if err := d.Decode(into); err != nil {
		return badBody(err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return failure.Invalid("", "The body goes on after its end.")
	}
	return nil
}

func tooLarge(message string) error {
	return &failure.Error{Status: http.StatusRequestEntityTooLarge, Code: failure.CodeInvalid, Message: message}
}

func badBody(err error) error {
	var exceeded *http.MaxBytesError
	var typed *json.UnmarshalTypeError
	switch {
	case errors.As(err, &exceeded):
		return tooLarge(fmt.Sprintf("The request is larger than %d bytes.", exceeded.Limit))
	case errors.Is(err, io.EOF):
		return failure.Invalid("", "The body is missing.")
	case errors.As(err, &typed):
		return failure.Invalid(typed.Field, "This is no "+typed.Type.Name()+".")
	}
	return failure.Invalid("", "The body is not as expected: "+wording.Clip(err.Error(), 200))
}

// broker parses the broker id in the path.
func (c *call) brokerID() (int32, error) {
	id, err := strconv.ParseInt(c.pathValue("broker"), 10, 32)
	if err != nil {
		return 0, failure.NotFound("There is no such broker.")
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
	// A slow client keeps the response in memory. The result of a change must be reported anyway.
	if err := c.memory.add(int64(cap(b))); err != nil && !c.route.Changes {
		return err
	}
	c.w.Header().Set("Content-Type", "application/json; charset=utf-8")
	_, err = c.w.Write(b)
	return ignoreDisconnect(err)
}

// ignoreDisconnect ignores the error of a client that has disconnected.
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

// explainError describes an error for the user. If it is unexpected, the cause is only logged.
func (c *call) explainError(err error) (*failure.Error, view.Problem) {
	f, ok := failure.Explain(err)
	f = c.nameMissingACL(f)
	p := f.Problem()
	if !ok {
		p.ID = newToken(6)
		c.s.log.Error("A request of the console failed", "id", p.ID, "route", c.route.ID, "err", err)
	}
	return f, p
}

func writeAll(w http.ResponseWriter, b []byte) error {
	_, err := w.Write(b)
	return err
}

// newToken returns n random bytes in hex.
func newToken(n int) string {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails: crypto/rand ends the process first
	return hex.EncodeToString(b)
}

// findCluster returns the cluster in the path.
func (c *call) findCluster() (*cluster, error) {
	k, err := c.viewOf(c.s.clusters.find(c.pathValue("cluster")))
	if err != nil {
		return nil, err
	}
	k.Touch()
	return k, nil
}

// find returns a cluster as the sender of the request sees it, or nil.
func (c *call) find(id string) *cluster {
	k, _ := c.viewOf(c.s.clusters.find(id)) // findCluster reports the error
	return k
}

// seen returns the clusters that the sender of the request sees.
func (c *call) seen() []*cluster {
	var all []*cluster
	for _, listed := range c.s.clusters.list() {
		if k, err := c.viewOf(listed); err == nil {
			all = append(all, k)
		}
	}
	return all
}

// viewOf returns a cluster of the list, which may be nil, as the sender of the request sees it.
// It is the only way from a request to a cluster.
func (c *call) viewOf(k *cluster) (*cluster, error) {
	switch {
	case k == nil || k.Owner != "" && k.Owner != c.identity.name:
	case k.anonymous != nil:
		return k.anonymous.at(c.identity.ip)
	case len(k.Mechanisms) > 0:
		if c.identity.session != nil && c.identity.session.person != nil {
			return c.identity.session.person.views.at(c.identity.ip)
		}
	case k.Source == view.SourceAdded: // its connections come from this machine
		if err := c.checkMayAlter("Clusters that were added in the console require the ALTER permission on its own cluster."); err != nil {
			return nil, err
		}
		return k, nil
	default:
		return k, nil
	}
	return nil, failure.NotFound("There is no such cluster.")
}
