package fault

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// registryAPI selects the HTTP requests to the schema registry. registryKey is the key of no Kafka API.
const registryAPI, registryKey = "SchemaRegistry", -1

// parseStatus returns the HTTP status of a rule for the registry, or wire.None for "".
func parseStatus(text string) (wire.ErrorCode, error) {
	status, _ := strconv.Atoi(text) // 0 if it is not a number
	if text != "" && (status < 400 || status > 599) {
		return wire.None, fmt.Errorf("invalid error %q: %s needs an HTTP status from 400 to 599, such as 503", text, registryAPI)
	}
	return wire.ErrorCode(status), nil
}

// ServeRegistry applies the rules to a request for a schema registry, which next serves.
func (in *Injector) ServeRegistry(w http.ResponseWriter, req *http.Request, next http.Handler) {
	// The request is one part without a topic or group. Without any part, it could not match a rule that has an error.
	handle := in.Match(registryKey, "", []Target{{}})
	if handle == nil {
		next.ServeHTTP(w, req)
		return
	}

	// As with Kafka requests, a delayed request takes effect even if its client has given up.
	req = req.WithContext(context.WithoutCancel(req.Context()))
	// The delay may exceed the server's timeouts. These calls fail only if the connection is closed.
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{})
	_ = http.NewResponseController(w).SetWriteDeadline(time.Time{})
	select {
	case <-time.After(handle.rule.Delay):
	case <-handle.removed:
	}

	switch {
	case handle.code != wire.None:
		w.Header().Set("Content-Type", "application/vnd.schemaregistry.v1+json")
		w.WriteHeader(int(handle.code))
		fmt.Fprintf(w, `{"error_code":%d,"message":"The test injected this fault."}`, int(handle.code))
	case handle.rule.DropResponse:
		next.ServeHTTP(droppedResponse{w}, req)
		if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
			conn.Close()
		}
	default:
		next.ServeHTTP(w, req)
	}
}

// droppedResponse sends nothing to the client.
type droppedResponse struct{ http.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (droppedResponse) WriteHeader(int) {}

// Write implements http.ResponseWriter.
func (droppedResponse) Write(p []byte) (int, error) { return len(p), nil }
