package api

import (
	"context"
	"errors"
	"sync"

	"github.com/brolga-io/brolga/internal/base/fair"
	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// stagePartition stages the batch for the j-th partition of a topic and stores its position in r.lastStaged.
func (r *produceRun) stagePartition(topic *produceTopic, j int) (*replica.Partition, error) {
	req := &r.req
	entry := &req.partitions[topic.first+j]
	part, err := r.find(topic, entry.index)
	// An injected error takes precedence over the one from find, so a rule also fails partitions that this broker does not have.
	if r.api.Faults != nil {
		if injected := r.injectedError(topic, entry, part); injected != nil {
			return nil, injected
		}
	}
	if err != nil {
		return nil, err
	}
	if err := req.check(topic, j); err != nil {
		return nil, err
	}

	opts := replica.StageOptions{
		NowMs:      r.conn.NowMs(),
		AllAcks:    req.acks == acksAll,
		RejectZstd: req.version < produceZstdFrom,
		Schemas:    r.api.Schemas,
		LightTurn:  &r.lightTurn,
		HeavyTurn:  &r.heavyTurn,
	}
	if req.transactionalID != nil {
		if err := r.admitTransactional(part, entry.records, &opts); err != nil {
			return nil, err
		}
	}
	return part, part.Stage(entry.records, opts, &r.lastStaged)
}

// decoderTurn is a connection's turn to use a decoder. More decoders than cores would add only memory.
type decoderTurn struct {
	decoders *fair.Semaphore[memory.Owner]
	run      *produceRun
}

// Lock implements sync.Locker.
func (t *decoderTurn) Lock() {
	_ = t.decoders.Acquire(context.Background(), t.run.conn.Memory().Owner(), 1) // it fails only if the context ends
}

// Unlock implements sync.Locker.
func (t *decoderTurn) Unlock() { t.decoders.Release(t.run.conn.Memory().Owner(), 1) }

// check rejects batches that are invalid regardless of the partition's state.
func (q *produceRequest) check(t *produceTopic, j int) error {
	p := &q.partitions[t.first+j]
	switch {
	case q.acks < acksAll || q.acks > acksOne:
		return wire.InvalidRequiredAcks
	case len(p.records) == 0:
		return errNoBatch
	case p.repeated:
		return wire.InvalidRequest
	}
	// The batch's transactional flag is authoritative, not the request's transactional ID.
	if q.transactionalID == nil && batch.ClaimsTransaction(p.records) {
		return wire.TransactionalIdAuthorizationFailed
	}
	return nil
}

var errNoBatch = &batch.Error{Kind: batch.InvalidRecord, Message: "Produce requests must contain exactly one record batch per partition"}

// find returns the partition to append to, if the client is authorized.
func (r *produceRun) find(topic *produceTopic, index int32) (*replica.Partition, error) {
	if len(topic.name) > maxQuotedName {
		// The name is too long to be valid. Truncating it bounds the work for each of its partitions.
		short := *topic
		short.name, topic = topic.name[:maxQuotedName], &short
	}

	part, err := r.lookup(topic, index)
	if r.api.Authorizer == nil {
		return part, err
	}

	// A denial takes precedence over the result of the lookup, so that an unauthorized client cannot tell which topic names exist.
	if r.req.transactionalID != nil && !r.mayUseTransactionalID() {
		return nil, wire.TransactionalIdAuthorizationFailed
	}
	name := ""
	if err == nil {
		name = part.Topic()
	} else {
		name = r.topicName(topic)
	}
	if name != "" && !r.authorizeWrite(auth.Topic, name) { // an unknown topic ID has no name to authorize
		return nil, wire.TopicAuthorizationFailed
	}
	return part, err
}

// mayUseTransactionalID authorizes the request's transactional ID. It copies the ID only if the last decision was for another one.
func (r *produceRun) mayUseTransactionalID() bool {
	if last := &r.mayTransact; last.known && last.name == string(r.req.transactionalID) {
		return last.allowed
	}
	return r.authorizeWrite(auth.TransactionalID, string(r.req.transactionalID))
}

// writeDecision caches whether the client may write to the named resource.
type writeDecision struct {
	name           string
	known, allowed bool
	denials        int // number of denials in this run
}

// authorizeWrite authorizes a write, once for consecutive partitions of the same topic.
func (r *produceRun) authorizeWrite(kind auth.ResourceType, name string) bool {
	last := &r.mayWrite
	if kind == auth.TransactionalID {
		last = &r.mayTransact
	}
	if last.known && last.name == name {
		return last.allowed
	}

	request := auth.Request{
		Principal: r.conn.Principal(), Host: r.conn.RemoteAddr().Addr().Unmap().WithZone(""), Operation: auth.Write, Resource: kind, Name: name,
	}
	decision := stateOf(r.conn).grants.decide(r.api.Authorizer, r.image.ACLIndex(), &request)

	// A broker needs no further permission to write dead letters.
	if !decision.Allowed && kind == auth.Topic && config.AcceptsDeadLetters(r.image.Config(metadata.TopicResource, name)) {
		asBroker := request
		asBroker.Operation, asBroker.Resource, asBroker.Name = auth.ClusterAction, auth.Cluster, auth.ClusterName
		if other := r.api.Authorizer.Decide(r.image.ACLIndex(), &asBroker); other.Allowed {
			request, decision = asBroker, other
		}
	}

	// One request can name thousands of topics, so only a run's first denials are reported.
	denials := last.denials
	if !decision.Allowed {
		denials++
		if denials <= maxLoggedErrors {
			clientID := r.req.clientID[:min(len(r.req.clientID), maxLoggedClientID)]
			r.api.clientErrors.recordDenial(request, wire.APIKeyProduce, string(clientID), r.conn.NowMs())
		}
	}
	if decision.Allowed || denials <= maxLoggedErrors {
		r.api.logDecision(r.conn.Listener(), wire.APIKeyProduce, &request, decision)
	}

	*last = writeDecision{name: name, known: true, allowed: decision.Allowed, denials: denials}
	return decision.Allowed
}

// lookup returns the partition without authorizing the request.
func (r *produceRun) lookup(requested *produceTopic, index int32) (*replica.Partition, error) {
	// Consecutive partitions usually belong to one topic, so it is looked up only if it differs from the last one.
	topic := r.lastTopic
	if r.req.version >= produceTopicIDFrom {
		if topic == nil || topic.ID != requested.id {
			topic = r.api.Replicas.TopicByID(requested.id)
		}
	} else if topic == nil || topic.Name != string(requested.name) {
		topic = r.api.Replicas.TopicByName(requested.name)
	}

	if topic == nil {
		return nil, r.lookupError(requested, index)
	}
	if topic.Internal {
		return nil, wire.InvalidTopicException
	}

	part := topic.Partition(index)
	if part == nil || part.Gone() {
		return nil, r.lookupError(requested, index)
	}

	r.lastTopic = topic
	return part, nil
}

// lookupError returns the error for a partition that is not on this broker.
func (r *produceRun) lookupError(t *produceTopic, index int32) error {
	if r.req.version >= produceTopicIDFrom {
		_, err := r.api.Replicas.FindByID(r.image, t.id, index)
		return secondLookupError(err)
	}
	if replica.IsInternal(string(t.name)) {
		return wire.InvalidTopicException
	}
	_, err := r.api.Replicas.Find(r.image, string(t.name), index)
	return secondLookupError(err)
}

// secondLookupError returns the error of a second lookup. If the partition has appeared in the meantime, the client should retry.
func secondLookupError(err error) error {
	if err == nil {
		return wire.NotLeaderOrFollower
	}
	return err
}

// noSchemas is the validator of a broker that cannot use a schema registry.
type noSchemas struct{}

func (noSchemas) Validate(string, *config.SchemaValidation, []byte, sync.Locker) error {
	return errors.New("this broker has no schema registry")
}
