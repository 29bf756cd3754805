package balancer

import (
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// reportInterval is the time between a broker's progress reports.
	reportInterval = time.Second
	// reportRetry is the pause after a failed report.
	reportRetry = 250 * time.Millisecond
)

// Measure calls each with the local size of every replica for which wanted returns true. It returns the free bytes in
// the directories that accept replicas, or -1 if that is unknown.
type Measure func(wanted func(topic string, partition int32) bool, each func(topic string, partition int32, bytes int64)) (free int64)

// Reporter sends a broker's disk usage to the balancer: all replicas once per survey, and the replicas that are being
// moved every second while a job is running. Otherwise it is idle. Brokers send the reports because a dedicated
// controller has no credentials for the inter-broker listener.
type Reporter struct {
	sched   sched.Scheduler
	broker  int32
	measure Measure
	send    func(*wire.ReportDiskUsageRequest) error

	image            atomic.Pointer[metadata.Image]
	wake, stop, done chan struct{}
	// lastSurvey is the ID of the last survey for which a report was sent, and reported the time of the last progress report.
	lastSurvey string
	reported   time.Time
}

// NewReporter starts a Reporter. The caller must call Close.
func NewReporter(s sched.Scheduler, broker int32, measure Measure, send func(*wire.ReportDiskUsageRequest) error) *Reporter {
	r := &Reporter{
		sched: s, broker: broker, measure: measure, send: send,
		wake: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{}),
	}
	go r.run()
	return r
}

// Step receives each committed image. It does not block.
func (r *Reporter) Step(image *metadata.Image, d *metadata.Delta) {
	r.image.Store(image)
	for _, c := range d.Configs {
		if c.Type == metadata.BalancerResource && c.Name == string(stateTable) {
			sched.Notify(r.wake)
		}
	}
}

// Close stops the reporter and waits for a report in progress.
func (r *Reporter) Close() {
	close(r.stop)
	<-r.done
}

func (r *Reporter) run() {
	defer close(r.done)
	var pause time.Duration
	for awaitTick(r.sched, pause, r.wake, r.stop) {
		pause = r.tick(r.image.Load())
	}
}

// tick sends the reports that are due. It returns the time until the next tick, or 0 to wait for a metadata change.
func (r *Reporter) tick(image *metadata.Image) time.Duration {
	if survey := stateTable.read(image)[surveyKey]; survey != "" && survey != r.lastSurvey {
		if r.report(image, survey, func(string, int32) bool { return true }) != nil {
			return reportRetry
		}
		r.lastSurvey = survey
	}

	if !loadJob(image).running() {
		r.reported = time.Time{}
		return 0
	}
	if wait := reportInterval - r.sched.Since(r.reported); !r.reported.IsZero() && wait > 0 {
		return wait
	}

	reassigning := func(topic string, partition int32) bool {
		t := image.TopicByName(topic)
		return t != nil && t.Partition(partition) != nil && t.Partition(partition).Reassigning()
	}
	if r.report(image, "", reassigning) != nil {
		return reportRetry
	}
	r.reported = r.sched.Now()
	return reportInterval
}

// report sends the sizes of the wanted replicas. survey is empty for a progress report.
func (r *Reporter) report(image *metadata.Image, survey string, wanted func(string, int32) bool) error {
	req := &wire.ReportDiskUsageRequest{BrokerId: r.broker, Survey: survey}
	req.FreeBytes = r.measure(wanted, func(topic string, partition int32, bytes int64) {
		if t := image.TopicByName(topic); t != nil {
			req.Replicas = append(req.Replicas, wire.ReplicaSize{TopicId: t.ID, Partition: partition, Bytes: bytes})
		}
	})
	return r.send(req)
}
