package replica

import (
	"errors"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// ReportCorrupt handles corruption that the scrubber or the cleaner has found in the log of a partition.
func (s *Set) ReportCorrupt(tp commitlog.TopicPartition, err error) {
	if p := s.partitionOf(tp); p != nil && p.log != nil {
		p.recordCorrupt(err)
	}
}

// CorruptReplicas returns the number of replicas on this broker that are known to be corrupt.
func (s *Set) CorruptReplicas() (n int) {
	s.All(func(p *Partition) {
		if p.unopenable || (p.log != nil && p.log.Corrupt()) {
			n++
		}
	})
	return n
}

// recordCorrupt logs and counts a corrupt segment, once, and starts the repair: a leader transfers leadership to an
// intact replica, and a follower rebuilds its log.
func (p *Partition) recordCorrupt(err error) {
	if !p.log.MarkCorrupt(err) {
		return // err is not about a corrupt segment, or that segment is already known
	}

	// A partition with one replica cannot be repaired from another, but can sometimes do without the damaged segment.
	if p.skipDeletedSegments() || p.evictDamaged(err) {
		p.recordCorrupt(p.log.Corruption()) // there may be other damage
		return
	}

	set := p.topic.set
	set.opts.ReplicaMetrics.Corruptions.Inc()
	if !p.log.Loaded() {
		set.logUnopenable(p, err)
		return
	}

	set.log.Error("Found corrupt or missing data in a log; check the disk. The log will be repaired if an intact in-sync replica exists. "+
		"Otherwise fetches of that data fail with CORRUPT_MESSAGE, and nothing is deleted: "+acceptLossAdvice,
		"topic", p.topic.Name, "partition", p.number, "err", err)

	p.reviewISR()
	p.wakeFetcher()
}

// wakeFetcher makes a follower check whether it has to rebuild its log.
func (p *Partition) wakeFetcher() {
	if f := p.fetcher.Load(); f != nil {
		f.send(fetcherCommand{p: p, recheck: true})
	}
}

// load loads the log and records any corruption that it finds.
func (p *Partition) load() error {
	err := p.log.Load()
	if err != nil {
		return p.report(err)
	}
	_ = p.report(p.log.RecheckCorrupt()) // the intact part of the log remains usable
	return nil
}

// readError reports a read error and returns the error to send to the client. Java consumers treat CORRUPT_MESSAGE as
// fatal, so they get a retriable error as long as another replica can take over.
func (p *Partition) readError(err error) error {
	if !errors.Is(p.report(err), commitlog.ErrCorrupt) {
		return err
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	leader := p.lead.Load()
	if leader == nil {
		return ErrNotLeader
	}

	for i := range p.remotes {
		if r := &p.remotes[i]; p.mayResign() && slices.Contains(leader.isr, r.id) && r.intact() {
			return ErrNotLeader
		}
	}
	return ErrCorrupt
}

// verifyIntervalMs is the minimum interval between on-demand verifications of a partition. Consumers and followers are tracked separately.
const verifyIntervalMs = 1000

// verifyOnDemand verifies the start of a read, at most once per verifyIntervalMs. If that fails, it releases the records and returns
// false. The caller must then repeat the read, which returns the batches before the corrupt one or an error.
//
// The log does not verify what it has recently written or verified. A follower that receives a corrupt batch from there would hold up
// acks=all until that trust expires. It fetches the same offset again, as a consumer does, so only non-sequential reads are checked.
func (p *Partition) verifyOnDemand(records *commitlog.Slice, follower bool) (intact bool) {
	due := &p.consumerVerifyMs
	if follower {
		due = &p.followerVerifyMs
	}

	nowMs, dueMs := p.topic.set.monotonicMs(), due.Load()
	if nowMs < dueMs || !due.CompareAndSwap(dueMs, nowMs+verifyIntervalMs) {
		return true
	}

	if err := p.report(p.log.VerifySlice(records)); err != nil {
		records.Release()
		return false
	}
	return true
}

// Read returns whole batches for a client, from the batch that contains offset up to the exclusive offset end. It
// returns at least one batch, and otherwise at most maxBytes. If committedOnly is set, it also returns their aborted
// transactions. A corrupt batch yields ErrNotLeader or ErrCorrupt, and a remote one may yield ErrDownloading or
// ErrRemoteStorage. Other errors come from the log.
func (p *Partition) Read(offset int64, maxBytes int, end int64, committedOnly bool) (commitlog.Slice, []commitlog.AbortedTxn, error) {
	query := clientRead{offset: offset, end: end, maxBytes: maxBytes, minOne: true, committedOnly: committedOnly}
	if p.log.Tiered() && offset < p.log.LocalStartOffset() {
		query.maxBytes = min(maxBytes, maxSharedRemoteRead)
	}
	return p.read(query)
}

// maxSharedRemoteRead limits the remote records that Read holds in memory. Share groups request the response limit, but
// acquire only a few hundred records.
const maxSharedRemoteRead = 1 << 20

// clientRead holds the arguments of a read for a consumer.
type clientRead struct {
	offset, end   int64
	maxBytes      int
	minOne        bool
	committedOnly bool
	sequential    bool // the read starts where the client's previous read ended
	// ready is called after ErrDownloading, when the read should be repeated. It must not block. If it is nil, the
	// partition's watchers are notified.
	ready func()
}

// read serves a consumer from the local log, or from the remote log if the records are not local or their local copy is corrupt. After
// an accepted loss, it prefers the remote log for all uploaded records.
func (p *Partition) read(query clientRead) (records commitlog.Slice, aborted []commitlog.AbortedTxn, err error) {
	remote := p.remote.Load()
	uploaded := remote != nil && query.offset < remote.EndOffset
	if uploaded && p.log.LossAccepted() && query.offset >= p.log.StartOffset() {
		return p.readRemote(query) // the local log may have a gap where the store has the records
	}

	if query.committedOnly {
		records, aborted, err = p.log.ReadCommitted(query.offset, query.maxBytes, query.end, query.minOne)
	} else {
		records, err = p.log.Read(query.offset, query.maxBytes, query.end, query.minOne)
	}
	if errors.Is(err, commitlog.ErrNotLocal) {
		return p.readRemote(query)
	}
	if err != nil {
		// Reporting the corruption may advance the log start offset, so that is compared afterwards.
		remote = p.remote.Load()
		corrupt := errors.Is(err, commitlog.ErrCorrupt)
		err = p.readError(err)
		if corrupt && query.offset < p.log.StartOffset() {
			return records, nil, ErrOffsetOutOfRange // see skipDeletedSegments
		}
		if corrupt && remote != nil && query.offset < remote.EndOffset {
			return p.readRemote(query) // the uploaded copy was verified
		}
		return records, nil, err
	}

	// If the verification finds a corrupt batch, its segment is marked, and the log itself stops the repeated read before that batch.
	if query.sequential || records.Len() == 0 || p.verifyOnDemand(&records, false) {
		return records, aborted, nil
	}
	query.sequential = true // the repeated read needs no verification
	return p.read(query)
}

// mayResign reports whether this broker has a way to send a resignation to the controller.
func (p *Partition) mayResign() bool { return p.topic.set.opts.AlterPartition != nil }

// proposeResignationLocked proposes a new ISR that consists of the intact followers and excludes this leader, if there are such
// followers and the leader needs a rebuild, has an accepted loss or has a full disk. The controller then elects one of them.
func (p *Partition) proposeResignationLocked(leader *leadership) (proposed bool) {
	// Another replica may have the records that an operator gave up. It gets one chance, so that leadership cannot circle.
	offersLoss := p.log.LossAccepted() && (!p.lossOffered || p.lossOfferedIn == leader.epoch)
	corrupt := p.needsRebuild() || offersLoss
	if !p.mayResign() || (!corrupt && p.admit(0)) {
		return false
	}

	change := &isrChange{
		leaderEpoch:    leader.epoch,
		partitionEpoch: leader.partitionEpoch,
		joining:        noReplica,
		shrinks:        true,
		resigns:        true,
	}
	for i := range p.remotes {
		follower := &p.remotes[i]
		switch {
		case !slices.Contains(leader.isr, follower.id) || !follower.intact(): // it is not fit to take over
		case follower.full() && !corrupt: // it could not accept writes either
		case follower.endOffset == unknownOffset:
			return false // wait until the follower reports its condition in a fetch or leaves the ISR
		case p.topic.set.eligible(follower):
			change.isr = append(change.isr, wire.AlterPartitionRequestBrokerState{BrokerId: follower.id, BrokerEpoch: follower.brokerEpoch})
		}
	}

	// With fewer replicas than min.insync.replicas, writes would still fail, and this one would rejoin and be elected again.
	if len(change.isr) == 0 || (!corrupt && len(change.isr) < leader.minISR) {
		return false
	}

	if offersLoss {
		p.lossOffered, p.lossOfferedIn = true, leader.epoch
	}
	p.pending = change
	return true
}
