package api

// GetTelemetrySubscriptions (key 71) and PushTelemetry (key 72), version 0 (KIP-714). The logic is in package telemetry.
// As in Kafka, they need no permission. They are served even while they are not advertised, because a connection may be older than
// the deletion of the last subscription.

import (
	"github.com/brolga-io/brolga/internal/broker/api/telemetry"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func (a *API) getTelemetrySubscriptions(c *Call, req *wire.GetTelemetrySubscriptionsRequest) *wire.GetTelemetrySubscriptionsResponse {
	if a.Telemetry == nil {
		return &wire.GetTelemetrySubscriptionsResponse{ErrorCode: wire.UnsupportedVersion}
	}
	return a.Telemetry.GetSubscriptions(&stateOf(c.Conn).telemetry, c.telemetryClient(), req)
}

func isTelemetryAPI(key int16) bool {
	return key == wire.APIKeyGetTelemetrySubscriptions || key == wire.APIKeyPushTelemetry
}

// allowNullMetrics reads a null payload of PushTelemetry as an empty one. The protocol does not allow it, but librdkafka up to
// 2.10.0 sends it if none of its metrics match the subscription (librdkafka issue 5106).
func allowNullMetrics(next handler) handler {
	const lengthAt = 22 // after the instance ID, the subscription ID, the terminating flag and the codec
	const null, empty = 0, 1
	return func(a *API, c *Call, r *wire.Reader, out *server.Response) error {
		body := r.Rest()
		if len(body) > lengthAt && body[lengthAt] == null {
			body[lengthAt] = empty
		}
		r.Reset(body)
		return next(a, c, r, out)
	}
}

func (a *API) pushTelemetry(c *Call, req *wire.PushTelemetryRequest) *wire.PushTelemetryResponse {
	if a.Telemetry == nil {
		return &wire.PushTelemetryResponse{ErrorCode: wire.UnsupportedVersion}
	}
	return &wire.PushTelemetryResponse{ErrorCode: a.Telemetry.Push(&stateOf(c.Conn).telemetry, c.telemetryClient(), req)}
}

func (c *Call) telemetryClient() *telemetry.Client {
	st := stateOf(c.Conn)
	return &telemetry.Client{
		Principal: c.principal(), Address: c.Conn.RemoteAddr(), ID: c.ClientID(),
		SoftwareName: st.softwareName, SoftwareVersion: st.softwareVersion,
	}
}

func (a *API) telemetryClients(_ *Call, q adminapi.TelemetryQuery) (adminapi.TelemetryClients, error) {
	if a.Telemetry == nil {
		return adminapi.TelemetryClients{}, wire.UnsupportedVersion
	}
	return a.Telemetry.Clients(q), nil
}

func (a *API) telemetrySeries(_ *Call, of adminapi.TelemetryInstance) (adminapi.TelemetrySeries, error) {
	if a.Telemetry == nil {
		return adminapi.TelemetrySeries{}, wire.UnsupportedVersion
	}
	return a.Telemetry.Series(of), nil
}
