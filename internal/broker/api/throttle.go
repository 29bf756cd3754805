package api

import (
	"reflect"
	"time"

	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/quota"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// A throttled request gets its response immediately, with the longest throttle time of the quotas that it exceeds. The
// connection is then muted for that time (KIP-219). Produce has its own path, in produce_throttle.go.

// callQuotas is the state of a Call for client quotas. Its table is nil if the cluster has no quotas.
type callQuotas struct {
	table *quota.Table
	work  workMeter
	// charged is the part of the work that has been charged.
	charged time.Duration
	// throttle is the throttle time so far. It is final once reported is set.
	throttle time.Duration
	reported bool
	// mutations is the account of a request that creates or deletes partitions, or nil.
	mutations *quota.Mutations
}

// limit returns the client's quota of one kind. Inter-node requests have none, and neither have forwarded requests, which the
// forwarding broker charges.
func (a *API) limit(c *Call, kind quota.Kind) quota.Limit {
	if c.quotas.table == nil || c.forwarded != nil {
		return quota.Limit{}
	}
	l := c.quotas.table.Limit(kind, c.principal().Name, c.ClientID())
	if l.Applies() && (!c.Conn.HasValidSession() || a.isExemptFromQuotas(c)) {
		return quota.Limit{}
	}
	return l
}

// isExemptFromQuotas reports whether a request is inter-node traffic. The client's claim to be a node counts only on the listeners
// that nodes use, and only if it has CLUSTER_ACTION.
func (a *API) isExemptFromQuotas(c *Call) bool {
	return a.fromNode(c) && a.isNodeListener(c.Conn.Listener())
}

// throttleTimeMs charges the time spent on the request and returns the throttle time for its response. A handler calls it
// once, just before it encodes the response.
func (a *API) throttleTimeMs(c *Call) int32 {
	quotas := &c.quotas
	if quotas.table == nil {
		return 0
	}

	quotas.throttle = max(quotas.throttle, a.chargeTime(c, true))
	quotas.reported = true
	if _, mutates := strictMutationVersion(c.Header.APIKey); mutates {
		quotas.throttle = max(quotas.throttle, quotas.mutations.Throttle())
	}
	return int32(quotas.throttle.Milliseconds())
}

// endQuotas charges the rest of the request's time and mutes the connection if the request was throttled.
func (a *API) endQuotas(c *Call) {
	quotas := &c.quotas
	if key := c.Header.APIKey; key == wire.APIKeySaslHandshake || key == wire.APIKeySaslAuthenticate { // authentication is not throttled
		return
	}

	quotas.throttle = max(quotas.throttle, a.chargeTime(c, !quotas.reported))
	if quotas.throttle > 0 {
		c.Conn.Mute(quotas.throttle, quotas.table.Replaced())
	}
}

// chargeTime charges the handler's time since the last charge to request_percentage (KIP-124).
func (a *API) chargeTime(c *Call, throttle bool) time.Duration {
	l := a.limit(c, quota.Request)
	if !l.Applies() {
		return 0
	}
	more := max(c.quotas.work.read(c.waited)-c.quotas.charged, 0)
	c.quotas.charged += more
	return l.ChargeTime(more, throttle)
}

// measuresWaits reports whether the handler of an API either never waits or records its waits in Call.waited.
func measuresWaits(key int16) bool {
	switch key {
	case wire.APIKeyFetch, wire.APIKeyListOffsets, wire.APIKeyMetadata, wire.APIKeyApiVersions, wire.APIKeyOffsetForLeaderEpoch,
		wire.APIKeyDescribeAcls, wire.APIKeyDescribeConfigs, wire.APIKeyDescribeLogDirs, wire.APIKeyDescribeClientQuotas,
		wire.APIKeyDescribeUserScramCredentials, wire.APIKeyDescribeCluster, wire.APIKeyDescribeProducers,
		wire.APIKeyListConfigResources, wire.APIKeyDescribeTopicPartitions, wire.APIKeyListGroups, wire.APIKeyListTransactions:
		return true
	}
	return false
}

// strictMutationVersion returns the first version of an API that supports THROTTLING_QUOTA_EXCEEDED (KIP-599). ok is false if
// the API is not subject to controller_mutation_rate.
func strictMutationVersion(key int16) (version int16, ok bool) {
	switch key {
	case wire.APIKeyCreateTopics:
		return 6, true
	case wire.APIKeyDeleteTopics:
		return 5, true
	case wire.APIKeyCreatePartitions:
		return 3, true
	}
	return 0, false
}

// mutations returns the account that the controller charges for the call, or nil. Topics that are created automatically are
// charged to the client that caused it, strictly; as in Kafka, the client just sees that the topic does not exist yet.
func (c *Call) mutations() *quota.Mutations {
	quotas := &c.quotas
	if quotas.table != nil && quotas.mutations == nil {
		user := c.principal().Name
		if c.forwarded != nil && c.forwarded.onBehalfOf != "" {
			user = c.forwarded.onBehalfOf
		}
		// For an API that creates topics only as a side effect, since is 0, which makes the account strict.
		since, _ := strictMutationVersion(c.Header.APIKey)
		quotas.mutations = quotas.table.Mutations(user, c.ClientID(), c.Version >= since)
	}
	return quotas.mutations
}

// throttleField returns the throttle time field of a response, which is not valid if the response has none.
func throttleField(resp wire.Message) reflect.Value {
	return reflect.ValueOf(resp).Elem().FieldByName("ThrottleTimeMs")
}

// setThrottleTime sets the throttle time of a response, unless the handler has set a longer one.
func (a *API) setThrottleTime(c *Call, resp wire.Message) {
	if ms := int64(a.throttleTimeMs(c)); ms > 0 {
		if field := throttleField(resp); field.IsValid() {
			field.SetInt(max(ms, field.Int()))
		}
	}
}

// throttleForwarded applies the throttle time in the active controller's response, whose body is at bodyAt in out. It
// replaces that time if this broker's request quota requires a longer one.
func (a *API) throttleForwarded(c *Call, resp wire.Message, out *server.Response, bodyAt int) {
	field := throttleField(resp)
	if !field.IsValid() {
		return
	}
	c.quotas.throttle = time.Duration(field.Int()) * time.Millisecond
	if ms := int64(a.throttleTimeMs(c)); ms > field.Int() {
		field.SetInt(ms)
		out.B = resp.Append(out.B[:bodyAt], c.Version)
	}
}

// fetchQuota applies consumer_byte_rate to one Fetch or ShareFetch.
//
// As in Kafka, a Fetch response that would exceed the quota is replaced with an empty one and is not charged. The next
// fetch on that connection may then exceed the quota, because it has waited for its bytes. Kafka repeats the same check, which
// starves a consumer whose next batch is larger than the whole burst.
type fetchQuota struct {
	limit    quota.Limit
	call     *Call
	waited   time.Duration // how long the connection has been muted since its last admitted fetch
	charged  int
	withheld bool // admit has rejected the records
}

// beginFetchQuota returns nil if the client has no quota.
func (a *API) beginFetchQuota(c *Call) *fetchQuota {
	limit := a.limit(c, quota.Fetch)
	if !limit.Applies() {
		return nil
	}

	state := stateOf(c.Conn)
	limited := &fetchQuota{limit: limit, call: c, waited: state.fetchThrottled}
	state.fetchThrottled = 0
	return limited
}

// admit charges the records of a Fetch response, and reports whether they may be sent.
func (q *fetchQuota) admit(bytes int) bool {
	var wait time.Duration
	if q.waited > 0 {
		wait = q.limit.TryChargeAfterWait(bytes, q.waited)
	} else {
		wait = q.limit.TryCharge(bytes)
	}

	if wait > 0 {
		q.throttle(wait)
		q.withheld = true
		return false
	}
	q.charged = bytes
	return true
}

// throttle sets the throttle time of the response, and remembers for the next fetch how long the connection will have waited.
func (q *fetchQuota) throttle(wait time.Duration) {
	q.call.quotas.throttle = wait
	stateOf(q.call.Conn).fetchThrottled = q.waited + wait
}

// end charges the rest of the encoded response. One whose records were withheld is free, or many waiting consumers could use up their
// quota with requests alone.
func (q *fetchQuota) end(out *server.Response) {
	if !q.withheld {
		q.limit.Record(out.Len() - q.charged)
	}
}

// restrictShareFetch limits a ShareFetch to the quota. Acquired records cannot be withheld, because they would be locked
// without being delivered. A request over the quota therefore acquires none, but its acknowledgements are applied.
func (q *fetchQuota) restrictShareFetch(req *wire.ShareFetchRequest) {
	allowed, exceeded := q.limit.Allowance()
	req.MaxBytes = min(req.MaxBytes, allowed)
	req.MinBytes = min(req.MinBytes, allowed)
	if exceeded && !q.admit(0) {
		req.MaxRecords, req.MaxWaitMs = 0, 0
	}
}

// chargeShareFetch charges the records of a ShareFetch response.
func (q *fetchQuota) chargeShareFetch(got *share.Fetch) {
	for i := range got.Parts {
		q.charged += got.Parts[i].Records.Len()
	}

	if q.withheld { // it keeps the throttle time that admit has set
		q.limit.Record(q.charged)
		return
	}
	q.waited = 0
	q.throttle(q.limit.Charge(q.charged))
}
