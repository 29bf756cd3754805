package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// attempt is the coordinator's state of one attempt.
type attempt struct {
	m      *Manager
	ctx    context.Context
	job    *job
	config Config
	last   bool // the job may end with this attempt, so it continues after a failure and saves what it can
	id     attemptID

	// began is the metadata at the start, and image that of the descriptor.
	began, image *metadata.Image
	timeMs       int64          // the time of the checkpoint, or of the start until there is one
	brokers      []*participant // sorted by ID
	// exact has the partitions that are saved up to a valid checkpoint.
	exact map[metadata.PartitionID]entry
}

// participant is a broker in an attempt. During a step, only that broker's goroutine uses it.
type participant struct {
	id int32
	// err excludes the broker from further steps.
	err error
	// idle is set if the broker led no partition at the start, so step ignores its failure. If it has become a leader since,
	// planUploads or upload notices what is missing.
	idle bool

	request  []entry  // the entries to send in the next step
	response *message // the response to the last step, or nil if the broker has failed
	// marks has the offsets and leader epochs that the broker has recorded at the checkpoint. It is nil unless the broker has
	// responded to opResume.
	marks   map[metadata.PartitionID]entry
	counted wire.BackupProgress // what the job's status includes
}

// storeProbe stores the object by which brokers recognize that they share the coordinator's store.
func (a *attempt) storeProbe() error {
	base := &a.job.baseline
	id, err := a.m.storage.NewID()
	if err != nil {
		return err
	}
	a.id = attemptID{
		StorageID:   base.storageID,
		Probe:       remotelog.Object{ID: id, Generation: base.generation},
		Coordinator: a.m.o.BrokerID,
		Offset:      a.began.EndOffset(),
	}

	if base.unsaved {
		// Uploads of earlier attempts are reused only if the store has not been replaced since.
		if err := a.m.checkProbe(a.ctx, a.job.probe); err != nil {
			if errors.Is(err, errNoProbe) {
				*base = baseline{}
			}
			return err
		}
	}

	if err := a.m.storage.Store().Put(a.ctx, a.id.Probe.Name(a.id.StorageID), id[:]); err != nil {
		return fmt.Errorf("failed to write to the store: %w", err)
	}
	a.job.probe = a.id
	return nil
}

// end releases the brokers. It does not wait, because a session also ends on its own. Garbage collection deletes the probe.
func (a *attempt) end() {
	a.m.mu.Lock()
	defer a.m.mu.Unlock()
	for _, b := range a.brokers {
		a.m.startLocked(func() { _, _ = a.call(b.id, opEnd, nil) })
	}
}

func (a *attempt) setPhase(phase string) { a.m.update(func() { a.job.status.Phase = phase }) }

// call runs an operation on a broker.
func (a *attempt) call(broker int32, operation string, entries []entry) (*message, error) {
	args := &message{attempt: a.id, entries: entries}
	req := &wire.BackupRequest{Operation: operation, Arguments: args.encode()}

	var resp *wire.DocumentResponse
	var err error
	if broker == a.m.o.BrokerID {
		resp = a.m.Serve(req)
	} else if resp, err = a.m.o.Send(broker, req); err != nil {
		return nil, err
	}

	switch {
	case resp.ErrorCode != wire.None && resp.ErrorMessage != nil:
		return nil, errors.New(*resp.ErrorMessage)
	case resp.ErrorCode != wire.None:
		return nil, resp.ErrorCode
	}
	return decodeMessage(resp.Body)
}

// step runs an operation on all brokers that have not failed, concurrently, and waits for the uploads that it starts. It returns an error
// if a broker that is not idle has failed in this step or an earlier one.
func (a *attempt) step(operation string) error {
	// Failures are kept in the participants, because a returned error would keep Parallel from calling the remaining brokers.
	_ = a.m.o.Sched.Parallel(len(a.brokers), len(a.brokers), func(i int) error {
		broker := a.brokers[i]
		broker.response = nil
		if broker.err != nil {
			return nil
		}

		response, err := a.call(broker.id, operation, broker.request)
		uploads := operation == opBegin || operation == opUpload
		for err == nil && uploads && !a.addProgress(broker, response.progress) {
			if err = a.ctx.Err(); err == nil {
				response, err = a.call(broker.id, opPoll, nil)
			}
		}

		broker.request = nil
		if err != nil {
			broker.err = fmt.Errorf("broker %d: %w", broker.id, err)
		} else {
			broker.response = response
		}
		return nil
	})

	for _, broker := range a.brokers {
		if broker.err != nil && !broker.idle {
			return broker.err
		}
	}
	return nil
}

// addProgress adds a broker's progress to the job's status, and reports whether its uploads are done.
func (a *attempt) addProgress(broker *participant, progress wire.BackupProgress) bool {
	a.m.mu.Lock()
	defer a.m.mu.Unlock()
	a.job.status.UploadedBytes += progress.Bytes - broker.counted.Bytes
	a.job.status.PartitionsDone += int(progress.Partitions - broker.counted.Partitions)
	broker.counted = progress
	return progress.Done
}

// broker returns a participant, or nil.
func (a *attempt) broker(id int32) *participant {
	if i, ok := slices.BinarySearchFunc(a.brokers, id, func(b *participant, id int32) int { return cmp.Compare(b.id, id) }); ok {
		return a.brokers[i]
	}
	return nil
}

// eachPartition calls fn for all partitions of a.image. excluded is set if backup.exclude.topics applies to the topic.
func (a *attempt) eachPartition(fn func(t *metadata.Topic, key metadata.PartitionID, p *metadata.Partition, excluded bool)) {
	for t := range a.image.Topics() {
		excluded := a.config.excludes(t.Name)
		for number, p := range t.Partitions() {
			fn(t, metadata.PartitionID{TopicID: t.ID, Partition: number}, p, excluded)
		}
	}
}

// previous returns the manifest that a partition's leader should extend.
func (a *attempt) previous(key metadata.PartitionID) entry {
	if e, ok := a.job.baseline.entries[key]; ok {
		return e
	}
	return entry{Key: key, Log: emptyLog(0)}
}

// run takes the checkpoint and uploads the records. It returns nil if the backup is complete.
func (a *attempt) run() error {
	var failure error // the first one
	// stop records an error and reports whether the attempt should be abandoned.
	stop := func(err error) bool {
		failure = cmp.Or(failure, err, a.ctx.Err())
		return (failure != nil && !a.last) || a.ctx.Err() != nil
	}

	err := a.uploadBacklog()
	if errors.Is(err, errMoreBacklog) {
		return err
	}
	if stop(err) {
		return failure
	}

	a.setPhase("checkpoint")
	if stop(a.step(opPrepare)) {
		return failure
	}
	consistent, err := a.checkpoint()
	if stop(err) {
		return failure
	}

	// An election during the pause may be unknown to every broker that took part.
	image, err := a.m.commit(a.ctx, controller.SyncStorage, struct{}{})
	if err != nil {
		return cmp.Or(failure, err)
	}
	a.image = image

	a.warnOfStalledPartitions()
	if stop(a.planUploads()) {
		return failure
	}

	a.setPhase("uploading")
	stop(a.upload()) // only records the error, because no step is left
	if !consistent {
		// Only the last attempt gets here. Its offsets may not belong to one instant, so no partition counts as complete.
		a.exact = nil
	}
	return failure
}

// warnOfStalledPartitions notes the partitions whose high watermarks, at which the backup ends, may be far behind their logs.
func (a *attempt) warnOfStalledPartitions() {
	var first, warning string
	stalled := 0
	a.eachPartition(func(t *metadata.Topic, key metadata.PartitionID, p *metadata.Partition, excluded bool) {
		if !excluded && a.m.o.Replicas().UnderMinISR(a.image, t.Name, p) {
			first = cmp.Or(first, fmt.Sprintf("%s-%d", t.Name, key.Partition))
			stalled++
		}
	})

	if stalled > 0 {
		warning = fmt.Sprintf("The ISR is below min.insync.replicas in %s, including %s. The backup lacks any records that producers "+
			"with acks=0 or acks=1 have written there since. Bring the replicas back in sync, and take another backup.",
			wording.Count(stalled, "partition"), first)
	}
	a.m.update(func() { a.job.status.Warning = warning })
}

// uploadBacklog chooses the participants, and has the leaders upload their full segments. It returns errMoreBacklog if one of them has
// run out of time after making progress.
func (a *attempt) uploadBacklog() error {
	a.m.update(func() {
		a.job.status.Phase = "uploading the backlog"
		a.job.status.Partitions, a.job.status.PartitionsDone = a.image.PartitionCount(), 0
	})

	backlog := map[int32][]entry{}
	a.eachPartition(func(_ *metadata.Topic, key metadata.PartitionID, p *metadata.Partition, excluded bool) {
		entries := backlog[p.Leader]
		if !excluded {
			entries = append(entries, a.previous(key))
		}
		backlog[p.Leader] = entries // a broker that leads only excluded partitions gets a key too, because their offsets are needed
	})

	for b := range a.image.Brokers() {
		// Any running broker may lead a partition by the time of the checkpoint.
		if entries, leads := backlog[b.ID]; leads || !b.Fenced {
			a.brokers = append(a.brokers, &participant{id: b.ID, request: entries, idle: !leads})
		}
	}
	slices.SortFunc(a.brokers, func(a, b *participant) int { return cmp.Compare(a.id, b.id) })

	err := a.step(opBegin)
	for _, b := range a.brokers {
		if b.response != nil {
			a.addToBaseline(b.response.entries)
			// errMoreBacklog does not count as a failed attempt, so it requires progress. Otherwise the job might never end.
			if b.response.progress.More && len(b.response.entries) > 0 {
				err = errMoreBacklog
			}
		}
	}
	return err
}

// addToBaseline adds uploads to the job's baseline, so that later steps and attempts extend them.
func (a *attempt) addToBaseline(entries []entry) {
	base := &a.job.baseline
	for _, e := range entries {
		if !e.Log.Empty() && e.Log.Manifest != base.entries[e.Key].Log.Manifest {
			base.unsaved = true
		}
		base.entries[e.Key] = e
	}
}

// checkpoint pauses and resumes the brokers. The result is consistent if there was an instant at which all of them were paused.
func (a *attempt) checkpoint() (consistent bool, err error) {
	a.timeMs = a.m.nowMs()
	_ = a.step(opPause) // the next step returns the same error, and must run for the brokers that have paused
	err = a.step(opResume)

	consistent = true
	var longest int64
	for _, broker := range a.brokers {
		if broker.response == nil {
			continue
		}
		broker.marks = make(map[metadata.PartitionID]entry, len(broker.response.entries))
		for _, e := range broker.response.entries {
			broker.marks[e.Key] = e
		}

		longest = max(longest, broker.response.progress.PauseMicros)
		if !broker.response.progress.Paused {
			consistent = false
			err = cmp.Or(err, fmt.Errorf("broker %d: the checkpoint took longer than %v; a broker or the network is overloaded",
				broker.id, PauseLimit))
		}
	}

	a.m.update(func() { a.job.status.PauseMicros = longest })
	return consistent, err
}

// planUploads compares the brokers' marks with the descriptor's image, and determines what each broker has to upload. It returns an
// error if a partition lacks a valid mark, unless it is new, or is excluded and has no leader.
func (a *attempt) planUploads() (first error) {
	a.exact = make(map[metadata.PartitionID]entry, a.image.PartitionCount())
	a.eachPartition(func(topic *metadata.Topic, key metadata.PartitionID, partition *metadata.Partition, excluded bool) {
		var marks map[metadata.PartitionID]entry
		leader := a.broker(partition.Leader)
		if leader != nil {
			marks = leader.marks
		}
		mark, marked := marks[key]
		// The offsets of a deposed leader do not count, because its successor may have committed more.
		validMark := marked && mark.Epoch == partition.LeaderEpoch

		switch {
		case validMark && excluded:
			a.exact[key] = entry{Key: key, Log: emptyLog(mark.Log.EndOffset)} // only its end offset is saved
		case validMark:
			leader.request = append(leader.request, a.previous(key))
		case !marked && marks != nil && a.isNew(key, partition):
			a.exact[key] = entry{Key: key, Log: emptyLog(0), RewrittenMs: a.timeMs} // it had no records yet
		case partition.Leader == metadata.NoLeader && excluded:
			a.exact[key] = entry{Key: key, Log: emptyLog(a.previous(key).Log.EndOffset)} // its last known end offset will do
		// The remaining partitions cannot be saved up to the checkpoint.
		case first != nil:
		case partition.Leader == metadata.NoLeader:
			first = fmt.Errorf("partition %s-%d has no leader", topic.Name, key.Partition)
		default:
			first = fmt.Errorf("broker %d was not serving partition %s-%d during the checkpoint", partition.Leader, topic.Name, key.Partition)
		}
	})

	a.m.update(func() { a.job.status.Partitions, a.job.status.PartitionsDone = a.image.PartitionCount(), len(a.exact) })
	return first
}

// isNew reports whether a partition was created empty during the attempt and still has its first leader. It had no records at the
// checkpoint unless that broker has reported it.
func (a *attempt) isNew(key metadata.PartitionID, p *metadata.Partition) bool {
	t := a.began.TopicByID(key.TopicID)
	remote, _ := a.image.RemoteLog(key.TopicID, key.Partition)
	mirrored, _ := a.image.MirrorPartition(key.TopicID, key.Partition) // other partitions start at epoch 0

	created := t == nil || t.Partition(key.Partition) == nil
	hasFirstLeader := p.LeaderEpoch == mirrored.BaseEpoch
	startedEmpty := remote.EndOffset == 0 // unlike a restored partition
	return created && hasFirstLeader && startedEmpty
}

// upload has the brokers upload their partitions. It returns nil if all have reached the checkpoint.
func (a *attempt) upload() error {
	requested := make([][]entry, len(a.brokers))
	for i, broker := range a.brokers {
		requested[i] = broker.request
	}

	_ = a.step(opUpload) // a failure matters only if it leaves a partition short of the checkpoint
	for _, broker := range a.brokers {
		if broker.response == nil {
			continue
		}
		a.addToBaseline(broker.response.entries)
		for _, e := range broker.response.entries {
			if mark, ok := broker.marks[e.Key]; ok && e.Complete && e.Log.EndOffset == mark.Log.EndOffset {
				a.exact[e.Key] = e
			}
		}
	}

	if err := a.dropDeletedTopics(); err != nil {
		return err
	}

	for i, broker := range a.brokers {
		if !slices.ContainsFunc(requested[i], func(e entry) bool { return a.lacks(e.Key) }) {
			continue // the broker has uploaded all that is still needed
		}
		if broker.err != nil {
			return broker.err
		}
		return fmt.Errorf("broker %d: %s", broker.id, cmp.Or(broker.response.problem, "some partitions were not uploaded"))
	}
	return nil
}

// lacks reports whether a partition belongs in the backup, but has not reached the checkpoint.
func (a *attempt) lacks(key metadata.PartitionID) bool {
	_, exact := a.exact[key]
	return !exact && a.image.TopicByID(key.TopicID) != nil
}

// dropDeletedTopics leaves out the topics that were deleted before they had been uploaded, as if that had preceded the checkpoint.
func (a *attempt) dropDeletedTopics() error {
	if len(a.exact) == a.image.PartitionCount() {
		return nil
	}

	latest, err := a.m.commit(a.ctx, controller.SyncStorage, struct{}{}) // a leader may have learned of a deletion first
	if err != nil {
		return err
	}

	var removals []wire.Record
	for t := range a.image.Topics() {
		for number := range t.Partitions() {
			if latest.TopicByID(t.ID) == nil && a.lacks(metadata.PartitionID{TopicID: t.ID, Partition: number}) {
				a.m.o.Log.Info("A topic was deleted during the backup, and is left out of it", "topic", t.Name)
				removals = append(removals, &wire.RemoveTopicRecord{TopicId: t.ID})
				break
			}
		}
	}

	image, _, err := a.image.Apply(removals, a.image.EndOffset(), a.image.Epoch())
	if err != nil {
		return err
	}
	a.image = image

	a.m.update(func() {
		s := &a.job.status
		s.Partitions = image.PartitionCount()
		s.PartitionsDone = min(s.PartitionsDone, s.Partitions)
	})
	return nil
}

// clusterChanged reports whether a partition has been created or has changed its leader since the attempt began.
func (a *attempt) clusterChanged() bool {
	latest, _ := a.m.current()
	for t := range latest.Topics() {
		before := a.began.TopicByID(t.ID)
		for number, p := range t.Partitions() {
			if before == nil || before.Partition(number) == nil || before.Partition(number).LeaderEpoch != p.LeaderEpoch {
				return true
			}
		}
	}
	return false
}

// maxClockSkew is how far another coordinator's clock may be ahead without changing the order of backups.
const maxClockSkew = time.Minute

// describe returns the descriptor. A partition that has not reached the checkpoint keeps its latest manifest.
func (a *attempt) describe(complete bool) (*catalog.Descriptor, error) {
	base := &a.job.baseline
	desc := &catalog.Descriptor{StorageID: base.storageID, ClusterID: a.m.o.ClusterID, Image: a.image, Defaults: a.config.Defaults}
	desc.Generation = base.generation
	desc.TimeMs = a.timeMs
	desc.Complete = complete

	// Backups of one generation are ordered by time, and the next one extends the last. This one must therefore sort after its base.
	if aheadMs := base.backup.TimeMs - desc.TimeMs; aheadMs >= 0 && aheadMs < maxClockSkew.Milliseconds() {
		desc.TimeMs += aheadMs + 1
	}
	if complete {
		desc.Name = a.job.name // an incomplete backup leaves the name free, so that the command can be run again
	}

	a.eachPartition(func(_ *metadata.Topic, key metadata.PartitionID, _ *metadata.Partition, excluded bool) {
		saved, exact := a.exact[key]
		if !exact {
			saved = a.previous(key)
			// The manifest pointer of a tiered or restored partition may reach further than the previous backup.
			if remote, ok := a.image.RemoteLog(key.TopicID, key.Partition); ok && remote.EndOffset >= saved.Log.EndOffset {
				saved.Log = remote
			}
			if excluded {
				saved.Log = emptyLog(saved.Log.EndOffset)
			}
		}
		saved.Log.Version = 0 // a descriptor does not store the versions of pointers
		desc.Partitions = append(desc.Partitions,
			catalog.Partition{Key: key, Log: saved.Log, Incomplete: !exact, Excluded: excluded, RewrittenMs: saved.RewrittenMs})
	})
	slices.SortFunc(desc.Partitions, func(a, b catalog.Partition) int { return catalog.CompareKeys(a.Key, b.Key) })

	var err error
	if desc.ID, err = a.m.storage.NewID(); err != nil {
		return nil, err
	}
	return desc, desc.Validate()
}
