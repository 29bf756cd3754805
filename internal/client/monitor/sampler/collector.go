package sampler

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
)

// Collector intervals. The sampling intervals grow with the number of partitions, up to maxSampleInterval.
const (
	watchedSampleInterval = 5 * time.Second
	idleSampleInterval    = 15 * time.Second
	maxSampleInterval     = time.Minute
	samplePerPartition    = 4 * time.Millisecond
	// sampleTimeout is how long a sample waits for each round of requests.
	sampleTimeout = 12 * time.Second
	// idleMetadataInterval is how often a collector requests all metadata of a small cluster while no page is open.
	idleMetadataInterval = 5 * time.Second
	// historyCloseTimeout limits the wait for the last write, so that a hung disk cannot delay a shutdown.
	historyCloseTimeout = time.Second
)

// Collecting returns the sampler that fills k.Store: the Collector, or k itself if it has none.
func (k *Sampler) Collecting() *Sampler {
	if k.Collector != nil {
		return k.Collector
	}
	return k
}

// startCollector loads the history and starts adding to it.
func (k *Sampler) startCollector() {
	if k.HistoryFile != "" {
		file := k.Store.Open(k.HistoryFile, k.Now(), k.Log)
		k.addRestartEvent()

		// Close waits for the second goroutine, not for the writer, which a hung disk could block.
		done := make(chan struct{})
		go func() {
			defer close(done)
			file.Run(k.ctx)
		}()
		k.running.Go(func() {
			<-k.ctx.Done()
			select {
			case <-done:
			case <-time.After(historyCloseTimeout):
			}
		})
	}

	k.running.Go(func() { k.runSamples(k.ctx) })
	k.running.Go(func() { k.watchBrokers(k.ctx) })
}

// addRestartEvent explains the gap since the last run. A node cannot observe its own failure in any other way.
func (k *Sampler) addRestartEvent() {
	last := k.Store.LastSample()
	if last.IsZero() {
		return
	}

	e, who := history.Event{Kind: history.EventBroker, Status: history.LevelInfo, Broker: k.HostBroker}, "The console"
	if k.HostBroker != nil {
		e.Status, who = history.LevelWarning, fmt.Sprintf("Broker %d", *k.HostBroker)
	}
	e.Sentence = fmt.Sprintf("%s restarted; the history has a gap of %s.", who, max(time.Second, k.Now().Sub(last).Round(time.Second)))

	b := &history.Batch{At: k.Now()}
	b.Add(e)
	k.Store.AddBatch(b)
}

// touchCharts shortens the interval between samples while a page is open.
func (k *Sampler) touchCharts() {
	now := k.Now()
	if k.chartsWatchedUntil.Swap(now.Add(watchTime).UnixNano()) < now.UnixNano() {
		sched.Notify(k.sampleNow)
	}
}

func (k *Sampler) sampleInterval() time.Duration {
	scaled := time.Duration(k.partitionCount()) * samplePerPartition
	if k.chartsWatchedUntil.Load() > k.Now().UnixNano() {
		return min(max(watchedSampleInterval, scaled), maxSampleInterval)
	}
	return min(max(idleSampleInterval, 2*scaled), maxSampleInterval)
}

// runSamples adds samples to the charts until ctx ends.
func (k *Sampler) runSamples(ctx context.Context) {
	timer := time.NewTimer(startDelay)
	defer timer.Stop()
	var previous snapshot
	for {
		select {
		case <-ctx.Done():
			return
		case <-k.sampleNow:
			const minSpacing = time.Second // a rate over a shorter time is mostly noise
			timer.Reset(max(0, minSpacing-k.Now().Sub(previous.at)))
			continue
		case due := <-timer.C:
			if time.Since(due) > watchedSampleInterval {
				previous = snapshot{} // the process was stopped, so the chart gets a gap
			}
		}

		current := k.takeSnapshot(ctx)
		if ctx.Err() != nil {
			return
		}
		k.Store.AddSample(current.sampleSince(previous))
		previous = current

		// These pollers have no interval of their own while nobody is watching.
		k.Blocked.PollNow()
		k.connectors.PollNow()
		k.recordIncidents(ctx)

		if current.ends == nil {
			timer.Reset(watchedSampleInterval)
		} else {
			timer.Reset(k.sampleInterval())
		}
	}
}

// snapshot holds the responses that one sample is computed from. A part is nil if its request failed.
type snapshot struct {
	at      time.Time
	ends    *Ends
	groups  *Groups
	dirs    *LogDirs
	metrics *BrokerMetrics
}

// takeSnapshot requests the end offsets after the committed offsets, so that lag is never computed from an older end offset.
func (k *Sampler) takeSnapshot(ctx context.Context) snapshot {
	begun := k.Now()
	awaitRefresh(ctx, sampleTimeout, k.Meta, k.Groups)
	awaitRefresh(ctx, sampleTimeout, k.Ends, k.LogDirs, k.BrokerMetrics)

	// A poller keeps its previous result if a request fails, which must not count as a new sample.
	s := snapshot{at: k.Now()}
	if m := k.Meta.Newest.Load(); m == nil || m.At.Before(begun) {
		return s
	}
	if e := k.Ends.Newest.Load(); e != nil && !e.at.Before(begun) {
		s.ends = e
	}
	if g := k.Groups.Newest.Load(); g != nil && !g.At.Before(begun) {
		s.groups = g
	}
	if d := k.LogDirs.Newest.Load(); d != nil && !d.at.Before(begun) {
		s.dirs = d
	}
	if m := k.BrokerMetrics.Newest.Load(); m != nil && !m.At.Before(begun) {
		s.metrics = m
	}
	return s
}

// sampleSince computes the values of the charts. Like the totals on the overview, they exclude internal topics.
func (s snapshot) sampleSince(previous snapshot) history.Sample {
	// The wall clock keeps running while the machine is suspended. After a long pause there is a gap, not an average.
	if elapsed := s.at.Round(0).Sub(previous.at.Round(0)); elapsed <= 0 || elapsed > 2*maxSampleInterval {
		previous = snapshot{}
	}

	sample := history.Sample{Since: previous.at, At: s.at, Brokers: s.metrics.chartValues(previous.metrics)}
	if s.ends == nil {
		return sample
	}

	records := previous.ends != nil && s.ends.at.After(previous.ends.at)
	sample.Known = history.Known{
		Records: records, Groups: s.groups != nil && !s.groups.Incomplete,
		Growth: records && s.dirs != nil && previous.dirs != nil && s.dirs.at.After(previous.dirs.at),
	}

	for _, name := range s.ends.meta.Names {
		t := s.ends.meta.Topics[name]
		if !records || t.IsInternal() {
			continue
		}
		values := history.TopicValues{Topic: name, Records: s.ends.recordRate(previous.ends, t)}
		if sample.Known.Growth {
			values.Growth = s.dirs.growthRate(previous.dirs, t, previous.ends.meta)
		}
		if values.Records != 0 || values.Growth != 0 {
			sample.Topics = append(sample.Topics, values)
		}
	}

	if s.groups != nil {
		for _, name := range s.groups.Names {
			g := s.groups.Groups[name]
			if (g.At.IsZero() && g.err == nil) || (g.unavailable() && len(g.Commits) == 0) {
				sample.Known.Groups = false // its offsets have not been fetched
			}
			sample.Groups = append(sample.Groups, g.chartValues(previous.groups.Get(name), s.ends)...)
		}
	}
	return sample
}

// isNew reports whether a partition of t was created after m was requested.
func isNew(m *clusterinfo.Metadata, t *clusterinfo.Topic, partition int) bool {
	before := m.Topics[t.Name]
	return before == nil || before.ID != t.ID || (partition >= len(before.Partitions) && before.Problem == nil)
}

// recordRate returns the records appended to a topic per second since an earlier response, or history.Unknown.
func (e *Ends) recordRate(earlier *Ends, t *clusterinfo.Topic) float64 {
	appended := int64(0)
	for i, p := range t.Partitions {
		now, was := e.Get(t.Name, int32(i)), earlier.Get(t.Name, int32(i))
		switch {
		case p.Leader < 0 && t.Offline < len(t.Partitions): // it accepts no records, but the other partitions do
		case now.Err != nil:
			return history.Unknown
		case isNew(earlier.meta, t, i):
			appended += now.End - max(0, now.Start)
		case was.Err != nil || was.End < 0:
			return history.Unknown
		default:
			appended += max(0, now.End-was.End)
		}
	}
	return float64(appended) / e.at.Sub(earlier.at).Seconds()
}

// growthRate returns the bytes by which the largest replicas of a topic grew per second, or history.Unknown.
func (d *LogDirs) growthRate(earlier *LogDirs, t *clusterinfo.Topic, earlierMeta *clusterinfo.Metadata) float64 {
	grown := int64(0)
	for i, p := range t.Partitions {
		at := clusterinfo.TopicPartition{Topic: t.Name, Partition: int32(i)}
		now, was := d.Largest(at), earlier.Largest(at)
		switch {
		case p.Leader < 0 && t.Offline < len(t.Partitions): // it accepts no records, but the other partitions do
		case isNew(earlierMeta, t, i):
			grown += max(0, now)
		case now < 0 || was < 0:
			return history.Unknown
		default:
			grown += max(0, now-was)
		}
	}
	return float64(grown) / d.at.Sub(earlier.at).Seconds()
}

// chartValues returns a group's lag and commit rate in each topic. earlier may be nil.
func (s *Group) chartValues(earlier *Group, e *Ends) []history.GroupValues {
	byTopic := map[string]history.GroupValues{}
	for p, c := range s.Commits {
		if e.meta.Topics[p.Topic] == nil {
			continue // the topic was deleted
		}
		v, ends := byTopic[p.Topic], e.Get(p.Topic, p.Partition)
		v.Group, v.Topic, v.Members = s.Name, p.Topic, s.MemberCount()

		// Once the lag in one partition is unknown, so is the topic's.
		lag, ok := c.Lag(ends)
		if !ok || ends.Err != nil || s.err != nil || v.Lag < 0 {
			v.Lag, v.Committed = history.Unknown, history.Unknown
		} else {
			v.Lag += float64(lag)
			v.Committed += s.commitRate(earlier, p)
		}
		byTopic[p.Topic] = v
	}

	values := make([]history.GroupValues, 0, len(byTopic))
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		values = append(values, byTopic[topic])
	}
	return values
}

// commitRate returns the records per second that the group has completed in a partition since an earlier state, which may be nil. If
// the two are not comparable, it returns the moving average.
func (s *Group) commitRate(earlier *Group, p clusterinfo.TopicPartition) float64 {
	if earlier != nil && s.At.After(earlier.At) {
		if was, ok := earlier.Commits[p]; ok && was.paced() == s.Commits[p].paced() {
			return float64(max(0, s.Commits[p].completed()-was.completed())) / s.At.Sub(earlier.At).Seconds()
		}
	}
	return s.Commits[p].Out
}
