package api

import (
	"errors"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Initial and maximum backoff between attempts to reach the active controller.
const (
	minForwardBackoff = 10 * time.Millisecond
	maxForwardBackoff = 100 * time.Millisecond
)

// forwardRequest forwards the request to the active controller and relays its response (KIP-590), in which only the throttle
// time may change. headerAt is the start of the response header in out. While there is no active controller, the request waits for
// one, up to request.timeout.ms.
func (a *API) forwardRequest(row *served, c *Call, frame []byte, headerAt int, out *server.Response) error {
	reply, err := a.sendEnvelope(c, frame)
	switch {
	case err == nil:
		out.B = append(out.B[:headerAt], reply...)
		resp, bodyAt := c.countEncoded(reply)
		a.auditForwarded(c, resp)
		if resp != nil && c.quotas.table != nil {
			a.throttleForwarded(c, resp, out, headerAt+bodyAt)
		}
		return nil
	case errors.Is(err, errBecameActive):
		return row.serve(a, c, &c.reader, out)
	case errors.Is(err, wire.UnsupportedVersion):
		// The active controller now runs an earlier release. As with Kafka, the client reconnects and renegotiates
		// versions.
		return fmt.Errorf("the active controller does not support version %d of API key %d: %w", c.Version, row.key, err)
	}

	// Only the handler knows the structure of an error response.
	c.controllerErr = err
	return row.serve(a, c, &c.reader, out)
}

// errBecameActive means that this process has become the active controller.
var errBecameActive = errors.New("the active controller is in this process")

// sendEnvelope sends the request, header and body, in an envelope to the active controller and returns the response, header and body. It
// retries for request.timeout.ms while there is no active controller, and returns errBecameActive if this process becomes it.
func (a *API) sendEnvelope(c *Call, request []byte) ([]byte, error) {
	from := forwarded{principal: c.principal(), broker: a.BrokerID, storedUser: c.Conn.Credential.Load() != nil}
	if c.asBroker {
		from.onBehalfOf = from.principal.Name
		from.principal = auth.Principal{} // an empty principal stands for the envelope's sender
	}
	if c.Header.APIKey == wire.APIKeyAlterUserScramCredentials {
		from.configuredUsers = a.ConfiguredUsers.Names()
	}
	envelope := &wire.EnvelopeRequest{
		RequestData:       request,
		RequestPrincipal:  from.append(nil),
		ClientHostAddress: c.Conn.RemoteAddr().Addr().Unmap().AsSlice(),
	}

	deadline := time.Now().Add(a.forwardTimeout())
	backoff := sched.Backoff{Min: minForwardBackoff, Max: maxForwardBackoff}
	for {
		if a.Controller.IsActive() {
			return nil, errBecameActive
		}

		reply, err := a.Forward(envelope)
		if err == nil {
			if reply.ErrorCode == wire.None {
				return a.awaitResponseOffset(reply.ResponseData), nil
			}
			err = reply.ErrorCode
		}

		// Only NOT_CONTROLLER is retried, because it means that the request was not applied.
		if !isCode(err) {
			return nil, fmt.Errorf("%w: %w", wire.RequestTimedOut, err) // the request may have been applied
		}
		if !errors.Is(err, wire.NotController) {
			return nil, err
		}

		if time.Now().After(deadline) {
			return nil, err
		}
		if !sched.SleepUnless(c.Conn.Stopping(), backoff.Next()) {
			return nil, err
		}
	}
}

// isCode reports whether an error is or wraps an error code, as opposed to a failure of the connection.
func isCode(err error) bool {
	var code wire.ErrorCode
	return errors.As(err, &code)
}

func (a *API) forwardTimeout() time.Duration {
	return time.Duration(a.Config().Static.Int("request.timeout.ms")) * time.Millisecond
}

// callController sends a request that this broker built for the call c to the active controller and decodes the response into resp. If
// this node does not forward the request (see shouldForward), it calls serveLocally instead and does not touch resp.
func (a *API) callController(c *Call, req wire.Request, version int16, resp wire.Message, serveLocally func() error) error {
	if !a.shouldForward(c) {
		return serveLocally()
	}

	version = min(version, a.controllerMaxVersion(req.APIKey(), version))
	header := wire.RequestHeader{APIKey: req.APIKey(), APIVersion: version, ClientID: c.Header.ClientID}
	reply, err := a.sendEnvelope(c, req.Append(header.Append(nil), version))
	switch {
	case errors.Is(err, errBecameActive):
		return serveLocally()
	case err != nil:
		return err
	}

	var reader wire.Reader
	reader.Reset(reply)
	if _, err := wire.DecodeResponseHeader(&reader, req.APIKey(), version); err != nil {
		return err
	}
	resp.Decode(&reader, version)
	return reader.Err()
}
