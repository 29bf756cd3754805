package controller

import (
	"errors"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// restoreBatchBytes is the size at which a batch of a restored cluster's bootstrap records is full.
const restoreBatchBytes = 1 << 20

// restoresBackup reports whether the bootstrap records come from a backup.
func (m *machine) restoresBackup() bool {
	return slices.ContainsFunc(m.Bootstrap, func(r wire.Record) bool {
		_, ok := r.(*wire.RestoreRecord)
		return ok
	})
}

// submitRestore writes the bootstrap records of a restored cluster, in one transaction of several batches. If an earlier
// controller has left its transaction open, it aborts that and starts over.
func (m *machine) submitRestore() {
	d := &decision{machine: m, image: m.image()}
	m.Log.Info("Restoring the metadata from a backup", "records", len(m.Bootstrap), "restarted", d.image.InTransaction())

	if d.image.InTransaction() {
		d.add(&wire.AbortTransactionRecord{})
	}
	level := d.bootstrap()
	d.skipLostSchemaIDs()

	// A storage ID that the plan leaves open is chosen here. The record is copied, because it belongs to Options.Bootstrap.
	for i, r := range d.records {
		if s, ok := r.(*wire.StorageRecord); ok && s.StorageId.IsZero() {
			state := *s
			state.StorageId = m.NewUUID()
			d.records[i] = &state
		}
	}

	m.shard.Submit(m.restoreBatch(d.encode(level), m.batchRecords), nil)
}

// restoreBatch returns the decision that appends the next batch of at most limit records. Once that is committed, it submits the
// following batch, or the activation after the last one. A batch that is too large for the log is halved.
func (m *machine) restoreBatch(records []shard.Record, limit int) shard.Decide {
	n := 0
	for size := 0; n < min(limit, len(records)) && size < restoreBatchBytes; n++ {
		size += len(records[n].Value)
	}

	done := func(err error) {
		switch {
		case errors.Is(err, shard.ErrOverloaded):
			m.shard.Schedule(new(batchRetryTimer), batchRetryMs, m.restoreBatch(records, limit))
		case errors.Is(err, shard.ErrTooLarge) && n > 1:
			m.shard.Submit(m.restoreBatch(records, n/2), nil)
		case err == nil && n < len(records):
			m.shard.Submit(m.restoreBatch(records[n:], limit), nil)
		case err == nil:
			m.shard.Submit(m.activate, nil)
		default:
			m.becameActive(err)
		}
	}
	return func(int64) shard.Result { return shard.Result{Records: records[:n:n], Done: done} }
}

// neverLed reports whether a restored partition is still waiting for its first leader. Its replicas have no records yet, so
// a broker that registers for the first time cannot have lost any.
func (d *decision) neverLed(p *metadata.Partition) bool {
	if p.Leader != metadata.NoLeader || len(p.ISR) < 2 {
		return false
	}

	r := d.image.Restore()
	return !r.BackupID.IsZero() && p.LeaderEpoch == r.LeaderEpoch
}

// dropAbsentReplicas removes the brokers that have not started from the ISR of a restored partition that is about to get its
// first leader. They would otherwise delay acks=all writes for replica.lag.time.max.ms.
func (c *partitionChange) dropAbsentReplicas() {
	if !c.d.neverLed(c.from) {
		return
	}
	if present := slices.DeleteFunc(slices.Clone(c.isr), func(id int32) bool { return !c.acceptable(id) }); len(present) > 0 {
		c.isr = present
	}
}

// FinishRestoreOperation is the operation of ChangeStorage that resumes the retention and offset expiry of restored topics, and the
// backup schedule. It takes the topic defaults that all brokers share and the schedule in the caller's file, by key, and returns
// FinishedRestore.
const FinishRestoreOperation = "restore.finish"

// FinishedRestore is the result of FinishRestoreOperation.
type FinishedRestore struct {
	// Topics is the number of topics that were changed. If More is set, the operation must be repeated for the rest.
	Topics int  `json:"topics"`
	More   bool `json:"more,omitempty"`
}

// finishRestore implements FinishRestoreOperation.
func (d *decision) finishRestore(broker int32, defaults map[string]string) (result FinishedRestore, _ *apiError) {
	d.resumeSchedule(defaults)

	for t := range d.image.Topics() {
		for _, p := range t.Partitions() {
			if slices.ContainsFunc(p.Replicas, func(replica int32) bool { return d.image.Broker(replica) == nil }) {
				defaults = nil // a broker that has never started may have other defaults, and any topic may move to it
			}
		}
	}

	for id, inherited := range d.image.SuspendedTopics() {
		if d.batchFull() {
			result.More = true
			break
		}

		t := d.image.TopicByID(id)
		for _, key := range inherited { // the topic follows an equal default again, which changes no effective value
			if value, known := defaults[key]; known && value == d.image.Config(metadata.TopicResource, t.Name)[key] {
				d.add(&wire.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: t.Name, Name: key})
			}
		}
		d.add(&wire.RestoredTopicRecord{TopicId: id, Finished: true})
		result.Topics++
	}

	if result.Topics > 0 {
		d.Log.Info("Resuming the retention of restored topics", "topics", result.Topics, "broker", broker)
	}
	return result, nil
}

// resumeSchedule applies the backup schedule of the cluster's source, except the keys that are set in this cluster or in a broker's file.
// This cluster has its own storage ID, so its backups are apart from the source's even in the same store.
func (d *decision) resumeSchedule(file map[string]string) {
	for _, key := range metadata.BackupKeys {
		_, inFile := file[key]
		_, inCluster := d.image.Config(metadata.BrokerResource, "")[key]
		if value, withheld := d.release(metadata.WithheldSchedule, key); withheld && !inFile && !inCluster {
			d.add(clusterConfig(key, value))
		}
	}
}

// release removes a key from a metadata.WithheldResource, and returns its value if it had one.
func (d *decision) release(name, key string) (value string, withheld bool) {
	if value, withheld = d.image.Config(metadata.WithheldResource, name)[key]; withheld {
		d.add(&wire.ConfigRecord{ResourceType: metadata.WithheldResource, ResourceName: name, Name: key})
	}
	return value, withheld
}

// FinishRestore runs FinishRestoreOperation until no topic is left, and returns the number of topics.
func (c StorageClient) FinishRestore(defaults map[string]string) (topics int, err error) {
	for {
		var step FinishedRestore
		if err := c.Call(FinishRestoreOperation, defaults, &step); err != nil {
			return topics, err
		}
		topics += step.Topics
		if !step.More {
			return topics, nil
		}
	}
}
