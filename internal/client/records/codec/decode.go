package codec

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/records/serde"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
)

const (
	// PageWait limits how long a Decoder waits for the registry in each budgetPeriod. After that, records whose schema
	// is not yet known are left undecoded.
	PageWait = 3 * time.Second
	// ExportWait replaces PageWait for an export.
	ExportWait = 20 * time.Second
	// budgetPeriod is the interval at which a long-running Decoder's waiting time and failed lookups are reset.
	budgetPeriod = 30 * time.Second
	// retryAfter is how long a Decoder remembers a failed lookup.
	retryAfter = 10 * time.Second
	// maxDecoderBytes limits the memory of the schemas that a Decoder holds. Each lookup counts as at least 1 KiB.
	maxDecoderBytes = 32 << 20

	// usageTTL and maxUsages limit a Registry's cache of usages.
	usageTTL  = time.Minute
	maxUsages = 1000
)

// evidence is how strongly data suggests that it starts with a schema ID. Many binary formats start with a zero byte.
type evidence int

const (
	weak     evidence = iota // a GUID prefix, a very large ID, or the size of a long: failures are not reported
	likely                   // a prefix with an ID in the range that registries assign
	explicit                 // a header, or the user's choice of deserializer
)

// maxLikelyID is far above the IDs of most registries, yet only one in 4,096 random prefixes is below it.
const maxLikelyID = 1 << 20

// The sizes of a long and of a UUID, either of which can start with what looks like a schema ID.
const longBytes, uuidBytes = 8, 16

// maxFailures returns how many lookups may fail in each budgetPeriod, for keys and for values.
func (e evidence) maxFailures() int { return [...]int{weak: 4, likely: 16, explicit: 64}[e] }

// Decoder decodes the records of one request. It is not safe for concurrent use.
type Decoder struct {
	registry *Registry // nil if the cluster has none
	topic    string
	// Wait is the time limit for waiting for the registry.
	Wait time.Duration
	// Locate, if set, is called for data with a schema ID while the decoder has no registry. It returns nil if it finds none.
	Locate func() *Registry
	// Strict also reports a problem for data of the size of a long or a UUID, where the registry could have settled the format.
	Strict bool
	// ValueType, if set, is the named type that Part applies to values instead of detecting a format. A schema ID takes precedence.
	ValueType *Encoder

	lookups map[lookupKey]*lookup
	bytes   int               // estimated memory of lookups
	period  time.Time         // start of the current budgetPeriod
	waited  time.Duration     // in the current period
	failed  map[budgetKey]int // failed lookups in the current period
	outage  string            // why the latest lookup failed, if the registry was unavailable
}

type lookupKey struct {
	id      schema.ID
	subject string // the topic's subject
}

// budgetKey selects one of the limits on failed lookups.
type budgetKey struct {
	key      bool
	evidence evidence
}

// lookup is the request for one schema. schema, usage and err may be read once done is closed.
type lookup struct {
	started time.Time
	done    chan struct{}
	counted bool // the decoder has seen the result, and added it to bytes or failed
	schema  *schema.Schema
	usage   usage
	err     error
}

// usage lists the versions that have a schema.
type usage struct {
	number   int // the numeric ID, also of a schema that was looked up by GUID
	versions []SubjectVersion
	expires  time.Time
	err      error // why versions is unknown
}

// NewDecoder returns a decoder for the records of a topic. r is nil if the cluster has no registry.
func NewDecoder(r *Registry, topic string) *Decoder {
	return &Decoder{registry: r, topic: topic, Wait: PageWait, lookups: map[lookupKey]*lookup{}, failed: map[budgetKey]int{}}
}

// Decoded is a key or a value in Confluent's wire format or of a named type. Either Text or Problem is set.
type Decoded struct {
	Text    []byte        // JSON
	Schema  *RecordSchema // nil if the data has neither a schema ID nor a named type
	Problem string        // why the data was not decoded
	// Temporary is true if the registry has not answered, so that a new Decoder may succeed.
	Temporary bool
	// LookupErr is the error of a request to the registry that was needed to decode the data, or to tell it from a long.
	LookupErr error

	framed   schemaclient.Framed // what Editable decodes again; its Schema is nil for a named type
	untagged []byte              // see Part.Untagged
}

// Editable returns JSON that Encoder converts back to the same data, or nil.
func (d Decoded) Editable() []byte {
	if d.Text == nil || d.framed.Schema == nil {
		return d.Text
	}
	text, _ := serde.Convert(d.framed.Payload, func(b []byte) ([]byte, error) { return d.framed.Schema.DecodeEditable(b, d.framed.Message) })
	return text
}

// Decode decodes the key or the value of a record, which must not be null. If detect is true, ok is false for data
// that is probably in another format.
func (d *Decoder) Decode(record *kgo.Record, key, detect bool) (out Decoded, ok bool) {
	data := schemaclient.DataWithoutSubject(record, key)
	id, _, framed := schema.Unframe(data.Bytes, data.Header)
	strength := explicit
	switch {
	case !framed:
		return Decoded{Problem: "The data has no schema ID, neither in its first bytes nor in a header."}, !detect
	case !detect || data.Header != nil: // explicit
	case id.Number <= 0 && !id.IsGUID():
		return out, false
	case id.IsGUID() || id.Number >= maxLikelyID || len(data.Bytes) == longBytes:
		strength = weak
	default:
		strength = likely
	}
	// If data that is probably framed cannot be decoded, that is reported. Other data is left to the detection of other formats.
	// The exceptions below, for a missing or unavailable registry, depend on Strict.
	probablyFramed := strength == explicit || (strength == likely && !isUUID(data.Bytes))

	out.Schema = &RecordSchema{ID: int(id.Number), InHeader: data.Header != nil}
	if id.IsGUID() {
		out.Schema.GUID = id.String()
	}

	if d.registry == nil && d.Locate != nil {
		d.registry = d.Locate()
	}
	if d.registry == nil {
		out.Problem = fmt.Sprintf("The data appears to use schema %s, but this cluster has no schema registry configured.", id)
		mayBeUUID := len(data.Bytes) == uuidBytes && !d.Strict
		return out, strength == explicit || (probablyFramed && !mayBeUUID)
	}

	data.Subject = d.registry.SubjectOf(d.topic, key)
	found, problem := d.find(lookupKey{id, data.Subject}, budgetKey{key, strength})
	if found == nil {
		out.Problem = problem
		tried := d.lookups[lookupKey{id, data.Subject}]
		out.Temporary = tried == nil || !tried.counted || schemaclient.IsOutage(tried.err)
		if !out.Temporary {
			out.LookupErr = tried.err
		}
		unsettled := d.Strict && d.outage != "" && !id.IsGUID() && id.Number < maxLikelyID
		return out, unsettled || probablyFramed
	}

	own := d.decodeWith(found, data, &out)
	if out.Text == nil {
		return out, probablyFramed
	}
	// Every long between 2^24 and 2^32 starts with a small ID, and its last three bytes are often valid data.
	if ok = own || strength == explicit || len(data.Bytes) != longBytes; !ok {
		out.LookupErr = found.usage.err
	}
	return out, ok
}

// isUUID reports whether data has the size, version and variant of an RFC 9562 UUID.
func isUUID(data []byte) bool {
	return len(data) == uuidBytes && data[6]>>4 >= 1 && data[6]>>4 <= 8 && data[8]>>6 == 0b10
}

// decodeWith fills in out, and reports whether the schema is registered under one of the topic's subjects.
func (d *Decoder) decodeWith(found *lookup, data schemaclient.Data, out *Decoded) (own bool) {
	framed := schemaclient.Framed{Schema: found.schema}
	var err error
	if framed.Message, framed.Payload, err = found.schema.Type().Payload(data.Bytes, data.Header); err == nil {
		out.Text, err = serde.Convert(framed.Payload, func(b []byte) (text []byte, err error) {
			text, out.untagged, err = found.schema.DecodeSearchable(b, framed.Message)
			return text, err
		})
	}

	info := out.Schema
	info.Type = SchemaType(found.schema.Type())
	info.ID = cmp.Or(info.ID, found.usage.number)
	var name string
	if err != nil {
		out.Problem = "The data does not match its schema. " + Sentence(err.Error())
	} else {
		name = found.schema.RecordName(framed.Message)
		if found.schema.Type() == schema.Protobuf {
			info.Message = name
		}
	}

	out.framed = framed
	// The topic's own subjects are those of its template and of TopicRecordNameStrategy. Without one, the first subject is shown.
	i := slices.IndexFunc(found.usage.versions, func(u SubjectVersion) bool {
		return u.Subject == data.Subject || u.Subject == d.topic+"-"+name
	})
	if len(found.usage.versions) > 0 {
		u := found.usage.versions[max(i, 0)]
		info.Subject, info.Version = u.Subject, u.Version
	}
	return i >= 0
}

// find returns the successful lookup of a schema, or nil and the reason.
func (d *Decoder) find(key lookupKey, budget budgetKey) (found *lookup, problem string) {
	entry := d.lookups[key]
	if entry != nil && entry.counted && entry.err == nil {
		return entry, ""
	}

	now := d.registry.now()
	if now.Sub(d.period) > budgetPeriod {
		d.period, d.waited = now, 0
		clear(d.failed)
	}

	mayStart := d.waited < d.Wait && d.failed[budget] < budget.evidence.maxFailures()
	// A failed lookup is repeated after retryAfter. One that is still running is awaited again.
	due := entry == nil || (entry.counted && now.Sub(entry.started) > retryAfter)
	if mayStart && due {
		if d.bytes += 1 << 10; d.bytes > maxDecoderBytes {
			clear(d.lookups)
			d.bytes = 0
		}
		entry = &lookup{started: now, done: make(chan struct{})}
		d.lookups[key] = entry
		go d.registry.runLookup(entry, key)
	}

	switch {
	case entry == nil && d.waited < d.Wait:
		return nil, cmp.Or(d.outage, fmt.Sprintf("Schema %s was not looked up, because too many other lookups failed.", key.id))
	case entry == nil || !d.await(entry):
		return nil, "The schema registry did not respond in time."
	case entry.err == nil:
		entry.counted, d.outage = true, ""
		d.bytes += entry.schema.Size()
		return entry, ""
	}

	problem = fmt.Sprintf("Failed to load schema %s. %s", key.id, Reason(entry.err))
	if ErrorCode(entry.err) == sr.ErrSchemaNotFound.Code {
		problem = fmt.Sprintf("Schema %s is not in the schema registry, or you are not allowed to read it.", key.id)
	} else if ErrorCode(entry.err) == 0 { // not an error code of the registry
		d.outage = Reason(entry.err)
	}

	if !entry.counted {
		entry.counted = true
		d.failed[budget]++
	}
	return nil, problem
}

// await waits for a lookup within the time that is left, and reports whether it has finished.
func (d *Decoder) await(l *lookup) bool {
	if sched.Closed(l.done) {
		return true
	}
	if d.waited >= d.Wait {
		return false
	}

	started := d.registry.now()
	timer := time.NewTimer(d.Wait - d.waited)
	defer timer.Stop()
	select {
	case <-l.done:
		d.waited += d.registry.now().Sub(started)
		return true
	case <-timer.C:
		d.waited = d.Wait
		return false
	}
}

// runLookup performs a lookup. It outlives the request, so that a slow registry's response is cached for the next one.
func (r *Registry) runLookup(l *lookup, k lookupKey) {
	defer close(l.done)
	ctx, cancel := context.WithTimeout(r.ctx, requestTimeout)
	defer cancel()
	if l.schema, l.err = r.Client.Schema(ctx, k.id, k.subject); l.err == nil {
		l.usage = r.usageOf(ctx, k)
	}
}

// usageOf returns some of the versions that have a schema, which may be soft-deleted. If the registry fails to report them, the result
// has none and is not cached.
func (r *Registry) usageOf(ctx context.Context, key lookupKey) usage {
	r.mu.Lock()
	result, ok := r.usages[key]
	r.mu.Unlock()
	if ok && r.now().Before(result.expires) {
		return result
	}

	result = usage{number: int(key.id.Number), expires: r.now().Add(usageTTL)}
	prefix, _ := schemaclient.SplitContext(key.subject)
	if key.id.IsGUID() {
		ids, err := r.Client.SchemaIDsByGUID(ctx, key.id.String())
		if err != nil || len(ids) == 0 {
			return result
		}
		result.number = ids[0].ID
		if ids[0].Context != "." && ids[0].Context != "" {
			prefix = ":" + ids[0].Context + ":"
		}
	}

	// The subject parameter selects the context of the ID.
	if result.versions, result.err = r.VersionsByID(ctx, result.number, sr.ShowDeleted, sr.Subject(prefix)); result.err != nil {
		return result
	}

	// A popular schema has thousands of subjects. Keep key.subject, or else the first few.
	if i := slices.IndexFunc(result.versions, func(v SubjectVersion) bool { return v.Subject == key.subject }); i >= 0 {
		result.versions = result.versions[i : i+1]
	}
	result.versions = slices.Clone(result.versions[:min(len(result.versions), 20)])

	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.usages) >= maxUsages {
		clear(r.usages)
	}
	r.usages[key] = result
	return result
}

// ForgetUsages is called after versions were added or removed.
func (r *Registry) ForgetUsages() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.usages)
}
