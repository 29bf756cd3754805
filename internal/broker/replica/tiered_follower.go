package replica

import (
	"errors"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// stateDownload is a follower's download of the state at which it resumes. It runs outside the fetcher, so that a slow
// store delays only its own partition.
type stateDownload struct {
	done  atomic.Bool // the fields below are valid
	state commitlog.RemoteState
	err   error
	// starts is set if the download itself starts a restored log, in which case only done is used.
	starts bool
}

// jobPoll is how long a partition is paused between checks of its background job.
const jobPoll = 20 * time.Millisecond

// errPointerBehind pauses a follower whose metadata does not yet cover the records that the leader has evicted.
var errPointerBehind = errors.New("the leader's local log starts beyond the remote log")

// skipRemote handles OFFSET_MOVED_TO_TIERED_STORAGE. The log restarts at the first remote segment boundary that the leader
// has locally, from leaderFirst on. Nothing that it contains is lost, because all records below that offset are in the remote log.
func (f *fetcher) skipRemote(fp *followedPartition, leaderStart, leaderFirst int64) {
	r, got := fp.p.remote.Load(), fp.download
	// The remote log must reach the leader's local log, and must have something that this log lacks.
	if r == nil || r.empty() || r.EndOffset < leaderFirst || r.EndOffset <= fp.offset {
		f.backOff(fp, errPointerBehind)
		return
	}
	if got == nil || !got.done.Load() {
		f.awaitDownload(fp, r, max(leaderFirst, fp.offset+1, r.StartOffset+1))
		return
	}

	fp.download = nil
	switch {
	case got.err != nil:
		f.backOff(fp, got.err)
	case got.state.Offset < leaderFirst || got.state.Offset <= fp.offset:
		f.awaitDownload(fp, r, r.EndOffset) // the leader evicts faster than the store responds
	default:
		f.resumeFrom(fp, max(r.StartOffset, leaderStart), got.state)
	}
}

// skipUploaded makes an empty follower start at the remote end if RemoteConfig.StartAtRemoteEnd is set. It reports
// whether it has handled the response. If the store fails, the follower copies the leader's local log instead.
func (f *fetcher) skipUploaded(fp *followedPartition, d *wire.FetchResponsePartitionData) (handled bool) {
	r := fp.p.remote.Load()
	if r == nil || r.empty() || fp.offset >= r.EndOffset || !f.startsAtRemoteEnd(fp) {
		return false
	}
	if got := fp.download; got != nil && got.done.Load() && got.err != nil {
		fp.download = nil
		return false
	}
	f.skipRemote(fp, d.LogStartOffset, fp.offset)
	return true
}

func (f *fetcher) startsAtRemoteEnd(fp *followedPartition) bool {
	return fp.log().StartOffset() == fp.offset && f.s.RemoteConfig().StartAtRemoteEnd && !fp.p.confirmed.Load()
}

// awaitDownload starts a download of the state at offset unless one is running, and pauses the partition.
func (f *fetcher) awaitDownload(fp *followedPartition, r *pointer, offset int64) {
	if fp.download == nil {
		if f.startsAtRemoteEnd(fp) {
			offset = r.EndOffset
		}
		got, p := new(stateDownload), fp.p
		fp.download = got
		p.goDownload(func() {
			got.state, got.err = p.downloadState(r, offset)
			got.done.Store(true)
		})
	}

	fp.backoff.delay(jobPoll)
	f.pause(fp)
}

// downloading reports whether the partition should stay paused because its download is still running.
func (fp *followedPartition) downloading() bool {
	return fp.download != nil && !fp.download.done.Load()
}

// resumeFrom replaces the contents of the log by the downloaded state and continues to fetch from there.
func (f *fetcher) resumeFrom(fp *followedPartition, start int64, state commitlog.RemoteState) {
	log, p := fp.log(), fp.p
	role, from := fp.role, fp.offset
	rebuilding := fp.state.hasReplacement()
	skip := func() error {
		skipped, err := log.SkipToRemote(role.epoch, start, state)
		if !skipped {
			return err
		}
		if !rebuilding {
			p.followWatermark(role, state.Offset, state.Offset) // only committed records are uploaded
		}
		f.s.log.Info("Skipped the records in remote storage; replicating the rest from the leader", "topic", p.topic.Name,
			"partition", p.number, "epoch", role.epoch, "from", from, "to", state.Offset)
		return nil
	}

	if fp.state == stateReplicating {
		fp.caughtUp = false
		f.emptyInBackground(fp, skip)
		return
	}
	switch err := skip(); {
	case errors.Is(err, commitlog.ErrStaleEpoch):
		// The role has changed, and a command for the new role is queued.
	case err != nil:
		f.failPart(fp, p.report(err))
	default:
		f.restart(fp)
	}
}
