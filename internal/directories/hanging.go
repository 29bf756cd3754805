package directories

import (
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/vfs"
)

// HangingDisk has this broker fenced while its disk does not respond. Such a disk returns no
// error and the broker still sends heartbeats, so it would stay leader and nobody could
// write. It asks to be fenced once the disk has not responded for the length of a broker
// session. When the disk is back, the broker catches up like any other follower.
type HangingDisk struct {
	HangingDiskOptions
	// Data are the files of partitions, meta those of the metadata log: a broker that
	// cannot store the metadata does not learn what it leads.
	Data, Meta *vfs.Watch
	limit      int // checks after which a disk counts as hanging

	Hangs atomic.Bool // the broker asks to be fenced

	stop    chan struct{}
	running sync.WaitGroup
}

// HangingDiskOptions are the disks to watch and the callbacks.
type HangingDiskOptions struct {
	Log     *slog.Logger
	Broker  int32
	Session time.Duration // how long this broker may be silent
	Image   func() *metadata.Image
	// Probe makes the metadata log write to its disk.
	Probe func()
	// Syncs reports whether this broker syncs records before it acknowledges them.
	Syncs func() bool
	// Fenced reports whether others lead now. Disconnect then makes clients look for them.
	Fenced     func() bool
	Disconnect func()
	// TellController sends the next heartbeat at once.
	TellController func()
}

// NewHangingDisk wraps fs in the watched file systems Data and Meta. Start begins the checks.
func NewHangingDisk(fs vfs.FS, o HangingDiskOptions) *HangingDisk {
	return &HangingDisk{
		HangingDiskOptions: o, Data: vfs.NewWatch(fs), Meta: vfs.NewWatch(fs), limit: max(2, int(o.Session/diskCheckInterval)),
		stop: make(chan struct{}),
	}
}

const (
	// diskCheckInterval is the interval of the checks.
	diskCheckInterval = 500 * time.Millisecond
	// probeChecks is the interval, in checks, at which a controller probes its own disk.
	probeChecks = 1
)

// Start begins the periodic checks in the background.
func (h *HangingDisk) Start() { h.running.Go(h.run) }

// run checks the disks until it is stopped.
func (h *HangingDisk) run() {
	look := time.NewTicker(diskCheckInterval)
	defer look.Stop()
	cut := false // clients were disconnected since the disk hangs
	for {
		select {
		case <-h.stop:
			return
		case <-look.C:
		}
		hangs := h.check()
		if hangs && !h.Hangs.Load() && !h.replaceable() {
			continue
		}
		if h.Hangs.Swap(hangs) != hangs {
			h.logState(hangs)
			cut = false
		}
		// Clients that wait for the disk would wait until their time-out: disconnect them, so that
		// they find the new leaders.
		if hangs && !cut && h.Fenced() {
			h.Disconnect()
			cut = true
		}
	}
}

// check reports whether a disk hangs. A slow fsync only matters to a leader that must sync
// before it acknowledges; writing a metadata snapshot may take long.
func (h *HangingDisk) check() bool {
	syncs, others := h.Data.Look()
	metaSyncs, metaOthers := h.Meta.Look()
	if max(syncs, others) == probeChecks {
		h.Probe() // the metadata may be on the same disk
	}
	return max(others, metaOthers) >= h.limit || metaSyncs >= 2*h.limit || syncs >= h.limit && h.Syncs()
}

func (h *HangingDisk) logState(hangs bool) {
	if hangs {
		h.Log.Warn("The disk does not answer: this broker leaves its partitions to others until it does",
			"broker", h.Broker, "waited", time.Duration(h.limit)*diskCheckInterval)
	} else {
		h.Log.Info("The disk answers again", "broker", h.Broker)
	}
	h.TellController()
}

// replaceable reports whether another broker could lead. The last one stays leader, also if
// all brokers share one disk.
func (h *HangingDisk) replaceable() bool {
	self := h.Broker
	for b := range h.Image().Brokers() {
		if b.ID != self && ableToLead(b) {
			return true
		}
	}
	return false
}

func ableToLead(b *metadata.Broker) bool { return !b.Fenced && !b.InControlledShutdown }

// Close stops the checks and waits for them.
func (h *HangingDisk) Close() {
	close(h.stop)
	h.running.Wait()
}
