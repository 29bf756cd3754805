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
	// discovered, observed and polled are when discover, observe and settle last began. inventoryDue is when the configs of groups are
	// next read.
	discovered, observed, polled, inventoryDue time.Time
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

// note calls change with Manager.mu held.
func (c *coordinator) note(change func(*Findings)) { c.m.locked(func() { change(&c.findings) }) }

// current returns the latest image and the mirror in it, unless this coordinator has been replaced.
func (c *coordinator) current() (*metadata.Image, *metadata.Mirror, error) {
	image := c.m.image.Load()
	def := c.in(image)
	if def == nil || def.Version != c.version.Load() || c.ctx.Err() != nil {
		return nil, nil, errDeposed
	}
	return image, def, nil
}

// step claims the mirror, and from then on observes the source and stores the pending snapshot at intervals. See Manager.loop.
func (c *coordinator) step(image *metadata.Image) time.Duration {
	def, interval := c.in(image), c.m.o.Config.OffsetsInterval
	switch {
	case def == nil:
		return untilChanged
	case def.Version != c.version.Load():
		// The new version fences the previous coordinator at the controller and the group coordinators.
		version, err := c.m.o.Controller.Claim(c.name)
		if c.m.applied(version, err) == nil { // otherwise, the next step tries again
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
		c.note(func(f *Findings) { f.Error, f.Observed = text, text == "" })
	}

	poll := min(interval/4, time.Second)
	if c.pending != nil && c.m.o.Sched.Since(c.polled) >= poll {
		c.polled = c.m.o.Sched.Now()
		c.settle()
	}
	return poll
}

// progress records a report in the metadata.
func (c *coordinator) progress(p controller.MirrorProgress) error {
	p.Mirror, p.Version = c.name, c.version.Load()
	return c.m.applied(c.m.o.Controller.Progress(p))
}

// observe reads the state of the source, brings the mirror's topics and the findings up to date with it, and takes a snapshot.
func (c *coordinator) observe() error {
	// The metadata records whether the source is reachable, because retention is suspended while it is not.
	v, unreachable := c.client.metadata(nil)
	image, def, err := c.current()
	if err == nil && def.Unreachable != (unreachable != nil) {
		c.note(func(f *Findings) { f.Error = textOf(unreachable) })
		err = c.progress(controller.MirrorProgress{Unreachable: new(unreachable != nil)})
	}
	if err := cmp.Or(unreachable, err); err != nil {
		return err
	}

	if err := c.markUnreachableTopics(image, v); err != nil {
		return err
	}
	c.failLostTopics(image, v)
	if err := c.readmitRecreated(image, def, v); err != nil {
		return err
	}

	// A new topic or partition is created at once, because the snapshot would otherwise wait for it.
	if c.m.o.Sched.Since(c.discovered) >= c.m.o.Config.DiscoveryInterval || len(c.client.uncreated(c.m.image.Load(), def, v)) > 0 {
		c.discovered = c.m.o.Sched.Now()
		unsynced, err := c.discover(c.client, v, nil)
		if err != nil {
			return err
		}
		reasons := map[string]string{}
		for _, i := range slices.DeleteFunc(unsynced, isConflict) {
			reasons[i.Topic] = i.Reason
		}
		c.note(func(f *Findings) { f.Unsynced = reasons })
	}

	uncreated := c.client.uncreated(c.m.image.Load(), def, v)
	c.note(func(f *Findings) { f.Uncreated = uncreated })
	if err := c.recordOmitted(v); err != nil {
		return err
	}

	growth := c.client.growth(image, v)
	c.note(func(f *Findings) { f.Growth = growth })

	s, err := c.read(c.client, v, scope{})
	if err != nil {
		return err
	}

	activity := slices.Concat(s.consumers(), s.growthSince(c.latest), s.unreplicatedSince(c.latest))
	c.note(func(f *Findings) { f.Activity, f.Waiting = activity, s.newGroups(f) })

	// The pending snapshot stays while it can be reached. A copy that always lags would never catch up with the latest one.
	c.latest = s
	if c.pending == nil || c.pending.obsolete(c.m.image.Load(), def, s) {
		c.pending = s
	}

	c.client.next++ // do not depend on one broker's metadata
	return cmp.Or(c.copySchemaIDs(c.client), c.recordInventory(def, v, s))
}

// settle stores the pending snapshot if the copy has reached it.
func (c *coordinator) settle() {
	s, r := c.pending, c.m.gather(PeerRequest{Mirror: c.name})
	def := c.in(r.image)
	if def == nil || def.Paused {
		c.pending = nil
		c.note(func(f *Findings) { f.OffsetObstacles = nil })
		return
	}

	reached, obstacles := s.reached(def, r)
	if len(obstacles) > 0 {
		if c.m.o.Sched.Since(s.ended) >= c.m.o.Config.OffsetsInterval || s.flawed(r.image, def) { // every snapshot waits for a moment
			c.note(func(f *Findings) { f.OffsetObstacles = obstacles })
		}
		return
	}

	c.pending = nil
	if len(reached) == 0 { // nothing is being mirrored, so the stored offsets do not get any newer
		c.note(func(f *Findings) { f.OffsetObstacles, f.SkippedGroups = nil, nil })
		return
	}

	counts := s.countOffsets(reached)
	c.m.locked(func() { c.counts = counts })
	result := c.store(s, reached, false)
	if len(result.failed) == 0 {
		if err := c.recordSnapshot(s, reached, true); err != nil {
			result.failed = []issue{{Reason: textOf(err)}}
		}
	}

	c.note(func(f *Findings) {
		f.OffsetObstacles = result.failed
		if len(result.failed) == 0 {
			f.SnapshotMs, f.Groups, f.SkippedGroups = s.beganMs, result.stored, result.skipped
			f.Waiting = c.latest.newGroups(f)
		}
	})
}

// recordSnapshot lets topics follow the log starts of a stored snapshot. whole is set if it covers the whole mirror.
func (c *coordinator) recordSnapshot(s *snapshot, topics map[string]*metadata.Topic, whole bool) error {
	image, def, err := c.current()
	if err != nil {
		return err
	}

	var p controller.MirrorProgress
	if whole && millis(s.beganMs-def.SnapshotMs) >= persistInterval {
		p.SnapshotMs = s.beganMs
	}

	for _, name := range sortedKeys(topics) {
		mt, _ := image.MirrorTopic(topics[name].ID)
		starts, changed := s.topics[name].starts, mt.IncompleteAt != 0 // the report also ends an incomplete copy
		if mt.Unverified != "" {                                       // the source may have lost its files, which makes this the last copy
			starts = nil
		}

		for number, start := range starts {
			state, _ := image.MirrorPartition(mt.ID, int32(number))
			changed = changed || start > state.LogStart
		}
		if changed {
			p.Topics = append(p.Topics, controller.MirrorTopicProgress{TopicID: mt.ID, SnapshotAt: s.metadataOffset, LogStarts: starts})
		}
	}

	if p.SnapshotMs == 0 && len(p.Topics) == 0 {
		return nil
	}
	return c.progress(p)
}

// recordCopied persists, for later leaders, up to when the source's records have been copied. It does not wait for a snapshot, so
// that one topic's obstacle cannot fail the compacted ones.
func (c *coordinator) recordCopied(r *reports) error {
	var p controller.MirrorProgress
	for t, mt := range r.image.MirrorTopics(c.name) {
		// Only a compacted topic can miss tombstones, so the others are recorded less often.
		interval := persistInterval
		if !compacted(r.image.Config(metadata.TopicResource, t.Name)) {
			interval *= 10
		}

		// Without a report for each partition, copiedMs is unchanged, so highWatermarks is not called.
		copiedMs := r.copiedMs(t, &mt)
		if mt.State == metadata.Mirroring && copiedMs-mt.CopiedMs > min(interval.Milliseconds(), mt.DeleteRetentionMs/10) {
			p.Topics = append(p.Topics, controller.MirrorTopicProgress{TopicID: t.ID, CopiedMs: copiedMs, CopiedOffsets: r.highWatermarks(t)})
		}
	}

	if len(p.Topics) == 0 {
		return nil
	}
	return c.progress(p)
}

// highWatermarks requires a report for each partition of the topic.
func (r *reports) highWatermarks(t *metadata.Topic) (offsets []int64) {
	for number := range t.Partitions() {
		offsets = append(offsets, r.partitions[partitionID{t.ID, number}].HighWatermark)
	}
	return offsets
}

// copiedMs returns a time at which the source had no record of a topic that is now missing here.
func (r *reports) copiedMs(t *metadata.Topic, mt *metadata.MirrorTopic) int64 {
	var age time.Duration
	for number := range t.Partitions() {
		p := r.partitions[partitionID{t.ID, number}]
		if p == nil || p.CaughtUpAge < 0 {
			return mt.CopiedMs
		}
		age = max(age, p.CaughtUpAge)
	}
	return max(mt.CopiedMs, r.askedMs-age.Milliseconds())
}

// growth returns the value for Findings.Growth. It finds producers that were left behind by a promotion, or that have gone back.
func (c *client) growth(image *metadata.Image, v *view) map[string]int64 {
	var names []string
	for t, mt := range image.MirrorTopics(c.name) {
		s := v.topic(t.Name)
		if mt.State == metadata.MirrorStopped && !mt.Failover && s.err == nil && s.id == mt.SourceID && c.topics.matches(t.Name) {
			names = append(names, t.Name)
		}
	}

	ends, growth := c.offsets(v, names, logEnd), map[string]int64{}
	for _, name := range names {
		var grown int64
		for _, q := range ends[name] {
			state, _ := image.MirrorPartition(image.TopicByName(name).ID, q.number)
			if q.err != nil || q.offset <= state.StopOffset {
				continue
			}
			// Once one partition has new records, the others need not be read.
			if grown > 0 || !c.hasOnlyMarkers(v.topic(name), q.partitionName, state.StopOffset, q.offset) {
				grown += q.offset - state.StopOffset
			}
		}

		if grown > 0 {
			// A source that has been reversed grows by copying this cluster.
			if origin, err := c.origin(name); err == nil && origin.SourceTopicID == image.TopicByName(name).ID.String() {
				continue
			}
		}

		if grown > 0 || firstError(ends[name]) == nil {
			growth[name] = grown // a topic without an entry has not been checked
		}
	}
	return growth
}

// hasOnlyMarkers reports whether every offset of the source from start up to end is known to hold a transaction marker. A producer that
// stops between adding a partition to its transaction and writing to it causes such a marker, possibly long after a promotion.
func (c *client) hasOnlyMarkers(s *sourceTopic, p partitionName, start, end int64) bool {
	t := &task{partitionName: p, sourceID: s.id, source: s.partitions[p.number]}
	markers := &cursor{task: t, at: start, until: end, maxBytes: 4 << 10}
	var found int64
	markers.visit = func(batches [][]byte) error {
		for _, raw := range batches {
			if h, err := batch.ParseHeader(raw); err != nil || !h.IsControl() {
				markers.at = end
				return err
			}
			found++
		}
		return nil
	}

	err := c.with(t.source.address, func(l *link) error { return l.scan([]*cursor{markers}) })
	return err == nil && found == end-start
}

// copySchemaIDs reserves the IDs that a brolga source has assigned, including those whose schemas are not copied yet.
func (c *coordinator) copySchemaIDs(source *client) error {
	image := c.m.image.Load()
	if _, mt := localTopic(image, metadata.SchemasTopic); mt.Mirror != c.name || !mt.State.Copy() {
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
	return c.progress(controller.MirrorProgress{SchemaIDs: ids.Contexts})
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
