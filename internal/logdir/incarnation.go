package logdir

import (
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/commitlog"
	"github.com/brolga-io/brolga/internal/vfs"
)

// incarnation is a file that a broker process keeps in each data directory while it runs.
// After a crash it lets the next process prove that no acknowledged record is missing. (Kafka
// can only do that after a clean shutdown, KIP-966.)
type incarnation struct {
	Version     int   `json:"version"`
	BrokerEpoch int64 `json:"brokerEpoch"`
	// Machine is the result of Config.Machine for the directory.
	Machine string `json:"machine"`
	// Files is dataDir.files at the time; "" from earlier releases.
	Files string `json:"files,omitempty"`
	// Fsync means that everything acknowledged had been synced before.
	Fsync bool `json:"fsync"`
	// Registering is the incarnation id with which a later process has begun to register, "" if
	// none has.
	Registering string `json:"registering,omitempty"`
}

const maxIncarnationFile = 4096

// readIncarnation returns the file of the previous process, or nil if there is no usable one.
func readIncarnation(fsys vfs.FS, dir string) (*incarnation, error) {
	b, err := vfs.ReadFile(fsys, filepath.Join(dir, incarnationName), maxIncarnationFile)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, vfs.ErrTooLarge) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	in := new(incarnation)
	if json.Unmarshal(b, in) != nil || in.Version != 1 || in.BrokerEpoch < 0 {
		return nil, nil
	}
	return in, nil
}

// Registered records the broker epoch of this process, and whether everything is synced before
// it is acknowledged from now on. In that case the current content of the logs must already be
// synced. It is called before the broker is unfenced.
func (d *Dirs) Registered(epoch int64, fsync bool) error {
	d.SetBrokerEpoch(epoch)
	var errs []error
	for _, dd := range d.dirs {
		if dd.offline() {
			continue
		}
		b, err := json.Marshal(incarnation{Version: 1, BrokerEpoch: epoch, Machine: dd.machine, Files: dd.files, Fsync: fsync})
		if err == nil {
			err = vfs.WriteFileAtomic(d.fs, filepath.Join(dd.path, incarnationName), b)
		}
		if err != nil {
			d.fail(dd, err)
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// SetBrokerEpoch sets the epoch for the clean-shutdown file.
func (d *Dirs) SetBrokerEpoch(epoch int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.brokerEpoch = epoch
}

// intactSince returns the epoch of the last process from which this directory has every
// acknowledged record, or UnknownBrokerEpoch. That is certain if the process was shut down
// cleanly, or synced before it acknowledged, or died while the operating system kept running,
// so that its writes were not lost and SyncAll has synced them.
func (d *Dirs) intactSince(dd *dataDir) int64 {
	last := dd.before
	if dd.offline() || dd.replaced {
		return UnknownBrokerEpoch
	}
	for _, p := range d.inDir(dd) {
		if p.lostRecords(!dd.clean && last != nil && !last.Fsync) {
			return UnknownBrokerEpoch
		}
	}
	switch {
	case dd.clean:
		return dd.brokerEpoch
	case last == nil || !last.Fsync && (!dd.allSynced || last.Machine == "" || last.Machine != dd.machine):
		return UnknownBrokerEpoch
	}
	return last.BrokerEpoch
}

// checkReplaced finds out whether the clean-shutdown or incarnation file of dd describes other files than those beside
// it, because files were deleted or a copy was restored. It runs after all partitions were found.
func (d *Dirs) checkReplaced(dd *dataDir) error {
	info, err := d.fs.Stat(filepath.Join(dd.path, metaName))
	if err != nil {
		return err
	}
	dd.files = vfs.FileIdentity(info)
	switch {
	case dd.clean: // which leaves a recovery point checkpoint, and the incarnation file of the same epoch
		dd.replaced = dd.replaced || dd.points == nil || dd.before != nil && dd.before.BrokerEpoch != dd.brokerEpoch
	case dd.before != nil && dd.before.Files != "": // a copy of a running broker's directory has the right broker epoch
		dd.replaced = dd.replaced || dd.before.Files != dd.files
	}
	for tp, watermark := range dd.watermarks {
		if watermark > 0 && d.partitions[tp] == nil && !dd.wasRetired(tp) {
			d.cfg.Logger.Warn("The directory of a partition is missing", "dir", dd.path, "topic", tp.Topic, "partition", tp.Partition)
			dd.replaced = true
		}
	}
	return nil
}

// wasRetired reports whether a killed process may have deleted a partition after its last checkpoint.
func (dd *dataDir) wasRetired(tp commitlog.TopicPartition) bool {
	return !dd.clean && slices.ContainsFunc(dd.removed, func(r removedDir) bool { return strings.HasPrefix(r.name, tp.String()+".") })
}

// lostRecords reports whether a partition has certainly lost records: it is damaged, or ends below
// its checkpointed high watermark, or, after a process was killed, recovery has removed more
// than the one interrupted write.
func (p *partition) lostRecords(killed bool) bool {
	if p.err != nil || p.log == nil {
		return p.err != nil
	}
	if !p.log.Loaded() {
		return false
	}
	r := p.log.Recovered()
	return p.watermark > p.log.EndOffset() || r.LostTo > r.LostFrom || killed && r.TruncatedBytes > 0 && !r.Torn
}

// PreviousBrokerEpoch returns the epoch of the last process if every directory has all records
// that it acknowledged, and otherwise UnknownBrokerEpoch (KIP-966).
func (d *Dirs) PreviousBrokerEpoch() int64 {
	if len(d.dirs) < len(d.cfg.Dirs) {
		return UnknownBrokerEpoch
	}
	epoch := d.intactSince(d.dirs[0])
	for _, dd := range d.dirs[1:] {
		if d.intactSince(dd) != epoch {
			return UnknownBrokerEpoch
		}
	}
	return epoch
}

// MarkIncomplete records that a log has lost something, so that the next process claims nothing,
// however this one ends.
func (d *Dirs) MarkIncomplete() error {
	d.SetBrokerEpoch(UnknownBrokerEpoch)
	var errs []error
	for _, dd := range d.dirs {
		if dd.offline() {
			continue
		}
		d.removeIncarnation(dd)
		if err := d.fs.SyncDir(dd.path); err != nil {
			d.fail(dd, err)
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// removeIncarnation removes the incarnation file: after a failed write or sync nobody knows what the
// directory has.
func (d *Dirs) removeIncarnation(dd *dataDir) {
	_ = d.fs.Remove(filepath.Join(dd.path, incarnationName)) // the directory has already failed
}
