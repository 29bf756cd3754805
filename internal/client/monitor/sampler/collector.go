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
	"github.com/brolga-io/brolga/internal/client/monitor/notify"
	"github.com/brolga-io/brolga/internal/model/health"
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

// Collecting returns the sampler that fills s.Store: the Collector, or s itself if it has none.
func (s *Sampler) Collecting() *Sampler {
	if s.Collector != nil {
		return s.Collector
	}
	return s
}

// startCollector loads the history and starts adding to it.
func (s *Sampler) startCollector() {
	if s.HistoryFile != "" {
		file := s.Store.Open(s.HistoryFile, s.Now(), s.Log)
		s.addRestartEvent()

		// Close waits for the second goroutine, not for the writer, which a hung disk could block.
		done := make(chan struct{})
		go func() {
			defer close(done)
			file.Run(s.ctx)
		}()
		s.running.Go(func() {
			<-s.ctx.Done()
			select {
			case <-done:
			case <-time.After(historyCloseTimeout):
			}
		})
	}

	if s.Notifier != nil {
		s.running.Go(func() { s.Notifier.Run(s.ctx, s.Log) })
	}
	s.running.Go(func() { s.runSamples(s.ctx) })
	s.running.Go(func() { s.watchBrokers(s.ctx) })
}

// addRestartEvent explains the gap since the last run. A node cannot observe its own failure in any other way.
func (s *Sampler) addRestartEvent() {
	last := s.Store.LastSample()
	if last.IsZero() {
		return
	}

	e := history.Event{Kind: history.EventBroker, Status: history.LevelInfo, Broker: s.HostBroker}
	who := "The console"
	if s.HostBroker != nil {
		e.Status, who = history.LevelWarning, fmt.Sprintf("Broker %d", *s.HostBroker)
	}
	e.Sentence = fmt.Sprintf("%s restarted; the history has a gap of %s.", who, max(time.Second, s.Now().Sub(last).Round(time.Second)))

	b := &history.Batch{At: s.Now()}
	b.Add(e)
	s.Store.AddBatch(b)
}

// touchCharts shortens the interval between samples while a page is open.
func (s *Sampler) touchCharts() {
	now := s.Now()
	if s.chartsWatchedUntil.Swap(now.Add(watchTime).UnixNano()) < now.UnixNano() {
		sched.Notify(s.sampleNow)
	}
}

func (s *Sampler) sampleInterval() time.Duration {
	scaled := time.Duration(s.partitionCount()) * samplePerPartition
	if s.chartsWatchedUntil.Load() > s.Now().UnixNano() {
		return min(max(watchedSampleInterval, scaled), maxSampleInterval)
	}
	return min(max(idleSampleInterval, 2*scaled), maxSampleInterval)
}

// runSamples adds samples to the charts until ctx ends.
func (s *Sampler) runSamples(ctx context.Context) {
	timer := time.NewTimer(startDelay)
	defer timer.Stop()
	var previous snapshot
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.sampleNow:
			const minSpacing = time.Second // a rate over a shorter time is mostly noise
			timer.Reset(max(0, minSpacing-s.Now().Sub(previous.at)))
			continue
		case due := <-timer.C:
			if time.Since(due) > watchedSampleInterval {
				previous = snapshot{} // the process was stopped, so the chart gets a gap
			}
		}

		current := s.takeSnapshot(ctx)
		if ctx.Err() != nil {
			return
		}
		s.Store.AddSample(current.sampleSince(previous))
		previous = current

		// These pollers have no interval of their own while nobody is watching.
		s.Blocked.PollNow()
		s.connectors.PollNow()
		s.recordIncidents(ctx)

		if current.ends == nil {
			timer.Reset(watchedSampleInterval)
		} else {
			timer.Reset(s.sampleInterval())
		}
	}
}

// recordIncidents evaluates the health model, whether or not a page is open, for the Notifier and the Incidents.
func (s *Sampler) recordIncidents(ctx context.Context) {
	s.AwaitRefresh(ctx, s.Probes)
	observed := s.observations(ctx)
	report := health.Evaluate(observed)

	if s.Notifier != nil {
		s.Notifier.Observe(notify.Sample{Observations: observed, Report: report, ClusterID: s.ClusterID()})
	}
	s.Store.AddBatch(s.Incidents.Record(observed, report))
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
func (s *Sampler) takeSnapshot(ctx context.Context) snapshot {
	begun := s.Now()
	awaitRefresh(ctx, sampleTimeout, s.Meta, s.Groups)
	awaitRefresh(ctx, sampleTimeout, s.Ends, s.LogDirs, s.BrokerMetrics)

	// A poller keeps its previous result if a request fails, which must not count as a new sample.
	current := snapshot{at: s.Now()}
	if m := s.Meta.Newest.Load(); m == nil || m.At.Before(begun) {
		return current
	}
	if e := s.Ends.Newest.Load(); e != nil && !e.at.Before(begun) {
		current.ends = e
	}
	if g := s.Groups.Newest.Load(); g != nil && !g.At.Before(begun) {
		current.groups = g
	}
	if d := s.LogDirs.Newest.Load(); d != nil && !d.at.Before(begun) {
		current.dirs = d
	}
	if m := s.BrokerMetrics.Newest.Load(); m != nil && !m.At.Before(begun) {
		current.metrics = m
	}
	return current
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

	hasRates := previous.ends != nil && s.ends.at.After(previous.ends.at)
	sample.Known = history.Known{
		Records: hasRates,
		Groups:  s.groups != nil && !s.groups.Incomplete,
		Growth:  hasRates && s.dirs != nil && previous.dirs != nil && s.dirs.at.After(previous.dirs.at),
	}

	for _, name := range s.ends.meta.Names {
		topic := s.ends.meta.Topics[name]
		if !hasRates || topic.IsInternal() {
			continue
		}
		values := history.TopicValues{Topic: name, Records: s.ends.recordRate(previous.ends, topic)}
		if sample.Known.Growth {
			values.Growth = s.dirs.growthRate(previous.dirs, topic, previous.ends.meta)
		}
		if values.Records != 0 || values.Growth != 0 {
			sample.Topics = append(sample.Topics, values)
		}
	}

	if s.groups != nil {
		for _, name := range s.groups.Names {
			group := s.groups.Groups[name]
			if (group.At.IsZero() && group.err == nil) || (group.unavailable() && len(group.Commits) == 0) {
				sample.Known.Groups = false // its offsets have not been fetched
			}
			sample.Groups = append(sample.Groups, group.chartValues(previous.groups.Get(name), s.ends)...)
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
func (e *Ends) recordRate(earlier *Ends, topic *clusterinfo.Topic) float64 {
	appended := int64(0)
	for i, p := range topic.Partitions {
		now, was := e.Get(topic.Name, int32(i)), earlier.Get(topic.Name, int32(i))
		switch {
		case p.Leader < 0 && topic.Offline < len(topic.Partitions): // it accepts no records, but the other partitions do
		case now.Err != nil:
			return history.Unknown
		case isNew(earlier.meta, topic, i):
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
func (d *LogDirs) growthRate(earlier *LogDirs, topic *clusterinfo.Topic, earlierMeta *clusterinfo.Metadata) float64 {
	grown := int64(0)
	for i, p := range topic.Partitions {
		at := clusterinfo.TopicPartition{Topic: topic.Name, Partition: int32(i)}
		now, was := d.Largest(at), earlier.Largest(at)
		switch {
		case p.Leader < 0 && topic.Offline < len(topic.Partitions): // it accepts no records, but the other partitions do
		case isNew(earlierMeta, topic, i):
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
func (g *Group) chartValues(earlier *Group, allEnds *Ends) []history.GroupValues {
	byTopic := map[string]history.GroupValues{}
	for p, commit := range g.Commits {
		if allEnds.meta.Topics[p.Topic] == nil {
			continue // the topic was deleted
		}
		total, ends := byTopic[p.Topic], allEnds.Get(p.Topic, p.Partition)
		total.Group, total.Topic, total.Members = g.Name, p.Topic, g.MemberCount()

		// Once the lag in one partition is unknown, so is the topic's.
		lag, ok := commit.Lag(ends)
		if !ok || ends.Err != nil || g.err != nil || total.Lag < 0 {
			total.Lag, total.Committed = history.Unknown, history.Unknown
		} else {
			total.Lag += float64(lag)
			total.Committed += g.commitRate(earlier, p)
		}
		byTopic[p.Topic] = total
	}

	values := make([]history.GroupValues, 0, len(byTopic))
	for _, topic := range slices.Sorted(maps.Keys(byTopic)) {
		values = append(values, byTopic[topic])
	}
	return values
}

// commitRate returns the records per second that the group has completed in a partition since an earlier state, which may be nil. If
// the two are not comparable, it returns the moving average.
func (g *Group) commitRate(earlier *Group, p clusterinfo.TopicPartition) float64 {
	if earlier != nil && g.At.After(earlier.At) {
		if was, ok := earlier.Commits[p]; ok && was.paced() == g.Commits[p].paced() {
			return float64(max(0, g.Commits[p].completed()-was.completed())) / g.At.Sub(earlier.At).Seconds()
		}
	}
	return g.Commits[p].Out
}
