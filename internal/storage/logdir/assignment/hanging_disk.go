package assignment

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// HangingDisk has this broker fenced while its disk is unresponsive. Such a disk returns no error and the broker keeps
// sending heartbeats, so it would otherwise remain the leader and block all writes. The broker requests fencing once
// the disk has been unresponsive for a broker session timeout. When the disk recovers, the broker catches up as a
// follower.
type HangingDisk struct {
	HangingDiskOptions
	// Data watches the partition files, and Meta watches the metadata log. A broker that cannot store metadata does not
	// see leadership changes.
	Data, Meta *vfs.Watch
	limit      int // number of checks after which a disk is considered unresponsive

	Hangs atomic.Bool // set while the broker requests fencing

	stop    chan struct{}
	running sync.WaitGroup
}

// HangingDiskOptions configures a HangingDisk.
type HangingDiskOptions struct {
	Log     *slog.Logger
	Broker  int32
	Session time.Duration // the broker session timeout
	Image   func() *metadata.Image
	// Probe makes the metadata log write to its disk.
	Probe func()
	// Syncs reports whether this broker syncs records before it acknowledges them.
	Syncs func() bool
	// Fenced reports whether this broker has been fenced. Disconnect then closes the client connections, so that
	// clients find the new leaders.
	Fenced     func() bool
	Disconnect func()
	// SendHeartbeat sends the next heartbeat immediately.
	SendHeartbeat func()
}

// NewHangingDisk wraps fs in the watched file systems Data and Meta. Start begins the checks.
func NewHangingDisk(fs vfs.FS, o HangingDiskOptions) *HangingDisk {
	return &HangingDisk{
		HangingDiskOptions: o,
		Data:               vfs.NewWatch(fs),
		Meta:               vfs.NewWatch(fs),
		limit:              max(2, int(o.Session/diskCheckInterval)),
		stop:               make(chan struct{}),
	}
}

const (
	// diskCheckInterval is the interval of the checks.
	diskCheckInterval = 500 * time.Millisecond
	// probeChecks is the age, in checks, at which a running operation on the partition files triggers a Probe.
	probeChecks = 1
)

// Start begins the periodic checks in the background.
func (h *HangingDisk) Start() { h.running.Go(h.run) }

// run checks the disks until it is stopped.
func (h *HangingDisk) run() {
	ticker := time.NewTicker(diskCheckInterval)
	defer ticker.Stop()

	disconnected := false // clients have been disconnected during the current stall
	for {
		select {
		case <-h.stop:
			return
		case <-ticker.C:
		}

		hangs := h.check()
		if hangs && !h.Hangs.Load() && !h.replaceable() {
			continue // fencing would leave the partitions without any leader
		}
		if h.Hangs.Swap(hangs) != hangs {
			h.logState(hangs)
			disconnected = false
		}

		// Clients blocked on the disk would wait until they time out. Disconnect them, so that they find the new leaders.
		if hangs && !disconnected && h.Fenced() {
			h.Disconnect()
			disconnected = true
		}
	}
}

// check reports whether a disk is unresponsive. A slow data fsync matters only if the broker must sync before
// acknowledging. Metadata fsyncs get twice the limit, because writing a snapshot can be slow.
func (h *HangingDisk) check() bool {
	syncs, others := h.Data.Poll()
	metaSyncs, metaOthers := h.Meta.Poll()
	if max(syncs, others) == probeChecks {
		h.Probe() // the metadata may be on the same disk
	}

	if max(others, metaOthers) >= h.limit || metaSyncs >= 2*h.limit {
		return true
	}
	return syncs >= h.limit && h.Syncs()
}

// logState logs a change of Hangs, and sends a heartbeat so that the controller learns of it at once.
func (h *HangingDisk) logState(hangs bool) {
	if hangs {
		h.Log.Warn("Disk is unresponsive; requesting fencing so that other brokers take over leadership until it recovers",
			"broker", h.Broker, "timeout", time.Duration(h.limit)*diskCheckInterval)
	} else {
		h.Log.Info("Disk is responsive again", "broker", h.Broker)
	}
	h.SendHeartbeat()
}

// replaceable reports whether another broker could take over leadership. The last active broker is never fenced, even
// if all brokers share one disk.
func (h *HangingDisk) replaceable() bool {
	self := h.Broker
	for b := range h.Image().Brokers() {
		if b.ID != self && canLead(b) {
			return true
		}
	}
	return false
}

func canLead(b *metadata.Broker) bool { return !b.Fenced && !b.InControlledShutdown }

// Close stops the checks and waits for them.
func (h *HangingDisk) Close() {
	close(h.stop)
	h.running.Wait()
}
