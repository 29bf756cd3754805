package validation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/config"
)

// Registry is the source of schemas.
type Registry interface {
	// Lookup returns the schema with an ID if it is registered under subject(schema), and nil if it is not. An error
	// means that the registry is unavailable, unless it wraps errOneSchema.
	Lookup(ctx context.Context, id schema.ID, subject func(*schema.Schema) string) (*schema.Schema, error)
	// Generation changes when earlier results of Lookup may no longer be valid. It is called once per batch.
	Generation() uint64
}

const (
	// lookupTimeout limits how long one pass over a batch waits for the registry.
	lookupTimeout = 3 * time.Second
	// retryInterval is how long lookups fail immediately after the registry was unavailable, so that the other batches
	// of a request do not wait in turn.
	retryInterval = time.Second
	// maxLookups limits the schema IDs that one pass looks up. After two passes, the client has to retry.
	maxLookups      = 100
	maxRecordErrors = 1000
	maxCached       = 100_000
)

// Validator checks produced batches against a registry. It is safe for concurrent use.
type Validator struct {
	log *slog.Logger
	now func() time.Time

	mu         sync.RWMutex
	registry   Registry
	generation uint64
	valid      map[usage]struct{}
	failure    error // why the registry is unavailable, or nil
	failedAt   time.Time
	// failedIDs has the errors for single schemas, which are not looked up again before failedIDsUntil.
	failedIDs      map[schema.ID]error
	failedIDsUntil time.Time
}

// usage is a schema ID together with everything that determines its subject.
type usage struct {
	id       schema.ID
	topic    string
	key      bool
	strategy string
	message  string // the encoded Protobuf message index, if the subject depends on it
}

// New returns a validator. Until SetRegistry is called, it reports that the broker has no registry.
func New(log *slog.Logger, now func() time.Time) *Validator {
	return &Validator{log: log, now: now}
}

// SetRegistry sets the source of schemas.
func (v *Validator) SetRegistry(r Registry) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.registry, v.valid, v.failure = r, nil, nil
	clear(v.failedIDs)
}

var (
	errNoRegistry = errors.New("this broker has no schema registry; set schema.registry.listener or confluent.schema.registry.url")
	errTooManyIDs = errors.New("the batch has too many new schema IDs")
	errOneSchema  = errors.New("failed to look up schema")
)

// Validate checks the schema IDs in b, which must be a batch that has passed batch.Validate. Null keys and values are
// valid. It returns a *batch.Error if a record is invalid; any other error means that the result is unknown and that the
// client should retry. It waits for the registry, with a timeout, only for an ID that it has not accepted before.
// It holds turn only while it reads the records. That bounds memory, because each record of a compressed batch is buffered whole.
func (v *Validator) Validate(topic string, rules *config.SchemaValidation, b []byte, turn sync.Locker) error {
	header, err := batch.ParseHeader(b)
	if err != nil {
		return err
	}

	c := check{v: v, topic: topic, rules: rules, turn: turn}
	v.mu.RLock()
	c.registry = v.registry
	v.mu.RUnlock()
	if c.registry != nil {
		c.generation = c.registry.Generation()
	}

	// c.invalid decides the result if it has entries, so err is examined only afterwards.
	if err = c.run(&header, b); errors.Is(err, errTooManyIDs) {
		err = c.run(&header, b) // the IDs that were looked up are now cached
	}

	if len(c.invalid) == 0 {
		return err
	}

	// A record is reported once, even if both its key and its value are invalid.
	slices.SortStableFunc(c.invalid, func(a, b batch.RecordError) int { return int(a.Index - b.Index) })
	c.invalid = slices.CompactFunc(c.invalid, func(a, b batch.RecordError) bool { return a.Index == b.Index })
	return &batch.Error{Kind: batch.InvalidRecord, Message: c.invalid[0].Message, Records: c.invalid}
}

// check is the validation of one batch.
type check struct {
	v          *Validator
	registry   Registry
	generation uint64
	topic      string
	rules      *config.SchemaValidation
	turn       sync.Locker

	invalid []batch.RecordError
	unknown []unknownUsage // one more than maxLookups means that there may be others
}

// unknownUsage is a usage that is not in the cache, with the records that contain it.
type unknownUsage struct {
	usage
	records []int32
}

// part is the state of a walk for either keys or values.
type part struct {
	key      bool
	header   string
	strategy string
	// accepted is the ID of the previous record, if it is valid regardless of the message index. Most batches have only
	// one ID, so this avoids a cache lookup per record.
	accepted    schema.ID
	hasAccepted bool
}

// run makes one pass over the batch. It asks the registry only if no record is already known to be invalid.
func (c *check) run(h *batch.Header, b []byte) error {
	c.unknown = nil
	if err := c.walk(h, b); err != nil {
		c.invalid = nil
		return err
	}

	if len(c.invalid) > 0 || len(c.unknown) == 0 {
		return nil
	}
	return c.lookUp()
}

// walk visits the keys and values that the topic's rules cover.
func (c *check) walk(header *batch.Header, b []byte) error {
	c.turn.Lock()
	defer c.turn.Unlock()

	var walker batch.Walker
	if err := walker.Open(header, b); err != nil {
		return err
	}
	defer walker.Close()

	keys := part{key: true, header: schema.KeyHeader, strategy: c.rules.KeyStrategy}
	values := part{header: schema.ValueHeader, strategy: c.rules.ValueStrategy}
	var record batch.RecordSummary
	for walker.Next(&record) {
		if c.rules.Keys && record.Key != nil {
			c.visit(&keys, record.OffsetDelta, record.Key, record.LastHeader(keys.header))
		}
		if c.rules.Values && record.HasValue {
			c.visit(&values, record.OffsetDelta, record.Value, record.LastHeader(values.header))
		}
	}
	return walker.Err()
}

// visit checks one key or value against the cache, and otherwise adds it to c.invalid or c.unknown.
func (c *check) visit(state *part, index int32, data, header []byte) {
	id, rest, ok := schema.Unframe(data, header)
	switch {
	case !ok:
		if len(c.invalid) < maxRecordErrors {
			c.reject(index, fmt.Sprintf("Topic %s requires a registered schema, but the record's %s has no schema ID. "+
				"Use a schema registry serializer.", c.topic, partName(state.key)))
		}
		return
	case state.hasAccepted && id == state.accepted:
		return
	}

	use := usage{id: id, topic: c.topic, key: state.key, strategy: state.strategy}
	if c.cached(use) {
		state.accepted, state.hasAccepted = id, true
		return
	}

	// The schema's type is unknown here, so for other types these bytes are just the start of the data.
	if _, payload, err := schema.MessageIndex(rest); err == nil && state.strategy != config.TopicNameStrategy {
		use.message = string(rest[:len(rest)-len(payload)])
		if c.cached(use) {
			return
		}
	}

	i := slices.IndexFunc(c.unknown, func(o unknownUsage) bool { return o.usage == use })
	if i < 0 {
		if len(c.unknown) > maxLookups {
			return
		}
		i = len(c.unknown)
		c.unknown = append(c.unknown, unknownUsage{usage: use})
	}
	if o := &c.unknown[i]; len(o.records) < maxRecordErrors {
		o.records = append(o.records, index)
	}
}

func (c *check) reject(index int32, message string) {
	if len(c.invalid) < maxRecordErrors {
		c.invalid = append(c.invalid, batch.RecordError{Index: index, Message: message})
	}
}

func partName(key bool) string {
	if key {
		return "key"
	}
	return "value"
}

func (c *check) cached(u usage) bool {
	c.v.mu.RLock()
	defer c.v.mu.RUnlock()
	_, ok := c.v.valid[u]
	return ok && c.v.generation == c.generation
}

// lookUp resolves c.unknown, up to the first usage that is invalid.
func (c *check) lookUp() error {
	if err := c.v.recentFailure(c.unknown); err != nil {
		return err
	}
	if c.registry == nil {
		return c.v.fail(errNoRegistry)
	}

	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()

	for _, unknown := range c.unknown {
		reason, err := c.resolve(ctx, unknown.usage)
		if errors.Is(err, errOneSchema) {
			return c.v.failID(unknown.id, err)
		}
		if err != nil {
			return c.v.fail(err)
		}
		if reason != "" {
			for _, index := range unknown.records {
				c.reject(index, reason)
			}
			return nil
		}
	}
	if len(c.unknown) > maxLookups {
		return errTooManyIDs
	}
	return nil
}

// resolve caches a usage if it is valid, and otherwise returns the reason why it is not.
func (c *check) resolve(ctx context.Context, use usage) (reason string, err error) {
	whole := use
	whole.message = ""
	if c.cached(whole) {
		return "", nil
	}

	strategy, err := schema.ParseStrategy(use.strategy)
	if err != nil {
		return "", err
	}

	// The message index selects the record name of a Protobuf schema. Without a valid one, a strategy that uses that name yields no subject.
	message, _, indexErr := schema.MessageIndex([]byte(use.message))
	subject := ""
	s, err := c.registry.Lookup(ctx, use.id, func(s *schema.Schema) string {
		subject = ""
		if s.Type() != schema.Protobuf || strategy == schema.TopicName || indexErr == nil {
			subject = strategy.Subject(use.topic, use.key, s, message)
		}
		return subject
	})

	prefix := fmt.Sprintf("Schema %s of the record's %s", use.id, partName(use.key))
	switch {
	case err != nil:
		return "", err
	case s == nil && strategy == schema.TopicName:
		return prefix + " is not registered under subject " + use.topic + "-" + partName(use.key) + ".", nil
	case s == nil || subject == "": // the producer may not be allowed to read the schema, so its record name is not revealed
		return prefix + " is not registered under the subject that the strategy of topic " + use.topic + " derives from its record name.", nil
	case s.Type() != schema.Protobuf:
		use = whole // only a Protobuf subject depends on the message index
	}

	c.v.accept(use, c.generation)
	return "", nil
}

// accept caches a usage that was looked up after the registry reported this generation.
func (v *Validator) accept(u usage, generation uint64) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.valid == nil || v.generation != generation || len(v.valid) >= maxCached {
		v.valid, v.generation = map[usage]struct{}{}, generation
	}

	v.valid[u] = struct{}{}
	if v.failure != nil {
		v.failure = nil
		v.log.Info("Schema validation has resumed")
	}
}

// recentFailure returns the error of a lookup that has failed too recently to repeat it for these usages, or nil.
func (v *Validator) recentFailure(usages []unknownUsage) error {
	v.mu.RLock()
	defer v.mu.RUnlock()
	if v.failure != nil && v.now().Sub(v.failedAt) < retryInterval {
		return v.failure
	}

	for _, u := range usages {
		if err := v.failedIDs[u.id]; err != nil && v.now().Before(v.failedIDsUntil) {
			return err
		}
	}
	return nil
}

// fail records that the registry is unavailable and returns err.
func (v *Validator) fail(err error) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.failure == nil {
		v.log.Warn("Schema validation is unavailable; producers to topics that require it get a retriable error", "err", err)
	}
	v.failure, v.failedAt = err, v.now()
	return err
}

// failID records an error that affects only one schema, and returns the error for the client. Clients choose the IDs, so it
// logs at most one error per retryInterval.
func (v *Validator) failID(id schema.ID, err error) error {
	v.mu.Lock()
	defer v.mu.Unlock()

	if !v.now().Before(v.failedIDsUntil) {
		v.failedIDs, v.failedIDsUntil = map[schema.ID]error{}, v.now().Add(retryInterval)
		v.log.Warn("A schema cannot be validated; producers that use it get a retriable error", "err", err)
	}

	err = fmt.Errorf("%w %s; see the broker's log", errOneSchema, id) // the cause may quote a schema that the producer cannot read
	if len(v.failedIDs) < maxLookups {
		v.failedIDs[id] = err
	}
	return err
}
