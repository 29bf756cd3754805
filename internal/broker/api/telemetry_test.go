package api

import (
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestPushWithNullMetricsGetsAResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newDataBroker(t).client()
		frame := c.encode(&wire.PushTelemetryRequest{}, 0)
		frame[len(frame)-2] = 0
		c.write(frame)
		c.readResponse(&wire.PushTelemetryResponse{}, wire.APIKeyPushTelemetry, 0)
	})
}
