package mirror

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/replica"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// copier assigns the partitions of one mirror that this broker leads to fetchers.
type copier struct {
	m *Manager
	identity
	ctx       context.Context
	cancel    context.CancelFunc
	client    *client
	throttle  *throttle
	allowance *allowance           // shared by the fetchers
	refreshed time.Time            // when the running tasks were last reviewed
	image     *metadata.Image      // the image that led was derived from
	led       []*partitionProgress // the partitions that this broker leads, of topics that are being mirrored

	// Guarded by Manager.mu.
	partitions map[metadata.PartitionID]*partitionProgress // all that it leads, including those of paused, failed and stopped topics
	fetchers   map[route]*fetcher
}

// route is what the partitions of a fetcher have in common.
type route struct {
	address string
	// hasID is set for topics that have an ID, and exempt for those that are not throttled.
	hasID, exempt bool
}

// partitionProgress is a leader's knowledge of a source partition. It outlasts the copy, so that a failover can report the last lag. It is
// guarded by Manager.mu.
type partitionProgress struct {
	id      metadata.PartitionID
	task    *copyTask // nil while no fetcher has the partition
	err     error
	retryAt time.Time
	backoff sched.Backoff
	// checked is when the task's last successful continuity check began, or zero.
	checked time.Time
	// last is the latest reading of the source's end, and ahead are readings that the local high watermark has not reached, oldest first.
	last  reading
	ahead []reading
	// caughtUp is the time of the latest reading that it has reached in the local leader epoch, or zero.
	caughtUp time.Time
	epoch    int32 // the local leader epoch
	// grown is the time of the latest reading with a higher end than the one before, or zero.
	grown time.Time
}

// reading is the source's log start offset and high watermark in response to a request that was sent at a given time.
type reading struct {
	at         time.Time
	start, end int64
}

// maxReadings limits partitionProgress.ahead.
const maxReadings = 32

// observe records a reading. committed is the local high watermark.
func (p *partitionProgress) observe(latest reading, committed int64) {
	if !p.last.at.IsZero() && latest.end > p.last.end {
		p.grown = latest.at
	}
	p.last = latest
	p.err = nil
	p.backoff.Reset()

	switch n := len(p.ahead); {
	case n > 0 && p.ahead[n-1].end == latest.end:
		p.ahead = p.ahead[:n-1] // the new reading has the same end and a later time
	case n == maxReadings: // drop the one whose neighbors are closest, which keeps the rest evenly spaced
		drop := 1
		for i := 2; i < n-1; i++ {
			if p.ahead[i+1].at.Sub(p.ahead[i-1].at) < p.ahead[drop+1].at.Sub(p.ahead[drop-1].at) {
				drop = i
			}
		}
		p.ahead = slices.Delete(p.ahead, drop, drop+1)
	}

	p.ahead = append(p.ahead, latest)
	p.advance(committed)
}

// advance drops the readings that the local high watermark has reached.
func (p *partitionProgress) advance(committed int64) {
	for len(p.ahead) > 0 && p.ahead[0].end <= committed {
		p.caughtUp = p.ahead[0].at
		p.ahead = slices.Delete(p.ahead, 0, 1)
	}
}

// copyTask is the copying of a partition in one local leader epoch and one source leader epoch. Any error ends it. It begins with a
// continuity check, and repeats that on a new connection.
type copyTask struct {
	commitlog.TopicPartition
	progress *partitionProgress
	local    *replica.Partition
	epoch    int32 // the local leader epoch
	sourceID wire.UUID
	source   sourceLeader
	configs  map[string]string // the source's, when the task began
	began    time.Time
	// canceled asks the fetcher to end the task, and recheck to repeat the continuity check.
	canceled, recheck atomic.Bool

	// The remaining fields belong to the fetcher.
	err error
	// continuous is set while the source's log is known to be the one that passed the check.
	continuous bool
	// start and end are the source's log start offset at the last check, and its high watermark.
	start, end int64
	// fetchedStart is the log start offset in the last fetch response.
	fetchedStart int64
	respondedAt  time.Time // when the source last responded for the partition
	stalls       int       // responses since the last usable one that had no complete batch or were out of range
}

func (t *copyTask) leader() controller.MirrorLeader {
	return controller.MirrorLeader{TopicID: t.local.TopicID(), Partition: t.Partition, LeaderEpoch: t.epoch}
}

func newCopier(m *Manager, id identity) *copier {
	c := &copier{m: m, identity: id, client: m.newClient(id), throttle: newThrottle(m.o.Sched), fetchers: map[route]*fetcher{}}
	c.allowance = m.newAllowance()
	c.ctx, c.cancel = context.WithCancel(m.ctx)
	return c
}

func (c *copier) run() {
	defer c.client.close()
	c.client.abandoned = func() bool { return c.ctx.Err() != nil }
	c.m.loop(c.ctx, c.step)
}

// step starts the tasks that are missing, and reviews the running ones once per discovery interval. See Manager.loop.
func (c *copier) step(image *metadata.Image) time.Duration {
	def := c.definitionIn(image)
	if def == nil {
		return untilChanged
	}

	if image != c.image {
		c.apply(image, def)
	}

	if len(c.led) == 0 {
		c.client.close()
		return untilChanged
	}

	// Running tasks are reviewed too, because a deposed source leader may keep responding.
	now := c.m.o.Sched.Now()
	review := now.Sub(c.refreshed) >= c.m.o.Config.DiscoveryInterval
	if review {
		c.refreshed = now
	}

	var due []*partitionProgress
	c.m.locked(func() {
		for _, p := range c.led {
			running := p.task != nil
			if (running && review) || (!running && !now.Before(p.retryAt)) {
				due = append(due, p)
			}
		}
	})

	if len(due) > 0 {
		c.assign(image, due)
	}
	return pollInterval
}

// apply finds the partitions that this broker should copy.
func (c *copier) apply(image *metadata.Image, def *metadata.Mirror) {
	c.m.mu.Lock()
	defer c.m.mu.Unlock()

	known := c.partitions
	c.image = image
	c.led = nil
	c.partitions = map[metadata.PartitionID]*partitionProgress{}

	total := 0 // the partitions that are being mirrored, on all brokers
	for topic, mirrored := range image.MirrorTopics(c.name) {
		if mirrored.State == metadata.Mirroring {
			total += topic.PartitionCount()
		}

		for number, state := range topic.Partitions() {
			if state.Leader != c.m.o.BrokerID {
				continue
			}

			id := metadata.PartitionID{TopicID: topic.ID, Partition: number}
			progress := known[id]
			if progress == nil {
				progress = &partitionProgress{id: id, backoff: sched.Backoff{Min: pollInterval / 2, Max: 2 * time.Second}}
			}
			if progress.epoch != state.LeaderEpoch { // the epoch fences the old task, and the log may have been truncated
				*progress = partitionProgress{id: id, backoff: progress.backoff, last: progress.last, epoch: state.LeaderEpoch}
			}

			c.partitions[id] = progress
			if mirrored.State == metadata.Mirroring {
				c.led = append(c.led, progress)
			} else if progress.task != nil {
				progress.task.canceled.Store(true)
			}
		}
	}

	// Without a share from the coordinator, the broker uses its share of the partitions.
	c.throttle.configure(def.Throttle, float64(max(len(c.led), 1))/float64(max(total, 1)))
}

// assign starts a task for each of the partitions that has none, and cancels those that are outdated.
func (c *copier) assign(image *metadata.Image, due []*partitionProgress) {
	var names []string
	for _, progress := range due {
		names = append(names, image.TopicByID(progress.id.TopicID).Name)
	}
	names = slices.Compact(names) // the partitions of a topic are adjacent

	meta, failure := c.client.metadata(names)
	var configs map[string]topicConfigs
	if failure == nil {
		configs = c.client.configs(names)
	}
	c.client.next++ // do not depend on one broker's metadata

	var start []*fetcher
	for _, progress := range due {
		topic := image.TopicByID(progress.id.TopicID)
		mirrored, _ := image.MirrorTopic(topic.ID)
		permitted := c.client.topics.matches(topic.Name)

		// A task is built even for a partition that has one, to find out whether that is outdated.
		var task *copyTask
		err := failure
		if err == nil && !permitted {
			err = errForbidden
		}
		if err == nil {
			err = cmp.Or(meta.topic(topic.Name).checkContinues(topic, mirrored), configs[topic.Name].err)
		}
		if err == nil {
			task, err = c.m.newTask(image, progress, meta.topic(topic.Name), configs[topic.Name].values)
		}

		c.m.locked(func() {
			switch {
			case progress.task != nil:
				// Other errors leave a running task alone, because its own connection may still work.
				newLeader := err == nil && task.source.epoch > progress.task.source.epoch
				if !permitted || errors.Is(err, errRecreated) || newLeader {
					progress.task.canceled.Store(true)
				}
			case err != nil:
				c.retryLater(progress, err)
			default:
				r := task.route()
				if c.fetchers[r] == nil {
					c.fetchers[r] = &fetcher{m: c.m, copier: c, route: r, client: c.m.newClient(c.identity)}
					start = append(start, c.fetchers[r])
				}
				progress.task = task
				c.fetchers[r].added = append(c.fetchers[r].added, task)
			}
		})
	}

	// spawn takes Manager.mu.
	for _, f := range start {
		c.m.spawn(f.run)
	}
}

func (t *copyTask) route() route {
	return route{address: t.source.address, hasID: !t.sourceID.IsZero(), exempt: t.Topic == metadata.SchemasTopic}
}

// newTask prepares the copying of a partition that this broker leads. It requires that the source has the partition.
func (m *Manager) newTask(
	image *metadata.Image, progress *partitionProgress, source *sourceTopic, configs map[string]string,
) (*copyTask, error) {
	local, epoch, err := m.leading(image, progress.id)
	if err != nil {
		return nil, err
	}

	leader := source.partitions[progress.id.Partition]
	if leader.address == "" {
		return nil, errNoLeader
	}

	return &copyTask{
		TopicPartition: commitlog.TopicPartition{Topic: local.Topic(), Partition: progress.id.Partition},
		progress:       progress, local: local, epoch: epoch,
		sourceID: source.id, source: leader, configs: configs, began: m.o.Sched.Now(),
	}, nil
}

// leading returns a partition that this broker leads in the image's leader epoch.
func (m *Manager) leading(image *metadata.Image, id metadata.PartitionID) (*replica.Partition, int32, error) {
	p, err := m.o.Replicas.FindByID(image, id.TopicID, id.Partition)
	if err != nil {
		return nil, 0, err
	}

	epoch, leads := p.Leads()
	if !leads || p.Log() == nil || epoch != image.TopicByID(id.TopicID).Partition(id.Partition).LeaderEpoch {
		return nil, 0, replica.ErrNotLeader
	}
	return p, epoch, nil
}

// errReassign ends a task for a reason that operators need not see.
var errReassign = errors.New("the partition must be assigned again")

// retryLater records why a partition has no task. The caller holds Manager.mu.
func (c *copier) retryLater(p *partitionProgress, err error) {
	p.task, p.checked = nil, time.Time{}
	p.retryAt = c.m.o.Sched.Now().Add(p.backoff.Next())
	if !errors.Is(err, errSessionEnded) && !superseded(err) {
		p.err = err
		c.m.o.Metrics.FetchErrors.Inc()
	}
}

// superseded reports whether an error only means that the local partition has changed. The same codes from the source do not count.
func superseded(err error) bool {
	changes := []error{errReassign, replica.ErrNotLeader, replica.ErrFencedEpoch, replica.ErrNotMirroring}
	return !errors.Is(err, errRejected) && slices.ContainsFunc(changes, func(change error) bool { return errors.Is(err, change) })
}
