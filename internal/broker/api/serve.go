package api

import (
	"errors"
	"fmt"
	"time"

	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/wire"
)

var errListener = errors.New("API not enabled on this listener")

// Connected implements server.Handler.
func (a *API) Connected(c *server.Conn) {
	c.State = &connState{number: a.connections.Add(1)}
}

// Disconnected implements server.Handler.
func (a *API) Disconnected(conn *server.Conn) {
	a.recordClose(conn)
	if a.Shares != nil { // nil on a controller
		a.Shares.Disconnected(conn)
	}
	if state, ok := conn.State.(*connState); ok && a.Telemetry != nil {
		a.Telemetry.Disconnected(&state.telemetry)
	}
	// The controller is notified only if the broker has closed the connection, not if this node has.
	if source, ok := a.heartbeats.lost(conn); ok && conn.PeerClosed() {
		a.Controller.BrokerConnectionLost(source.broker, source.epoch)
	}
}

// Serve implements server.Handler: it decodes the header and calls the API's handler.
func (a *API) Serve(conn *server.Conn, frame []byte, out *server.Response) error {
	if !conn.HasValidSession() { // the client must authenticate first
		done, err := a.Logins.Admit(conn, frame, out)
		if done {
			return err
		}
		if err != nil {
			if header, headerErr := wire.DecodeRequestHeader(wire.NewReader(frame)); headerErr == nil {
				stateOf(conn).clientID = new(stringOrEmpty(header.ClientID)) // for recordClose
			}
			return err
		}
	}

	c := a.newCall(conn, frame)
	defer a.endCall(c)
	return a.serveCall(c, frame, out)
}

// serveCall serves a request whose client may send it: the client has authenticated, or the request is part of doing so.
func (a *API) serveCall(c *Call, frame []byte, out *server.Response) error {
	conn := c.Conn
	if err := c.Header.Decode(&c.reader); err != nil {
		return err
	}
	if err := setClientID(conn, c.Header.ClientID); err != nil {
		return err
	}
	c.Version = c.Header.APIVersion

	row, err := a.rowFor(c)
	if err != nil {
		return err
	}
	if row == nil {
		return a.unsupportedApiVersions(c, out)
	}

	c.Image = a.Image()
	headerAt := len(out.B)
	out.B = wire.AppendResponseHeader(out.B, c.Header.APIKey, c.Version, c.Header.CorrelationID)

	begin := time.Now()
	c.row, c.waited = row, 0
	out.Measure(row.measured(a.Metrics), begin)
	c.quotas.table = a.Quotas.Table() // nil if the cluster has no quotas
	c.quotas.work.begin = begin
	if c.quotas.table != nil {
		a.beginWork(c, len(frame))
	}

	// A request that deletes the connection's own credential must get its response, so the connection is closed only afterwards.
	if (row.key == wire.APIKeyAlterUserScramCredentials || row.key == wire.APIKeyEnvelope) && conn.Credential.Load() != nil {
		credential := conn.Credential.Swap(nil)
		defer func() { out.CloseAfter = !a.Logins.track(conn, credential) || out.CloseAfter }()
	}

	if a.Faults != nil {
		err = a.executeWithFaults(c, frame, headerAt, out)
	} else {
		err = a.execute(c, frame, headerAt, out)
	}

	if row.key == wire.APIKeySaslHandshake || row.key == wire.APIKeySaslAuthenticate {
		c.countEncoded(out.B[headerAt:]) // Logins encodes these, and also runs without an API
	}
	a.recordMetrics(c, time.Since(begin))
	if c.quotas.table != nil {
		a.endQuotas(c)
	}
	return err
}

// execute handles a request or forwards it to the controller. headerAt is the start of the response header in out.
func (a *API) execute(c *Call, frame []byte, headerAt int, out *server.Response) error {
	if !a.mustForward(c.row, c) {
		return c.row.serve(a, c, &c.reader, out)
	}
	begin := time.Now()
	err := a.forwardRequest(c.row, c, frame, headerAt, out)
	c.waited = time.Since(begin)
	return err
}

// newCall returns a pooled call for a frame. endCall must return it.
func (a *API) newCall(conn *server.Conn, frame []byte) *Call {
	c, _ := a.calls.Get().(*Call)
	if c == nil {
		c = &Call{}
	}

	c.Conn = conn
	c.memory = conn.Memory()
	c.NowMs = conn.NowMs()
	c.forwarded = nil
	c.controllerErr = nil
	c.logged = 0
	// Decoding the header reuses this client ID if it has not changed.
	c.Header.ClientID = stateOf(conn).clientID
	c.reader.Reset(frame)
	return c
}

func (a *API) endCall(c *Call) {
	c.memory = nil
	c.staged, c.pending = false, nil
	a.endWork(&c.quotas.work)
	c.quotas = callQuotas{}
	c.resetRows()
	a.calls.Put(c)
}

// rowFor returns the row that serves a request. It is nil for an unsupported version of
// ApiVersions, which still gets a response.
func (a *API) rowFor(c *Call) (*served, error) {
	header := &c.Header
	row := a.rows[header.APIKey]
	if row == nil {
		return nil, fmt.Errorf("%w: key %d version %d", server.ErrUnsupportedRequest, header.APIKey, header.APIVersion)
	}

	api, _ := wire.LookupAPI(header.APIKey)
	kind := a.listenerKind(c.Conn.Listener())
	if !api.Listeners.Has(kind) {
		return nil, fmt.Errorf("%w: %s", errListener, api.Name)
	}

	if header.APIKey == wire.APIKeyFetch && kind == wire.ControllerListener {
		row = a.metadataFetchRow
	}
	if header.APIVersion >= row.min && header.APIVersion <= row.max {
		return row, nil
	}
	if header.APIKey == wire.APIKeyApiVersions {
		return nil, nil
	}
	return nil, row.versionError(api.Name, header.APIVersion)
}

// versionError returns the error for a version that the row does not serve.
func (s *served) versionError(apiName string, version int16) error {
	kind := server.ErrUnsupportedRequest
	if version >= 0 && version < s.min {
		kind = server.ErrOutdatedRequest
	}
	return fmt.Errorf("%w: %s version %d", kind, apiName, version)
}
