package controller

import (
	"math"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Limits of a metadata.SchemaUsage. Beyond maxSchemaFingerprints, IDs are reserved without their fingerprints.
const (
	maxSchemaTopics       = 10_000
	maxSchemaContexts     = 10_000
	maxSchemaFingerprints = 100_000
	maxSchemaContextBytes = 1024
)

// ReserveSchemaID implements adminapi.SchemaReserveOperation.
func (c *Controller) ReserveSchemaID(req adminapi.SchemaReservation) (adminapi.SchemaReserved, error) {
	return decide(c, func(d *decision) (result adminapi.SchemaReserved, _ error) {
		counter, err := d.schemaCounter(req.SchemaTopic, req.Context)
		if err != nil {
			return result, err
		}

		topic, skipped, err := d.observeSchemaLog(req.SchemaTopic, req.Log)
		if err != nil {
			return result, err
		}
		d.setSchemaTopic(topic)

		result.ID = req.ID
		if req.ID <= 0 { // otherwise an import asks for this ID
			if result.ID, err = d.nextSchemaID(&counter, &req, skipped); err != nil {
				return result, err
			}
		} else if reserved, ok := counter.Fingerprint(req.ID); ok && reserved != req.Fingerprint && reserved != req.Original {
			return result, wire.Errorf(wire.PolicyViolation, "Id %d in context %s was given to another schema. Records may still "+
				"refer to it, so it cannot be reused; import into another context.", req.ID, req.Context)
		}

		d.addSchemaIDs(&counter, adminapi.SchemaIDs{
			SchemaTopic: req.SchemaTopic, Context: req.Context, Highest: req.Highest,
			IDs: []adminapi.SchemaID{{ID: result.ID, Fingerprint: req.Fingerprint}},
		})
		d.chargeSchemaUsage(req.SchemaTopic)
		return result, nil
	})
}

// nextSchemaID returns the ID for a new schema. If that skips IDs, it updates counter.Skipped.
func (d *decision) nextSchemaID(counter *metadata.SchemaCounter, req *adminapi.SchemaReservation, skipped int64) (int32, error) {
	// A retry, or another node with the same schema, gets the same ID.
	for id, fingerprint := range counter.FingerprintsFrom(req.Highest) {
		if id > req.Highest && fingerprint == req.Fingerprint {
			return id, nil
		}
	}

	highest := max(counter.Highest, req.Highest, d.image.SchemaIDFloor())
	if highest == math.MaxInt32 {
		return 0, wire.Errorf(wire.PolicyViolation, "Context %s has used up its schema IDs.", req.Context)
	}

	// The context skips the IDs that it has not skipped yet, but at most half of those that remain.
	gap := min(skipped-counter.Skipped, int64(math.MaxInt32-highest)/2)
	counter.Skipped = skipped
	return highest + int32(gap) + 1, nil
}

// RecordSchemaIDs implements adminapi.SchemaRecordOperation.
func (c *Controller) RecordSchemaIDs(req adminapi.SchemaIDs) (struct{}, error) {
	return decide(c, func(d *decision) (struct{}, error) {
		counter, err := d.schemaCounter(req.SchemaTopic, req.Context)
		if err == nil {
			d.addSchemaIDs(&counter, req)
			d.chargeSchemaUsage(req.SchemaTopic)
		}
		return struct{}{}, err
	})
}

// CheckpointSchemas implements adminapi.SchemaCheckpointOperation.
func (c *Controller) CheckpointSchemas(req adminapi.SchemaCheckpoint) (struct{}, error) {
	return decide(c, func(d *decision) (struct{}, error) {
		topic, _, err := d.observeSchemaLog(req.SchemaTopic, req.Log)
		if err != nil {
			return struct{}{}, err
		}

		// A checkpoint from an earlier leader epoch is ignored, as is one of a topic that observeSchemaLog has not accepted.
		if topic.TopicId == req.Log.TopicID && req.Log.LeaderEpoch >= topic.LeaderEpoch {
			topic.LeaderEpoch = req.Log.LeaderEpoch
			topic.EndOffset = max(topic.EndOffset, req.Log.EndOffset)
			topic.Unread = false
			topic.Truncated = topic.Truncated && !req.AcceptLoss
		}

		d.setSchemaTopic(topic)
		d.chargeSchemaUsage(req.SchemaTopic)
		return struct{}{}, nil
	})
}

// checkSchemaTopic returns an error if nothing can be stored for a registry.
func (d *decision) checkSchemaTopic(registry adminapi.SchemaTopic) error {
	name := registry.Topic
	switch _, known := d.image.SchemaTopic(name); {
	case !d.image.HasOwnFormats():
		return wire.Errorf(wire.UnsupportedVersion, "%s", metadata.OwnFormatsRequired("reserved schema IDs"))
	case known:
	case d.image.TopicByName(name) == nil:
		return wire.Errorf(wire.UnknownTopicOrPartition, "The schema registry's topic does not exist.")
	case d.schemaRoom(registry).Topics <= 0:
		return wire.Errorf(wire.PolicyViolation, "Too many topics have stored schemas. Use one of them, or the topic %s.", metadata.SchemasTopic)
	}
	return nil
}

// schemaCounter returns the counter of a context, or an error if it cannot be stored.
func (d *decision) schemaCounter(registry adminapi.SchemaTopic, context string) (metadata.SchemaCounter, error) {
	counter, ok := d.image.SchemaCounter(metadata.SchemaContext{Topic: registry.Topic, Name: context})
	switch {
	case ok:
	case len(context) > maxSchemaContextBytes:
		return counter, wire.Errorf(wire.PolicyViolation, "The name of a context can have at most %d bytes.", maxSchemaContextBytes)
	case d.schemaRoom(registry).Contexts <= 0,
		registry.Topic != metadata.SchemasTopic && d.image.SchemaContexts(registry.Topic) >= maxContextsPerCustomTopic:
		return counter, wire.Errorf(wire.PolicyViolation, "This registry cannot reserve schema IDs for more contexts. Use an existing context.")
	}
	return counter, d.checkSchemaTopic(registry)
}

// addSchemaIDs reserves the IDs that are not reserved yet. A fingerprint is never replaced.
func (d *decision) addSchemaIDs(counter *metadata.SchemaCounter, req adminapi.SchemaIDs) {
	record := &wire.SchemaIdsRecord{
		Topic: req.Topic, Context: req.Context, Highest: max(counter.Highest, req.Highest), Skipped: counter.Skipped,
	}
	room := d.schemaRoom(req.SchemaTopic).Fingerprints
	for _, id := range req.IDs {
		record.Highest = max(record.Highest, id.ID)
		if _, ok := counter.Fingerprint(id.ID); !ok && len(record.Ids) < room {
			record.Ids = append(record.Ids, wire.SchemaFingerprint{Id: id.ID, Fingerprint: id.Fingerprint})
		}
	}

	if record.Highest > counter.Highest || len(record.Ids) > 0 {
		d.add(record)
	}
}

// observeSchemaLog compares a registry's log with what it is known to have had. It returns the state to store, and the
// resulting Image.SkippedSchemaIDs.
func (d *decision) observeSchemaLog(
	registry adminapi.SchemaTopic, log adminapi.SchemaLog,
) (topic wire.SchemaTopicRecord, skipped int64, _ error) {
	name := registry.Topic
	if err := d.checkSchemaTopic(registry); err != nil {
		return topic, 0, err
	}
	if current := d.image.TopicByName(name); current == nil || current.ID != log.TopicID {
		return topic, 0, wire.Errorf(wire.UnknownTopicOrPartition, "The schema registry's topic has been deleted.")
	}

	topic, known := d.image.SchemaTopic(name)
	skipped = d.image.SkippedSchemaIDs()
	if topic.TopicId != log.TopicID { // the topic is new, or has been re-created
		// Any client may have created this topic by asking for it. It replaces the known one only if the registry has created it or
		// taken it over.
		if known && !log.Owned {
			return topic, skipped, nil
		}
		return wire.SchemaTopicRecord{Topic: name, TopicId: log.TopicID, StartOffset: log.StartOffset}, d.skipUnreadSchemas(topic), nil
	}

	if log.StartOffset > topic.StartOffset {
		topic.StartOffset = log.StartOffset
		topic.Truncated = true
		skipped = d.skipUnreadSchemas(topic)
	}

	// Within one epoch, a shorter log is only an older observation.
	if log.LeaderEpoch > topic.LeaderEpoch && log.EndOffset < topic.EndOffset {
		topic.LeaderEpoch, topic.EndOffset = log.LeaderEpoch, log.EndOffset
		topic.Truncated = true
	}
	return topic, skipped, nil
}

// skipUnreadSchemas skips IDs if a topic that has lost records was never read. It returns the resulting Image.SkippedSchemaIDs.
func (d *decision) skipUnreadSchemas(lost wire.SchemaTopicRecord) int64 {
	skipped := d.image.SkippedSchemaIDs()
	if lost.Unread {
		skipped += metadata.SchemaIDGap(0)
		d.add(&wire.SchemaIdsRecord{Skipped: skipped})
	}
	return skipped
}

func (d *decision) setSchemaTopic(t wire.SchemaTopicRecord) {
	if before, _ := d.image.SchemaTopic(t.Topic); before != t {
		d.add(&t)
	}
}

// noteSchemasTopic belongs to the batch that finalizes metadata.OwnFormatsLevel. It protects the existing IDs until a registry
// has reported them.
func (d *decision) noteSchemasTopic() {
	_, reported := d.image.SchemaTopic(metadata.SchemasTopic)
	if t := d.image.TopicByName(metadata.SchemasTopic); t != nil && !reported {
		d.add(&wire.SchemaTopicRecord{Topic: t.Name, TopicId: t.ID, Unread: true})
	}
}

// restoreSchemaTopic makes a restored topic the successor of the registry's topic with its name, if there was one.
func (d *decision) restoreSchemaTopic(r *TopicRestore) {
	lost, ok := d.image.SchemaTopic(r.Name)
	if !ok && r.Name == metadata.SchemasTopic {
		// The topic was lost before IDs were reserved, so nothing is known of those that are newer than the backup.
		lost.Unread = true
	}

	if ok || lost.Unread {
		d.skipUnreadSchemas(lost)
		d.add(&wire.SchemaTopicRecord{Topic: r.Name, TopicId: r.TopicID, StartOffset: r.Logs[0].StartOffset})
	}
}

// skipLostSchemaIDs adds a gap to the bootstrap records of a restored cluster. The plan cannot contain it, because it depends
// on the time and every node must compute the same plan.
func (d *decision) skipLostSchemaIDs() {
	var age time.Duration
	for _, r := range d.records {
		if restore, ok := r.(*wire.RestoreRecord); ok {
			age = d.Runtime.Now().Sub(time.UnixMilli(restore.BackupTimeMs))
		}
	}

	for i, r := range d.records {
		// The record without a topic holds the number of IDs that all contexts skip.
		if ids, ok := r.(*wire.SchemaIdsRecord); ok && ids.Topic == "" {
			d.records[i] = &wire.SchemaIdsRecord{Skipped: ids.Skipped + metadata.SchemaIDGap(age)}
		}
	}
}
