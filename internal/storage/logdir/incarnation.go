package logdir

import (
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// incarnation is the content of a file that a running broker keeps in each data directory. After a crash, it lets the
// next process prove that no acknowledged record is missing. Kafka can prove that only after a clean shutdown
// (KIP-966).
type incarnation struct {
	Version     int   `json:"version"`
	BrokerEpoch int64 `json:"brokerEpoch"`
	// Machine is the result of Config.Machine for the directory.
	Machine string `json:"machine"`
	// Files is the value of dataDir.files when the file was written. It is optional.
	Files string `json:"files,omitempty"`
	// Fsync indicates that records were synced before they were acknowledged.
	Fsync bool `json:"fsync"`
	// Registering is the incarnation ID with which a later process started to register, if any.
	Registering string `json:"registering,omitempty"`
	// CrashesMs is the result of Dirs.crashesOf when the file was written. It is optional.
	CrashesMs []int64 `json:"crashesMs,omitempty"`
}

const maxIncarnationFile = 4096

const (
	// CrashWindow is how long an unclean restart is remembered. It covers three at Kubernetes' longest backoff, which is five minutes.
	CrashWindow = 15 * time.Minute
	// maxCrashes keeps the incarnation file well below maxIncarnationFile.
	maxCrashes = 100
)

// RecentCrashes returns how often the broker has started without a clean shutdown within CrashWindow, up to 100. It does not count
// the earlier processes that ended before they had registered.
func (d *Dirs) RecentCrashes() (count int) {
	for _, dir := range d.dirs {
		count = max(count, len(d.crashesOf(dir)))
	}
	return count
}

// crashesOf returns the times within CrashWindow, in Unix milliseconds, at which a process found that dir had not been shut down cleanly.
func (d *Dirs) crashesOf(dir *dataDir) []int64 {
	if dir.previous == nil { // a new directory has no clean shutdown file either
		return nil
	}

	times := slices.Clone(dir.previous.CrashesMs)
	if !dir.clean {
		times = append(times, d.openedMs)
	}
	times = slices.DeleteFunc(times, func(atMs int64) bool { return d.now()-atMs > CrashWindow.Milliseconds() })
	return times[max(0, len(times)-maxCrashes):]
}

// readIncarnation returns the file of the previous process, or nil if there is no usable one.
func readIncarnation(fsys vfs.FS, dir string) (*incarnation, error) {
	b, err := vfs.ReadFile(fsys, filepath.Join(dir, incarnationName), maxIncarnationFile)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, vfs.ErrTooLarge) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	previous := new(incarnation)
	if json.Unmarshal(b, previous) != nil || previous.Version != 1 || previous.BrokerEpoch < 0 {
		return nil, nil
	}
	return previous, nil
}

// Registered records the broker epoch of this process, and whether records are synced before they are acknowledged from
// now on. If fsync is set, the logs must already be synced. It is called before the broker is unfenced.
func (d *Dirs) Registered(epoch int64, fsync bool) error {
	d.SetBrokerEpoch(epoch)
	var errs []error
	for _, dir := range d.dirs {
		if dir.offline() {
			continue
		}
		err := d.writeIncarnation(dir, incarnation{
			Version: 1, BrokerEpoch: epoch, Machine: dir.machine, Files: dir.files, Fsync: fsync, CrashesMs: d.crashesOf(dir),
		})
		if err != nil {
			d.fail(dir, err)
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

func (d *Dirs) writeIncarnation(dir *dataDir, content incarnation) error {
	b, err := json.Marshal(content)
	if err != nil {
		return err
	}
	return vfs.WriteFileAtomic(d.fs, filepath.Join(dir.path, incarnationName), b)
}

// SetBrokerEpoch sets the epoch for the clean-shutdown file.
func (d *Dirs) SetBrokerEpoch(epoch int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.brokerEpoch = epoch
}

// intactSince returns the broker epoch of the previous process if the directory still has every record that it
// acknowledged, and UnknownBrokerEpoch otherwise. This is guaranteed if that process shut down cleanly or synced before
// acknowledging. It is also guaranteed if the process crashed without an OS restart and SyncAll has since synced its
// writes.
func (d *Dirs) intactSince(dir *dataDir) int64 {
	previous := dir.previous
	if dir.offline() || dir.replaced {
		return UnknownBrokerEpoch
	}

	// After a power failure, the unsynced end of a log can hold anything. That is no loss if only synced records were acknowledged.
	checkTruncation := !dir.clean && previous != nil && (!previous.Fsync || dir.sameBoot())
	for _, p := range d.partitionsIn(dir) {
		if p.lostRecords(checkTruncation) {
			return UnknownBrokerEpoch
		}
	}

	switch {
	case dir.clean:
		return dir.brokerEpoch
	case previous == nil:
		return UnknownBrokerEpoch
	case previous.Fsync, dir.allSynced && dir.sameBoot():
		return previous.BrokerEpoch
	}
	return UnknownBrokerEpoch
}

// keptWrites reports whether all writes of the previous process have survived, because it synced them or the machine kept running.
func (dd *dataDir) keptWrites() bool { return dd.clean || dd.sameBoot() }

// syncedAcks reports whether the previous process is known to have synced records before it acknowledged them.
func (dd *dataDir) syncedAcks() bool { return dd.previous != nil && dd.previous.Fsync }

// sameBoot reports whether the machine is known to have kept running since the previous process registered.
func (dd *dataDir) sameBoot() bool {
	return dd.previous != nil && dd.previous.Machine != "" && dd.previous.Machine == dd.machine
}

// checkRebooted detects a reboot, and removes its proof from the incarnation file before any log is written. If this process ends before
// it registers, the next one would otherwise conclude that everything that it can read is on the disk.
func (d *Dirs) checkRebooted(dir *dataDir) error {
	if dir.previous == nil || !vfs.Rebooted(dir.previous.Machine, dir.machine) {
		return nil
	}

	dir.rebooted, dir.previous.Machine = true, ""
	if d.writeIncarnation(dir, *dir.previous) != nil { // the disk may be full
		return d.removeIncarnation(dir)
	}
	return nil
}

// checkReplaced detects whether files in dir were deleted or restored from a copy, which invalidates its clean shutdown
// and incarnation files. It runs after all partitions have been found.
func (d *Dirs) checkReplaced(dir *dataDir) error {
	info, err := d.fs.Stat(filepath.Join(dir.path, metaName))
	if err != nil {
		return err
	}
	dir.files = vfs.FileIdentity(info)

	switch {
	case dir.clean:
		// A clean shutdown leaves a recovery point checkpoint. The incarnation file, if there is one, has the same epoch.
		otherEpoch := dir.previous != nil && dir.previous.BrokerEpoch != dir.brokerEpoch
		dir.replaced = dir.replaced || dir.recoveryPoints == nil || otherEpoch
	case dir.previous != nil && dir.previous.Files != "":
		// A copy of a running broker's directory has a valid epoch, so only the file identity reveals it.
		dir.replaced = dir.replaced || dir.previous.Files != dir.files
	}

	for tp, watermark := range dir.watermarks {
		d.checkPresent(dir, tp, watermark)
	}
	return nil
}

// checkPresent records a partition as missing if it had records up to offset end in dir, but has no directory, and no deletion
// explains that.
func (d *Dirs) checkPresent(dir *dataDir, tp commitlog.TopicPartition, end int64) {
	if end <= 0 || d.partitions[tp] != nil || dir.wasRetired(tp) {
		return
	}

	dir.replaced = true
	if d.missing[tp] == nil {
		d.cfg.Logger.Warn("Partition directory is missing", "dir", dir.path, "topic", tp.Topic, "partition", tp.Partition)
		d.missing[tp] = dir.newPartition(tp)
	}
	// With this recovery point, the log that reopenMissing opens reports the records up to end as lost.
	d.missing[tp].savedRecoveryPoint = max(d.missing[tp].savedRecoveryPoint, end)
}

// wasRetired reports whether a killed process may have deleted a partition after its last checkpoint.
func (dd *dataDir) wasRetired(tp commitlog.TopicPartition) bool {
	return !dd.clean && dd.deleted[tp.String()]
}

// lostRecords reports whether a partition has definitely lost records. That is the case if it is damaged, if it ends
// below its checkpointed high watermark, or, with checkTruncation, if recovery removed more than a single torn write.
func (p *partition) lostRecords(checkTruncation bool) bool {
	if p.err != nil || p.log == nil {
		return p.err != nil
	}
	if !p.log.Loaded() {
		return false // it has not been checked, and the calls below would load it
	}

	recovery := p.log.Recovered()
	endsBelowWatermark := p.watermark > p.log.EndOffset()
	lostFlushed := recovery.LostTo > recovery.LostFrom
	// A kill can tear the last write, but cannot damage anything before it.
	truncatedTooMuch := checkTruncation && recovery.TruncatedBytes > 0 && !recovery.Torn
	return endsBelowWatermark || lostFlushed || truncatedTooMuch
}

// Crashed reports whether a directory with partitions was not shut down cleanly.
func (d *Dirs) Crashed() bool {
	return slices.ContainsFunc(d.dirs, func(dir *dataDir) bool { return !dir.clean && len(d.partitionsIn(dir)) > 0 })
}

// PreviousBrokerEpoch returns the epoch of the last process if every directory has all records
// that it acknowledged, and otherwise UnknownBrokerEpoch (KIP-966).
func (d *Dirs) PreviousBrokerEpoch() int64 {
	if len(d.dirs) < len(d.cfg.Dirs) {
		return UnknownBrokerEpoch
	}

	epoch := d.intactSince(d.dirs[0])
	for _, dir := range d.dirs[1:] {
		if d.intactSince(dir) != epoch {
			return UnknownBrokerEpoch
		}
	}
	return epoch
}

// MarkIncomplete records that a log has lost data, so that the next process does not report a previous broker epoch,
// even after a clean shutdown. A directory in which this fails goes offline. The caller should register even then: that outdates the
// epoch in any file that remains, whereas stopping would let the next process claim it.
func (d *Dirs) MarkIncomplete() error {
	d.SetBrokerEpoch(UnknownBrokerEpoch)
	var errs []error
	for _, dir := range d.dirs {
		if dir.offline() {
			continue
		}
		err := d.removeIncarnation(dir)
		if err == nil {
			err = d.fs.SyncDir(dir.path)
		}
		if err != nil {
			d.fail(dir, err)
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// removeIncarnation removes the incarnation file, so that after a crash, the next process cannot claim to have all acknowledged
// records. It does not sync the directory. A missing file is not an error.
func (d *Dirs) removeIncarnation(dir *dataDir) error {
	err := d.fs.Remove(filepath.Join(dir.path, incarnationName))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
