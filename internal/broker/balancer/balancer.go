package balancer

import (
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/quorum"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Quorum is the part of the metadata quorum that a decommission needs.
type Quorum interface {
	Status() quorum.Status
	Remove(raftID uint64, done func(error))
}

// Options configures a Balancer. All fields but Sched are required.
type Options struct {
	Controller *controller.Controller
	Quorum     Quorum
	Static     *config.Static
	Log        *slog.Logger
	// Sched provides the clock. The balancer is not simulated, so it must have no Stepper.
	Sched sched.Scheduler
}

const (
	// stepInterval is the pause between the steps of a job.
	stepInterval = 200 * time.Millisecond
	// watchInterval is the pause between checks while a timer is running.
	watchInterval = time.Second
)

// Balancer serves the balancing operations of the Admin API and drives jobs while its node is the active controller.
type Balancer struct {
	Options
	// image is the latest committed metadata. It decides whether there is work; edits use the controller's own.
	image atomic.Pointer[metadata.Image]
	// activated is set when the node has become the active controller, until the goroutine has noticed.
	activated atomic.Bool

	wake, stop, done    chan struct{}
	startOnce, stopOnce sync.Once
	// changing is held while the stored state is changed, planning while a client's plan is computed, and surveying
	// during a survey.
	changing, planning, surveying semaphore

	// Owned by the goroutine.
	timers     timers
	nextReplan time.Time // when a decommission may next plan for the replicas that it has left behind

	mu       sync.Mutex
	plans    []*plan                  // unconfirmed plans, oldest first
	survey   *survey                  // nil if none is in progress
	reports  map[int32]progressReport // by broker
	progress progress
	census   *census // cached by takeCensus
	// automaticMessage is adminapi.BalanceStatus.AutomaticMessage.
	automaticMessage string
}

// New returns a Balancer. Its goroutine starts with the first call to Activate.
func New(o Options) *Balancer {
	b := &Balancer{
		Options:   o,
		wake:      make(chan struct{}, 1),
		stop:      make(chan struct{}),
		done:      make(chan struct{}),
		changing:  make(semaphore, 1),
		planning:  make(semaphore, 1),
		surveying: make(semaphore, 1),
	}
	b.image.Store(metadata.Empty())
	return b
}

// Activate notifies the balancer that its node has become the active controller. It does not block.
func (b *Balancer) Activate() {
	b.activated.Store(true)
	b.startOnce.Do(func() { go b.run() })
	sched.Notify(b.wake)
}

// Step receives each committed image. It does not block.
func (b *Balancer) Step(image *metadata.Image, d *metadata.Delta) {
	b.image.Store(image)
	if len(d.Brokers) > 0 || len(d.Configs) > 0 {
		sched.Notify(b.wake)
	}
}

// Stop ends all work without waiting for it.
func (b *Balancer) Stop() {
	b.stopOnce.Do(func() { close(b.stop) })
	// If the goroutine has not started, it never will, and Wait must not wait for it.
	b.startOnce.Do(func() { close(b.done) })
}

// Wait waits for the goroutine after Stop. An edit in progress delays it until the controller is closed.
func (b *Balancer) Wait() { <-b.done }

// semaphore is a lock that may be held while waiting for the metadata log.
type semaphore chan struct{}

// withLock runs fn while holding lock. It gives up if the balancer stops, or if a client would no longer be waiting.
func (b *Balancer) withLock(lock semaphore, fn func() error) error {
	late, timer := b.Sched.After(adminapi.PlanTimeout / 2)
	defer timer.Stop()

	select {
	case lock <- struct{}{}:
		defer func() { <-lock }()
		return fn()
	case <-late:
		return &wire.Error{Code: wire.RequestTimedOut, Message: "The balancer is busy. Try again."}
	case <-b.stop:
		return wire.NotController
	}
}

func (b *Balancer) run() {
	defer close(b.done)
	for {
		pause, wake := b.tick(), b.wake
		if pause == stepInterval {
			wake = nil // the job's own changes must not shorten the pause
		}
		if !awaitTick(b.Sched, pause, wake, b.stop) {
			return
		}
	}
}

// awaitTick waits for a signal on wake, but no longer than pause unless that is 0. It returns false if stop is closed first.
func awaitTick(s sched.Scheduler, pause time.Duration, wake, stop <-chan struct{}) bool {
	var due <-chan struct{}
	if pause > 0 {
		var timer sched.Timer
		due, timer = s.After(pause)
		defer timer.Stop()
	}

	select {
	case <-stop:
		return false
	case <-wake:
	case <-due:
	}
	return true
}

// tick does the work that is due. It returns the time until the next tick, or 0 to wait for a metadata change.
func (b *Balancer) tick() time.Duration {
	// Another controller may have been active since the last tick.
	if b.activated.Swap(false) {
		b.resetState()
	}
	if !b.Controller.IsActive() {
		b.resetState()
		return 0
	}

	image := b.image.Load()
	watching, err := b.watchDownBrokers(image)
	job := loadJob(image)
	switch {
	case err != nil:
	case job.running():
		err = b.withLock(b.changing, b.execute)
	default:
		var due bool
		due, err = b.startIfDue(image, job)
		watching = watching || due
	}

	switch {
	case err != nil:
		b.Log.Debug("Balancer step failed; retrying", "err", err)
		return watchInterval
	case job.running():
		return stepInterval
	case watching:
		return watchInterval
	}
	return 0
}

// resetState discards the state that is only valid while this node stays the active controller.
func (b *Balancer) resetState() {
	b.timers, b.nextReplan = timers{}, time.Time{}

	b.mu.Lock()
	defer b.mu.Unlock()
	b.plans = nil
	b.reports = nil
	b.progress = progress{}
	b.census = nil
	b.automaticMessage = ""
}

// latestImage returns the controller's metadata once it is committed.
func (b *Balancer) latestImage() (image *metadata.Image, err error) {
	err = b.Controller.Edit(func(e controller.Edit) error {
		image = e.Image()
		return nil
	})
	return image, err
}

// settings are the current values of the balancer's config keys.
type settings struct {
	automatic                  bool
	deadTimeoutMs, throttleBps int64
}

// clusterConfig returns the node's configuration with the cluster-wide dynamic configs of an image.
func (b *Balancer) clusterConfig(image *metadata.Image) config.Effective {
	return config.Effective{Static: b.Static, Cluster: image.Config(metadata.BrokerResource, "")}
}

func (b *Balancer) settings(image *metadata.Image) settings {
	cluster := b.clusterConfig(image)
	number := func(key string) int64 {
		text, _ := cluster.Lookup(key)
		n, _ := strconv.ParseInt(text, 10, 64) // Lookup skips invalid values
		return n
	}

	automatic, _ := cluster.Lookup("balancer.auto.enable")
	return settings{
		automatic:     automatic == "true",
		deadTimeoutMs: number("balancer.dead.broker.timeout.ms"),
		throttleBps:   number("balancer.throttle.bytes.per.second"),
	}
}

// minISR returns a topic's min.insync.replicas.
func (b *Balancer) minISR(image *metadata.Image, t *metadata.Topic) int {
	minISR, _ := config.ElectionSettings(image.Config(metadata.TopicResource, t.Name), b.clusterConfig(image).Lookup)
	return minISR
}

// reject returns the error for a request that cannot succeed as things are.
func reject(format string, args ...any) error {
	return wire.Errorf(wire.InvalidRequest, format, args...)
}
