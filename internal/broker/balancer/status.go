package balancer

import (
	"maps"
	"math"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// census holds the counts that require a pass over all partitions.
type census struct {
	offset int64 // the end offset of the image
	// loads has an entry for each broker with replicas.
	loads           map[int32]adminapi.BrokerLoad
	underReplicated int
}

// takeCensus returns the census of an image. The last one is cached.
func (b *Balancer) takeCensus(image *metadata.Image) *census {
	b.mu.Lock()
	counts := b.census
	b.mu.Unlock()
	if counts != nil && counts.offset == image.EndOffset() {
		return counts
	}

	counts = &census{offset: image.EndOffset(), loads: map[int32]adminapi.BrokerLoad{}}
	for t := range image.Topics() {
		for _, p := range t.Partitions() {
			if len(p.ISR) < len(p.Replicas) {
				counts.underReplicated++
			}
			for _, id := range p.Replicas {
				load := counts.loads[id]
				load.Replicas++
				if id == p.Leader {
					load.Leaders++
				}
				counts.loads[id] = load
			}
		}
	}

	b.mu.Lock()
	defer b.mu.Unlock()
	b.census = counts
	return counts
}

// hosts reports whether any of the brokers has a replica.
func (c *census) hosts(ids []int32) bool {
	return slices.ContainsFunc(ids, func(id int32) bool { return c.loads[id].Replicas > 0 })
}

// brokers describes the brokers that are registered, have replicas or are listed in also, in order of their IDs.
func (c *census) brokers(image *metadata.Image, also []int32) []adminapi.Broker {
	ids := slices.AppendSeq(slices.Clone(also), maps.Keys(c.loads))
	for broker := range image.Brokers() {
		ids = append(ids, broker.ID)
	}
	slices.Sort(ids)

	var all []adminapi.Broker
	for _, id := range slices.Compact(ids) {
		described := adminapi.Broker{ID: id, Mode: string(image.BrokerModes().Of(id)), Online: active(image, id)}
		if broker := image.Broker(id); broker != nil && broker.Rack != nil {
			described.Rack = *broker.Rack
		}
		all = append(all, described)
	}
	return all
}

const (
	// rateWindow is the period over which the copy rate is measured, and minRateWindow the shortest usable period.
	rateWindow, minRateWindow = 30 * time.Second, 5 * time.Second
)

// progress is what the steps of the running job have observed.
type progress struct {
	job      string // its ID
	throttle int64
	message  string // what the job is waiting for or doing
	stalled  bool
	samples  []sample // oldest first
}

type sample struct {
	at       time.Time
	copied   int64
	finished int // partitions
}

// recordProgress records the state of the running job after a step. message says what the job is waiting for or doing, and may be empty.
func (b *Balancer) recordProgress(j *job, copied int64, message string, progressing bool) {
	b.mu.Lock()
	defer b.mu.Unlock()

	p, now := &b.progress, b.Sched.Now()
	// Earlier samples say nothing about the rate of another job, at another throttle, or after a stall.
	if p.job != j.ID || p.throttle != j.Throttle || !progressing {
		*p = progress{job: j.ID, throttle: j.Throttle}
	}
	p.message, p.stalled = message, !progressing
	p.samples = slices.DeleteFunc(p.samples, func(s sample) bool { return now.Sub(s.at) > rateWindow })
	p.samples = append(p.samples, sample{at: now, copied: copied, finished: j.Moved + j.Skipped})
}

// estimate returns the remaining seconds, or -1 if the job is not making progress, and the message of the running job. It extrapolates the
// measured rate or, until there is one, the planned rate. catchingUp is set if all moves in progress have copied their planned size.
func (p *progress) estimate(j *job, catchingUp bool) (seconds int64, message string) {
	// The job takes as long as its busiest broker needs at the throttle, while the others copy in parallel.
	rate := float64(j.Throttle) * float64(max(j.Bytes, 1)) / float64(max(j.BusiestBytes, 1))
	remaining := float64(j.Bytes-j.CopiedBytes) / rate

	if p.job == j.ID && p.throttle == j.Throttle {
		first, last := p.samples[0], p.samples[len(p.samples)-1]
		message = p.message
		switch period := last.at.Sub(first.at); {
		case p.stalled:
			return -1, message
		case period < minRateWindow: // too short for a measurement
		case last.copied > first.copied:
			remaining = float64(j.Bytes-j.CopiedBytes) / float64(last.copied-first.copied) * period.Seconds()
		case last.finished > first.finished: // moves are ending without copying anything
			remaining = float64(j.Partitions-last.finished) / float64(last.finished-first.finished) * period.Seconds()
		case catchingUp:
			return -1, "Waiting for the new replicas to catch up with recent writes. If they do not, raise the throttle."
		}
	}
	return max(int64(math.Ceil(remaining)), 1), message
}

// Status returns the state of the balancer.
func (b *Balancer) Status() (*adminapi.BalanceStatus, error) {
	image, err := b.latestImage()
	if err != nil {
		return nil, err
	}

	counts, settings := b.takeCensus(image), b.settings(image)
	status := &adminapi.BalanceStatus{
		Automatic:           settings.automatic,
		DeadBrokerTimeoutMs: settings.deadTimeoutMs,
		DefaultThrottle:     settings.throttleBps,
	}
	for _, broker := range counts.brokers(image, nil) {
		load := counts.loads[broker.ID]
		status.Brokers = append(status.Brokers, adminapi.BrokerStatus{Broker: broker, Replicas: load.Replicas, Leaders: load.Leaders})
	}

	job, moving := loadJob(image), movesInProgress(image)
	b.mu.Lock()
	defer b.mu.Unlock()
	status.AutomaticMessage = b.automaticMessage
	if job == nil {
		return status, nil
	}

	status.Job = &job.BalanceJob
	job.Moving = []adminapi.Move{}
	if !job.running() {
		return status, nil
	}

	// The job is a decoded copy, so the progress that is added to it is not stored.
	for _, m := range moving {
		t, p := findPartition(image, m.PartitionID)
		if p == nil {
			continue
		}
		described := m.describe(t)
		for _, id := range m.added() {
			described.CopiedBytes += copiedBy(image, b.reports, m, id)
		}
		job.CopiedBytes += described.CopiedBytes
		job.Moving = append(job.Moving, described)
	}

	copying := slices.ContainsFunc(job.Moving, func(m adminapi.Move) bool { return m.CopiedBytes < m.Bytes })
	job.RemainingSeconds, job.Message = b.progress.estimate(job, len(job.Moving) > 0 && !copying)
	return status, nil
}
