package replica

import (
	"errors"
	"math"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// recovery is a pending download of the state that a log needs from its remote log: either the replica was elected with a
// log that does not continue the remote one, or it has lost the state that was derived from evicted segments. A failed
// attempt is repeated by the next use of the partition after a backoff, so that no timer is needed.
type recovery struct {
	dueMs    atomic.Int64          // monotonicMs of the next attempt, or attemptRunning
	failures int                   // owned by the running attempt
	err      atomic.Pointer[error] // of the last attempt
}

const (
	attemptRunning = math.MaxInt64
	// Bounds of the backoff between attempts.
	minRecoveryBackoff = 100 * time.Millisecond
	maxRecoveryBackoff = 3 * time.Second
)

// continuesRemote reports whether the log has all the offsets of the remote log, in the same leader epochs. It does not
// access the store.
func (p *Partition) continuesRemote(remote *manifestPointer) bool {
	end, first := p.log.EndOffset(), p.log.LocalStartOffset()
	switch {
	case end < remote.EndOffset:
		return false
	case remote.empty() || p.log.StartOffset() >= remote.EndOffset:
		return true
	case first == end && first > remote.EndOffset && p.log.NeedsRemoteState():
		return false // all segments were lost, and only the end offset is left
	}

	// An unknown epoch is no evidence of a divergence.
	epoch := p.log.EpochAt(remote.EndOffset - 1)
	return epoch == remote.LastEpoch || epoch < 0 || remote.LastEpoch < 0
}

// mayLead reports whether a newly elected replica can serve its log. If not, the replica has no role until a recovery has
// completed, so that neither followers nor consumers see the log.
func (p *Partition) mayLead(epoch int32) bool {
	remote := p.remote.Load()
	if remote != nil && remote.Stale() {
		p.postponeLeading(epoch)
		return false
	}
	if remote == nil || (remote.EndOffset == 0 && p.log.Unused()) {
		return true
	}

	if p.load() != nil {
		return true // the log rejects all requests
	}

	// An empty remote log has no state to download, so a log that ends before it resumes at once.
	if remote.empty() && !p.continuesRemote(remote) {
		p.endRole(ErrNotLeader, nil)
		if p.resumeAt(epoch, remote, commitlog.RemoteState{Offset: remote.EndOffset}) != nil {
			return true // the log has failed and rejects all requests
		}
	}

	// The log may have been restarted above, so its offsets are read only now.
	if first := p.log.LocalStartOffset(); remote.empty() && first > p.log.StartOffset() {
		// These records are in neither log, for example because tiering was disabled and enabled again while this
		// replica was down. No remote records are lost by skipping them.
		p.topic.set.log.Warn("Advancing the log start offset past records that are in neither the local nor the remote log",
			"topic", p.topic.Name, "partition", p.number, "from", p.log.StartOffset(), "logStartOffset", first)
		_ = p.report(p.log.AdvanceStartOffset(first))
	}

	if p.continuesRemote(remote) && !p.repairable(remote) {
		return true
	}
	p.postponeLeading(epoch)
	return false
}

// postponeLeading leaves an elected replica without a role until a recovery has completed.
func (p *Partition) postponeLeading(epoch int32) {
	p.log.FenceEpoch(epoch)
	p.endRole(ErrNotLeader, nil)
	p.scheduleRecovery()
}

// repairable reports whether the log has lost state that the remote log can supply.
func (p *Partition) repairable(remote *manifestPointer) bool {
	return p.log.NeedsRemoteState() && p.log.LocalStartOffset() <= remote.EndOffset && remote.EndOffset > p.log.StartOffset()
}

// coverRemote prepares a log that continues the remote one for its first request as the leader. The log start offset
// advances to the pointer's, and the high watermark to the remote end, because only committed records are uploaded.
func (p *Partition) coverRemote() {
	remote := p.remote.Load()
	if remote == nil || remote.EndOffset == 0 {
		return
	}

	_ = p.report(p.log.AdvanceStartOffset(remote.StartOffset))
	p.mu.Lock()
	defer p.mu.Unlock()
	if hw := p.watermark.Load(); hw != unknownOffset && hw < remote.EndOffset && remote.EndOffset <= p.log.EndOffset() {
		p.watermark.Store(remote.EndOffset)
	}
}

// scheduleRecovery makes Apply start a recovery when it returns. The caller holds applyMu.
func (p *Partition) scheduleRecovery() {
	p.recovery.CompareAndSwap(nil, new(recovery))
	p.topic.set.recovering = append(p.topic.set.recovering, p)
}

// ResumeRecovery starts the next attempt of a pending recovery if it is due. It does not block. A recovery has no timer: it
// is resumed by requests, by the fetcher, and for an idle leader by the periodic scan of package tiering.
func (p *Partition) ResumeRecovery() {
	job, set := p.recovery.Load(), p.topic.set
	remote := p.remote.Load()
	stale := remote != nil && remote.Stale()
	if job == nil || p.Gone() || stale {
		return
	}

	// Many requests can arrive here at once. The one that wins the CompareAndSwap starts the only attempt.
	if dueMs := job.dueMs.Load(); set.monotonicMs() < dueMs || !job.dueMs.CompareAndSwap(dueMs, attemptRunning) {
		return
	}

	p.goDownload(func() {
		err := p.recoverFromRemote()
		job.err.Store(&err)
		if err != nil && job.failures%recoveryLogEvery == 0 && set.ctx.Err() == nil {
			set.log.Warn("Failed to recover a replica from remote storage; it cannot lead until a retry succeeds",
				"topic", p.topic.Name, "partition", p.number, "err", err)
		}

		backoff := sched.Backoff{Min: minRecoveryBackoff, Max: maxRecoveryBackoff}.Delay(job.failures)
		job.failures++
		job.dueMs.Store(set.monotonicMs() + backoff.Milliseconds()) // the next attempt owns the job from here on
	})
}

// recoveryLogEvery is the number of failed attempts per log message.
const recoveryLogEvery = 20

// errRecoveryOutdated ends an attempt whose download no longer matches the pointer or the replica's role.
var errRecoveryOutdated = errors.New("the partition changed during the download")

// recoverFromRemote downloads the state that the log needs, installs it, and takes up the leader role if it was waiting.
func (p *Partition) recoverFromRemote() error {
	set := p.topic.set
	var state commitlog.RemoteState
	remote := p.remote.Load()
	if offset, needed := p.recoveryOffset(remote); needed {
		var err error
		if state, err = p.downloadState(remote, offset); err != nil {
			return err
		}
		// Unlike installState, this needs no lock, so many restored partitions can start at once.
		if epoch, elected := p.Elected(); elected && p.unstarted(remote) {
			if err := p.startRestored(epoch, remote, state); err != nil {
				return err
			}
		}
	}

	// applyMu is acquired only after the download, so that a slow store does not delay metadata updates. From here on, the
	// pointer and the partition's metadata cannot change.
	set.applyMu.Lock()
	defer set.applyMu.Unlock()
	meta := set.metadataOf(p)
	if set.closed || p.Gone() || meta == nil {
		return nil
	}

	if err := p.installState(meta, state); err != nil {
		return err
	}

	job := p.recovery.Load()
	if p.awaitsLeadership() {
		img := set.image.Load()
		p.setRole(meta, set.configs.of(set, img, p.topic.Name))
		if p.awaitsLeadership() {
			return errRecoveryOutdated
		}
	}
	p.recovery.CompareAndSwap(job, nil)
	return nil
}

// awaitsLeadership reports whether mayLead has left the replica without a role.
func (p *Partition) awaitsLeadership() bool { return p.lead.Load() == nil && p.follow.Load() == nil }

// recoveryOffset returns the offset whose remote state the log needs, if any.
func (p *Partition) recoveryOffset(remote *manifestPointer) (offset int64, needed bool) {
	switch {
	case remote == nil || remote.empty():
		return 0, false
	case p.awaitsLeadership() && !p.continuesRemote(remote):
		return remote.EndOffset, true
	}
	return p.log.LocalStartOffset(), p.repairable(remote)
}

// installState applies a downloaded state. The need for it is evaluated again, because the download ran without locks.
func (p *Partition) installState(meta *metadata.Partition, state commitlog.RemoteState) error {
	remote := p.remote.Load()
	offset, needed := p.recoveryOffset(remote)
	switch {
	case !needed && remote != nil && p.follow.Load() != nil && p.log.NeedsRemoteState():
		return errGap // wait until the leader has uploaded more
	case !needed:
		return nil
	case state.Offset < offset:
		return errRecoveryOutdated
	case p.awaitsLeadership() && !p.continuesRemote(remote):
		return p.resumeAt(meta.LeaderEpoch, remote, state)
	}

	if err := p.report(p.log.RepairState(state)); err != nil {
		return err
	}
	p.topic.set.log.Info("Rebuilt producer state and leader epochs from remote storage", "topic", p.topic.Name,
		"partition", p.number, "offset", state.Offset)
	return nil
}

// resumeAt replaces the log of a new leader by an empty one at the remote end.
func (p *Partition) resumeAt(epoch int32, remote *manifestPointer, state commitlog.RemoteState) error {
	from := p.log.EndOffset()
	expected := p.unstarted(remote) // a restored partition normally begins this way
	kept, err := p.log.Restore(epoch, remote.StartOffset, state, true)
	if err != nil {
		return p.report(err)
	}

	// mu is not needed, because neither advance nor followWatermark moves the high watermark of a replica without a role.
	p.watermark.Store(state.Offset)
	if expected {
		return nil
	}

	p.topic.set.log.Error("The new leader's log does not continue the remote log, because of an unclean election or lost files; "+
		"resuming at the remote end offset. Any diverging records are preserved in .lost files", "topic", p.topic.Name,
		"partition", p.number, "epoch", epoch, "localEndOffset", from, "remoteEndOffset", state.Offset, "lostFiles", kept)
	if p.IsCopy() {
		return nil // the mirror fetches the markers again
	}
	return p.report(p.abortOpenTransactions(epoch, state.Offset))
}

// abortOpenTransactions ends the transactions whose markers may have been among the records that a new leader has lost. They would
// otherwise block read_committed consumers, or share the outcome of their producer's next transaction.
func (p *Partition) abortOpenTransactions(epoch int32, begunBefore int64) error {
	producers, err := p.log.ActiveProducers()
	if err != nil {
		return err
	}
	for _, producer := range producers {
		if producer.TxnStartOffset < 0 || producer.TxnStartOffset >= begunBefore {
			continue
		}

		p.topic.set.log.Error("Aborting a transaction whose end may have been lost", "topic", p.topic.Name, "partition", p.number,
			"producerId", producer.ProducerID, "firstOffset", producer.TxnStartOffset)
		if _, err := p.log.BeginLeading(epoch); err != nil {
			return err
		}
		abort := batch.EndTxnMarker{CoordinatorEpoch: producer.CoordinatorEpoch}
		marker := batch.BuildMarker(producer.ProducerID, producer.ProducerEpoch, abort, producer.LastTimestamp)
		if _, err := p.log.Append(epoch, marker, commitlog.AppendCheck{Origin: commitlog.Coordinator}); err != nil {
			return err
		}
	}
	return nil
}

// downloadState returns the state at the first remote segment boundary at or after offset. It blocks.
func (p *Partition) downloadState(remote *manifestPointer, offset int64) (commitlog.RemoteState, error) {
	counts := p.topic.counts.Remote()
	counts.AuxStateRequests.Inc()
	log, err := p.remoteLog(remote)
	if err != nil {
		counts.AuxStateErrors.Inc()
		return commitlog.RemoteState{}, err
	}
	state, err := log.StateAt(p.topic.set.ctx, offset)
	if err != nil {
		counts.AuxStateErrors.Inc()
		return commitlog.RemoteState{}, err
	}
	return commitlog.RemoteState{Offset: state.Offset, Epochs: state.Epochs, Producers: state.Producers}, nil
}
