package replica

import (
	"math"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/remotelog"
)

// RemoteConfig holds the dynamic broker settings for tiered partitions.
type RemoteConfig struct {
	// FetchWait is how long a fetch without any records waits for a download, even if the client's maximum wait is
	// shorter (remote.fetch.max.wait.ms).
	FetchWait time.Duration
	// ListOffsetsTimeout limits lookups in the store for requests without a timeout of their own
	// (remote.list.offsets.request.timeout.ms).
	ListOffsetsTimeout time.Duration
	// StartAtRemoteEnd makes an empty follower skip all uploaded records, including those that the leader still has
	// locally (follower.fetch.last.tiered.offset.enable, KIP-1023).
	StartAtRemoteEnd bool
}

// RemoteConfigOf returns the RemoteConfig of a broker.
func RemoteConfigOf(e *config.Effective) RemoteConfig {
	duration := func(key string) time.Duration {
		value, _ := e.Lookup(key)
		ms, _ := strconv.ParseInt(value, 10, 64) // Lookup skips invalid values
		return time.Duration(min(ms, maxRemoteWaitMs)) * time.Millisecond
	}
	atEnd, _ := e.Lookup("follower.fetch.last.tiered.offset.enable")
	return RemoteConfig{
		FetchWait:          duration("remote.fetch.max.wait.ms"),
		ListOffsetsTimeout: duration("remote.list.offsets.request.timeout.ms"),
		StartAtRemoteEnd:   atEnd == "true",
	}
}

const maxRemoteWaitMs = math.MaxInt32

// RemoteConfig returns the current settings for tiered partitions.
func (s *Set) RemoteConfig() RemoteConfig {
	if s.opts.RemoteConfig == nil {
		return RemoteConfig{ListOffsetsTimeout: 30 * time.Second}
	}
	return s.opts.RemoteConfig()
}

// manifestPointer is a partition's manifest pointer and the ID of the storage that it refers to. It is immutable.
type manifestPointer struct {
	metadata.RemoteLog
	storage wire.UUID
	// restored is set if the remote log came from a backup, so that an empty local log is no sign of lost files.
	restored bool
}

// empty reports whether the remote log has no records.
func (r *manifestPointer) empty() bool { return r.StartOffset >= r.EndOffset }

// Remote returns the partition's manifest pointer as of the last Apply, or false if it has none.
func (p *Partition) Remote() (metadata.RemoteLog, bool) {
	if remote := p.remote.Load(); remote != nil {
		return remote.RemoteLog, true
	}
	return metadata.RemoteLog{}, false
}

// remoteLog returns the remote log that a pointer refers to, or errNoStore if this broker has no store.
func (p *Partition) remoteLog(remote *manifestPointer) (remotelog.Log, error) {
	storage := p.topic.set.opts.Storage
	if storage == nil {
		return remotelog.Log{}, errNoStore
	}
	return storage.Log(remote.storage, metadata.PartitionID{TopicID: p.topic.ID, Partition: p.number}, remote.RemoteLog), nil
}

// applyPointers passes the changed manifest pointers to the existing replicas, and returns those replicas. It must precede
// the role changes of the same delta, because a new leader compares its log with the pointer.
func (s *Set) applyPointers(img *metadata.Image, keys []metadata.PartitionID) (changed []*Partition) {
	for _, key := range keys {
		if t := s.TopicByID(key.TopicID); t != nil {
			if p := t.Partition(key.Partition); p != nil && p.log != nil {
				p.applyPointer(img)
				changed = append(changed, p)
			}
		}
	}
	return changed
}

// applyPointer attaches the log to its remote log, or detaches it if there is no pointer. A reader that finds an offset
// missing from the local log therefore always finds a pointer that covers it. The first image is newer than any that an
// earlier process has seen, so a missing pointer is never just a stale one.
func (p *Partition) applyPointer(img *metadata.Image) {
	log, ok := img.RemoteLog(p.topic.ID, p.number)
	if !ok {
		_ = p.report(p.log.DetachRemote())
		p.remote.Store(nil)
		p.confirmed.Store(false)
		return
	}

	// The pointer is stored before AttachRemote permits evictions up to its end, and is cleared only after DetachRemote.
	p.remote.Store(&manifestPointer{RemoteLog: log, storage: img.Storage().ID, restored: p.restoredIn(img, log)})
	if p.report(p.log.AttachRemote(log.StartOffset, log.EndOffset)) == nil && p.log.NeedsRemoteState() {
		p.scheduleRecovery()
	}
}

// followPointer advances the log start offset to the pointer's. It must follow the role changes of the same delta, because
// the log of a deposed leader may have diverged. A follower stops at its high watermark; the leader's responses do the
// rest.
func (p *Partition) followPointer() {
	remote := p.remote.Load()
	if remote == nil || remote.restored {
		defer p.notifyReadable() // there may be nothing left to download
	}
	if remote == nil {
		p.notifyFollowers() // DetachRemote may have advanced the start offset
		return
	}

	start := remote.StartOffset
	if p.lead.Load() == nil {
		start = min(start, p.watermark.Load())
	}
	if start <= 0 || start <= p.log.StartOffset() { // the first test avoids loading the log
		return
	}
	if p.report(p.log.AdvanceStartOffset(start)) != nil {
		return
	}

	p.notifyFollowers()
	p.mu.Lock()
	p.notifyStartMovedLocked()
	p.mu.Unlock()
}

// Evict deletes the closed local segments that end at or below the given offset, but only those that the pointer covers
// and that are below the last stable offset. The log start offset does not change.
func (p *Partition) Evict(below int64) error {
	if p.log == nil || p.Gone() || p.awaitsLeadership() {
		return nil // the log may be about to be replaced
	}

	stable, err := p.log.LastStableOffset(p.HighWatermark())
	if err != nil {
		return p.report(err)
	}

	bytes, err := p.log.Evict(min(below, stable))
	if bytes > 0 {
		p.topic.set.log.Info("Deleted local segments whose records are in remote storage", "topic", p.topic.Name,
			"partition", p.number, "bytes", bytes, "localLogStartOffset", p.log.LocalStartOffset())
	}
	return p.report(err)
}

// Roll closes the active segment unless it is empty.
func (p *Partition) Roll() error {
	if p.log == nil {
		return ErrStorage
	}
	return p.report(p.log.Roll())
}

// Report handles an error returned by the partition's log: a disk failure takes its directory offline, and corruption
// starts a repair. Other errors are ignored.
func (p *Partition) Report(err error) {
	if p.log != nil {
		_ = p.report(err)
	}
}
