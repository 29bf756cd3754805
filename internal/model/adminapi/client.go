// Package adminapi defines the operations and JSON documents of brolga's private Admin API, and the client that the tools
// and the console use. The API exposes broker state that no Kafka API describes. Because it is part of the Kafka protocol,
// it shares the listeners' authentication, authorization and auditing.
package adminapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// MaxArgumentBytes limits the JSON arguments of an operation.
const MaxArgumentBytes = 64 << 10

// ClientOptions returns the options that a Kafka client needs to run operations.
func ClientOptions() []kgo.Opt {
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(wire.APIKeyAdmin, 0)
	return []kgo.Opt{kgo.MaxVersions(versions), kgo.SoftwareNameAndVersion(wire.AdminSoftwareName, "1")}
}

// IsUnsupported reports whether a request failed because the broker is Apache Kafka or an earlier release.
func IsUnsupported(err error) bool { return errors.Is(err, wire.UnsupportedVersion) }

// Call runs an operation on a broker, such as client.Broker(id), whose client has the ClientOptions. arguments may be
// nil. A rejection is returned as a *wire.Error. If ctx has a deadline, the client waits for the response until then.
func Call[T any](ctx context.Context, broker kmsg.Requestor, operation string, arguments any) (*T, error) {
	req, err := newRequest(operation, arguments)
	if err != nil {
		return nil, err
	}

	var timeout time.Duration
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(max(0, time.Until(deadline)), time.Hour)
	}
	return send[T](ctx, broker, req, timeout)
}

func newRequest(operation string, arguments any) (*wire.AdminRequest, error) {
	text, err := json.Marshal(arguments)
	if err != nil {
		return nil, fmt.Errorf("invalid arguments for %s: %w", operation, err)
	}
	return &wire.AdminRequest{Operation: operation, Arguments: text}, nil
}

// send sends a private request and decodes the document in its response. timeout is added to the client's read timeout.
func send[T any](ctx context.Context, to kmsg.Requestor, body wire.Request, timeout time.Duration) (*T, error) {
	req := &request{header: header{key: body.APIKey()}, body: body, timeout: timeout}
	raw, err := to.Request(ctx, req)
	if err != nil {
		if strings.Contains(err.Error(), "broker is too old") { // the library does not export this error
			return nil, wire.Errorf(wire.UnsupportedVersion, "The broker does not support this request. It runs Apache Kafka or an earlier release.")
		}
		return nil, err
	}

	resp := raw.(*response).body
	if err := resp.Err(); err != nil {
		return nil, err
	}

	result := new(T)
	if err := json.Unmarshal(resp.Body, result); err != nil {
		return nil, fmt.Errorf("invalid response from the broker: %w", err)
	}
	return result, nil
}

// header implements the methods that kmsg.Request and kmsg.Response have in common.
type header struct{ key int16 }

func (h header) Key() int16      { return h.key }
func (header) MaxVersion() int16 { return 0 }
func (header) SetVersion(int16)  {}
func (header) GetVersion() int16 { return 0 }
func (header) IsFlexible() bool  { return true }

// request adapts a private request to kmsg.Request.
type request struct {
	header
	body    wire.Request
	timeout time.Duration
}

func (r *request) AppendTo(dst []byte) []byte  { return r.body.Append(dst, 0) }
func (r *request) ReadFrom(b []byte) error     { return decode(r.body, b) }
func (r *request) ResponseKind() kmsg.Response { return &response{header: r.header, request: r} }

// Timeout implements kmsg.TimeoutRequest.
func (r *request) Timeout() int32 { return int32(r.timeout / time.Millisecond) }

// SetTimeout implements kmsg.SetTimeoutRequest.
func (r *request) SetTimeout(ms int32) { r.timeout = time.Duration(ms) * time.Millisecond }

// response adapts wire.DocumentResponse to kmsg.Response.
type response struct {
	header
	request *request
	body    wire.DocumentResponse
}

func (r *response) AppendTo(dst []byte) []byte { return r.body.Append(dst, 0) }
func (r *response) ReadFrom(b []byte) error    { return decode(&r.body, b) }
func (r *response) RequestKind() kmsg.Request  { return r.request }

func decode(m wire.Message, b []byte) error {
	r := wire.NewReader(b)
	m.Decode(r, 0)
	return r.Err()
}
