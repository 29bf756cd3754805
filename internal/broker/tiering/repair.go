package tiering

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// Repair examines the remote log of a partition that this broker leads, and repairs it if the request says so. See
// remotelog.Log.Repair. A store that is unavailable or is not the cluster's results in an error, never in a loss.
func (m *Manager) Repair(q adminapi.RepairRequest) (adminapi.RepairPlan, error) {
	if len(q.Accept) > 0 && m.currentImage().MirrorState(q.Topic).Copy() { // a promotion would take the gap for the source's
		return adminapi.RepairPlan{}, wire.Errorf(wire.PolicyViolation, "Topic %s is mirrored, so its source may still have these "+
			"records. Save the records and group offsets that the source lacks, and delete the topic to copy it again.", q.Topic)
	}

	p, release, err := m.beginRepair(q.Topic, q.Partition, q.Apply)
	if err != nil {
		return adminapi.RepairPlan{}, err
	}
	defer release()

	var plan remotelog.RepairPlan
	var proposed *metadata.RemoteLog
	var log remotelog.Log
	var replicas []int32
	// After each proposal, the function is called again with the new state, until it proposes nothing.
	err = m.updateNow(p.key, adminapi.RepairTimeout, func(ctx context.Context, v *view) (*update, error) {
		log, replicas = m.remoteLog(v), v.replicas

		if proposed != nil && v.remote.Manifest == proposed.Manifest && !v.remote.Stale() {
			return nil, nil // the repair has been committed
		}

		next := v.remote
		err := m.checkOwnStore(ctx)
		if err == nil {
			next, plan, err = log.Repair(ctx, m.requestedRepair(ctx, v, &q))
		}
		for i := 0; i < len(plan.Corrupt) && err == nil && !v.restore.Lazy; i++ {
			err = catalog.MarkCorrupt(ctx, m.storage.Store(), v.storage.ID, plan.Corrupt[i])
		}
		if err != nil {
			v.replica.Report(err)
			return nil, wire.Errorf(wire.KafkaStorageError, "Nothing was changed, because the repair failed: %v.", err)
		}

		if next == v.remote {
			return nil, nil
		}
		proposed = &next
		return v.repairWith(next), nil
	})

	if err != nil {
		return adminapi.RepairPlan{}, err
	}

	if proposed != nil {
		m.o.Log.Warn("Repaired a remote log at an operator's request", "topic", q.Topic, "partition", q.Partition, "reason", plan.Reason,
			"found", plan.Found, "rebuilt", plan.Rebuilt, "lost", plan.Lost, "abandoned", q.Accept)
	}

	// The status reports what is still damaged: everything after a dry run, and otherwise the losses that have not been accepted.
	switch {
	case !q.Apply && len(plan.Damaged) > 0:
		log.NoteDamage(needsRepair(plan.Damaged[0]))
	case len(q.Accept) == 0 && len(plan.Lost) > 0:
		log.NoteDamage(needsRepair(plan.Lost[0]))
	default:
		log.NoteDamage(nil)
	}

	result := describePlan(&plan)
	result.Replicas = replicas
	return result, nil
}

// needsRepair returns the damage to report for a range of offsets.
func needsRepair(r remotelog.Range) *remotelog.DamageError {
	return &remotelog.DamageError{From: r.From, To: r.To, Err: errors.New("an object is missing or corrupt")}
}

// beginRepair limits the broker to one requested repair at a time. If exclusive is set, the partition starts no task until release
// is called, because a change of the pointer would make the repair start again.
func (m *Manager) beginRepair(topic string, number int32, exclusive bool) (p *partition, release func(), _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	t := m.image.TopicByName(topic)
	if t == nil || t.Partition(number) == nil {
		return nil, nil, wire.Errorf(wire.UnknownTopicOrPartition, "Partition %s-%d does not exist.", topic, number)
	}

	_, isTiered := m.image.RemoteLog(t.ID, number)
	switch p = m.partitionLocked(metadata.RemoteLogKey{TopicID: t.ID, Partition: number}); {
	case !isTiered:
		return nil, nil, wire.Errorf(wire.InvalidRequest, "Partition %s-%d has no remote log.", topic, number)
	case p == nil:
		return nil, nil, wire.NotLeaderOrFollower
	case m.repairing != nil:
		return nil, nil, wire.Errorf(wire.InvalidRequest, "This broker is still examining a partition of %s.", m.repairing.topic.name)
	}

	m.repairing, p.suspended = p, exclusive
	return p, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.repairing, p.suspended = nil, false
	}, nil
}

// repairOptions returns the options that all repairs and searches share.
func (m *Manager) repairOptions(v *view) remotelog.RepairOptions {
	committed := v.replica.HighWatermark()
	if !v.leads && len(v.replicas) == 1 {
		committed = v.log.EndOffset() // the checkpoint may be behind
	}
	return remotelog.RepairOptions{
		Inventory: m.storage.NewInventory(v.storage.ID, m.overlay.listData), Generation: v.storage.Generation,
		Local: v.log, Leading: v.leads, HighWatermark: committed,
	}
}

// requestedRepair returns the options for an operator's request.
func (m *Manager) requestedRepair(ctx context.Context, v *view, q *adminapi.RepairRequest) remotelog.RepairOptions {
	o := m.repairOptions(v)
	// An operator often repairs many partitions in a row.
	m.mu.Lock()
	o.Inventory.ReuseHeads(m.lastInventory)
	m.lastInventory = o.Inventory
	m.mu.Unlock()

	o.DryRun, o.Probe = !q.Apply, !q.Apply
	for _, r := range q.Scrub {
		o.Scrub = append(o.Scrub, remotelog.Range(r))
	}
	for _, r := range q.Accept {
		o.Accept = append(o.Accept, remotelog.Range(r))
	}

	// Damage that a read has run into is examined even if the request does not name it.
	if d := m.remoteLog(v).Damage(); d != nil {
		o.Scrub = append(o.Scrub, remotelog.Range{From: d.To - 1, To: d.To})
	}

	o.Copies = func() ([]remotelog.Log, error) {
		logs, err := m.backupsOf(ctx, v)
		for _, c := range q.Copies {
			at := metadata.ManifestLocation{Object: c.Object, Generation: c.Generation, Offset: c.Position, Length: c.Length}
			logs = append(logs, m.remoteLog(v).ReplicaCopy(metadata.RemoteLog{Manifest: at, StartOffset: c.From, EndOffset: c.To}))
		}
		return logs, err
	}
	return o
}

// backupsOf returns the remote logs that the registered backups have of a partition, newest first.
func (m *Manager) backupsOf(ctx context.Context, v *view) (logs []remotelog.Log, _ error) {
	seen := map[metadata.ManifestLocation]bool{v.remote.Manifest: true}
	for _, b := range slices.Backward(m.currentImage().Backups()) {
		d, err := catalog.Load(ctx, m.storage.Store(), v.storage.ID, b)
		if errors.Is(err, catalog.ErrDamaged) {
			continue // it is of no use, but an older one may be
		} else if err != nil {
			return nil, err
		}

		// A backup from when the topic was compacted may have records that have since been deleted.
		p := d.Partition(v.p.key)
		if p != nil && !seen[p.Log.Manifest] && !replica.LogConfig(m.o.Settings(d.Image, v.replica.Topic())).Compact {
			seen[p.Log.Manifest] = true
			logs = append(logs, m.storage.Log(v.storage.ID, v.p.key, p.Log))
		}
	}
	return logs, nil
}

func describePlan(p *remotelog.RepairPlan) adminapi.RepairPlan {
	convert := func(ranges []remotelog.Range) (out []adminapi.OffsetRange) {
		for _, r := range ranges {
			out = append(out, adminapi.OffsetRange(r))
		}
		return out
	}

	plan := adminapi.RepairPlan{
		Reason: p.Reason, Damaged: convert(p.Damaged), Found: convert(p.Found), Unconfirmed: convert(p.Unconfirmed), Forked: p.Forked,
		Rebuilt: convert(p.Rebuilt), Lost: convert(p.Lost),
	}
	for _, t := range p.Aborted {
		plan.Aborted = append(plan.Aborted, adminapi.UndecidedTransaction{ProducerID: t.ProducerID, FirstOffset: t.FirstOffset})
	}
	return plan
}

// repairWith returns the update that commits the result of a repair.
func (v *view) repairWith(next metadata.RemoteLog) *update {
	next.StaleGeneration = 0
	u := v.replaceWith(next, v.storage.Generation)
	u.repairs = true
	return u
}

// CopyReplica uploads the committed records that this replica has in a range of offsets, for the leader's Repair. The result is
// empty if it has none. Garbage collection removes the objects later.
func (m *Manager) CopyReplica(q adminapi.CopyReplica) (adminapi.ReplicaCopy, error) {
	p, release, err := m.beginRepair(q.Topic, q.Partition, true)
	if err != nil {
		return adminapi.ReplicaCopy{}, err
	}
	defer release()

	v, _ := m.view(p) // uploading needs no current pointer
	if v.log == nil || v.log.Load() != nil {
		return adminapi.ReplicaCopy{}, wire.Errorf(wire.KafkaStorageError, "The replica is offline.")
	}

	ctx, cancel := m.withTimeout(adminapi.RepairTimeout)
	defer cancel()
	ctx = objstore.WithRetries(ctx)

	// The high watermark may be out of date. The leader uses only the batches whose leader epochs match its own.
	from, to := max(q.From, v.log.LocalStartOffset()), min(q.To, v.log.EndOffset())
	copied := metadata.RemoteLog{StartOffset: from, EndOffset: from}
	for copied.EndOffset < to {
		copied, err = m.remoteLog(&v).ReplicaCopy(copied).Upload(ctx, v.log, to, v.storage.Generation)
		if errors.Is(err, remotelog.ErrNoBatches) {
			break
		} else if err != nil {
			v.replica.Report(err)
			return adminapi.ReplicaCopy{}, wire.Errorf(wire.KafkaStorageError, "Failed to upload the replica's records: %v.", err)
		}
	}

	at := copied.Manifest
	return adminapi.ReplicaCopy{OffsetRange: adminapi.OffsetRange{From: from, To: copied.EndOffset},
		Object: at.Object, Generation: at.Generation, Position: at.Offset, Length: at.Length}, nil
}

// repairable reports whether a task has found a damaged segment whose records are all local. An unreadable manifest does
// not qualify, because it may mean that the bucket is still being copied.
func repairable(v *view) bool {
	d := v.damage
	return d != nil && !v.policy.readOnly && d.From >= v.log.LocalStartOffset() && d.From >= v.remote.StartOffset &&
		(d.From > v.remote.StartOffset || d.To < v.remote.EndOffset)
}

// reupload replaces a damaged segment by the local records.
func (m *Manager) reupload(v *view) (*update, error) {
	if !v.leads || !repairable(v) {
		return nil, errConflict
	}

	o := m.repairOptions(v)
	o.Scrub = []remotelog.Range{{From: v.damage.From, To: v.damage.To}}
	next, plan, err := m.remoteLog(v).Repair(m.ctx, o)

	switch {
	case err != nil:
		v.replica.Report(err)
		return nil, fmt.Errorf("failed to upload offsets from %d again: %w", v.damage.From, err)
	case next == v.remote && len(plan.Damaged) > 0:
		return nil, v.damage // nothing could be repaired, so the task backs off
	case next != v.remote:
		m.o.Log.Error("A remote segment is missing or corrupt; its records were uploaded again from the local log",
			"topic", v.replica.Topic(), "partition", v.p.key.Partition, "err", v.damage)
	}
	return v.repairWith(next), nil
}

// planSearch queues a search for uploads that the pointer has missed, unless one has already found none.
func (m *Manager) planSearch(v *view) {
	if v.p.searched.Load() != v.remote.EndOffset+1 || v.remote.Stale() {
		m.queue(&task{p: v.p, kind: searchTask, run: m.search})
	}
}

// search adopts the uploads that the metadata has lost. It abandons nothing.
func (m *Manager) search(v *view) (*update, error) {
	if !v.leads && !v.recovering {
		return nil, errConflict
	}

	o := m.repairOptions(v)
	if v.remote.Stale() {
		// No stale partition uploads, so all of them can share one listing.
		m.inventory = cmp.Or(m.inventory, o.Inventory)
		o.Inventory = m.inventory
	}

	next, plan, err := m.remoteLog(v).Repair(m.ctx, o)
	if err != nil {
		m.inventory = nil // the next search lists the store again
		v.replica.Report(err)
		return nil, err
	}

	if len(plan.Lost) > 0 && (next != v.remote || next.Stale()) {
		m.remoteLog(v).NoteDamage(needsRepair(plan.Lost[0]))
	}
	if plan.Forked {
		m.o.Log.Error("Ignored uploads that conflict with each other; a copy of this cluster has used the same store",
			"topic", v.replica.Topic(), "partition", v.p.key.Partition, "from", next.EndOffset)
	}

	// A stale pointer is replaced even if nothing was found, because that makes the partition available again.
	if next != v.remote {
		m.o.Log.Warn("Found uploads that are missing from the metadata", "topic", v.replica.Topic(), "partition", v.p.key.Partition,
			"found", plan.Found, "lost", plan.Lost)
	} else if !next.Stale() {
		v.p.searched.Store(next.EndOffset + 1)
		return nil, nil
	}
	return v.repairWith(next), nil
}

// noteRepairLocked clears the reports of damage if a change of a pointer is the result of a repair.
func (m *Manager) noteRepairLocked(before *metadata.Image, key metadata.RemoteLogKey) {
	old, _ := before.RemoteLog(key.TopicID, key.Partition)
	now, _ := m.image.RemoteLog(key.TopicID, key.Partition)

	// A repair ends a stale pointer, or replaces the manifest without moving the end offset.
	if !old.Stale() && (now.Empty() || old.Manifest == now.Manifest || old.EndOffset != now.EndOffset) {
		return
	}

	if !old.Stale() {
		m.storage.Log(m.image.Storage().ID, key, now).NoteDamage(nil)
	}
	if p := m.partitionLocked(key); p != nil {
		p.clearFailures()
	}
	m.retryCollectionLocked()
}

// damageOf returns the damage that an error reports, or nil.
func damageOf(err error) *remotelog.DamageError {
	d, _ := errors.AsType[*remotelog.DamageError](err)
	return d
}
