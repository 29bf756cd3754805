package api

// The functions in this file are called only on a test broker, where Options.Faults is set.

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/api/fault"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// connFault is the fault of a connection's current request.
type connFault struct {
	rule *fault.Handle // nil if the request is not affected
	// restaging is true between the two attempts to stage a Produce request, which must be matched only once.
	restaging bool
}

// mayInject reports whether a request must be matched against the rules.
func (a *API) mayInject(conn *server.Conn, key int16) bool {
	return a.Faults.Watches(key) && !conn.Attached() && a.listenerKind(conn.Listener()) == wire.BrokerListener
}

// matchFault returns the rule for a request other than Produce, or nil, after waiting for its delay.
func (a *API) matchFault(c *Call, targets []fault.Target) *fault.Handle {
	rule := a.Faults.Match(c.Header.APIKey, c.ClientID(), targets)
	if rule != nil {
		stateOf(c.Conn).fault.rule = rule
		c.Conn.Delay(rule.Delay())
	}
	return rule
}

// executeWithFaults is execute on a test broker.
func (a *API) executeWithFaults(c *Call, frame []byte, headerAt int, out *server.Response) error {
	err := a.executeOrReject(c, frame, headerAt, out)

	state := stateOf(c.Conn)
	rule := state.fault.rule
	state.fault = connFault{}
	// The request has been handled, but the client loses its connection instead of getting the response.
	if err == nil && rule != nil && rule.DropsResponse() {
		return server.ErrClose
	}
	return err
}

// executeOrReject executes the parts of a request that no rule fails, and adds the errors of the others to the response. It
// works on encoded messages, so that it also covers forwarded requests and cached responses.
func (a *API) executeOrReject(c *Call, frame []byte, headerAt int, out *server.Response) error {
	key := c.Header.APIKey
	if key == wire.APIKeyFetch || !a.mayInject(c.Conn, key) { // only the handler knows the partitions of a fetch session
		return a.execute(c, frame, headerAt, out)
	}

	req, body := wire.NewRequest(key), c.reader
	body.LimitElements(maxElements)
	req.Decode(&body, c.Version)
	if body.Err() != nil {
		return a.execute(c, frame, headerAt, out) // execute reports the error
	}

	targets := fault.Targets(req, c.Version, c.Image)
	rule := a.matchFault(c, targets)
	rejection := fault.Rejection{Version: c.Version, Image: c.Image}
	c.Image, c.NowMs = a.Image(), c.Conn.NowMs() // there may have been a delay
	if rule == nil || rule.Code() == wire.None {
		return a.execute(c, frame, headerAt, out)
	}

	rejection.Code, rejection.Fails = rule.Code(), rule.Fails
	// The client gets a code that its version knows, unless the downgrade would turn the error into a success.
	if known := downgradesOf(key).forVersion(c.Version, rule.Code()); known != wire.None {
		rejection.Code = known
	}

	resp, start := wire.NewResponse(key), len(out.B)
	resp.SetDefaults()
	// A Metadata response lists the brokers even if all of its topics fail.
	if key == wire.APIKeyMetadata || slices.ContainsFunc(targets, func(t fault.Target) bool { return !rule.Fails(t) }) {
		// The request is decoded a second time, because Move removes the failing parts from it. Their errors are added below, from req.
		rest := wire.NewRequest(key)
		rest.Decode(&c.reader, c.Version)
		rejection.Move(rest, wire.NewResponse(key))
		encoded := rest.Append(nil, c.Version)
		c.reader.Reset(encoded)
		if err := a.execute(c, append(c.Header.Append(nil), encoded...), headerAt, out); err != nil {
			return err
		}
		partial := wire.NewReader(slices.Clone(out.B[start:]))
		resp.Decode(partial, c.Version)
		if err := partial.Err(); err != nil {
			return err
		}
	}

	rejection.Move(req, resp)
	out.B = resp.Append(out.B[:start], c.Version)
	return nil
}

// injectFault applies the rules to a fetch that has begun. An error is the top-level error of the response.
func (f *fetchCall) injectFault(c *Call) error {
	if f.follower || !f.api.mayInject(c.Conn, wire.APIKeyFetch) {
		return nil
	}

	var targets []fault.Target
	f.fetch.EachPartition(func(topic string, partition int32) {
		targets = append(targets, fault.Target{Topic: topic, Partition: partition})
	})
	rule := f.api.matchFault(c, targets)
	if rule == nil {
		return nil
	}

	// These codes concern the session as a whole. Any other code fails the matching partitions.
	code := rule.Code()
	if code == wire.FetchSessionIdNotFound || code == wire.InvalidFetchSessionEpoch || code == wire.FetchSessionTopicIdError {
		return code
	}

	f.fetch.Fail(func(topic string, partition int32) error {
		if rule.Fails(fault.Target{Topic: topic, Partition: partition}) {
			return code
		}
		return nil
	})
	return nil
}

// faultRun is a produceRun on a test broker. It sends a matched request through Prepare, so that the requests before it are
// committed and get their responses as usual.
type faultRun struct{ *produceRun }

// Stage implements server.Run.
func (r faultRun) Stage(frame []byte) error {
	state := stateOf(r.conn)
	if !state.fault.restaging {
		if rule := r.match(frame); rule != nil {
			state.fault = connFault{rule: rule, restaging: true}
			if r.quotas.table != nil {
				// The server prepares a request only once, so Prepare must also do any waiting for the quota.
				r.holdFirstIfOverQuota(len(frame))
			}
			return server.ErrNotReady
		}
	}

	rule := state.fault.rule
	err := r.produceRun.Stage(frame)
	state.fault = connFault{restaging: err == server.ErrNotReady}
	if err == nil && rule != nil && rule.DropsResponse() {
		return server.ErrClose
	}
	return err
}

// match returns the rule for a Produce request, or nil. If there is one, r.req holds the parsed request.
func (r faultRun) match(frame []byte) *fault.Handle {
	req := &r.req
	if !r.api.mayInject(r.conn, wire.APIKeyProduce) || !req.parse(frame, maxElements) {
		return nil
	}

	var targets []fault.Target
	for i := range req.topics {
		topic := &req.topics[i]
		name := r.topicName(topic)
		for _, p := range req.partitions[topic.first : topic.first+topic.count] {
			targets = append(targets, fault.Target{Topic: name, Partition: p.index})
		}
	}
	return r.api.Faults.Match(wire.APIKeyProduce, string(req.clientID), targets)
}

// prepareFault does the waiting for a matched Produce request.
func prepareFault(c *server.Conn, rule *fault.Handle) {
	c.Delay(rule.Delay())
	if rule.DropsResponse() {
		c.DiscardResponses()
	}
}

// injectedError returns the error for a partition of the current request, or nil. part is nil if it was not found.
func (r *produceRun) injectedError(t *produceTopic, p *producePartition, part *replica.Partition) error {
	rule := stateOf(r.conn).fault.rule
	if rule == nil || !rule.Fails(fault.Target{Topic: r.topicName(t), Partition: p.index}) {
		return nil
	}
	// The producer will retry the batch, so its later ones must not overtake it.
	if part != nil && rule.Code().Retriable() {
		part.RecordRejected(p.records, r.conn.NowMs())
	}
	return rule.Code()
}
