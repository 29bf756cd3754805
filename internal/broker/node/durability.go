package node

import (
	"fmt"
	"maps"
	"sync"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/logdir/journal"
)

const (
	durabilityKey   = "log.durability"
	journalBytesKey = "log.journal.bytes"
	durableFsync    = "fsync"
)

// durability tracks the effective log.durability. The controller stores the setting for the whole cluster, because an
// acknowledgement also depends on the followers' disks.
type durability struct {
	effective atomic.Bool    // log.durability is fsync
	syncing   sync.WaitGroup // calls of syncEarlierRecords

	mu       sync.Mutex // held while the directories are updated
	switches int        // number of times that the setting has changed
	synced   bool       // all acknowledged records are synced, including those from before fsync was enabled
	epoch    int64      // this process's broker epoch, once known
}

// fsyncs reports whether acknowledged records are synced (log.durability=fsync).
func (n *Node) fsyncs() bool { return n.durability.effective.Load() }

// syncBeforeRegistration syncs the data written by earlier processes. With log.durability=fsync, all records in the
// logs can then be acknowledged. The sync also makes the records that a killed process acknowledged durable; a
// standalone node does not need that, because no other broker can replace it, and leaves the sync to switchDurability.
func (n *Node) syncBeforeRegistration() error {
	if n.cfg.IsStandalone() {
		return nil
	}
	if err := n.dirs.SyncAll(); err != nil {
		return fmt.Errorf("failed to sync the logs: %w", err)
	}
	return nil
}

// incarnation returns the incarnation ID with which this process registers. A directory that cannot store it goes
// offline.
func (n *Node) incarnation() wire.UUID {
	if n.cfg.IsStandalone() {
		return bootstrap.NewUUID()
	}
	id, err := n.dirs.Registering(newID())
	if err != nil {
		n.log.Error("Failed to record the broker registration in every data directory", "broker", n.cfg.NodeID(), "err", err)
	}
	return wire.UUID(id)
}

// withDurability returns the cluster-wide configs with log.durability=os unless they have a value, whatever this node's file says. Nodes
// of 0.1.0 may then run with os. They would not report synced offsets, for which a leader with fsync waits.
func withDurability(cluster map[string]string) map[string]string {
	configs := map[string]string{durabilityKey: "os"}
	maps.Copy(configs, cluster)
	return configs
}

// applyDurability applies the log.durability of an image. It runs before the replicas see the image, so that the
// setting takes effect before the broker leads any partition.
func (n *Node) applyDurability(image *metadata.Image, effective *config.Effective) {
	value, _ := effective.Lookup(durabilityKey)
	if fsync := value == durableFsync; fsync != n.fsyncs() {
		n.switchDurability(fsync, image)
	}
}

// applyJournal enables or disables the journals. Apache Kafka cannot replay them.
func (n *Node) applyJournal(image *metadata.Image) {
	n.dirs.SetJournal(n.fsyncs() && n.isBroker() && n.cfg.Long(journalBytesKey) > 0 && image.HasOwnFormats())
}

// journalBytes returns the size of a new journal in dir: log.journal.bytes, but at most 5% of the available space.
func (n *Node) journalBytes(dir string) int64 {
	size := max(n.cfg.Long(journalBytesKey), journal.MinBytes)
	if available, known := n.space.Space(dir); known {
		return min(size, available/20)
	}
	return size
}

// switchDurability turns fsync on or off. The marker in the directories that says all acknowledged records are synced
// must never be wrong, so it is written only after that is true and removed before fsync is turned off.
func (n *Node) switchDurability(fsync bool, image *metadata.Image) {
	firstImage := n.publisher.Applied().EndOffset() == 0
	if fsync {
		n.log.Info("Writes are acknowledged after fsync", durabilityKey, durableFsync)
	} else {
		n.log.Info("Writes are acknowledged from the page cache", durabilityKey, "os")
	}

	if fsync && firstImage && n.cfg.IsStandalone() { // in a cluster, syncBeforeRegistration has already synced
		if err := n.dirs.SyncAll(); err != nil {
			n.log.Error("Failed to sync the logs", "err", err) // the directory is offline
		}
	}

	state := &n.durability
	state.effective.Store(fsync)

	state.mu.Lock()
	state.switches++
	switches := state.switches
	// Before the first image, this process has acknowledged nothing. With fsync, what earlier ones wrote has been synced by now.
	state.synced = fsync && firstImage
	if b := image.Broker(n.cfg.NodeID()); b != nil {
		state.epoch = b.Epoch
	}
	if err := n.saveEpochLocked(); err != nil {
		n.log.Error("Failed to write the broker epoch to every data directory", "err", err)
	}
	state.mu.Unlock()

	// The syncer is set before syncEarlierRecords starts, so that each record is synced by one or the other.
	switch {
	case n.broker == nil:
	case fsync:
		n.broker.replicas.SetSyncer(n.dirs)
	default:
		n.broker.replicas.SetSyncer(nil)
	}
	if fsync && !firstImage {
		state.syncing.Go(func() { n.syncEarlierRecords(switches) })
	}
}

// syncEarlierRecords syncs the records that were acknowledged before fsync was enabled, which takes too long for the metadata
// publisher. It then writes the marker, unless the setting has changed again, so that durability.switches no longer equals switches.
func (n *Node) syncEarlierRecords(switches int) {
	n.dirs.SyncLoaded()

	state := &n.durability
	state.mu.Lock()
	defer state.mu.Unlock()
	if state.switches != switches {
		return
	}

	state.synced = true
	if err := n.saveEpochLocked(); err != nil {
		n.log.Error("Failed to write the broker epoch to every data directory", "err", err)
		return
	}
	n.log.Info("The records from before log.durability=fsync was enabled are on disk")
}

// saveRegistration saves this process's broker epoch in the data directories before the
// controller lets it lead.
func (n *Node) saveRegistration(epoch int64) error {
	d := &n.durability
	d.mu.Lock()
	defer d.mu.Unlock()
	d.epoch = epoch
	return n.saveEpochLocked()
}

// saveEpochLocked stores the broker epoch and whether all records acknowledged in that epoch are synced. The caller must
// hold durability.mu.
func (n *Node) saveEpochLocked() error {
	return n.dirs.Registered(n.durability.epoch, n.durability.synced)
}
