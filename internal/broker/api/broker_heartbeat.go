package api

import (
	"sync"

	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// BrokerHeartbeat (key 63), versions 0–2 (KIP-631).
//
//	v1: offline directories (KIP-858)
//	v2: cordoned directories (KIP-1066)
//
// The logic is in controller/brokers_heartbeat.go. The controller is notified if the connection that carried a broker's
// last heartbeat is closed.
func (a *API) brokerHeartbeat(c *Call, req *wire.BrokerHeartbeatRequest) *wire.BrokerHeartbeatResponse {
	resp, err := a.controller(c).BrokerHeartbeat(c.caller(a), req)
	if err != nil {
		resp = &wire.BrokerHeartbeatResponse{}
		resp.SetDefaults()
		resp.ErrorCode, _ = controllerError(err)
		return resp
	}

	if resp.ErrorCode == wire.None {
		a.heartbeats.record(c.Conn, brokerIncarnation{req.BrokerId, req.BrokerEpoch})
	}
	return resp
}

// brokerIncarnation identifies one incarnation of a broker.
type brokerIncarnation struct {
	broker int32
	epoch  int64
}

// heartbeatConns holds the connection of each broker's last heartbeat.
type heartbeatConns struct {
	mu    sync.Mutex
	conns map[int32]*server.Conn
}

// record records the connection of a heartbeat.
func (h *heartbeatConns) record(conn *server.Conn, source brokerIncarnation) {
	stateOf(conn).heartbeatSource = &source

	h.mu.Lock()
	defer h.mu.Unlock()
	if h.conns == nil {
		h.conns = make(map[int32]*server.Conn)
	}
	h.conns[source.broker] = conn
}

// lost forgets a closed connection. If it carried a broker's last heartbeat, lost returns that broker's process.
func (h *heartbeatConns) lost(conn *server.Conn) (brokerIncarnation, bool) {
	source := stateOf(conn).heartbeatSource
	if source == nil {
		return brokerIncarnation{}, false
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	if h.conns[source.broker] != conn {
		return brokerIncarnation{}, false
	}
	delete(h.conns, source.broker)
	return *source, true
}
