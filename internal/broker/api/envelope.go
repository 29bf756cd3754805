package api

import (
	"net/netip"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Envelope (key 58), version 0 (KIP-590): a client's request that a broker forwards to the active controller, with the
// principal and the address of the client. The inner request is served by the same table. The sender needs
// CLUSTER_ACTION on the cluster.
func (a *API) envelope(c *Call, req *wire.EnvelopeRequest) *wire.EnvelopeResponse {
	respData, code := a.openEnvelope(c, req)
	return &wire.EnvelopeResponse{ErrorCode: code, ResponseData: respData}
}

// openEnvelope serves the inner request and returns its response with the header.
func (a *API) openEnvelope(c *Call, req *wire.EnvelopeRequest) ([]byte, wire.ErrorCode) {
	if !a.Controller.IsActive() {
		return nil, wire.NotController
	}

	from, err := parseForwarded(req.RequestPrincipal)
	if err != nil {
		return nil, wire.PrincipalDeserializationFailure
	}
	addr, ok := netip.AddrFromSlice(req.ClientHostAddress)
	if !ok && len(req.ClientHostAddress) > 0 {
		return nil, wire.InvalidRequest
	}
	from.host = addr.Unmap()
	if from.principal == (auth.Principal{}) { // the broker acts on its own behalf; see Call.asBroker
		from.principal, from.host = c.Conn.Principal(), c.Conn.RemoteAddr().Addr().Unmap()
	}

	inner := &Call{Conn: c.Conn, Image: c.Image, NowMs: c.NowMs, forwarded: &from, quotas: callQuotas{table: c.quotas.table}}
	// The inner request is charged to its client, not to the broker that has sent the envelope.
	inner.memory = a.Accounts.Open(inner.memoryOwner(), nil)
	defer inner.memory.Close()

	inner.reader.Reset(req.RequestData)
	if err := inner.Header.Decode(&inner.reader); err != nil {
		return nil, wire.InvalidRequest
	}
	inner.Version = inner.Header.APIVersion

	// Admin is served locally as an API, but runAdminOperation decides for each operation whether it may be forwarded.
	row := a.rows[inner.Header.APIKey]
	switch {
	case row == nil || (row.servedBy == servedLocally && row.key != wire.APIKeyAdmin):
		return nil, wire.InvalidRequest
	case inner.Version < row.min || inner.Version > row.max:
		return nil, wire.UnsupportedVersion
	}

	var out server.Response
	out.B = wire.AppendResponseHeader(nil, inner.Header.APIKey, inner.Version, inner.Header.CorrelationID)
	begin := time.Now()
	inner.row, inner.waited = row, 0
	row.measured(a.Metrics)
	err = row.serve(a, inner, &inner.reader, &out)
	if inner.postponed {
		return nil, wire.NotController // the only error that a broker retries
	}

	took := time.Since(begin)
	a.recordMetrics(inner, took)
	row.metrics.Send.Observe(0) // sending counts toward the envelope
	row.metrics.Total.Observe(took)
	if err != nil {
		return nil, wire.InvalidRequest
	}

	if from.broker == controller.NoBroker { // a sender that does not identify itself, such as Kafka, expects no offset
		return out.B, wire.None
	}
	return appendOffset(out.B, a.Image().EndOffset()), wire.None
}
