package api

import (
	"time"

	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/quota"
)

// produceQuotas is the state of a produceRun for client quotas. Its table is nil if the cluster has no quotas, and the
// functions in this file are then not called.
type produceQuotas struct {
	table *quota.Table
	// time is the request_percentage of the last request, and charged is the part of the run's time that has been charged.
	time    quota.Limit
	charged time.Duration
}

// heldProduce is a request that was charged in advance and must wait before it is staged; see quota.Limit.Join.
type heldProduce struct {
	wait   time.Duration
	lifted <-chan struct{}
}

// limit returns the quota of one kind for the current request.
func (r *produceRun) limit(kind quota.Kind) quota.Limit {
	c := Call{Conn: r.conn, Image: r.image, quotas: callQuotas{table: r.quotas.table}}
	c.Header.ClientID = stateOf(r.conn).clientID
	return r.api.limit(&c, kind)
}

// holdFirstIfOverQuota applies the quota to the connection's first Produce request, of size bytes. If that request must wait, it is
// charged in advance, its delay is left for Prepare, and the result is true. For later requests, it does nothing.
func (r *produceRun) holdFirstIfOverQuota(size int) bool {
	state := stateOf(r.conn)
	if state.hasProduced {
		return false
	}
	state.hasProduced = true

	// The quota depends on the client ID, which faultRun has not recorded yet. Stage reports any error.
	_ = r.recordClient()
	limit := r.limit(quota.Produce)
	wait := limit.Join(size)
	if wait > 0 {
		state.held = &heldProduce{wait: wait, lifted: r.quotas.table.Replaced()}
	}
	return wait > 0
}

// awaitHeld delays the connection's next request if it is held.
func awaitHeld(c *server.Conn) {
	if st := stateOf(c); st.held != nil {
		c.Delay(st.held.wait, st.held.lifted)
		st.held, st.prepaid = nil, true
	}
}

// throttle charges the current request, of size bytes, and mutes the connection if it exceeds a quota. It returns the throttle
// time in milliseconds. As in Kafka, a request with acks=0 is exempt from request_percentage.
func (r *produceRun) throttle(size int) int32 {
	if state := stateOf(r.conn); state.prepaid { // holdFirstIfOverQuota has charged its bytes
		size, state.prepaid = 0, false
	}

	byteLimit := r.limit(quota.Produce)
	wait := byteLimit.Charge(size)
	r.quotas.time = quota.Limit{}
	if r.req.acks != acksNone {
		r.quotas.time = r.limit(quota.Request)
	}
	wait = max(wait, r.chargeTime(true))

	if wait > 0 {
		r.conn.Mute(wait, r.quotas.table.Replaced())
	}
	return int32(wait.Milliseconds())
}

// chargeTime charges the run's time since the last charge. The time of the commit counts against the next request, because
// the responses have been encoded by then.
func (r *produceRun) chargeTime(throttle bool) time.Duration {
	quotas := &r.quotas
	if !quotas.time.Applies() {
		return 0
	}
	more := time.Since(r.begin) - quotas.charged
	quotas.charged += more
	return quotas.time.ChargeTime(more, throttle)
}
