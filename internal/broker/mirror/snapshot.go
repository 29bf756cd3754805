package mirror

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// snapshot is the source's log starts, group offsets and log ends, read in that order. A copy that has reached the log ends therefore
// has all output that applications wrote before they committed those offsets, even with acks=1.
type snapshot struct {
	stamp          wire.MirrorStamp
	began, ended   time.Time
	beganMs        int64
	metadataOffset int64
	topics         map[string]*topicSnapshot
	// groups are all groups that were read, and copied those whose offsets the mirror selects.
	groups, copied []*sourceGroup
}

type topicSnapshot struct {
	// id is the source topic's. copyID is that of the local topic, or zero if there was none.
	id, copyID wire.UUID
	// err is set if the topic could not be read.
	err error
	// starts lacks the partitions that appeared while the snapshot was read.
	starts []int64
	ends   []*offsetQuery
	// watermarks are read after the ends, and are lower while the source has not replicated all records.
	watermarks []*offsetQuery
}

// snapshotScope limits a snapshot for an operation. The zero value covers the whole mirror.
type snapshotScope struct {
	topics filter
	// group selects one group, and the topics for which it has offsets.
	group string
	// stable rejects offsets that an open transaction may change.
	stable bool
}

// copyDeleted reports whether the copy has been deleted since the snapshot. Without topic IDs, nothing else keeps the offsets of a deleted
// source topic from being stored for the copy of its successor.
func (t *topicSnapshot) copyDeleted(image *metadata.Image) bool {
	return !t.copyID.IsZero() && image.TopicByID(t.copyID) == nil
}

func firstError(queries []*offsetQuery) error {
	for _, q := range queries {
		if q.err != nil {
			return fmt.Errorf("partition %d: %w", q.Partition, q.err)
		}
	}
	return nil
}

// takeSnapshot reads the part of the source that scope selects. meta is recent metadata of all topics.
func (c *coordinator) takeSnapshot(source *client, meta *sourceMetadata, scope snapshotScope) (*snapshot, error) {
	image, def, err := c.current()
	if err != nil {
		return nil, err
	}

	snap := &snapshot{
		stamp:          wire.MirrorStamp{Version: def.Version, Snapshot: c.snapshots.Add(1)},
		began:          c.m.o.Sched.Now(),
		beganMs:        c.m.o.Sched.WallMs(),
		metadataOffset: image.EndOffset(),
		topics:         map[string]*topicSnapshot{},
	}

	// The order of the reads matters. See snapshot.
	names := source.matching(image, def, meta, scope.topics)
	starts := source.offsets(meta, names, logStart)
	if err := c.readGroups(source, def, meta, names, scope, snap); err != nil {
		return nil, err
	}

	after, err := source.metadata(nil) // output may have gone to new topics and partitions
	if err != nil {
		return nil, err
	}
	names = source.matching(image, def, after, scope.topics)
	if scope.group != "" {
		names = slices.DeleteFunc(names, func(name string) bool { return !snap.groups[0].hasOffsets(name) })
	}

	ends := source.offsets(after, names, logEnd)
	watermarks := source.offsets(after, names, highWatermark)
	for _, name := range names {
		now, before := after.topic(name), meta.topic(name)
		topic := &topicSnapshot{id: now.id, ends: ends[name], watermarks: watermarks[name]}
		topic.err = cmp.Or(now.err, firstError(starts[name]), firstError(topic.ends), firstError(topic.watermarks))

		recreated := before.err == nil && (before.id != now.id || len(before.partitions) > len(now.partitions))
		if topic.err == nil && recreated {
			topic.err = errRecreated
		}

		local, mirrored := localTopic(image, name)
		topic.copyID = mirrored.ID
		if topic.err == nil && mirrored.Mirror == c.name {
			topic.err = now.checkContinues(local, mirrored) // stale metadata may lack partitions
		}

		for i, start := range starts[name] {
			if topic.err == nil && (i >= len(topic.ends) || start.offset > topic.ends[i].offset) {
				topic.err = fmt.Errorf("%w: partition %d starts after its end", errMalformed, i)
			}
			topic.starts = append(topic.starts, start.offset)
		}
		snap.topics[name] = topic
	}

	snap.ended = c.m.o.Sched.Now()
	return snap, nil
}

func (g *sourceGroup) hasOffsets(topic string) bool {
	return slices.Contains(g.unstable, topic) || slices.ContainsFunc(g.offsets, func(o group.MirroredOffset) bool { return o.Topic == topic })
}

// knownGroups returns the groups that the source is known to have had. Its ListGroups responses silently omit a group whose coordinator
// is offline. The findings do not survive a restart, so a final snapshot also consults the stored offsets.
func (c *coordinator) knownGroups(shareGroups []string, final bool) (names []string, _ error) {
	c.withFindings(func(f *Findings) { names = slices.Concat(f.Groups, f.Waiting, shareGroups) })
	if !final {
		return names, nil
	}

	for _, r := range c.m.broadcast(c.m.image.Load(), PeerRequest{Mirror: c.name, Groups: true}) {
		if r.err != nil {
			return nil, fmt.Errorf("failed to list the copied groups on broker %d of this cluster: %w", r.broker, r.err)
		}
		names = append(names, sortedKeys(r.Offsets)...)
	}
	return names, nil
}

// readGroups sets snap.groups and snap.copied. topics are the sorted names of the topics that the scope selects.
func (c *coordinator) readGroups(
	source *client, def *metadata.Mirror, meta *sourceMetadata, topics []string, scope snapshotScope, snap *snapshot,
) (err error) {
	expected := []string{scope.group}
	if scope.group == "" {
		if expected, err = c.knownGroups(recordedGroups(c.m.image.Load(), c.name).names(true), scope.stable); err != nil {
			return err
		}
		expected = slices.DeleteFunc(expected, func(name string) bool { return !source.copiesGroup(def, name) })
	}

	// The source does not list the groups of an offline coordinator, so the final offsets could miss some.
	if scope.stable && scope.group == "" && meta.topic(metadata.OffsetsTopic).offline() {
		return errors.New("some of its groups have no coordinator")
	}

	if snap.groups, err = source.listGroups(meta.addresses, expected); err != nil {
		return err
	}
	snap.groups = slices.DeleteFunc(snap.groups, func(g *sourceGroup) bool { return scope.group != "" && g.name != scope.group })

	wanted := func(name string) bool { return source.copiesGroup(def, name) }
	if scope.stable {
		source.readStableGroups(snap.groups, wanted, meta, topics)
	} else {
		source.readGroups(snap.groups, wanted, false, nil)
	}

	for _, g := range snap.groups {
		slices.SortFunc(g.offsets, func(a, b group.MirroredOffset) int {
			return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		})

		if scope.stable && g.unlisted && g.err == nil && len(g.offsets) > 0 { // without its type, its members are unknown
			g.err = errors.New("its coordinator in the source is changing")
		}

		if source.copiesGroup(def, g.name) {
			snap.copied = append(snap.copied, g)
		}
	}
	return nil
}

// awaits reports whether snapshots must wait for a source topic. Those that are paused, stopped, lost or in conflict will not catch up.
func awaits(image *metadata.Image, def *metadata.Mirror, name string) bool {
	t, mirrored := localTopic(image, name)
	if t == nil {
		return image.MirrorWants(def, name)
	}
	awaited := []metadata.MirrorState{metadata.Mirroring, metadata.MirrorFailed, metadata.MirrorReversing}
	return mirrored.Mirror == def.Name && !mirrored.SourceLost && slices.Contains(awaited, mirrored.State)
}

// lacksAwaitedTopic reports whether the snapshot lacks a topic that it must wait for.
func (s *snapshot) lacksAwaitedTopic(image *metadata.Image, def *metadata.Mirror) bool {
	for name, t := range s.topics {
		if t.err != nil && awaits(image, def, name) {
			return true
		}
	}
	return false
}

// obsolete reports whether a newer snapshot shows that the copy can never reach this one. Lag is no reason to replace it.
func (s *snapshot) obsolete(image *metadata.Image, def *metadata.Mirror, newer *snapshot) bool {
	for name, before := range s.topics {
		switch now := newer.topics[name]; {
		case !awaits(image, def, name):
		case before.err != nil || now == nil || before.copyDeleted(image):
			return true
		case now.err != nil: // the newer snapshot says nothing about the topic
		case now.id != before.id || len(now.ends) < len(before.ends):
			return true
		default:
			for i, end := range before.ends {
				// The copy cannot reach an end that the source has lost.
				if now.ends[i].epoch < end.epoch || now.ends[i].offset < end.offset {
					return true
				}
			}
		}
	}
	return false
}

// reached returns the local topics that have caught up with the snapshot, and an obstacle for each that it still waits for. It may
// correct the snapshot, as waitsFor does.
func (s *snapshot) reached(def *metadata.Mirror, reports *leaderReports) (topics map[string]*metadata.Topic, obstacles []issue) {
	topics = map[string]*metadata.Topic{}
	for _, name := range sortedKeys(s.topics) {
		if !awaits(reports.image, def, name) {
			continue
		}
		if reason := s.waitsFor(name, reports); reason != "" {
			obstacles = append(obstacles, issue{Topic: name, Reason: reason})
		} else {
			topics[name] = reports.image.TopicByName(name)
		}
	}
	return topics, obstacles
}

// waitsFor returns the reason why a topic has not reached the snapshot, or "". It corrects the snapshot from the leaders' reports: it
// replaces the ends that were read in an older source epoch, and lowers the log starts.
func (s *snapshot) waitsFor(name string, reports *leaderReports) string {
	source := s.topics[name]
	local, mirrored := localTopic(reports.image, name)
	switch {
	case mirrored.State == metadata.MirrorFailed:
		return "it has failed: " + mirrored.Cause
	case mirrored.State == metadata.MirrorReversing:
		return "it is not being copied yet; " + reverseAdvice
	case source.err != nil:
		return textOf(source.err)
	case local == nil || local.PartitionCount() < len(source.ends) || source.copyDeleted(reports.image):
		return "not all of its partitions have been created here"
	case !mirrored.SourceID.IsZero() && mirrored.SourceID != source.id:
		return textOf(errRecreated)
	}

	for i, end := range source.ends {
		report := reports.partitions[metadata.PartitionID{TopicID: local.ID, Partition: end.Partition}]
		confirmed := reports.confirms(report, s.ended)
		if confirmed && report.SourceEpoch > end.epoch { // the end may have come from a deposed leader
			end.offset, end.epoch = report.SourceEnd, report.SourceEpoch
		}
		if confirmed && report.SourceEnd < end.offset && report.HighWatermark >= report.SourceEnd {
			return unreplicated(end.Partition, report.SourceEnd, end.offset) // everything that can be fetched has been copied
		}
		if reason := behind(report, end.Partition, end.offset); reason != "" {
			return reason
		}
		if !confirmed || report.SourceEpoch != end.epoch {
			return fmt.Sprintf("partition %d: %s", end.Partition, cmp.Or(report.Error, "waiting for the next response from the source"))
		}

		if i < len(source.starts) { // records are deleted only if two responses agree
			source.starts[i] = min(source.starts[i], report.SourceStart)
		}
	}
	return ""
}

// behind returns the reason why a partition's last stable offset is not known to have reached end, or "". report may be nil.
func behind(report *PartitionReport, number int32, end int64) string {
	switch {
	case report == nil:
		return fmt.Sprintf("partition %d has no leader that responds", number)
	case report.HighWatermark < end && report.Error != "":
		return fmt.Sprintf("partition %d: %s", number, report.Error)
	case report.HighWatermark < end:
		return fmt.Sprintf("partition %d lags: it has been copied up to offset %d of %d", number, report.HighWatermark, end)
	case report.Stable < end:
		return fmt.Sprintf("partition %d has an open transaction at offset %d; %s", number, report.Stable, transactionAdvice)
	}
	return ""
}

// unreplicated describes the records between a source partition's high watermark and its log end, which cannot be fetched.
func unreplicated(number int32, watermark, end int64) string {
	return fmt.Sprintf("partition %d: offsets %d to %d %s", number, watermark, end-1, notReplicated)
}

// notReplicated ends the reason that unreplicated returns. mirrorLosses recognizes such issues by it.
const notReplicated = "have not been replicated in the source, so they cannot be copied; bring its followers back in sync"

// unreplicatedSince returns an issue for each topic with records that the source had in an older snapshot, which may be nil, and has
// still not replicated.
func (s *snapshot) unreplicatedSince(older *snapshot) (issues []issue) {
	if older == nil {
		return nil
	}
	for _, name := range sortedKeys(s.topics) {
		now, before := s.topics[name], older.topics[name]
		if before == nil || before.err != nil || now.err != nil {
			continue
		}
		for i := range min(len(now.ends), len(before.ends)) {
			watermark, end := now.watermarks[i].offset, now.ends[i].offset
			if watermark < min(end, before.ends[i].offset) {
				issues = append(issues, issue{Topic: name, Reason: unreplicated(now.ends[i].Partition, watermark, end)})
				break
			}
		}
	}
	return issues
}

// consumers returns an issue for each source group and each of the snapshot's topics that it is reading.
func (s *snapshot) consumers() (issues []issue) {
	for _, g := range s.groups {
		for _, name := range g.consumed() {
			if s.topics[name] != nil {
				issues = append(issues, issue{Topic: name, Group: g.name, Reason: "the group is still consuming in the source; stop it"})
			}
		}
	}
	return issues
}

// growthSince returns an issue for each topic whose end differs from that in an older snapshot, which may be nil.
func (s *snapshot) growthSince(older *snapshot) (issues []issue) {
	if older == nil {
		return nil
	}
	for _, name := range sortedKeys(s.topics) {
		now, before := s.topics[name], older.topics[name]
		if before != nil && before.err == nil && now.err == nil && !slices.Equal(now.endOffsets(), before.endOffsets()) {
			issues = append(issues, topicIssue(name, "the source is still growing; stop its producers"))
		}
	}
	return issues
}

func (t *topicSnapshot) endOffsets() (offsets []int64) {
	for _, q := range t.ends {
		offsets = append(offsets, q.offset)
	}
	return offsets
}

// offsetsOf returns a group's offsets for the topics that have reached the snapshot, capped at its log ends.
func (s *snapshot) offsetsOf(g *sourceGroup, topics map[string]*metadata.Topic) (offsets []group.MirroredOffset) {
	for _, o := range g.offsets {
		if t := topics[o.Topic]; t != nil && int(o.Partition) < len(s.topics[o.Topic].ends) {
			o.End = s.topics[o.Topic].ends[o.Partition].offset
			o.TopicID, o.Offset = t.ID, min(o.Offset, o.End)
			offsets = append(offsets, o)
		}
	}
	return offsets
}

// countOffsets counts the offsets that the snapshot has for some topics.
func (s *snapshot) countOffsets(topics map[string]*metadata.Topic) group.OffsetCounts {
	counts := group.OffsetCounts{}
	for _, g := range s.copied {
		counts[g.name] = map[string]int{}
		for _, o := range s.offsetsOf(g, topics) {
			counts[g.name][o.Topic]++
		}
	}
	return counts
}

// storeResult lists the groups whose offsets were stored, deliberately skipped, or not stored because of an error.
type storeResult struct {
	stored          []string
	skipped, failed []issue
}

// store sends a snapshot's offsets for some topics to the group coordinators. For final, see group.MirroredOffsets.
func (c *coordinator) store(snap *snapshot, topics map[string]*metadata.Topic, final bool) (result storeResult) {
	counts, skipped := make([]int, len(snap.copied)), make([]string, len(snap.copied))
	errs := c.m.parallel(len(snap.copied), func(i int) (err error) {
		g := snap.copied[i]
		if g.err != nil {
			return g.err
		}
		offsets := snap.offsetsOf(g, topics)
		counts[i] = len(offsets)
		if !g.isShareGroup() { // start offsets wait in the metadata for a handover
			skipped[i], err = c.m.storeGroup(c.name, group.MirroredOffsets{Group: g.name, Stamp: snap.stamp, Final: final}, offsets)
		}
		return err
	})

	for i, g := range snap.copied {
		switch {
		case errors.Is(g.err, wire.GroupAuthorizationFailed) && !final: // it has been withdrawn from the mirror's principal
			result.skipped = append(result.skipped, issue{Group: g.name, Reason: textOf(g.err)})
		case errs[i] != nil:
			result.failed = append(result.failed, issue{Group: g.name, Reason: "failed to copy its offsets: " + textOf(errs[i])})
		case skipped[i] != "":
			result.skipped = append(result.skipped, issue{Group: g.name, Reason: skipped[i]})
		case counts[i] > 0:
			result.stored = append(result.stored, g.name)
		}
	}
	return result
}

// storeGroup sends a group's offsets to its coordinator, in as many requests as their size needs. req has the other arguments. skipped
// is the first reason that the coordinator has given for not storing some.
func (m *Manager) storeGroup(mirror string, req group.MirroredOffsets, offsets []group.MirroredOffset) (skipped string, _ error) {
	const offsetBytes = 192 // an upper bound for the JSON of an offset without its topic and metadata
	const maxRetries = 3

	for len(offsets) > 0 {
		n := 0
		for size := 0; n < len(offsets) && size < adminapi.MaxArgumentBytes/4; n++ {
			size += offsetBytes + len(offsets[n].Topic) + 2*len(offsets[n].Metadata)
		}

		req.Offsets, offsets = offsets[:n], offsets[n:]
		resp, err := m.sendOffsets(mirror, req)
		// A new __consumer_offsets partition needs a moment to load.
		for range maxRetries {
			if !errors.Is(err, wire.CoordinatorLoadInProgress) || !m.o.Sched.Sleep(m.ctx, pollInterval) {
				break
			}
			resp, err = m.sendOffsets(mirror, req)
		}
		if err != nil {
			return "", err
		}
		skipped = cmp.Or(skipped, resp.Skipped)
	}
	return skipped, nil
}

// sendOffsets sends one request to the group's coordinator. It first creates the internal topics that the coordinator needs, which
// do not exist in a cluster that has had no groups yet.
func (m *Manager) sendOffsets(mirror string, req group.MirroredOffsets) (PeerResponse, error) {
	needed := []string{metadata.OffsetsTopic}
	if req.Share {
		needed = append(needed, metadata.ShareStateTopic)
	}

	for _, name := range needed {
		exists := func(image *metadata.Image) bool { return image.TopicByName(name) != nil }
		if exists(m.image.Load()) {
			continue
		}
		if err := m.o.CreateCoordinatorTopic(name); err != nil || !m.await(time.Second, exists) {
			return PeerResponse{}, fmt.Errorf("failed to create %s: %w", name, cmp.Or[error](err, wire.RequestTimedOut))
		}
	}

	image := m.image.Load()
	topic := image.TopicByName(metadata.OffsetsTopic)
	number := m.o.Groups.PartitionFor(req.Group)
	if topic == nil || int(number) >= topic.PartitionCount() || topic.Partition(number).Leader < 0 {
		return PeerResponse{}, wire.CoordinatorNotAvailable
	}
	return m.send(topic.Partition(number).Leader, PeerRequest{Mirror: mirror, MetadataOffset: image.EndOffset(), Store: &req})
}
