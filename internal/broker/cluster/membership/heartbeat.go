package membership

import (
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/peer"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Registrar manages a broker's registration and session: it registers this process, requests unfencing, and sends
// heartbeats (KIP-631).
type Registrar struct {
	RegistrarOptions

	reportedDirs    int       // number of failed directories reported to the controller
	unreportedSince time.Time // when a directory failure first could not be reported

	begin time.Time // origin of aliveNs
	// aliveNs is the send time of the last successful heartbeat, in monotonic nanoseconds since begin, or -1 if there
	// was none.
	aliveNs atomic.Int64
	Fenced  atomic.Bool  // as of the last heartbeat response
	Epoch   atomic.Int64 // broker epoch; -1 until registered

	duplicate atomic.Bool // another live process is registered with this broker ID

	outageStart, outageLogged time.Time // start of the controller outage, and time of the last warning

	shutdownRequested chan struct{} // closed when the broker starts a controlled shutdown
	shutdownApproved  chan struct{} // closed when the controller approves the shutdown
	stop              chan struct{}
	done              chan struct{}
}

// RegistrarOptions configures a Registrar.
type RegistrarOptions struct {
	Log     *slog.Logger
	Channel *Channel
	Request wire.BrokerRegistrationRequest
	Image   func() *metadata.Image
	// RolledBack, if not nil, reports whether the node's disk has turned out to be an older copy. The broker then registers
	// without its previous epoch, and calls MarkIncomplete so that a later process does the same.
	RolledBack     func() bool
	MarkIncomplete func() error
	// RegisteredAs is called with the new broker epoch, before the broker is unfenced.
	RegisteredAs func(epoch int64) error
	// OfflineDirs returns the failed data directories. CordonedDirs returns those that accept no new replicas, or nil
	// if that is not known yet.
	OfflineDirs, CordonedDirs func() []wire.UUID
	// WantsFence reports whether the broker must become or remain fenced, because a disk is unresponsive or its ports are not open yet.
	WantsFence func() bool
	// Interval is the heartbeat interval, and Session is the session timeout.
	Interval, Session time.Duration
	// ReportLimit is log.dir.failure.timeout.ms. The broker shuts down if it cannot report a failed directory within
	// this time.
	ReportLimit time.Duration
	// Controllers returns the addresses to log when no controller responds. It is nil on a controller, whose quorum
	// logs this itself.
	Controllers func() []string
	Wake        <-chan struct{} // triggers an immediate heartbeat
}

// NewRegistrar returns a Registrar that is not running yet. Its broker epoch is -1 until it has registered.
func NewRegistrar(o RegistrarOptions) *Registrar {
	r := &Registrar{
		RegistrarOptions:  o,
		begin:             time.Now(),
		shutdownRequested: make(chan struct{}),
		shutdownApproved:  make(chan struct{}),
		stop:              make(chan struct{}),
		done:              make(chan struct{}),
	}
	r.aliveNs.Store(-1)
	r.Epoch.Store(-1)
	return r
}

const (
	// catchUpPause is the heartbeat interval while the broker is fenced, is shutting down or is retrying.
	catchUpPause = 20 * time.Millisecond
	// duplicatePause is the interval between registration attempts while the session of this broker's previous process
	// has not expired.
	duplicatePause = 100 * time.Millisecond
)

// Unfenced reports whether this process is registered and unfenced in the image.
func (r *Registrar) Unfenced(image *metadata.Image) bool {
	return r.Registered(image) && !image.Broker(r.Request.BrokerId).Fenced
}

// Registered reports whether this process is registered in the image.
func (r *Registrar) Registered(image *metadata.Image) bool {
	b := image.Broker(r.Request.BrokerId)
	return b != nil && b.IncarnationID == r.Request.IncarnationId
}

// Advice returns a hint for the operator when the broker fails to join its cluster.
func (r *Registrar) Advice() string {
	if r.duplicate.Load() {
		return fmt.Sprintf("Two processes have node.id=%d: stop the other one, or give this one its own node.id and empty data directories",
			r.Request.BrokerId)
	}
	return "Check that a majority of the controllers is running and reachable, and start this node again"
}

// recordResponse records the response to a heartbeat that was sent at sentAt.
func (r *Registrar) recordResponse(sentAt time.Time, fenced bool) {
	r.Fenced.Store(fenced)
	r.aliveNs.Store(int64(sentAt.Sub(r.begin)))
}

// Alive reports whether the broker is unfenced and has had a heartbeat response within the session timeout. A broker
// that is not alive may have lost its leaderships without knowing it. In particular, a process that was paused learns
// that it is fenced before it learns of the new leaders.
func (r *Registrar) Alive() bool {
	at := r.aliveNs.Load()
	return at >= 0 && !r.Fenced.Load() && time.Since(r.begin)-time.Duration(at) < r.Session
}

// KnowsFenced reports whether the broker is fenced according to its last heartbeat response or its metadata. Every broker starts fenced.
func (r *Registrar) KnowsFenced() bool {
	return r.aliveNs.Load() < 0 || r.Fenced.Load() || !r.Unfenced(r.Image())
}

// register requests a broker epoch until the controller assigns one. The backoff starts at 1 ms, because a single
// controller becomes active about that quickly.
func (r *Registrar) register() (epoch int64, err error) {
	backoff := sched.Backoff{Min: time.Millisecond, Max: catchUpPause}
	for {
		pause := backoff.Next()
		resp, err := r.tryRegister()
		switch {
		case err == nil && resp.ErrorCode == wire.None:
			r.duplicate.Store(false)
			return resp.BrokerEpoch, nil
		case err == nil && resp.ErrorCode == wire.DuplicateBrokerRegistration:
			pause = duplicatePause
			r.duplicate.Store(true)
		case err == nil && resp.ErrorCode == wire.InconsistentClusterId:
			return 0, fmt.Errorf("broker %d belongs to cluster %s, but the controllers belong to another cluster: point log.dirs to the "+
				"right directory, or controller.quorum.voters to the right controllers",
				r.Request.BrokerId, r.Request.ClusterId)
		case err == nil && !resp.ErrorCode.Retriable():
			return 0, fmt.Errorf("the controller rejected the registration of broker %d: %w", r.Request.BrokerId, resp.ErrorCode)
		case err != nil:
			r.recordFailure(err)
		}

		if !r.pause(pause) {
			return 0, ErrStopped
		}
	}
}

// tryRegister sends one registration request. A volume snapshot of a running broker looks like the disk of a killed one, so
// the previous epoch in the request may be a false claim to have all acknowledged records.
func (r *Registrar) tryRegister() (*wire.BrokerRegistrationResponse, error) {
	if r.RolledBack == nil || r.Request.PreviousBrokerEpoch < 0 {
		return r.Channel.register(&r.Request)
	}

	leader := r.Channel.Leader() // read first, because RolledBack is conclusive only once there is a leader
	if r.RolledBack() {
		r.Log.Warn("This node's disk is an older copy; its replicas are not eligible to lead until they have caught up")
		r.Request.PreviousBrokerEpoch = -1
		if err := r.MarkIncomplete(); err != nil {
			r.Log.Error("Failed to remove the broker epoch from all data directories", "broker", r.Request.BrokerId, "err", err)
		}
	}

	if leader < 0 {
		return nil, peer.ErrNoAddress
	}
	return r.Channel.register(&r.Request)
}

// recordFailure records a failed request. It logs a warning if no controller has responded for a long time, because the
// log would otherwise show nothing.
func (r *Registrar) recordFailure(err error) {
	r.Log.Debug("No response from the controller", "err", err)

	now := time.Now()
	if r.outageStart.IsZero() {
		r.outageStart = now
	}

	const repeatInterval = time.Minute
	if r.Controllers == nil || now.Sub(r.outageStart) < LogInterval || now.Sub(r.outageLogged) < repeatInterval {
		return
	}

	r.outageLogged = now
	r.Log.Warn("Cannot reach the active controller; this broker cannot start or learn of changes without it. Check that the "+
		"controllers are running and that their addresses are correct",
		"controllers", r.Controllers(), "duration", now.Sub(r.outageStart).Round(time.Second).String(), "err", err)
}

// pause waits for d and returns false if the registrar is stopped first. It returns early on Wake and, if d is longer than
// catchUpPause, when a shutdown is requested.
func (r *Registrar) pause(d time.Duration) bool {
	// The channel stays closed throughout a shutdown, whose heartbeats would be sent in a busy loop if it ended short pauses too.
	leaving := r.shutdownRequested
	if d <= catchUpPause {
		leaving = nil
	}

	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-r.stop:
		return false
	case <-leaving:
		return true
	case <-r.Wake:
		return true
	case <-timer.C:
		return true
	}
}

// Run registers and then sends heartbeats, until it is stopped or the controller approves a shutdown. After a fatal error, it calls
// failed and returns. Being stopped before it has registered counts as one (ErrStopped).
func (r *Registrar) Run(view metadataView, failed func(error)) {
	defer close(r.done)
	epoch, err := r.register()
	if err != nil {
		failed(err)
		return
	}

	if err := r.RegisteredAs(epoch); err != nil {
		r.Log.Error("Failed to write the broker epoch to all data directories", "broker", r.Request.BrokerId, "err", err)
	}
	r.Epoch.Store(epoch)
	r.Log.Info("Registered broker", "broker", r.Request.BrokerId, "epoch", epoch)

	view.Await(StartTimeout, r.Registered) // the broker is unfenced only after it has replayed its registration

	started, fenced := false, true
	for wait := time.Duration(0); r.pause(wait); {
		sentAt := time.Now()
		req := r.heartbeatRequest(epoch)
		resp, err := r.Channel.heartbeat(req)

		wait = catchUpPause
		switch {
		case err == nil && resp.ErrorCode == wire.StaleBrokerEpoch:
			// The metadata will show whether the broker was unregistered or replaced.
			view.Await(HeartbeatTimeout, func(image *metadata.Image) bool { return !r.Registered(image) })
			failed(r.replaced(view.Image()))
			return
		case err != nil || resp.ErrorCode != wire.None:
			r.recordFailure(err)
			if err := r.unreportedFailure(len(req.OfflineLogDirs), sentAt); err != nil {
				failed(err)
				return
			}
			continue
		case resp.ShouldShutDown:
			close(r.shutdownApproved)
			return
		}

		// The controller has accepted the heartbeat, and with it the list of failed directories.
		r.reportedDirs = len(req.OfflineLogDirs)
		r.unreportedSince = time.Time{}
		r.outageStart = time.Time{}

		if resp.IsFenced != fenced { // log before publishing the state, so that log messages are in order
			fenced = resp.IsFenced
			switch {
			case !started:
				started = true // the node logs the first unfencing itself, when it has started
			case fenced:
				r.Log.Info("The broker has been fenced", "broker", r.Request.BrokerId)
			default:
				r.Log.Info("The broker has been unfenced", "broker", r.Request.BrokerId)
			}
		}

		r.recordResponse(sentAt, resp.IsFenced)
		if !fenced && !r.wantsShutdown() {
			wait = max(0, r.Interval-time.Since(sentAt))
		}
	}
}

// unreportedFailure returns a fatal error if a directory failure could not be reported for too long. Until the
// controller learns of it, the affected partitions keep a leader that cannot write (KIP-858).
func (r *Registrar) unreportedFailure(offline int, now time.Time) error {
	switch {
	case offline <= r.reportedDirs:
		return nil
	case r.unreportedSince.IsZero():
		r.unreportedSince = now
	case now.Sub(r.unreportedSince) >= r.ReportLimit:
		return fmt.Errorf("a data directory has failed and could not be reported to a controller within %s "+
			"(log.dir.failure.timeout.ms)", r.ReportLimit)
	}
	return nil
}

// replaced returns the error that explains why this process is no longer registered.
func (r *Registrar) replaced(image *metadata.Image) error {
	if image.Broker(r.Request.BrokerId) == nil {
		return fmt.Errorf("broker %d was unregistered (kafka-cluster unregister) while it was running: restart it to register it again, or "+
			"leave it stopped", r.Request.BrokerId)
	}
	return fmt.Errorf("broker %d was registered again by another process: two processes have this node.id", r.Request.BrokerId)
}

func (r *Registrar) wantsShutdown() bool {
	return sched.Closed(r.shutdownRequested)
}

func (r *Registrar) heartbeatRequest(epoch int64) *wire.BrokerHeartbeatRequest {
	req := &wire.BrokerHeartbeatRequest{}
	req.SetDefaults()
	req.BrokerId, req.BrokerEpoch = r.Request.BrokerId, epoch
	req.CurrentMetadataOffset = r.Image().Offset()
	req.WantShutDown = r.wantsShutdown()
	req.WantFence = r.WantsFence() && !req.WantShutDown
	req.OfflineLogDirs, req.CordonedLogDirs = r.OfflineDirs(), r.CordonedDirs()
	return req
}

// Close stops the running Registrar and waits for it.
func (r *Registrar) Close() {
	close(r.stop)
	<-r.done
}
