package mirror

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// Findings are what only a mirror's coordinator knows. Their slices and maps are replaced, never modified.
type Findings struct {
	Error string `json:"error,omitempty"`
	// SnapshotMs is when the last stored snapshot was read.
	SnapshotMs      int64    `json:"snapshotMs,omitempty"`
	Groups          []string `json:"groups,omitempty"`
	SkippedGroups   []issue  `json:"skippedGroups,omitempty"`
	OffsetObstacles []issue  `json:"offsetObstacles,omitempty"`
	// Waiting are the source's groups that were not in the last stored snapshot.
	Waiting []string `json:"waiting,omitempty"`
	// Unsynced says why discovery could not create or update each source topic. Name conflicts are only in Omitted.
	Unsynced map[string]string `json:"unsynced,omitempty"`
	// Uncreated are the source topics with partitions that have no copy, and so no known lag.
	Uncreated []string `json:"uncreated,omitempty"`
	// Omitted has the number of offsets in each matching source topic that is not being copied at all, or -1 if that is unknown.
	Omitted map[string]int64 `json:"omitted,omitempty"`
	// Activity describes the source's clients that would delay a promotion. It is known if Observed is set.
	Activity []issue `json:"activity,omitempty"`
	Observed bool    `json:"observed,omitempty"`
	// Growth is the number of offsets that the source has added to each promoted topic.
	Growth map[string]int64 `json:"growth,omitempty"`
}

type issue = adminapi.MirrorIssue

func topicIssue(topic, format string, args ...any) issue {
	return issue{Topic: topic, Reason: fmt.Sprintf(format, args...)}
}

// coordinator discovers the topics of one mirror and copies its group offsets.
type coordinator struct {
	m *Manager
	identity
	ctx    context.Context
	cancel context.CancelFunc
	// version is the claimed metadata.Mirror.Version, or 0. snapshots counts the snapshots, including those of operations.
	version, snapshots atomic.Int64
	// findings and counts are guarded by Manager.mu. counts describes the last snapshot that was sent to the group coordinators, and is
	// nil before the first. It is replaced, never modified.
	findings Findings
	counts   group.OffsetCounts

	// The remaining fields belong to run.
	client *client
	// discovered, observed and polled are when discover, observe and storePending last began. inventoryDue is when the configs of groups are
	// next read.
	discovered, observed, polled, inventoryDue time.Time
	// shareGroups are the sorted names of the share groups as of the last snapshot.
	shareGroups []string
	// latest is the last snapshot read, and pending the one that waits for the copy. Both may be nil.
	latest, pending *snapshot
	// missing holds the time since which all source brokers have denied that a topic exists.
	missing map[wire.UUID]time.Time
}

// persistInterval limits how often times are written to the metadata log.
const persistInterval = time.Minute

var errDeposed = wire.Errorf(wire.NotCoordinator, "This broker does not coordinate the mirror. Run the command again.")

func newCoordinator(m *Manager, id identity) *coordinator {
	c := &coordinator{m: m, identity: id, client: m.newClient(id)}
	c.ctx, c.cancel = context.WithCancel(m.ctx)
	return c
}

func (c *coordinator) run() {
	defer c.client.close()
	c.client.abandoned = func() bool { return c.ctx.Err() != nil }
	c.m.loop(c.ctx, c.step)
}

// withFindings calls change with Manager.mu held.
func (c *coordinator) withFindings(change func(*Findings)) {
	c.m.locked(func() { change(&c.findings) })
}

// current returns the latest image and the mirror in it, unless this coordinator has been replaced.
func (c *coordinator) current() (*metadata.Image, *metadata.Mirror, error) {
	image := c.m.image.Load()
	def := c.definitionIn(image)
	if def == nil || def.Version != c.version.Load() || c.ctx.Err() != nil {
		return nil, nil, errDeposed
	}
	return image, def, nil
}

// step claims the mirror, and from then on observes the source and stores the pending snapshot at intervals. See Manager.loop.
func (c *coordinator) step(image *metadata.Image) time.Duration {
	def, interval := c.definitionIn(image), c.m.o.Config.OffsetsInterval
	switch {
	case def == nil:
		return untilChanged
	case def.Version != c.version.Load():
		// The new version fences the previous coordinator at the controller and the group coordinators.
		version, err := c.m.o.Controller.Claim(c.name)
		if c.m.awaitApplied(version, err) == nil { // otherwise, the next step tries again
			c.version.Store(version)
			c.pending = nil // it has the stamp of the old version
		}
		return pollInterval
	case def.Ended:
		c.client.close()
		return untilChanged
	}

	if c.m.o.Sched.Since(c.observed) >= min(interval, c.m.o.Config.DiscoveryInterval) {
		c.observed = c.m.o.Sched.Now()
		text := textOf(c.observe())
		c.withFindings(func(f *Findings) { f.Error, f.Observed = text, text == "" })
	}

	poll := min(interval/4, time.Second)
	if c.pending != nil && c.m.o.Sched.Since(c.polled) >= poll {
		c.polled = c.m.o.Sched.Now()
		c.storePending()
	}
	return poll
}

// recordProgress records a report in the metadata.
func (c *coordinator) recordProgress(p controller.MirrorProgress) error {
	p.Mirror, p.Version = c.name, c.version.Load()
	return c.m.awaitApplied(c.m.o.Controller.Progress(p))
}

// observe reads the state of the source, brings the mirror's topics and the findings up to date with it, and takes a snapshot.
func (c *coordinator) observe() error {
	meta, unreachable := c.client.metadata(nil)
	// This cluster's metadata records whether the source is reachable, because retention is suspended while it is not.
	image, def, err := c.current()
	if err == nil && def.Unreachable != (unreachable != nil) {
		c.withFindings(func(f *Findings) { f.Error = textOf(unreachable) })
		err = c.recordProgress(controller.MirrorProgress{Unreachable: new(unreachable != nil)})
	}
	if err := cmp.Or(unreachable, err); err != nil {
		return err
	}

	if err := c.markUnreachableTopics(image, meta); err != nil {
		return err
	}
	c.failLostTopics(image, meta)
	if err := c.readmitRecreated(image, def, meta); err != nil {
		return err
	}

	// A new topic or partition is created at once, because the snapshot would otherwise wait for it.
	discoveryDue := c.m.o.Sched.Since(c.discovered) >= c.m.o.Config.DiscoveryInterval
	if discoveryDue || len(c.client.uncreated(c.m.image.Load(), def, meta)) > 0 {
		c.discovered = c.m.o.Sched.Now()
		unsynced, err := c.discover(c.client, meta, nil)
		if err != nil {
			return err
		}
		reasons := map[string]string{}
		for _, i := range slices.DeleteFunc(unsynced, isConflict) {
			reasons[i.Topic] = i.Reason
		}
		c.withFindings(func(f *Findings) { f.Unsynced = reasons })
	}

	uncreated := c.client.uncreated(c.m.image.Load(), def, meta)
	c.withFindings(func(f *Findings) { f.Uncreated = uncreated })
	if err := c.recordOmitted(meta); err != nil {
		return err
	}

	growth := c.client.growth(image, meta)
	c.withFindings(func(f *Findings) { f.Growth = growth })

	snap, err := c.takeSnapshot(c.client, meta, snapshotScope{})
	if err != nil {
		return err
	}

	activity := slices.Concat(snap.consumers(), snap.growthSince(c.latest), snap.unreplicatedSince(c.latest))
	c.withFindings(func(f *Findings) { f.Activity, f.Waiting = activity, snap.newGroups(f) })

	// The pending snapshot stays while it can be reached. A copy that always lags would never catch up with the latest one.
	c.latest = snap
	if c.pending == nil || c.pending.obsolete(c.m.image.Load(), def, snap) {
		c.pending = snap
	}

	c.client.next++ // do not depend on one broker's metadata
	return cmp.Or(c.copySchemaIDs(c.client), c.recordInventory(def, meta, snap))
}

// storePending stores the pending snapshot if the copy has reached it.
func (c *coordinator) storePending() {
	snap := c.pending
	reports := c.m.gather(PeerRequest{Mirror: c.name})
	def := c.definitionIn(reports.image)
	if def == nil || def.Paused {
		c.pending = nil
		c.withFindings(func(f *Findings) { f.OffsetObstacles = nil })
		return
	}

	reached, obstacles := snap.reached(def, reports)
	if len(obstacles) > 0 {
		// Every snapshot waits for a moment, which is not worth reporting.
		overdue := c.m.o.Sched.Since(snap.ended) >= c.m.o.Config.OffsetsInterval
		if overdue || snap.lacksAwaitedTopic(reports.image, def) {
			c.withFindings(func(f *Findings) { f.OffsetObstacles = obstacles })
		}
		return
	}

	c.pending = nil
	if len(reached) == 0 { // nothing is being mirrored, so the stored offsets do not get any newer
		c.withFindings(func(f *Findings) { f.OffsetObstacles, f.SkippedGroups = nil, nil })
		return
	}

	groups := recordedGroups(reports.image, c.name)
	groups.update(reports.image, snap, reached)
	c.recordGroups(groups) // after a failure, the earlier start offsets remain, which only repeats more jobs

	counts := snap.countOffsets(reached)
	c.m.locked(func() { c.counts = counts })
	result := c.store(snap, reached, false)
	if len(result.failed) == 0 {
		if err := c.recordSnapshot(snap, reached, true); err != nil {
			result.failed = []issue{{Reason: textOf(err)}}
		}
	}

	c.withFindings(func(f *Findings) {
		f.OffsetObstacles = result.failed
		if len(result.failed) == 0 {
			f.SnapshotMs, f.Groups, f.SkippedGroups = snap.beganMs, result.stored, result.skipped
			f.Waiting = c.latest.newGroups(f)
		}
	})
}

// recordSnapshot lets topics follow the log starts of a stored snapshot. whole is set if it covers the whole mirror.
func (c *coordinator) recordSnapshot(snap *snapshot, topics map[string]*metadata.Topic, whole bool) error {
	image, def, err := c.current()
	if err != nil {
		return err
	}

	var update controller.MirrorProgress
	if whole && millis(snap.beganMs-def.SnapshotMs) >= persistInterval {
		update.SnapshotMs = snap.beganMs
	}

	for _, name := range sortedKeys(topics) {
		mirrored, _ := image.MirrorTopic(topics[name].ID)
		starts := snap.topics[name].starts
		if mirrored.Unverified != "" { // the source may have lost its files, which makes this the last copy
			starts = nil
		}

		// An incomplete copy is reported even without new log starts, because the snapshot may complete it.
		changed := mirrored.IncompleteAt != 0
		for number, start := range starts {
			state, _ := image.MirrorPartition(mirrored.ID, int32(number))
			changed = changed || start > state.LogStart
		}
		if changed {
			update.Topics = append(update.Topics,
				controller.MirrorTopicProgress{TopicID: mirrored.ID, SnapshotAt: snap.metadataOffset, LogStarts: starts})
		}
	}

	if update.SnapshotMs == 0 && len(update.Topics) == 0 {
		return nil
	}
	return c.recordProgress(update)
}

// recordCopied persists, for later leaders, up to when the source's records have been copied. It does not wait for a snapshot, so
// that one topic's obstacle cannot fail the compacted ones.
func (c *coordinator) recordCopied(reports *leaderReports) error {
	var update controller.MirrorProgress
	for topic, mirrored := range reports.image.MirrorTopics(c.name) {
		// Only a compacted topic can miss tombstones, so the others are recorded less often.
		interval := persistInterval
		if !compacted(reports.image.Config(metadata.TopicResource, topic.Name)) {
			interval *= 10
		}

		// Without a report for each partition, copiedMs is unchanged, so highWatermarks is not called.
		copiedMs := reports.copiedMs(topic, &mirrored)
		due := copiedMs-mirrored.CopiedMs > min(interval.Milliseconds(), mirrored.DeleteRetentionMs/10)
		if mirrored.State == metadata.Mirroring && due {
			update.Topics = append(update.Topics,
				controller.MirrorTopicProgress{TopicID: topic.ID, CopiedMs: copiedMs, CopiedOffsets: reports.highWatermarks(topic)})
		}
	}

	if len(update.Topics) == 0 {
		return nil
	}
	return c.recordProgress(update)
}

// highWatermarks requires a report for each partition of the topic.
func (r *leaderReports) highWatermarks(t *metadata.Topic) (offsets []int64) {
	for number := range t.Partitions() {
		offsets = append(offsets, r.partitions[metadata.PartitionID{TopicID: t.ID, Partition: number}].HighWatermark)
	}
	return offsets
}

// copiedMs returns a time at which the source had no record of a topic that is now missing here.
func (r *leaderReports) copiedMs(topic *metadata.Topic, mirrored *metadata.MirrorTopic) int64 {
	var age time.Duration
	for number := range topic.Partitions() {
		report := r.partitions[metadata.PartitionID{TopicID: topic.ID, Partition: number}]
		if report == nil || report.CaughtUpAge < 0 {
			return mirrored.CopiedMs
		}
		age = max(age, report.CaughtUpAge)
	}
	return max(mirrored.CopiedMs, r.requestedMs-age.Milliseconds())
}

// growth returns the value for Findings.Growth. It finds producers that were left behind by a promotion, or that have gone back.
func (c *client) growth(image *metadata.Image, meta *sourceMetadata) map[string]int64 {
	var names []string
	for t, mirrored := range image.MirrorTopics(c.name) {
		source := meta.topic(t.Name)
		promoted := mirrored.State == metadata.MirrorStopped && !mirrored.Failover
		sameSource := source.err == nil && source.id == mirrored.SourceID
		if promoted && sameSource && c.topics.matches(t.Name) {
			names = append(names, t.Name)
		}
	}

	ends := c.offsets(meta, names, logEnd)
	growth := map[string]int64{}
	for _, name := range names {
		var grown int64
		for _, end := range ends[name] {
			state, _ := image.MirrorPartition(image.TopicByName(name).ID, end.Partition)
			if end.err != nil || end.offset <= state.StopOffset {
				continue
			}
			// Once one partition has new records, the others need not be read.
			if grown > 0 || !c.hasOnlyMarkers(meta.topic(name), end.TopicPartition, state.StopOffset, end.offset) {
				grown += end.offset - state.StopOffset
			}
		}

		if grown > 0 {
			// A source that has been reversed grows by copying this cluster.
			if origin, err := c.origin(name); err == nil && origin.SourceTopicID == image.TopicByName(name).ID.String() {
				continue
			}
		}

		if grown > 0 || firstError(ends[name]) == nil {
			growth[name] = grown // without an entry, the growth is unknown
		}
	}
	return growth
}

// hasOnlyMarkers reports whether every offset of the source from start up to end is known to hold a transaction marker. A producer that
// stops between adding a partition to its transaction and writing to it causes such a marker, possibly long after a promotion.
func (c *client) hasOnlyMarkers(source *sourceTopic, partition commitlog.TopicPartition, start, end int64) bool {
	task := &copyTask{TopicPartition: partition, sourceID: source.id, source: source.partitions[partition.Partition]}
	markers := &cursor{copyTask: task, at: start, until: end, maxBytes: 4 << 10}
	var found int64
	markers.visit = func(batches [][]byte) error {
		for _, raw := range batches {
			if h, err := batch.ParseHeader(raw); err != nil || !h.IsControl() {
				markers.at = end // ends the scan
				return err
			}
			found++
		}
		return nil
	}

	err := c.withLink(task.source.address, func(l *link) error { return l.scan([]*cursor{markers}) })
	return err == nil && found == end-start
}

// copySchemaIDs reserves the IDs that a brolga source has assigned, including those whose schemas are not copied yet.
func (c *coordinator) copySchemaIDs(source *client) error {
	image := c.m.image.Load()
	if _, mirrored := localTopic(image, metadata.SchemasTopic); mirrored.Mirror != c.name || !mirrored.State.Copy() {
		return nil
	}

	var ids adminapi.HighestSchemaIDs
	err := source.withAny(func(l *link) error {
		err := l.admin(adminapi.SchemaHighestOperation, adminapi.SchemaTopic{Topic: metadata.SchemasTopic}, &ids)
		if adminapi.IsUnsupported(err) {
			return nil
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("failed to read the source's schema IDs: %w", err)
	}

	maps.DeleteFunc(ids.Contexts, func(name string, highest int32) bool {
		counter, _ := image.SchemaCounter(metadata.SchemaContext{Topic: metadata.SchemasTopic, Name: name})
		return highest <= counter.Highest
	})
	if len(ids.Contexts) == 0 {
		return nil
	}
	return c.recordProgress(controller.MirrorProgress{SchemaIDs: ids.Contexts})
}

// newGroups returns the groups with offsets in the snapshot that have been neither stored nor skipped.
func (s *snapshot) newGroups(f *Findings) (names []string) {
	for _, g := range s.copied {
		_, stored := slices.BinarySearch(f.Groups, g.name)
		_, skipped := slices.BinarySearchFunc(f.SkippedGroups, g.name, func(i issue, name string) int { return cmp.Compare(i.Group, name) })
		if !stored && !skipped && slices.ContainsFunc(g.offsets, func(o group.MirroredOffset) bool { return s.topics[o.Topic] != nil }) {
			names = append(names, g.name)
		}
	}
	return names
}
