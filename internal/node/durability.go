package node

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/bootstrap"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

const (
	durabilityKey = "log.durability"
	durableFsync  = "fsync"
	// recordPause is the pause between two attempts to record the setting.
	recordPause = time.Second
)

// durability is the current log.durability. It is recorded once for the whole cluster, because
// an acknowledgement also depends on the followers' disks. Until then each node uses its own
// configuration.
type durability struct {
	logged bool          // the current setting was logged
	record chan struct{} // capacity 1: nothing is recorded yet, and this node's file has a value
	stop   chan struct{}
	done   chan struct{}

	inForce atomic.Bool // fsync is on; for readers that must not wait for the directories

	mu    sync.Mutex // held while the directories are updated
	fsync bool
	epoch int64 // of this process, once known
}

func newDurability() *durability {
	return &durability{record: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{})}
}

// fsyncs reports whether acknowledged records are synced (log.durability=fsync).
func (n *Node) fsyncs() bool {
	n.durability.mu.Lock()
	defer n.durability.mu.Unlock()
	return n.durability.fsync
}

// syncBeforeRegistration syncs what earlier processes wrote. With fsync, everything in the logs may
// be acknowledged from then on; and if the previous process was killed, nothing that it
// acknowledged can be missing any more. A single node does not need the latter, because nobody
// can replace it.
func (n *Node) syncBeforeRegistration() error {
	if n.cfg.Alone() && n.cfg.String(durabilityKey) != durableFsync {
		return nil
	}
	if err := n.dirs.SyncAll(); err != nil {
		return fmt.Errorf("make the logs durable: %w", err)
	}
	return nil
}

// incarnation returns the incarnation id with which this process registers. If a directory
// fails, it is offline.
func (n *Node) incarnation() wire.UUID {
	if n.cfg.Alone() {
		return bootstrap.NewUUID()
	}
	id, err := n.dirs.Registering(newID())
	if err != nil {
		n.log.Error("It could not be written to every data directory that the broker registers", "broker", n.cfg.NodeID(), "err", err)
	}
	return wire.UUID(id)
}

// applyDurability applies the setting in an image. It runs before the replicas see the image,
// so that a recorded setting is in force before anything is led.
func (n *Node) applyDurability(image *metadata.Image, e *config.Effective) {
	value, source, _ := e.Get(durabilityKey)
	recorded := source == config.SourceDynamicDefaultBroker
	own := n.cfg.String(durabilityKey)
	d := n.durability
	switch set := n.cfg.IsSet(durabilityKey); {
	case d.logged || !n.isBroker():
	case recorded && set && own != value:
		n.log.Warn(fmt.Sprintf("%s=%s in this node's configuration does not count: the cluster has %s. To change it for all nodes: "+
			"kafka-configs --alter --entity-type brokers --entity-default --add-config %s=%s", durabilityKey, own, value, durabilityKey, own))
	case !recorded && set:
		select {
		case d.record <- struct{}{}:
		default:
		}
	}
	d.logged = true
	if fsync := value == durableFsync; fsync != n.fsyncs() {
		n.switchDurability(fsync, image)
	}
}

// switchDurability turns fsync on or off. The directories must never claim too much: that
// everything acknowledged is synced is recorded only after it has become true, and removed
// before it ends.
func (n *Node) switchDurability(fsync bool, image *metadata.Image) {
	first := n.publisher.Applied().EndOffset() == 0
	n.log.Info("Records count as written "+map[bool]string{true: "when the disks have them", false: "when the system has them"}[fsync],
		durabilityKey,
		map[bool]string{true: durableFsync, false: "os"}[fsync])
	if fsync && first && n.cfg.Alone() { // otherwise another process has done it already
		if err := n.dirs.SyncAll(); err != nil {
			n.log.Error("The logs could not be made durable", "err", err) // the directory is offline
		}
	}
	d := n.durability
	d.inForce.Store(fsync)
	d.mu.Lock()
	d.fsync = fsync
	if b := image.Broker(n.cfg.NodeID()); b != nil {
		d.epoch = b.Epoch
	}
	// If it is turned on later, the directories claim it only from the next start on.
	if err := n.claimLocked(fsync && first); err != nil {
		n.log.Error("The broker's epoch could not be written to every data directory", "err", err)
	}
	d.mu.Unlock()
	if fsync {
		n.replicas.SetFlusher(n.dirs)
	} else {
		n.replicas.SetFlusher(nil)
	}
}

// noteRegistration saves this process's broker epoch in the data directories before the
// controller lets it lead.
func (n *Node) noteRegistration(epoch int64) error {
	d := n.durability
	d.mu.Lock()
	defer d.mu.Unlock()
	d.epoch = epoch
	return n.claimLocked(d.fsync)
}

// claimLocked saves the epoch, and whether everything acknowledged in it is synced. The caller
// holds durability.mu.
func (n *Node) claimLocked(fsync bool) error {
	if n.cfg.Alone() {
		n.dirs.SetBrokerEpoch(n.durability.epoch)
		return nil
	}
	return n.dirs.Registered(n.durability.epoch, fsync)
}

// runRecordDurability records this node's setting for the cluster if there is none.
func (n *Node) runRecordDurability() {
	d := n.durability
	defer close(d.done)
	select {
	case <-d.stop:
		return
	case <-d.record:
	}
	own := n.cfg.String(durabilityKey)
	for {
		if value, recorded := n.publisher.Image().Config(metadata.BrokerResource, "")[durabilityKey]; recorded {
			n.log.Info("The cluster has recorded when records count as written", durabilityKey, value)
			return
		}
		if err := n.recordDurability(own); err != nil {
			n.log.Debug("The controller did not record log.durability", "err", err)
		}
		t := time.NewTimer(recordPause)
		select {
		case <-d.stop:
			t.Stop()
			return
		case <-t.C:
		}
	}
}

func (n *Node) recordDurability(value string) error {
	resp, err := n.channel.AlterConfigs(
		&wire.IncrementalAlterConfigsRequest{Resources: []wire.IncrementalAlterConfigsRequestAlterConfigsResource{{
			ResourceType: metadata.BrokerResource,
			Configs:      []wire.IncrementalAlterConfigsRequestAlterableConfig{{Name: durabilityKey, Value: &value}},
		}}})
	if err != nil {
		return err
	}
	for _, r := range resp.Responses {
		if r.ErrorCode != wire.None {
			err = errors.Join(err, r.ErrorCode)
		}
	}
	return err
}

func (d *durability) close() {
	close(d.stop)
	<-d.done
}
