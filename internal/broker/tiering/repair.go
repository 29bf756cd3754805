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
func (m *Manager) Repair(req adminapi.RepairRequest) (adminapi.RepairPlan, error) {
	if len(req.Accept) > 0 && m.currentImage().MirrorState(req.Topic).Copy() { // a promotion would take the gap for the source's
		return adminapi.RepairPlan{}, wire.Errorf(wire.PolicyViolation, "Topic %s is mirrored, so its source may still have these "+
			"records. Save the records and group offsets that the source lacks, and delete the topic to copy it again.", req.Topic)
	}

	part, release, err := m.beginRepair(req.Topic, req.Partition, req.Apply)
	if err != nil {
		return adminapi.RepairPlan{}, err
	}
	defer release()

	var plan remotelog.RepairPlan
	var proposed *metadata.RemoteLog
	var log remotelog.Log
	var replicas []int32
	// After each proposal, the function is called again with the new state, until it proposes nothing.
	err = m.updateNow(part.key, adminapi.RepairTimeout, func(ctx context.Context, view *partitionView) (*update, error) {
		log, replicas = m.remoteLog(view), view.replicas
		if proposed != nil && view.remote.Manifest == proposed.Manifest && !view.remote.Stale() {
			return nil, nil // the repair has been committed
		}

		next := view.remote
		err := m.checkOwnStore(ctx)
		if err == nil {
			next, plan, err = log.Repair(ctx, m.requestedRepair(ctx, view, &req))
		}
		for i := 0; i < len(plan.Corrupt) && err == nil && !view.restore.Lazy; i++ {
			err = catalog.MarkCorrupt(ctx, m.storage.Store(), view.storage.ID, plan.Corrupt[i])
		}
		if err != nil {
			view.replica.Report(err)
			return nil, wire.Errorf(wire.KafkaStorageError, "Nothing was changed, because the repair failed: %v.", err)
		}

		if next == view.remote {
			return nil, nil
		}
		proposed = &next
		return view.repairWith(next), nil
	})
	if err != nil {
		return adminapi.RepairPlan{}, err
	}

	if proposed != nil {
		m.o.Log.Warn("Repaired a remote log at an operator's request", "topic", req.Topic, "partition", req.Partition, "reason", plan.Reason,
			"found", plan.Found, "rebuilt", plan.Rebuilt, "lost", plan.Lost, "abandoned", req.Accept)
	}

	// The status shows the first range that still needs an operator, or else forgets the damage.
	switch {
	case !req.Apply && len(plan.Damaged) > 0:
		log.NoteDamage(needsRepair(plan.Damaged[0]))
	case len(req.Accept) == 0 && len(plan.Lost) > 0:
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
func (m *Manager) beginRepair(topic string, number int32, exclusive bool) (part *partition, release func(), _ error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	meta := m.image.TopicByName(topic)
	if meta == nil || meta.Partition(number) == nil {
		return nil, nil, wire.Errorf(wire.UnknownTopicOrPartition, "Partition %s-%d does not exist.", topic, number)
	}

	_, isTiered := m.image.RemoteLog(meta.ID, number)
	switch part = m.partitionLocked(metadata.PartitionID{TopicID: meta.ID, Partition: number}); {
	case !isTiered:
		return nil, nil, wire.Errorf(wire.InvalidRequest, "Partition %s-%d has no remote log.", topic, number)
	case part == nil:
		return nil, nil, wire.NotLeaderOrFollower
	case m.repairing != nil:
		return nil, nil, wire.Errorf(wire.InvalidRequest, "This broker is still examining a partition of %s.", m.repairing.topic.name)
	}

	m.repairing, part.suspended = part, exclusive
	return part, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.repairing, part.suspended = nil, false
	}, nil
}

// repairOptions returns the options that all repairs and searches share.
func (m *Manager) repairOptions(view *partitionView) remotelog.RepairOptions {
	committed := view.replica.HighWatermark()
	if !view.leads && len(view.replicas) == 1 {
		committed = view.log.EndOffset() // the checkpoint may be behind
	}
	return remotelog.RepairOptions{
		Inventory: m.storage.NewInventory(view.storage.ID, m.overlay.listData), Generation: view.storage.Generation,
		Local: view.log, Leading: view.leads, HighWatermark: committed,
	}
}

// requestedRepair returns the options for an operator's request.
func (m *Manager) requestedRepair(ctx context.Context, view *partitionView, req *adminapi.RepairRequest) remotelog.RepairOptions {
	opts := m.repairOptions(view)
	// An operator often repairs many partitions in a row.
	m.mu.Lock()
	opts.Inventory.ReuseHeads(m.lastInventory)
	m.lastInventory = opts.Inventory
	m.mu.Unlock()

	opts.DryRun, opts.Probe = !req.Apply, !req.Apply
	for _, r := range req.Scrub {
		opts.Scrub = append(opts.Scrub, remotelog.Range(r))
	}
	for _, r := range req.Accept {
		opts.Accept = append(opts.Accept, remotelog.Range(r))
	}

	// Damage that a read has run into is examined even if the request does not name it.
	if d := m.remoteLog(view).Damage(); d != nil {
		opts.Scrub = append(opts.Scrub, remotelog.Range{From: d.To - 1, To: d.To})
	}

	opts.Copies = func() ([]remotelog.Log, error) {
		logs, err := m.backupsOf(ctx, view)
		for _, c := range req.Copies {
			at := metadata.ManifestLocation{Object: c.Object, Generation: c.Generation, Offset: c.Position, Length: c.Length}
			logs = append(logs, m.remoteLog(view).ReplicaCopy(metadata.RemoteLog{Manifest: at, StartOffset: c.From, EndOffset: c.To}))
		}
		return logs, err
	}
	return opts
}

// backupsOf returns the remote logs that the registered backups have of a partition, newest first.
func (m *Manager) backupsOf(ctx context.Context, view *partitionView) (logs []remotelog.Log, _ error) {
	seen := map[metadata.ManifestLocation]bool{view.remote.Manifest: true}
	for _, backup := range slices.Backward(m.currentImage().Backups()) {
		descriptor, err := catalog.Load(ctx, m.storage.Store(), view.storage.ID, backup)
		if errors.Is(err, catalog.ErrDamaged) {
			continue // it is of no use, but an older one may be
		} else if err != nil {
			return nil, err
		}

		// A backup from when the topic was compacted may have records that have since been deleted.
		part := descriptor.Partition(view.part.key)
		if part != nil && !seen[part.Log.Manifest] && !replica.LogConfig(m.o.Settings(descriptor.Image, view.replica.Topic())).Compact {
			seen[part.Log.Manifest] = true
			logs = append(logs, m.storage.Log(view.storage.ID, view.part.key, part.Log))
		}
	}
	return logs, nil
}

func describePlan(found *remotelog.RepairPlan) adminapi.RepairPlan {
	convert := func(ranges []remotelog.Range) (out []adminapi.OffsetRange) {
		for _, r := range ranges {
			out = append(out, adminapi.OffsetRange(r))
		}
		return out
	}

	plan := adminapi.RepairPlan{
		Reason: found.Reason, Damaged: convert(found.Damaged), Found: convert(found.Found),
		Unconfirmed: convert(found.Unconfirmed), Forked: found.Forked, Rebuilt: convert(found.Rebuilt), Lost: convert(found.Lost),
	}
	for _, t := range found.Aborted {
		plan.Aborted = append(plan.Aborted, adminapi.UndecidedTransaction{ProducerID: t.ProducerID, FirstOffset: t.FirstOffset})
	}
	return plan
}

// repairWith returns the update that commits the result of a repair.
func (v *partitionView) repairWith(next metadata.RemoteLog) *update {
	next.StaleGeneration = 0
	u := v.replaceWith(next, v.storage.Generation)
	u.repairs = true
	return u
}

// CopyReplica uploads the records that this replica has in a range of offsets, for the leader's Repair. The result is
// empty if it has none. Garbage collection removes the objects later.
func (m *Manager) CopyReplica(req adminapi.CopyReplica) (adminapi.ReplicaCopy, error) {
	part, release, err := m.beginRepair(req.Topic, req.Partition, true)
	if err != nil {
		return adminapi.ReplicaCopy{}, err
	}
	defer release()

	view, _ := m.view(part) // uploading needs no current pointer
	if view.log == nil || view.log.Load() != nil {
		return adminapi.ReplicaCopy{}, wire.Errorf(wire.KafkaStorageError, "The replica is offline.")
	}

	ctx, cancel := m.withTimeout(adminapi.RepairTimeout)
	defer cancel()
	ctx = objstore.WithRetries(ctx)

	// The high watermark may be out of date. The leader uses only the batches whose leader epochs match its own.
	from, to := max(req.From, view.log.LocalStartOffset()), min(req.To, view.log.EndOffset())
	copied := metadata.RemoteLog{StartOffset: from, EndOffset: from}
	for copied.EndOffset < to {
		copied, err = m.remoteLog(&view).ReplicaCopy(copied).Upload(ctx, view.log, to, view.storage.Generation)
		if errors.Is(err, remotelog.ErrNoBatches) {
			break
		} else if err != nil {
			view.replica.Report(err)
			return adminapi.ReplicaCopy{}, wire.Errorf(wire.KafkaStorageError, "Failed to upload the replica's records: %v.", err)
		}
	}

	at := copied.Manifest
	return adminapi.ReplicaCopy{
		OffsetRange: adminapi.OffsetRange{From: from, To: copied.EndOffset},
		Object:      at.Object, Generation: at.Generation, Position: at.Offset, Length: at.Length,
	}, nil
}

// repairable reports whether a task has found a damaged segment whose records are all local. An unreadable manifest does
// not qualify, because it may mean that the bucket is still being copied.
func repairable(view *partitionView) bool {
	damage := view.damage
	if damage == nil || view.policy.readOnly {
		return false
	}

	isLocal := damage.From >= view.log.LocalStartOffset()
	isPartial := damage.From > view.remote.StartOffset || damage.To < view.remote.EndOffset
	return isLocal && damage.From >= view.remote.StartOffset && isPartial
}

// reupload replaces a damaged segment by the local records.
func (m *Manager) reupload(view *partitionView) (*update, error) {
	if !view.leads || !repairable(view) {
		return nil, errConflict
	}

	opts := m.repairOptions(view)
	opts.Scrub = []remotelog.Range{{From: view.damage.From, To: view.damage.To}}
	next, plan, err := m.remoteLog(view).Repair(m.ctx, opts)
	switch {
	case err != nil:
		view.replica.Report(err)
		return nil, fmt.Errorf("failed to upload offsets from %d again: %w", view.damage.From, err)
	case next == view.remote && len(plan.Damaged) > 0:
		return nil, view.damage // nothing could be repaired, so the task backs off
	case next != view.remote:
		m.o.Log.Error("A remote segment is missing or corrupt; its records were uploaded again from the local log",
			"topic", view.replica.Topic(), "partition", view.part.key.Partition, "err", view.damage)
	}
	return view.repairWith(next), nil
}

// planSearch queues a search for uploads that the pointer has missed, unless one has already found none.
func (m *Manager) planSearch(view *partitionView) {
	if view.part.searched.Load() != view.remote.EndOffset+1 || view.remote.Stale() {
		m.queue(&queuedTask{part: view.part, kind: searchTask, run: m.search})
	}
}

// search adopts the uploads that the metadata has lost. It abandons nothing.
func (m *Manager) search(view *partitionView) (*update, error) {
	if !view.leads && !view.recovering {
		return nil, errConflict
	}

	opts := m.repairOptions(view)
	if view.remote.Stale() {
		// No stale partition uploads, so all of them can share one listing.
		m.inventory = cmp.Or(m.inventory, opts.Inventory)
		opts.Inventory = m.inventory
	}

	next, plan, err := m.remoteLog(view).Repair(m.ctx, opts)
	if err != nil {
		m.inventory = nil // the next search lists the store again
		view.replica.Report(err)
		return nil, err
	}

	if len(plan.Lost) > 0 && (next != view.remote || next.Stale()) {
		m.remoteLog(view).NoteDamage(needsRepair(plan.Lost[0]))
	}
	if plan.Forked {
		m.o.Log.Error("Ignored uploads that conflict with each other; a copy of this cluster has used the same store",
			"topic", view.replica.Topic(), "partition", view.part.key.Partition, "from", next.EndOffset)
	}

	// A stale pointer is replaced even if nothing was found, because that makes the partition available again.
	if next != view.remote {
		m.o.Log.Warn("Found uploads that are missing from the metadata", "topic", view.replica.Topic(), "partition", view.part.key.Partition,
			"found", plan.Found, "lost", plan.Lost)
	} else if !next.Stale() {
		view.part.searched.Store(next.EndOffset + 1)
		return nil, nil
	}
	return view.repairWith(next), nil
}

// noteRepairLocked clears the reports of damage if a change of a pointer is the result of a repair.
func (m *Manager) noteRepairLocked(before *metadata.Image, key metadata.PartitionID) {
	old, _ := before.RemoteLog(key.TopicID, key.Partition)
	now, _ := m.image.RemoteLog(key.TopicID, key.Partition)

	// A repair ends a stale pointer, or replaces the manifest without moving the end offset.
	rewritten := !now.Empty() && old.Manifest != now.Manifest && old.EndOffset == now.EndOffset
	if !old.Stale() && !rewritten {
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
