package messages

import (
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// consumerPerfReport keeps the statistics of kafka-consumer-perf-test, for the whole run and
// since the last line of --show-detailed-stats.
type consumerPerfReport struct {
	*consumerPerfPlan
	env     *process.Env
	joining *joinClock
	start   time.Time

	records, bytes         int64
	lastRecords, lastBytes int64
	lastReport             time.Time
	interval               time.Duration
}

func newConsumerPerfReport(env *process.Env, plan *consumerPerfPlan, joining *joinClock) *consumerPerfReport {
	// The limit keeps the conversion to nanoseconds from overflowing.
	intervalMs := min(plan.intervalMs, int64(1<<62)/int64(time.Millisecond))
	return &consumerPerfReport{
		consumerPerfPlan: plan,
		env:              env,
		joining:          joining,
		start:            joining.start,
		lastReport:       env.Now(),
		interval:         time.Duration(intervalMs) * time.Millisecond,
	}
}

// record counts a record that a poll returned at the given time.
func (r *consumerPerfReport) record(bytes int, now time.Time) {
	r.records++
	r.bytes += int64(bytes)
	if now.Sub(r.lastReport) < r.interval {
		return
	}

	joinMs := r.joining.takeWindowMs()
	if r.details {
		r.printWindow(now, joinMs)
	}
	r.lastReport, r.lastRecords, r.lastBytes = now, r.records, r.bytes
}

const bytesPerMB = 1 << 20

// printWindow prints a line of --show-detailed-stats. The sizes and counts are totals; the rates and times cover the period since
// the previous line.
func (r *consumerPerfReport) printWindow(now time.Time, joinMs int64) {
	elapsedMs := now.UnixMilli() - r.lastReport.UnixMilli()
	mb := float64(r.bytes-r.lastBytes) / bytesPerMB
	records := float64(r.records - r.lastRecords)

	fetchMs := elapsedMs - joinMs
	fetchMBPerSecond, fetchPerSecond := 0.0, 0.0
	if fetchMs > 0 {
		fetchMBPerSecond, fetchPerSecond = 1000*mb/float64(fetchMs), 1000*records/float64(fetchMs)
	}

	// The threadId column is 0, as in Kafka's tool.
	r.env.Outf("%s, 0, %s, %s, %d, %s, %d, %d, %s, %s\n", r.dates.Format(now),
		java.Fixed(float64(r.bytes)/bytesPerMB, 4), java.Fixed(1000*mb/float64(elapsedMs), 4), r.records,
		java.Fixed(1000*records/float64(elapsedMs), 4),
		joinMs, fetchMs, java.Fixed(fetchMBPerSecond, 4), java.Fixed(fetchPerSecond, 4))
	_ = r.env.Flush()
}

func (r *consumerPerfReport) printTotal(end time.Time) {
	elapsedMs := end.UnixMilli() - r.start.UnixMilli()
	joinMs := r.joining.total()
	fetchMs := elapsedMs - joinMs
	mb, records := float64(r.bytes)/bytesPerMB, float64(r.records)
	seconds, fetchSeconds := float64(elapsedMs)/1000, float64(fetchMs)/1000

	r.env.Outf("%s, %s, %s, %s, %d, %s, %d, %d, %s, %s\n", r.dates.Format(r.start), r.dates.Format(end),
		java.Fixed(mb, 4), java.Fixed(mb/seconds, 4), r.records, java.Fixed(records/seconds, 4),
		joinMs, fetchMs, java.Fixed(mb/fetchSeconds, 4), java.Fixed(records/fetchSeconds, 4))
}

func (r *consumerPerfReport) warnAboutTimeout() {
	r.env.Outf("WARNING: Exiting before consuming the expected number of records: timeout (%d ms) exceeded. "+
		"You can use the --timeout option to increase the timeout.\n", r.timeoutMs)
}

// joinClock measures how long a consumer has no partitions. The client library calls it from
// its own goroutine.
type joinClock struct {
	env   *process.Env
	start time.Time

	mu       sync.Mutex
	since    time.Time // start of the current or last period without partitions
	held     map[clusterinfo.TopicPartition]bool
	totalMs  int64
	windowMs int64 // the part of totalMs that takeWindowMs has not returned yet
}

func newJoinClock(env *process.Env) *joinClock {
	now := env.Now()
	return &joinClock{env: env, start: now, since: now, held: map[clusterinfo.TopicPartition]bool{}}
}

func (j *joinClock) assigned(partitions map[string][]int32) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if len(j.held) == 0 {
		ms := j.env.Now().UnixMilli() - j.since.UnixMilli()
		j.totalMs += ms
		j.windowMs += ms
	}

	for topic, ids := range partitions {
		for _, id := range ids {
			j.held[clusterinfo.TopicPartition{Topic: topic, Partition: id}] = true
		}
	}
}

func (j *joinClock) revoked(partitions map[string][]int32) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for topic, ids := range partitions {
		for _, id := range ids {
			delete(j.held, clusterinfo.TopicPartition{Topic: topic, Partition: id})
		}
	}

	if len(j.held) == 0 {
		j.since = j.env.Now()
	}
}

func (j *joinClock) total() int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.totalMs
}

// takeWindowMs returns the time without partitions since the last call. A period counts once an assignment ends it.
func (j *joinClock) takeWindowMs() int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	ms := j.windowMs
	j.windowMs = 0
	return ms
}
