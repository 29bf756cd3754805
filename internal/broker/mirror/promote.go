package mirror

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// promotion waits until topics can be made writable without losing anything.
type promotion struct {
	*operation
	request adminapi.MirrorChange
	only    filter
	// quiet is the first snapshot since which the source has not changed, and changes describes the change before it.
	quiet   *snapshot
	changes []issue
	// groups store the offsets of the request's groups.
	groups []*groupSync

	// The results of the last attempt: the selected topics, the ends of those that are still mirrored, the warnings, and client.growth.
	names    []string
	ends     map[string][]int64
	warnings []issue
	growth   map[string]int64
}

// dryRunWait is the time beyond the quiet period for which a dry run waits.
const dryRunWait = 3 * time.Second

// Promote implements adminapi.MirrorPromoteOperation. If ctx ends while it waits for an obstacle, it changes nothing.
func (m *Manager) Promote(ctx context.Context, req adminapi.MirrorChange) (adminapi.MirrorResult, error) {
	only, err := newFilter(req.Topics)
	if err != nil {
		return commandResult{}, err
	}

	return m.operate(ctx, req.Name, req.TimeoutMs, func(op *operation) (commandResult, error) {
		if req.DryRun && !req.PlanOnly {
			op.timeout = min(op.timeout, m.o.Config.Quiet+dryRunWait)
		}

		promo := &promotion{operation: op, request: req, only: only}
		for _, name := range req.Groups {
			promo.groups = append(promo.groups, &groupSync{operation: op, request: adminapi.SyncMirrorGroup{Group: name}, rewind: true})
		}

		obstacles, err := op.retry(promo.attempt)
		result := commandResult{
			Done: len(obstacles) == 0, Obstacles: obstacles, Topics: promo.names, Warnings: promo.warnings, SourceClusterID: op.clusterID,
		}

		for _, name := range promo.names {
			_, mirrored := localTopic(m.image.Load(), name)
			promoted := mirrored.StoppedMs != 0 && !mirrored.State.Copy() && !mirrored.Failover
			if _, checked := promo.growth[name]; promoted && !checked {
				result.Warnings = append(result.Warnings, topicIssue(name,
					"it was promoted earlier, and its source was not checked for newer records; "+
						"once that is reachable, run brolga mirror verify FILE"))
			}
		}

		// A dry run shows its plan even if there are obstacles, provided that it has taken a snapshot.
		showsPlan := err == nil && req.DryRun && (result.Done || promo.quiet != nil)
		if def := op.definitionIn(m.image.Load()); def != nil && showsPlan {
			promo.plan(def, &result)
		}

		slices.SortStableFunc(result.Warnings, func(a, b issue) int { return cmp.Compare(a.Group, b.Group) })
		result.Warnings = slices.Compact(result.Warnings) // several steps report on a group

		if err != nil || !result.Done || req.DryRun {
			return result, err
		}
		return promo.stop(result)
	})
}

// attempt returns the obstacles to the promotion. If there are none, it has stored the final offsets, unless this is a dry run or
// all selected topics have already begun to stop.
func (p *promotion) attempt() (obstacles []issue, permanent bool) {
	_, def, err := p.current()
	if err != nil {
		return failedTo("read the mirror", err), true
	}

	// An error from the source is handled further down, because topics that have begun to stop do not need the source.
	var meta *sourceMetadata
	var unsynced, outgrown []issue
	if !def.Ended {
		if meta, err = p.source.metadata(nil); err == nil {
			unsynced, err = p.discover(p.source, meta, p.only)
			outgrown = p.growthObstacles(meta)
		}
	}

	image := p.m.image.Load()
	var unmatched error
	p.names, _, unmatched = selectTopics(image, &p.request)
	copying := slices.DeleteFunc(slices.Clone(p.names), func(name string) bool { return !image.MirrorState(name).Copy() })

	obstacles = append(p.stateObstacles(image, unsynced), outgrown...)
	switch {
	case len(obstacles) > 0:
		return obstacles, true
	case len(unsynced) > 0:
		p.source.next++ // its metadata may be stale
		return unsynced, false
	case err != nil && (len(copying) > 0 || len(p.names) == 0):
		return failedTo("read from the source", err), false
	case unmatched != nil || len(p.names) == 0:
		return []issue{{Reason: cmp.Or(textOf(unmatched), "the mirror has no topics; check its filters and its connection file")}}, true
	case p.request.PlanID != "" && p.request.PlanID != planID(image, p.names):
		return []issue{{Reason: "the selected topics are no longer those of the plan; run the command again to review a new one"}}, true
	case len(copying) == 0: // an earlier command has begun the stop, which does not need the source
		return nil, false
	case def.Ended:
		return []issue{{Reason: "the mirror is failing over; to finish that, run brolga mirror failover NAME again"}}, true
	}

	// The groups are only checked here. synchronize stores their offsets once nothing else is in the way.
	p.warnings = nil
	waiting, permanent := p.syncGroups(true)
	switch {
	case permanent:
		return waiting, true
	case p.request.DryRun && p.request.PlanOnly:
		// A plan needs a snapshot, but does not wait for the source to become quiet.
		snap, found := p.observe(def, meta)
		if snap == nil {
			return found, false
		}
		p.warnings = append(p.warnings, found...)
		return nil, false
	}
	return p.synchronize(def, meta, copying, waiting), false
}

// syncGroups stores or checks the offsets of the request's groups. Progress that one has made in this cluster is only a warning.
func (p *promotion) syncGroups(dryRun bool) (obstacles []issue, permanent bool) {
	for _, sync := range p.groups {
		sync.request.DryRun = dryRun
		found, final := sync.attempt()
		if sync.keptLocal {
			p.warnings = append(p.warnings, found...)
			continue
		}
		obstacles = append(obstacles, found...)
		permanent = permanent || final
	}
	return obstacles, permanent
}

// stateObstacles returns the obstacles that waiting cannot remove.
func (p *promotion) stateObstacles(image *metadata.Image, unsynced []issue) []issue {
	obstacles := slices.DeleteFunc(slices.Clone(unsynced), func(i issue) bool { return !isConflict(i) })

	othersRemain := false
	for t, mirrored := range image.MirrorTopics(p.name) {
		if !p.only.selects(t.Name) {
			othersRemain = othersRemain || mirrored.State.Copy()
		} else if reason := stateObstacle(image, t, &mirrored); reason != "" {
			obstacles = append(obstacles, issue{Topic: t.Name, Reason: reason})
		}
	}

	if othersRemain && slices.Contains(p.names, metadata.SchemasTopic) && image.MirrorState(metadata.SchemasTopic).Copy() {
		obstacles = append(obstacles, topicIssue(metadata.SchemasTopic,
			"it must be promoted last, because the producers of the mirror's other topics may still register schemas in the source; "+
				"omit it from --topics"))
	}
	return obstacles
}

// growthObstacles returns an obstacle for each topic that was promoted earlier and lacks the source's newer records, as after a rollback.
func (p *promotion) growthObstacles(meta *sourceMetadata) (obstacles []issue) {
	image := p.m.image.Load()
	p.growth = p.source.growth(image, meta)
	for t, mirrored := range image.MirrorTopics(p.name) {
		promoted := mirrored.State == metadata.MirrorStopped && !mirrored.Failover
		if promoted && p.only.selects(t.Name) && (p.growth[t.Name] > 0 || meta.topic(t.Name).replaces(&mirrored)) {
			obstacles = append(obstacles, topicIssue(t.Name, "it was promoted earlier, and lacks the source's newer records or topic; %s; "+
				"to promote other topics, omit it from --topics", adminapi.SourceGrowthAdvice))
		}
	}
	return obstacles
}

// observe takes a snapshot, restarts the quiet period if the source has changed, and returns the obstacles in the source. The snapshot
// is nil if some of the source could not be read.
func (p *promotion) observe(def *metadata.Mirror, meta *sourceMetadata) (*snapshot, []issue) {
	snap, err := p.takeSnapshot(p.source, meta, snapshotScope{topics: p.only, stable: true})
	if err != nil {
		return nil, failedTo("read from the source", err)
	}

	if unread := snap.unread(); len(unread) > 0 {
		p.source.next++ // its metadata may be stale
		return nil, append(unread, snap.consumers()...)
	}

	changes := slices.Concat(snap.growthSince(p.quiet), snap.commitsSince(p.quiet))
	changed := p.quiet == nil || len(changes) > 0 || len(snap.topics) != len(p.quiet.topics)
	if changed || p.quiet.obsolete(p.m.image.Load(), def, snap) {
		p.quiet, p.changes = snap, changes
	}
	return snap, snap.consumers()
}

// quietObstacles returns obstacles unless the source had been unchanged for long enough when snap was read.
func (p *promotion) quietObstacles(snap *snapshot) []issue {
	switch {
	case snap != p.quiet && snap.began.Sub(p.quiet.ended) >= p.m.o.Config.Quiet:
		return nil
	case len(p.changes) > 0:
		return p.changes
	}
	return []issue{topicIssue("", "the source has not yet been unchanged for %v", p.m.o.Config.Quiet)}
}

// synchronize returns obstacles unless the source is quiet and the topics in copying equal it. Except in a dry run, it then stores the
// final offsets and reads the source once more. waiting are the obstacles that the request's groups have.
func (p *promotion) synchronize(def *metadata.Mirror, meta *sourceMetadata, copying []string, waiting []issue) []issue {
	snap, obstacles := p.observe(def, meta)
	if snap == nil {
		return obstacles
	}

	// Every leader must pass a continuity check that began during this promotion.
	reports := p.m.gather(PeerRequest{Mirror: p.name, Topics: p.request.Topics, CheckedWithin: p.m.o.Sched.Since(p.began)})
	reached, lagging := p.quiet.reached(def, reports)
	if obstacles = slices.Concat(obstacles, p.quietObstacles(snap), lagging, waiting); len(obstacles) > 0 {
		return obstacles
	}

	if !slices.Equal(sortedKeys(reached), copying) || !slices.Equal(sortedKeys(snap.topics), copying) {
		return []issue{{Reason: "the selected topics are changing"}}
	}

	p.ends = map[string][]int64{}
	for _, name := range copying {
		p.ends[name] = snap.topics[name].endOffsets()
		if reason := p.mismatch(reached[name], snap.topics[name], meta, reports); reason != "" {
			obstacles = append(obstacles, issue{Topic: name, Reason: reason})
		}
	}

	if len(obstacles) == 0 {
		obstacles = p.confirmEnds(snap, def, meta)
	}
	if len(obstacles) > 0 || p.request.DryRun {
		return obstacles
	}

	stored := p.store(snap, reached, true)
	handed := p.handOver(def, snap, reached)
	p.warnings = slices.Concat(p.warnings, stored.skipped, handed.warnings)
	if failed := slices.Concat(stored.failed, handed.failed); len(failed) > 0 {
		return failed
	}

	if obstacles, _ = p.syncGroups(false); len(obstacles) > 0 {
		return obstacles
	}

	// This follows the last change of a start offset, which erases the finished jobs of its partition.
	warnings, failed := p.carryFinishedJobs(handed.queues, snap)
	if len(failed) > 0 {
		return failed
	}
	p.warnings = append(p.warnings, warnings...)

	if err := cmp.Or(p.recordSnapshot(snap, reached, false), p.copySchemaIDs(p.source)); err != nil {
		return failedTo("record the final state", err)
	}
	// The reports are not needed. The request makes the leaders apply the log starts that have just been recorded.
	p.m.gather(PeerRequest{MetadataOffset: p.m.image.Load().EndOffset(), FollowStarts: true})

	// Storing takes time, in which a forgotten client may have returned.
	if snap, obstacles = p.observe(def, meta); len(obstacles) > 0 {
		return obstacles
	}
	return p.quietObstacles(snap)
}

// handOver runs a handover with the start offsets of a snapshot, and the configs that the source has now.
func (p *promotion) handOver(def *metadata.Mirror, snap *snapshot, reached map[string]*metadata.Topic) *handover {
	image := p.m.image.Load()
	groups := recordedGroups(image, p.name)
	groups.update(image, snap, reached)

	h := &handover{m: p.m, def: def, dryRun: p.request.DryRun}
	h.readConfigs(p.source, groups)
	h.run(&p.request, groups)
	return h
}

// mismatch returns the reason why a topic that has reached the quiet snapshot is not known to equal its source, or "". It may lower
// source.starts, and add warnings about records that have expired only here.
func (p *promotion) mismatch(topic *metadata.Topic, source *topicSnapshot, meta *sourceMetadata, reports *leaderReports) string {
	if topic.PartitionCount() != len(source.ends) || topic.PartitionCount() != len(source.starts) {
		return "its partitions are changing"
	}

	for i, end := range source.ends {
		switch local := reports.partitions[metadata.PartitionID{TopicID: topic.ID, Partition: end.Partition}]; {
		case local.Corrupt:
			return fmt.Sprintf("partition %d: %s", i, corruptCopy)
		case local.End != end.offset || local.SourceEnd != end.offset:
			return fmt.Sprintf("partition %d ends at offset %d, and in the source at %d", i, local.End, max(end.offset, local.SourceEnd))
		case local.OpenTransactions > 0:
			return fmt.Sprintf("partition %d has an open transaction", i)
		case local.CheckAge > reports.requestedAt.Sub(p.began) || local.SourceEpoch != end.epoch:
			return fmt.Sprintf("partition %d: %s", i, cmp.Or(local.Error, "the continuity check has not been repeated yet"))
		case local.Start > source.starts[i]:
			if err := p.checkExpired(meta.topic(topic.Name), end.TopicPartition, local.Start-1); err != nil {
				return fmt.Sprintf("partition %d starts at offset %d, and in the source at %d: %v", i, local.Start, source.starts[i], err)
			}
			p.warnings = append(p.warnings,
				topicIssue(topic.Name, "partition %d: offsets %d to %d have expired here, but not yet in the source",
					i, source.starts[i], local.Start-1))
		default:
			source.starts[i] = min(source.starts[i], local.SourceStart) // records are deleted only if two responses agree
		}
	}
	return ""
}

// checkExpired returns an error if a topic's current retention would have kept the source's record at an offset. The copy may have
// applied an older one, for example while it was paused.
func (p *promotion) checkExpired(source *sourceTopic, name commitlog.TopicPartition, offset int64) error {
	configs := p.m.image.Load().Config(metadata.TopicResource, name.Topic)
	retention := config.ResolveTopic(configs, func(string) (string, bool) { return "", false }) // a copy sets all these configs itself
	if retention.Delete && retention.RetentionBytes >= 0 {
		return nil // retention by size may delete a record of any age
	}

	task := &copyTask{TopicPartition: name, sourceID: source.id, source: source.partitions[name.Partition], configs: configs}
	header, err := p.source.header(task, offset)
	if err != nil {
		return err
	}

	// After a gap, the batch is a later one that says nothing about the age.
	expired := header.BaseOffset > offset || header.MaxTimestamp < p.m.o.Sched.WallMs()-retention.RetentionMs
	if retention.Delete && retention.RetentionMs >= 0 && expired {
		return nil
	}
	return errors.New("an earlier retention setting or a repair has deleted records; " + recopyAdvice + "; if they are not needed, " +
		"as when a crash has undone their deletion in the source, delete them there too")
}

// confirmEnds returns an obstacle if any source broker knows a leader, a partition or a topic that a snapshot lacks. A broker that has lost
// its controller keeps serving the end offsets that it had.
func (p *promotion) confirmEnds(snap *snapshot, def *metadata.Mirror, meta *sourceMetadata) []issue {
	image := p.m.image.Load()
	agrees := func(_ int, l *link) error {
		other, err := l.metadata(nil)
		if err != nil {
			return err
		}
		for _, name := range p.source.matching(image, def, other, p.only) {
			for i, leader := range other.topic(name).partitions {
				if t := snap.topics[name]; t == nil || i >= len(t.ends) || leader.epoch > t.ends[i].epoch {
					return errors.New("the source's brokers disagree about its topics or leaders")
				}
			}
		}
		return nil
	}

	together := max(1, int(p.m.o.Config.ResponseBytes)/(2*meta.bytes+1)) // every broker sends all the metadata
	for addresses := range slices.Chunk(meta.addresses, together) {
		if err := cmp.Or(p.source.withEach(addresses, agrees)...); err != nil {
			p.source.next++ // the next attempt starts from another broker's metadata
			p.quiet = nil
			return failedTo("confirm the end offsets", err)
		}
	}
	return nil
}

// stop makes the checked topics writable, the registry's last.
func (p *promotion) stop(result commandResult) (commandResult, error) {
	// The second step names all topics again, so that it also waits for all of them.
	steps := [][]string{p.names}
	if i := slices.Index(p.names, metadata.SchemasTopic); i >= 0 && len(p.names) > 1 {
		steps = [][]string{slices.Delete(slices.Clone(p.names), i, i+1), p.names}
	}

	began := p.m.o.Sched.Now()
	defaults := p.m.TopicDefaults()
	result.Warnings = append(result.Warnings, keptDefaults(p.m.image.Load(), p.names, defaults)...)

	for _, names := range steps {
		selection := controller.MirrorSelection{Mirror: p.name, Topics: names}
		stop := controller.MirrorStop{MirrorSelection: selection, Ends: p.ends, Defaults: defaults}
		if err := p.m.awaitApplied(p.m.o.Controller.Stop(stop)); err != nil {
			return commandResult{}, err
		}
		if result.Obstacles = p.m.awaitWritable(names, p.timeout-p.m.o.Sched.Since(began)); len(result.Obstacles) > 0 {
			result.Done, result.Partial = false, true
			break
		}
	}

	if !result.Done && p.m.ctx.Err() != nil {
		return commandResult{}, errClosed
	}

	result.Stopped = p.m.gatherAfter(&p.request).describeTopics(p.name, p.only, true)
	result.Stopped = slices.DeleteFunc(result.Stopped, func(t adminapi.MirrorTopic) bool { return t.StoppedMs == 0 })
	for i := range result.Stopped {
		if result.Stopped[i].Failover {
			result.Warnings = append(result.Warnings, topicIssue(result.Stopped[i].Topic, "it had already failed over, so it may lack records"))
		}
	}
	result.Warnings = append(result.Warnings, adminapi.GrowthWarnings(result.Stopped)...)
	return result, nil
}

// unread returns an issue for each topic or group whose state the snapshot lacks.
func (s *snapshot) unread() (issues []issue) {
	for _, name := range sortedKeys(s.topics) {
		if err := s.topics[name].err; err != nil {
			issues = append(issues, issue{Topic: name, Reason: textOf(err)})
		}
	}

	for _, g := range s.groups {
		switch {
		case errors.Is(g.err, wire.GroupAuthorizationFailed) && !slices.Contains(s.copied, g): // listed only thanks to a cluster ACL
		case g.err != nil:
			issues = append(issues, issue{Group: g.name, Reason: textOf(g.err)})
		case len(g.unstable) > 0:
			issues = append(issues, issue{Topic: g.unstable[0], Group: g.name, Reason: textOf(sourceError(wire.UnstableOffsetCommit))})
		}
	}
	return issues
}

// commitsSince returns an issue for each group whose offsets differ from those in an older snapshot, which may be nil. This finds
// consumers that assign partitions themselves, and so are not members.
func (s *snapshot) commitsSince(older *snapshot) (issues []issue) {
	if older == nil {
		return nil
	}

	before, now := older.offsetsByGroup(), s.offsetsByGroup()
	both := maps.Clone(before)
	maps.Copy(both, now)
	same := func(a, b group.MirroredOffset) bool {
		return a.Topic == b.Topic && a.Partition == b.Partition && a.Offset == b.Offset
	}

	for _, name := range sortedKeys(both) {
		if !slices.EqualFunc(before[name], now[name], same) {
			issues = append(issues, issue{Group: name, Reason: "the group is still committing offsets in the source; stop it"})
		}
	}
	return issues
}

func (s *snapshot) offsetsByGroup() map[string][]group.MirroredOffset {
	offsets := map[string][]group.MirroredOffset{}
	for _, g := range s.copied {
		offsets[g.name] = g.offsets
	}
	return offsets
}
