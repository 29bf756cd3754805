package membership

import (
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// Registrar is how a broker gets into the cluster and stays there: it registers
// this process, asks to be unfenced, and sends heartbeats (KIP-631).
type Registrar struct {
	RegistrarOptions

	reportedDirs    int       // failed directories that the controller knows
	unreportedSince time.Time // since when it does not know all of them

	begin time.Time
	// aliveNs is the time of the last answered heartbeat, since begin and by the monotonic clock;
	// -1 if there was none.
	aliveNs atomic.Int64
	Fenced  atomic.Bool  // by that answer
	Epoch   atomic.Int64 // of this process, -1 before it is registered

	duplicate atomic.Bool // the controller has another live process under this broker id

	silentFrom, silenceLogged time.Time // about the silence of the controllers

	leaving chan struct{} // closed when the broker wants to shut down
	left    chan struct{} // closed when the controller allows it to
	stop    chan struct{}
	done    chan struct{}
}

// RegistrarOptions are what a registrar tells the controllers, and how.
type RegistrarOptions struct {
	Log     *slog.Logger
	Channel *Channel
	Request wire.BrokerRegistrationRequest
	Image   func() *metadata.Image
	// RegisteredAs is called with the epoch of this process, before it is unfenced.
	RegisteredAs func(epoch int64) error
	// OfflineDirs are the data directories that have failed, CordonedDirs those that
	// take no new replicas, nil while that is not known.
	OfflineDirs, CordonedDirs func() []wire.UUID
	// Hangs reports whether a disk does not respond. The broker is then fenced, so that others lead.
	Hangs func() bool
	// Interval is the time between heartbeats, Session how long the controller
	// considers a silent broker alive.
	Interval, Session time.Duration
	// ReportLimit is log.dir.failure.timeout.ms: the broker ends if it cannot report a failed
	// directory for that long.
	ReportLimit time.Duration
	// Controllers are the addresses to name in the log when none responds; nil on a
	// controller, whose quorum logs that.
	Controllers func() []string
	Wake        <-chan struct{} // there is something to tell at once
}

// NewRegistrar returns a Registrar that is not running yet. Its broker epoch is -1 until it has registered.
func NewRegistrar(o RegistrarOptions) *Registrar {
	r := &Registrar{RegistrarOptions: o, begin: time.Now(), leaving: make(chan struct{}), left: make(chan struct{}),
		stop: make(chan struct{}), done: make(chan struct{})}
	r.aliveNs.Store(-1)
	r.Epoch.Store(-1)
	return r
}

const (
	// catchUpPause is the time between heartbeats while there is metadata to catch up with.
	catchUpPause = 20 * time.Millisecond
	// duplicatePause is the time between registrations while the controller considers an earlier
	// process of this broker alive.
	duplicatePause = 100 * time.Millisecond
)

// Unfenced reports whether the image has this process registered and unfenced.
func (r *Registrar) Unfenced(image *metadata.Image) bool {
	return r.Registered(image) && !image.Broker(r.Request.BrokerId).Fenced
}

// Registered reports whether the image has this process registered.
func (r *Registrar) Registered(image *metadata.Image) bool {
	b := image.Broker(r.Request.BrokerId)
	return b != nil && b.IncarnationID == r.Request.IncarnationId
}

// Advice returns what an operator should check if the broker does not get into its cluster.
func (r *Registrar) Advice() string {
	if r.duplicate.Load() {
		return fmt.Sprintf("Two processes have node.id=%d: stop the other one, or give this one its own node.id and empty data directories",
			r.Request.BrokerId)
	}
	return "Check that a majority of the controllers is running and reachable, and start this node again"
}

// answered records the response to a heartbeat that was sent at begin.
func (r *Registrar) answered(begin time.Time, fenced bool) {
	r.Fenced.Store(fenced)
	r.aliveNs.Store(int64(begin.Sub(r.begin)))
}

// Alive reports whether the controller has answered a heartbeat within a session and has
// this broker unfenced. One that is not alive may have been replaced without knowing
// it: a process that stood still hears that it is fenced before it hears who leads now.
func (r *Registrar) Alive() bool {
	at := r.aliveNs.Load()
	return at >= 0 && !r.Fenced.Load() && time.Since(r.begin)-time.Duration(at) < r.Session
}

// register requests a broker epoch until the controller assigns one. The pause between
// attempts grows: a single controller leads within about a millisecond.
func (r *Registrar) register() (epoch int64, err error) {
	for pause := time.Millisecond; ; pause = min(2*pause, catchUpPause) {
		resp, err := r.Channel.register(&r.Request)
		switch {
		case err == nil && resp.ErrorCode == wire.None:
			r.duplicate.Store(false)
			return resp.BrokerEpoch, nil
		case err == nil && resp.ErrorCode == wire.DuplicateBrokerRegistration:
			pause = duplicatePause
			r.duplicate.Store(true)
		case err == nil && resp.ErrorCode == wire.InconsistentClusterId:
			return 0, fmt.Errorf("broker %d belongs to cluster %s, but the controllers are those of another cluster: "+
				"point log.dirs to the right directory, or controller.quorum.voters to the right controllers",
				r.Request.BrokerId, r.Request.ClusterId)
		case err == nil && !resp.ErrorCode.Retriable():
			return 0, fmt.Errorf("the controller refused to register broker %d: %w", r.Request.BrokerId, resp.ErrorCode)
		case err != nil:
			r.unanswered(err)
		}
		if !r.pause(pause) {
			return 0, ErrStopped
		}
	}
}

// unanswered counts a missing response. If no controller responds for long, it logs that,
// because otherwise the log would just end there.
func (r *Registrar) unanswered(err error) {
	r.Log.Debug("The controller did not answer", "err", err)
	now := time.Now()
	if r.silentFrom.IsZero() {
		r.silentFrom = now
	}
	const again = time.Minute
	if r.Controllers == nil || now.Sub(r.silentFrom) < LogInterval || now.Sub(r.silenceLogged) < again {
		return
	}
	r.silenceLogged = now
	r.Log.Warn("No active controller answers, and without one this broker serves nobody for long: "+
		"are the controllers there, and are their addresses right?",
		"tried", r.Controllers(), "for", now.Sub(r.silentFrom).Round(time.Second).String(), "err", err)
}

// pause waits, and returns false if the registrar is stopped in the meantime. It ends early
// when the broker wants to shut down.
func (r *Registrar) pause(d time.Duration) bool {
	leaving := r.leaving
	if d <= catchUpPause {
		leaving = nil
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-r.stop:
		return false
	case <-leaving:
		return true
	case <-r.Wake:
		return true
	case <-t.C:
		return true
	}
}

// Run registers and then sends heartbeats until stopped.
func (r *Registrar) Run(p metadataView, failed func(error)) {
	defer close(r.done)
	epoch, err := r.register()
	if err != nil {
		failed(err)
		return
	}
	if err := r.RegisteredAs(epoch); err != nil {
		r.Log.Error("The broker's epoch could not be written to every data directory", "broker", r.Request.BrokerId, "err", err)
	}
	r.Epoch.Store(epoch)
	r.Log.Info("Registered broker", "broker", r.Request.BrokerId, "epoch", epoch)
	p.Await(StartTimeout, r.Registered) // a heartbeat counts from its own registration on
	started := false                    // the node itself logs the end of the start, when it serves clients
	for wait, fenced := time.Duration(0), true; r.pause(wait); {
		begin := time.Now()
		hb := r.heartbeat(epoch)
		resp, err := r.Channel.heartbeat(hb)
		wait = catchUpPause
		switch {
		case err == nil && resp.ErrorCode == wire.StaleBrokerEpoch:
			p.Await(HeartbeatTimeout, func(image *metadata.Image) bool { return !r.Registered(image) })
			failed(r.replaced(p.Image()))
			return
		case err != nil || resp.ErrorCode != wire.None:
			r.unanswered(err)
			if err := r.unreportedFailure(len(hb.OfflineLogDirs), begin); err != nil {
				failed(err)
				return
			}
			continue
		case resp.ShouldShutDown:
			close(r.left)
			return
		}
		r.reportedDirs, r.unreportedSince, r.silentFrom = len(hb.OfflineLogDirs), time.Time{}, time.Time{}
		if resp.IsFenced != fenced { // logged before anybody acts on it, so that the log is in order
			fenced = resp.IsFenced
			if started {
				r.Log.Info(map[bool]string{true: "The broker is fenced", false: "The broker has been unfenced"}[fenced], "broker", r.Request.BrokerId)
			}
			started = true
		}
		r.answered(begin, resp.IsFenced)
		if !fenced && !r.wantsToLeave() {
			wait = max(0, r.Interval-time.Since(begin))
		}
	}
}

// unreportedFailure ends a broker if the controller has not learned of a failed directory for too
// long, because the other brokers wait for leaders that cannot write (KIP-858).
func (r *Registrar) unreportedFailure(offline int, now time.Time) error {
	switch {
	case offline <= r.reportedDirs:
		return nil
	case r.unreportedSince.IsZero():
		r.unreportedSince = now
	case now.Sub(r.unreportedSince) >= r.ReportLimit:
		return fmt.Errorf("a data directory has failed, and no controller could be told for %s (log.dir.failure.timeout.ms)", r.ReportLimit)
	}
	return nil
}

// replaced returns why the controller no longer knows this process.
func (r *Registrar) replaced(image *metadata.Image) error {
	if image.Broker(r.Request.BrokerId) == nil {
		return fmt.Errorf("broker %d was unregistered (kafka-cluster unregister) while it ran: start it again to have it back, "+
			"or leave it stopped", r.Request.BrokerId)
	}
	return fmt.Errorf("broker %d was registered again by another process: two processes have this node.id", r.Request.BrokerId)
}

func (r *Registrar) wantsToLeave() bool {
	select {
	case <-r.leaving:
		return true
	default:
		return false
	}
}

func (r *Registrar) heartbeat(epoch int64) *wire.BrokerHeartbeatRequest {
	hb := &wire.BrokerHeartbeatRequest{}
	hb.SetDefaults()
	hb.BrokerId, hb.BrokerEpoch = r.Request.BrokerId, epoch
	hb.CurrentMetadataOffset = r.Image().Offset()
	hb.WantShutDown = r.wantsToLeave()
	hb.WantFence = r.Hangs() && !hb.WantShutDown
	hb.OfflineLogDirs, hb.CordonedLogDirs = r.OfflineDirs(), r.CordonedDirs()
	return hb
}

// Close stops the running Registrar and waits for it.
func (r *Registrar) Close() {
	close(r.stop)
	<-r.done
}
