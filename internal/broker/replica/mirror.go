package replica

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Errors for clients that write to a mirror topic.
var (
	ErrMirrorTopic = wire.Errorf(wire.PolicyViolation,
		"The topic is a read-only mirror of another cluster. Write to its source, or run brolga mirror promote NAME --topics TOPIC.")
	// ErrMirrorStopping has a code after which all clients retry.
	ErrMirrorStopping = wire.Errorf(wire.NotEnoughReplicas, "Mirroring is being stopped, and the partition is not writable yet.")
)

// Reasons why a mirror must not fetch.
var (
	ErrNotMirroring    = errors.New("the partition is not being mirrored")
	ErrFollowersBehind = errors.New("waiting for the followers to catch up")
	ErrUploadBacklog   = errors.New("waiting for uploads to the object store")
)

const (
	// maxUncommittedBytes is how far a mirror may run ahead of the in-sync replicas, which would otherwise drop out of the ISR.
	maxUncommittedBytes = 16 << 20
	// maxBacklogSegments is how far it may run ahead of the segment that is being uploaded, in multiples of segment.bytes.
	maxBacklogSegments = 2
	// minBacklogBytes keeps small segments from slowing the copy down.
	minBacklogBytes = 64 << 20
	// lastBatchWait limits how long LastBatches waits for one download.
	lastBatchWait = 30 * time.Second
)

// mirrorRole is the part of a leadership for a partition that is or was mirrored. It is immutable.
type mirrorRole struct {
	metadata.MirrorPartition
	state metadata.MirrorState
	// uploads is set if closed segments are due for upload at once.
	uploads bool
	// stop is where the copy ends in this leader's log. It is nil before the stop, and if the log has failed.
	stop *mirrorStop
}

// mirrored returns the partition's state in the latest image.
func (p *Partition) mirrored() (metadata.MirrorPartition, bool) {
	return p.topic.set.image.Load().MirrorPartition(p.topic.ID, p.number)
}

// markMirrored sets commitlog.Config.Mirrored in a copy of the settings, if the topic is or was mirrored.
func markMirrored(c *topicConfig, img *metadata.Image, topic string) *topicConfig {
	if img.MirrorState(topic) == metadata.NotMirrored {
		return c
	}
	marked := *c
	marked.log.Mirrored = true
	return &marked
}

// IsCopy reports whether the partition's offsets are assigned by another cluster.
func (p *Partition) IsCopy() bool {
	m, ok := p.mirrored()
	return ok && !m.Writable
}

// leadMirror returns the mirrorRole for a leadership that is about to be installed, or nil for an ordinary partition. If the mirror has
// been stopped, it first ends the copy. The caller holds applyMu.
func (p *Partition) leadMirror(next *leadership, settings *topicConfig) *mirrorRole {
	epoch := next.epoch
	topic, _ := p.topic.set.image.Load().MirrorTopic(p.topic.ID)
	state, ok := p.mirrored()
	// A local topic that is about to become a copy needs a mirrorRole even if the partition has no mirror state.
	if !ok && topic.State != metadata.MirrorReversing {
		return nil
	}
	if !ok {
		state = metadata.NewMirrorPartition(0)
	}

	role := &mirrorRole{MirrorPartition: state, state: topic.State}
	delaysUploads := settings.RemoteCopyLagMs != 0 && settings.RemoteCopyLagBytes != 0
	role.uploads = settings.RemoteStorage && !settings.RemoteCopyDisable && !delaysUploads

	var err error
	switch old := p.lead.Load(); {
	case old != nil && old.epoch == epoch && old.mirror != nil:
		role.stop = old.mirror.stop // the epoch has not changed, so neither has the stop
	case role.Writable && next.unreplicated && !p.log.Loaded() && p.closedAfter(role.ResetOffset):
		role.stop = new(recordedStop(&state)) // there may be many idle logs, which need not be loaded
	case role.StoppingEpoch >= 0:
		role.stop, err = p.endCopy(epoch, &state)
	case topic.State == metadata.MirrorReversing:
		_, err = p.log.BeginLeading(epoch) // waits for appends in flight, so that the end offset is final
	}
	if err != nil {
		p.topic.set.log.Error("Failed to change the writer of a mirror partition; it stays read-only", "topic", p.topic.Name,
			"partition", p.number, "epoch", epoch, "err", p.report(err))
	}
	return role
}

// checkWritable returns an error unless the partition belongs to local clients. m may be nil.
func (m *mirrorRole) checkWritable() error {
	switch {
	case m == nil:
		return nil
	case m.StoppingEpoch < 0 || m.state == metadata.MirrorReversing:
		return ErrMirrorTopic
	case !m.Writable || m.stop == nil || m.mustReport():
		return ErrMirrorStopping
	}
	return nil
}

// skipsMarker reports whether a local transaction's marker is acknowledged without being appended, because it would occupy a source
// offset. The transaction has no records here, although it may have added the partition.
func (p *Partition) skipsMarker(leader *leadership, producerID int64) (bool, error) {
	switch m := leader.mirror; {
	case m == nil:
		return false, nil
	case m.Writable && m.stop == nil:
		return false, ErrMirrorStopping
	case m.state != metadata.MirrorReversing:
		return !m.Writable, nil
	}

	// A topic that is about to become a copy still takes the markers of its open transactions.
	open, err := p.log.OpenTransactions()
	if _, ends := open[producerID]; ends || err != nil {
		return false, p.report(err)
	}
	return true, p.Commit() // a concurrent request may have staged the marker
}

// skippedMarkerEnd returns the offset that must be committed before a skipped marker is acknowledged.
func (p *Partition) skippedMarkerEnd(leader *leadership) int64 {
	if leader.mirror.state == metadata.MirrorReversing {
		return p.log.EndOffset() // it may repeat a marker that is not committed yet
	}
	return p.HighWatermark()
}

// sourceEnd returns the offset at which the source's leader epochs end for consumers.
func (m *mirrorRole) sourceEnd(logEnd int64) int64 {
	if m.stop != nil {
		return m.stop.offset
	}
	return logEnd
}

// checkConsumerDivergence is like checkDivergence, but allows for a consumer whose last epoch is from the source of a mirror.
func (r *FetchResult) checkConsumerDivergence(p *Partition) error {
	part := r.Part
	if part.lastEpoch < 0 {
		return nil
	}
	state, _ := p.mirrored()
	if part.lastEpoch >= state.BaseEpoch {
		return r.checkDivergence(p)
	}
	if state.StopOffset >= 0 && state.StopOffset < part.offset {
		r.setDiverging(part.lastEpoch, state.StopOffset)
	}
	return nil
}

// restartMirror empties a log that precedes the partition's restart offset. The caller holds applyMu, and assigns a role afterwards.
func (p *Partition) restartMirror(meta *metadata.Partition) {
	state, _ := p.mirrored()
	if state.RestartOffset == 0 || p.log == nil {
		return
	}
	// The checkpointed start offset is tested first, because that does not load the log.
	if _, saved := p.log.Checkpoints(); saved >= state.RestartOffset || p.log.StartOffset() >= state.RestartOffset {
		return
	}
	if meta.Leader != p.topic.set.opts.BrokerID && p.log.EndOffset() == 0 {
		return // the fetcher restarts an empty log at the leader's start, without delaying metadata updates
	}

	epoch := meta.LeaderEpoch
	if f := p.follow.Load(); f != nil && f.epoch == epoch {
		return // the log has been checked in this role, and now belongs to the fetcher
	}

	// A deposed leader may have copied beyond the restart offset. It restarts too, or it would know transactions that the others do not.
	if last, _ := p.log.LatestEpoch(); last >= state.RestartEpoch && p.log.EndOffset() >= state.RestartOffset {
		return
	}

	p.log.FenceEpoch(epoch)
	p.endRole(ErrNotLeader, nil)
	start := commitlog.LogStart{Offset: state.RestartOffset, Epoch: batch.NoLeaderEpoch}
	if _, _, err := p.log.RestartForLeader(epoch, start); p.report(err) == nil {
		p.watermark.Store(state.RestartOffset)
	}
}

// mirroringIn returns the leader role if it takes batches from the source in the given epoch.
func (p *Partition) mirroringIn(epoch int32) (*leadership, error) {
	leader, err := p.leaderFor(epoch)
	switch {
	case err != nil:
		return nil, err
	case !p.serves(leader):
		return nil, ErrNotLeader
	case leader.mirror == nil || leader.mirror.state != metadata.Mirroring:
		return nil, ErrNotMirroring
	}
	return leader, p.load()
}

// MirrorReady returns nil if the leader of the given epoch should fetch from the source, and otherwise the reason to wait.
func (p *Partition) MirrorReady(epoch int32) error {
	leader, err := p.mirroringIn(epoch)
	switch {
	case err != nil:
		return err
	case len(leader.isr) < leader.minISR:
		return ErrNotEnoughReplicas
	case !p.admit(0):
		p.reviewISR() // another replica may have space
		return ErrDiskFull
	}

	if committed, end := p.HighWatermark(), p.log.EndOffset(); committed < end {
		bytes, _ := p.log.BytesAt(committed, end) // the followers' fetches report a failure
		if bytes+p.log.BytesAfter(committed) > maxUncommittedBytes {
			return ErrFollowersBehind
		}
	}

	remote, _ := p.Remote()
	if leader.mirror.uploads {
		backlog := p.log.BytesAfter(remote.EndOffset)
		if backlog > max(maxBacklogSegments*p.log.Config().SegmentBytes, minBacklogBytes) {
			return ErrUploadBacklog
		}
	}
	return nil
}

// AppendMirrored appends batches that the leader of the given epoch has fetched from the source, and returns the log end offset. The
// caller has decided that any gaps are safe. See commitlog.Log.AppendMirrored.
func (p *Partition) AppendMirrored(epoch int32, b []byte) (end int64, err error) {
	leader, err := p.mirroringIn(epoch)
	if err != nil {
		return unknownOffset, err
	}

	if h, err := batch.ParseHeader(b); err == nil && h.BaseOffset < leader.mirror.RestartOffset {
		return unknownOffset, fmt.Errorf("batch at offset %d precedes the restart offset: %w", h.BaseOffset, commitlog.ErrUnexpectedOffset)
	}
	if !p.admit(len(b)) {
		p.reviewISR() // another replica may have space
		return unknownOffset, ErrDiskFull
	}

	if end, err = p.log.AppendMirrored(leader.epoch, b); err != nil {
		return unknownOffset, p.report(err)
	}

	p.advance()
	p.countMirrored(b)
	return end, nil
}

// countMirrored adds batches from the source to the topic's metrics. They do not count as produce requests.
func (p *Partition) countMirrored(b []byte) {
	var t Traffic
	for h, raw, rest, err := batch.Next(b); err == nil; h, raw, rest, err = batch.Next(rest) {
		t.Bytes += int64(len(raw))
		if !h.IsControl() {
			t.Records += int64(max(h.Count, 0))
		}
	}
	p.RecordTraffic(t)
}

// LastBatches returns copies of the log's last n batches, oldest first. It returns fewer if they exceed maxBytes, but at least one
// unless the log is empty. It waits for the object store if they have been evicted.
func (p *Partition) LastBatches(n, maxBytes int) (batches [][]byte, _ error) {
	if err := p.load(); err != nil {
		return nil, err
	}
	for end := p.log.EndOffset(); len(batches) < n; {
		h, b, err := p.batchBefore(end)
		if err != nil {
			return nil, err
		}

		maxBytes -= len(b)
		if b == nil || (maxBytes < 0 && len(batches) > 0) {
			break
		}
		batches = append(batches, b)
		end = h.BaseOffset
	}
	slices.Reverse(batches)
	return batches, nil
}

// TimestampAt returns when the committed batch at or after an offset was produced, in Unix milliseconds. It does not wait for a download,
// and returns 0 if it cannot read such a batch.
func (p *Partition) TimestampAt(offset int64) int64 {
	records, _, err := p.read(clientRead{offset: offset, end: p.HighWatermark(), minOne: true})
	if err != nil {
		return 0
	}
	defer records.Release()

	raw, readErr := records.Bytes()
	header, err := batch.ParseHeader(raw)
	if readErr != nil || err != nil {
		return 0
	}
	return max(0, min(header.BaseTimestamp, header.MaxTimestamp)) // compaction can replace the former with a later time
}

// batchBefore returns the last batch below the offset end, or nil. Logs can only be read forward, so it bisects a gap.
func (p *Partition) batchBefore(end int64) (header batch.Header, last []byte, _ error) {
	low, high := p.log.StartOffset(), end
	for at := end - 1; low < high; at = low + (high-low)/2 {
		b, err := p.batchAt(at, end)
		if err != nil {
			return header, nil, err
		}

		if len(b) == 0 {
			high = at
			continue
		}
		if header, last, _, err = batch.Next(b); err != nil {
			return header, nil, err
		}
		low = header.NextOffset()
	}
	return header, last, nil
}

// batchAt returns the first batch with offsets between offset and end, if there is one.
func (p *Partition) batchAt(offset, end int64) ([]byte, error) {
	s := p.topic.set
	for waited := time.Duration(0); ; waited += jobPoll {
		// Without maxBytes, minOne yields exactly one batch.
		records, _, err := p.read(clientRead{offset: offset, end: end, minOne: true})
		if err == nil {
			b, err := records.Bytes()
			records.Release()
			return b, err
		}
		if !errors.Is(err, ErrDownloading) || waited > lastBatchWait || s.ctx.Err() != nil {
			return nil, err
		}
		s.opts.Sched.SleepUnless(s.stop, jobPoll)
	}
}

// FollowMirrorStarts advances the log start offsets of the copies that this broker leads to metadata.MirrorPartition.LogStart. For tiered
// partitions it waits for the controller. A crash may undo it, but the next call then repeats it.
func (s *Set) FollowMirrorStarts() (failed error) {
	behind := s.sorted(func(p *Partition) bool {
		leader := p.lead.Load()
		mirroring := leader != nil && leader.mirror != nil && leader.mirror.state == metadata.Mirroring
		return mirroring && leader.mirror.LogStart > p.log.StartOffset()
	})
	for _, p := range behind {
		// The high watermark is read before the state, so that it cannot include the markers of a stop.
		committed := p.HighWatermark()
		state, _ := p.mirrored()
		if state.StoppingEpoch >= 0 {
			continue
		}

		start := min(state.LogStart, committed)
		err := p.advanceRemoteStart(start)
		if err == nil {
			err = p.report(p.log.AdvanceStartOffset(start))
		}
		if err != nil {
			failed = fmt.Errorf("failed to advance the log start offset of %s-%d: %w", p.topic.Name, p.number, err)
		}
		p.notifyFollowers()
	}
	return failed
}
