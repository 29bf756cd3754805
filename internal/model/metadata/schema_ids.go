package metadata

import (
	"cmp"
	"iter"
	"math"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// SchemasTopic is the topic of the built-in schema registry, and the default of a standalone one.
const SchemasTopic = "_schemas"

const (
	// minSchemaIDGap is the least number of IDs that are skipped when reservations may have been lost.
	minSchemaIDGap = 1_000_000
	// schemaIDsPerRecord limits a record of a snapshot.
	schemaIDsPerRecord = 1000
)

// SchemaContext is a namespace of schema IDs: a context of the registry that is stored in a topic.
type SchemaContext struct{ Topic, Name string }

// SchemaCounter holds the reserved IDs of a SchemaContext. See internal/service/registry/DESIGN.md.
type SchemaCounter struct {
	// Highest is the highest reserved ID.
	Highest int32
	// Skipped is the part of Image.SkippedSchemaIDs that Highest includes.
	Skipped      int64
	fingerprints tree[int32, wire.UUID]
}

// Fingerprint returns the hash of the schema that an ID stands for, if it is known.
func (c *SchemaCounter) Fingerprint(id int32) (wire.UUID, bool) { return treeGet(&c.fingerprints, id) }

// FingerprintsFrom returns the known fingerprints in the order of their IDs, starting at an ID.
func (c *SchemaCounter) FingerprintsFrom(id int32) iter.Seq2[int32, wire.UUID] {
	return treeFrom(&c.fingerprints, id)
}

// SchemaUsage counts the entries that schema registries have added to the metadata.
type SchemaUsage struct{ Topics, Contexts, Fingerprints int }

// schemaIDs is the state of all schema registries. Nothing is removed from it, because it must outlive their topics.
type schemaIDs struct {
	topics          tree[string, wire.SchemaTopicRecord]
	counters        tree[SchemaContext, SchemaCounter]
	skipped         int64
	builtIn, others SchemaUsage
	principals      tree[string, wire.SchemaUsageRecord] // their parts of others
}

func newSchemaIDs() schemaIDs {
	return schemaIDs{
		principals: newTree[string, wire.SchemaUsageRecord](strings.Compare),
		topics:     newTree[string, wire.SchemaTopicRecord](strings.Compare),
		counters: newTree[SchemaContext, SchemaCounter](func(a, b SchemaContext) int {
			return cmp.Or(strings.Compare(a.Topic, b.Topic), strings.Compare(a.Name, b.Name))
		}),
	}
}

// usage returns the counters to which a topic contributes.
func (s *schemaIDs) usage(topic string) *SchemaUsage {
	if topic == SchemasTopic {
		return &s.builtIn
	}
	return &s.others
}

// SchemaUsage returns the usage of SchemasTopic or, for any other topic, that of all other topics together.
func (i *Image) SchemaUsage(topic string) SchemaUsage { return *i.schemas.usage(topic) }

// SchemaUsageOf returns what a principal has added for topics other than SchemasTopic.
func (i *Image) SchemaUsageOf(principal string) wire.SchemaUsageRecord {
	usage, _ := treeGet(&i.schemas.principals, principal)
	usage.Principal = principal
	return usage
}

// SchemaContexts returns the number of contexts that a topic has reserved IDs for.
func (i *Image) SchemaContexts(topic string) (n int) {
	for context := range treeFrom(&i.schemas.counters, SchemaContext{Topic: topic}) {
		if context.Topic != topic {
			break
		}
		n++
	}
	return n
}

// HighestSchemaIDs returns, for each context of a registry, the highest ID that is reserved or that the next reservation skips.
func (i *Image) HighestSchemaIDs(topic string) map[string]int32 {
	highest := map[string]int32{}
	for context, c := range treeFrom(&i.schemas.counters, SchemaContext{Topic: topic}) {
		if context.Topic != topic {
			break
		}
		highest[context.Name] = int32(min(int64(c.Highest)+i.schemas.skipped-c.Skipped, math.MaxInt32))
	}
	return highest
}

// SchemaCounter returns the counter of a context, or an empty one and false.
func (i *Image) SchemaCounter(context SchemaContext) (SchemaCounter, bool) {
	c, ok := treeGet(&i.schemas.counters, context)
	if !ok {
		c.fingerprints = newTree[int32, wire.UUID](cmp.Compare[int32])
	}
	return c, ok
}

// SchemaTopic returns what is known about a registry's topic, which may have been deleted.
func (i *Image) SchemaTopic(name string) (wire.SchemaTopicRecord, bool) {
	return treeGet(&i.schemas.topics, name)
}

// SchemaLoss describes how a registry's topic has lost schemas, as a predicate such as "has been deleted", or returns "".
func (i *Image) SchemaLoss(name string) string {
	known, ok := i.SchemaTopic(name)
	switch t := i.TopicByName(name); {
	case !ok:
		return ""
	case t == nil:
		return "has been deleted"
	case t.ID != known.TopicId && !known.Unread: // an unread topic may belong to another vendor's registry
		return "has been deleted and created again"
	case known.Truncated:
		return "has lost records"
	}
	return ""
}

// SkippedSchemaIDs returns the total number of IDs that every context must skip, including those that do not exist yet.
func (i *Image) SkippedSchemaIDs() int64 { return i.schemas.skipped }

// SchemaIDGap returns the number of IDs to skip if the reservations of a period were lost. It grows with the period, so that
// clusters that are restored from one backup at different times start at different IDs. The square root keeps the gap of a
// backup that is a year old below 3% of all IDs.
func SchemaIDGap(lost time.Duration) int64 {
	return minSchemaIDGap + int64(10_000*math.Sqrt(max(0, lost.Seconds())))
}

// SchemaIDFloor returns a number that new schema IDs must exceed. It accounts for the restores and recoveries that could not
// record a gap; see HasOwnFormats. Their only trace is that each has skipped at least a billion producer IDs.
func (i *Image) SchemaIDFloor() int32 {
	billions := (i.NextProducerID() - i.mirrors.jump.Skipped) / 1_000_000_000 // the IDs that mirrors have skipped do not count
	return int32(min(billions, 1000) * minSchemaIDGap)                        // the limit keeps the result within an int32
}

func (e *Editor) setSchemaTopic(r *wire.SchemaTopicRecord) {
	if _, ok := e.next.SchemaTopic(r.Topic); !ok {
		e.next.schemas.usage(r.Topic).Topics++
	}
	treeSet(&e.next.schemas.topics, e.owner, r.Topic, *r)
}

// addSchemaIDs sets the counter of a context and adds fingerprints to it. A record without a topic sets SkippedSchemaIDs instead.
func (e *Editor) addSchemaIDs(record *wire.SchemaIdsRecord) {
	schemas := &e.next.schemas
	if record.Topic == "" {
		schemas.skipped = record.Skipped
		return
	}

	context := SchemaContext{record.Topic, record.Context}
	counter, ok := e.next.SchemaCounter(context)
	if !ok {
		schemas.usage(record.Topic).Contexts++
	}

	before := counter.fingerprints.len()
	for _, id := range record.Ids {
		treeSet(&counter.fingerprints, e.owner, id.Id, id.Fingerprint)
	}
	schemas.usage(record.Topic).Fingerprints += counter.fingerprints.len() - before

	counter.Highest, counter.Skipped = record.Highest, record.Skipped
	treeSet(&schemas.counters, e.owner, context, counter)
}

// SchemaRecords yields the part of Records that describes the schema registries. The caller may keep these records.
func (i *Image) SchemaRecords() iter.Seq[wire.Record] {
	return func(yield func(wire.Record) bool) { i.writeSchemaIDs(yield) }
}

func (i *Image) writeSchemaIDs(yield func(wire.Record) bool) bool {
	for _, t := range treeAll(&i.schemas.topics) {
		if !yield(&t) {
			return false
		}
	}

	for _, usage := range treeAll(&i.schemas.principals) {
		if !yield(&usage) {
			return false
		}
	}

	for context, counter := range treeAll(&i.schemas.counters) {
		record := wire.SchemaIdsRecord{Topic: context.Topic, Context: context.Name, Highest: counter.Highest, Skipped: counter.Skipped}
		for id, fingerprint := range treeAll(&counter.fingerprints) {
			if len(record.Ids) == schemaIDsPerRecord {
				if !yield(new(record)) {
					return false
				}
				record.Ids = nil
			}
			record.Ids = append(record.Ids, wire.SchemaFingerprint{Id: id, Fingerprint: fingerprint})
		}
		if !yield(&record) {
			return false
		}
	}

	return i.schemas.skipped == 0 || yield(&wire.SchemaIdsRecord{Skipped: i.schemas.skipped})
}
