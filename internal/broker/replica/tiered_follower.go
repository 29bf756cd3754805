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
// has locally, from leaderLocalStart on. Nothing that it contains is lost, because all records below that offset are in the remote log.
func (f *fetcher) skipRemote(followed *followedPartition, leaderStart, leaderLocalStart int64) {
	remote, download := followed.p.remote.Load(), followed.download
	// The remote log must reach the leader's local log, and must have something that this log lacks.
	if remote == nil || remote.empty() || remote.EndOffset < leaderLocalStart || remote.EndOffset <= followed.offset {
		f.backOff(followed, errPointerBehind)
		return
	}
	if download == nil || !download.done.Load() {
		f.awaitDownload(followed, remote, max(leaderLocalStart, followed.offset+1, remote.StartOffset+1))
		return
	}

	followed.download = nil
	switch {
	case download.err != nil:
		f.backOff(followed, download.err)
	case download.state.Offset < leaderLocalStart || download.state.Offset <= followed.offset:
		f.awaitDownload(followed, remote, remote.EndOffset) // the leader evicts faster than the store responds
	default:
		f.resumeFrom(followed, max(remote.StartOffset, leaderStart), download.state)
	}
}

// skipUploaded makes an empty follower start at the remote end if RemoteConfig.StartAtRemoteEnd is set. It reports
// whether it has handled the response. If the store fails, the follower copies the leader's local log instead.
func (f *fetcher) skipUploaded(followed *followedPartition, data *wire.FetchResponsePartitionData) (handled bool) {
	remote := followed.p.remote.Load()
	if remote == nil || remote.empty() || followed.offset >= remote.EndOffset || !f.startsAtRemoteEnd(followed) {
		return false
	}
	if download := followed.download; download != nil && download.done.Load() && download.err != nil {
		followed.download = nil
		return false
	}
	f.skipRemote(followed, data.LogStartOffset, followed.offset)
	return true
}

// startsAtRemoteEnd reports whether RemoteConfig.StartAtRemoteEnd applies: the log is empty, and the replica has not confirmed a download.
func (f *fetcher) startsAtRemoteEnd(followed *followedPartition) bool {
	return followed.log().StartOffset() == followed.offset && f.set.RemoteConfig().StartAtRemoteEnd && !followed.p.confirmed.Load()
}

// awaitDownload starts a download of the state at offset unless one is running, and pauses the partition.
func (f *fetcher) awaitDownload(followed *followedPartition, remote *manifestPointer, offset int64) {
	if followed.download == nil {
		if f.startsAtRemoteEnd(followed) {
			offset = remote.EndOffset
		}
		p := followed.p
		download := new(stateDownload)
		followed.download = download
		p.goDownload(func() {
			download.state, download.err = p.downloadState(remote, offset)
			download.done.Store(true)
		})
	}

	followed.backoff.delay(jobPoll)
	f.pause(followed)
}

// downloading reports whether the partition should stay paused because its download is still running.
func (fp *followedPartition) downloading() bool {
	return fp.download != nil && !fp.download.done.Load()
}

// resumeFrom replaces the contents of the log by the downloaded state and continues to fetch from there.
func (f *fetcher) resumeFrom(followed *followedPartition, start int64, state commitlog.RemoteState) {
	log, p := followed.log(), followed.p
	role, from := followed.role, followed.offset
	rebuilding := followed.state.hasReplacement()
	skip := func() error {
		skipped, err := log.SkipToRemote(role.epoch, start, state)
		if !skipped {
			return err
		}
		if !rebuilding {
			p.followWatermark(role, state.Offset, state.Offset) // only committed records are uploaded
		}
		f.set.log.Info("Skipped the records in remote storage; replicating the rest from the leader", "topic", p.topic.Name,
			"partition", p.number, "epoch", role.epoch, "from", from, "to", state.Offset)
		return nil
	}

	if followed.state == stateReplicating {
		followed.caughtUp = false
		f.emptyInBackground(followed, skip)
		return
	}
	switch err := skip(); {
	case errors.Is(err, commitlog.ErrStaleEpoch):
		// The role has changed, and a command for the new role is queued.
	case err != nil:
		f.failPart(followed, p.report(err))
	default:
		f.restart(followed)
	}
}
