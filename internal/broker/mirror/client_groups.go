package mirror

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/brolga-io/brolga/internal/broker/group"
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// sourceGroup is what has been read about a group in the source.
type sourceGroup struct {
	name, address string                 // the address is that of its coordinator
	kind, state   string                 // in lowercase; empty if the source does not list them
	offsets       []group.MirroredOffset // sorted by topic and partition once the group is in a snapshot
	unlisted      bool                   // expected, but missing from the ListGroups responses
	// unstable lists the topics whose offsets an open transaction may change.
	unstable []string
	members  int
	// subscribed lists the topics of the members. It is incomplete if hidden is set, which means that the source has not revealed them.
	subscribed []string
	hidden     bool
	err        error
	bytes      int // what chargeGroups has counted
}

func (g *sourceGroup) isShareGroup() bool { return g.kind == "share" }

// consumed returns the topics that the group's members may be reading.
func (g *sourceGroup) consumed() []string {
	if g.members == 0 {
		return nil
	}
	topics := slices.Clone(g.subscribed)
	if g.hidden { // the topics with offsets stand in for the unknown subscriptions
		for _, o := range g.offsets {
			topics = append(topics, o.Topic)
		}
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

// copiesGroup reports whether both the connection file and the mirror's filters select a group. The groups in which copy-back keeps
// its progress are never copied, nor are those whose names are invalid UTF-8 or too long for a protocol string.
func (c *client) copiesGroup(def *metadata.Mirror, name string) bool {
	return c.groups.matches(name) && def.MatchesGroup(name) && !strings.HasPrefix(name, adminapi.CopyBackGroupPrefix) &&
		utf8.ValidString(name) && len(name) <= math.MaxInt16
}

// listGroups returns the groups of the brokers, sorted by name. It includes the expected ones even if they are not listed, as happens
// while their coordinator is offline or moving.
func (c *client) listGroups(addresses, expected []string) ([]*sourceGroup, error) {
	responses := make([]wire.ListGroupsResponse, len(addresses))
	errs := c.withEach(addresses, func(i int, l *link) error {
		err := l.call(&wire.ListGroupsRequest{}, listGroupsVersion, &responses[i])
		if err != nil {
			responses[i] = wire.ListGroupsResponse{}
		}
		l.held = 0 // the response is kept, so it is not returned to the allowance
		return cmp.Or(err, sourceError(responses[i].ErrorCode))
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, fmt.Errorf("failed to list the source's groups: %w", err)
	}

	groups := map[string]*sourceGroup{}
	for i, resp := range responses {
		for _, g := range resp.Groups {
			groups[g.GroupId] = &sourceGroup{
				name: g.GroupId, address: addresses[i], kind: strings.ToLower(g.GroupType), state: strings.ToLower(g.GroupState),
			}
		}
	}

	for _, name := range expected {
		if groups[name] == nil {
			groups[name] = c.findGroup(name)
		}
	}
	return slices.SortedFunc(maps.Values(groups), func(a, b *sourceGroup) int { return cmp.Compare(a.name, b.name) }), nil
}

// findGroup looks up the coordinator of a group that the source has not listed. The group's err is set if that fails.
func (c *client) findGroup(name string) *sourceGroup {
	var resp wire.FindCoordinatorResponse
	err := c.withAny(func(l *link) error {
		return l.call(&wire.FindCoordinatorRequest{Key: name}, findCoordinatorVersion, &resp)
	})
	return &sourceGroup{name: name, unlisted: true, address: addressOf(resp.Host, resp.Port), err: cmp.Or(err, sourceError(resp.ErrorCode))}
}

// readStableGroups is readGroups for the final offsets of some topics, whose names are sorted. A request for all of a group's offsets
// omits a partition whose first offset is still pending. Naming every partition finds it, but is too expensive to do for every group.
func (c *client) readStableGroups(groups []*sourceGroup, wanted func(name string) bool, meta *sourceMetadata, topics []string) {
	var named []wire.OffsetFetchRequestTopic
	for _, name := range topics {
		if t := meta.topic(name); t.err == nil {
			request := wire.OffsetFetchRequestTopic{Name: name}
			for number := range t.partitions {
				request.PartitionIndexes = append(request.PartitionIndexes, int32(number))
			}
			named = append(named, request)
		}
	}

	settled, doubtful := c.splitSettled(groups, meta)
	c.readGroups(settled, wanted, true, nil)
	c.readGroups(doubtful, wanted, true, named)

	unselected := func(topic string) bool {
		_, found := slices.BinarySearch(topics, topic)
		return !found
	}
	for _, g := range groups {
		g.unstable = slices.DeleteFunc(g.unstable, unselected)
		g.offsets = slices.DeleteFunc(g.offsets, func(o group.MirroredOffset) bool { return unselected(o.Topic) })
	}
}

// splitSettled separates the groups that have no pending offsets from before the call, because all transactions that were open in
// their partition of __consumer_offsets have ended. If the principal may not describe that topic, all groups are doubtful.
func (c *client) splitSettled(groups []*sourceGroup, meta *sourceMetadata) (settled, doubtful []*sourceGroup) {
	list := func(kind offsetKind) []*offsetQuery {
		return c.offsets(meta, []string{metadata.OffsetsTopic}, kind)[metadata.OffsetsTopic]
	}
	ends := list(logEnd)
	if len(ends) == 0 {
		return nil, groups
	}

	// Compare the last stable offsets with the earlier ends, so that transactions that began after the call do not count.
	const maxWaits = 3 // for the short transactions of other applications
	stable := list(lastStable)
	isOpen := func(q *offsetQuery) bool {
		return cmp.Or(q.err, stable[q.Partition].err) != nil || stable[q.Partition].offset < q.offset
	}
	for range maxWaits {
		if !slices.ContainsFunc(ends, isOpen) || !c.m.o.Sched.Sleep(c.m.ctx, pollInterval) {
			break
		}
		stable = list(lastStable)
	}

	isDoubtful := func(g *sourceGroup) bool { return isOpen(ends[shard.PartitionOf(g.name, int32(len(ends)))]) }
	settled = slices.DeleteFunc(slices.Clone(groups), isDoubtful)
	doubtful = slices.DeleteFunc(slices.Clone(groups), func(g *sourceGroup) bool { return !isDoubtful(g) })
	return settled, doubtful
}

// readGroups reads the members of the groups, and then the offsets of those that are wanted. The offsets of a group without members
// are therefore final. stable sets RequireStable, and named, unless nil, limits the partitions.
func (c *client) readGroups(groups []*sourceGroup, wanted func(name string) bool, stable bool, named []wire.OffsetFetchRequestTopic) {
	byAddress := map[string][]*sourceGroup{}
	for _, g := range groups {
		if g.err == nil {
			byAddress[g.address] = append(byAddress[g.address], g)
		}
	}

	// The response has an entry for each named partition in each group, so more partitions mean fewer groups per request.
	partitions := 1
	for _, t := range named {
		partitions += len(t.PartitionIndexes)
	}
	const offsetsPerResponse = 100_000
	perRequest := max(1, min(namesPerRequest, offsetsPerResponse/partitions))

	addresses := sortedKeys(byAddress)
	errs := c.withEach(addresses, func(i int, l *link) error {
		for chunk := range slices.Chunk(byAddress[addresses[i]], perRequest) {
			if err := cmp.Or(l.describeGroups(chunk), l.chargeGroups(chunk)); err != nil {
				return err
			}

			// The offsets of a hidden group are read even if it is not wanted, because consumed needs them.
			chunk = slices.DeleteFunc(slices.Clone(chunk), func(g *sourceGroup) bool { return g.err != nil || (!wanted(g.name) && !g.hidden) })
			consumers := slices.DeleteFunc(slices.Clone(chunk), (*sourceGroup).isShareGroup)
			if err := cmp.Or(l.fetchOffsets(consumers, stable, named), l.chargeGroups(consumers)); err != nil {
				return err
			}

			shares := slices.DeleteFunc(chunk, func(g *sourceGroup) bool { return !g.isShareGroup() })
			if err := cmp.Or(l.fetchStartOffsets(shares), l.chargeGroups(shares)); err != nil {
				return err
			}
		}
		return nil
	})

	for i, err := range errs {
		for _, g := range byAddress[addresses[i]] {
			g.err = cmp.Or(err, g.err)
		}
	}
}

// chargeGroups replaces the last response in the allowance with what it has added to the groups. Groups that do not fit lose their data.
func (l *link) chargeGroups(groups []*sourceGroup) (err error) {
	l.release()
	for _, source := range groups {
		size := 16*(len(source.subscribed)+len(source.unstable)) + 64*len(source.offsets) // an estimate, without the strings
		for _, topic := range source.subscribed {
			size += len(topic)
		}
		for i, o := range source.offsets {
			size += len(o.Metadata)
			if i == 0 || o.Topic != source.offsets[i-1].Topic { // the offsets of one topic share its name
				size += len(o.Topic)
			}
		}
		if err = cmp.Or(err, l.allowance.take(size-source.bytes)); err != nil {
			source.subscribed, source.offsets, source.unstable = nil, nil, nil
			source.err = err
		}
		source.bytes = size
	}
	return err
}

// pendingGroups holds the groups that a response must cover. Each has errOmitted until the response mentions it.
type pendingGroups map[string]*sourceGroup

func (p pendingGroups) add(g *sourceGroup) {
	p[g.name] = g
	g.err = errOmitted
}

// record sets the error code for a group and returns the group, or a throwaway if it was not requested.
func (p pendingGroups) record(name string, code wire.ErrorCode) *sourceGroup {
	g := cmp.Or(p[name], new(sourceGroup))
	g.err = sourceError(code)
	return g
}

// describeGroups reads the members of the groups and their topics, with one request for each type of group.
func (l *link) describeGroups(groups []*sourceGroup) (err error) {
	byKind := map[string]pendingGroups{}
	for _, g := range groups {
		g.err = nil
		if g.state == "empty" { // it has no members to describe
			continue
		}
		if byKind[g.kind] == nil {
			byKind[g.kind] = pendingGroups{}
		}
		byKind[g.kind].add(g)
	}

	for _, kind := range sortedKeys(byKind) {
		switch kind {
		case "consumer":
			err = l.describeConsumerGroups(byKind[kind])
		case "share":
			err = l.describeShareGroups(byKind[kind])
		case "streams":
			err = l.describeStreamsGroups(byKind[kind])
		default: // including the groups whose type the source has not listed
			err = l.describeClassicGroups(byKind[kind])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (l *link) describeClassicGroups(groups pendingGroups) error {
	var resp wire.DescribeGroupsResponse
	if err := l.call(&wire.DescribeGroupsRequest{Groups: sortedKeys(groups)}, describeGroupsVersion, &resp); err != nil {
		return err
	}

	for _, described := range resp.Groups {
		g := groups.record(described.GroupId, described.ErrorCode)
		g.members = len(described.Members)
		if described.ProtocolType != "consumer" { // the metadata of other protocols is not a subscription
			continue
		}

		for _, member := range described.Members {
			var subscription wire.ConsumerProtocolSubscription
			var tooLarge error
			reader := wire.NewReader(member.MemberMetadata)
			reader.ChargeElements(func(n int) error {
				tooLarge = l.chargeElements(n)
				return tooLarge
			})
			reader.Int16() // every version starts like version 0
			subscription.Decode(reader, 0)
			if tooLarge != nil {
				return tooLarge
			}

			g.subscribed = append(g.subscribed, subscription.Topics...)
			g.hidden = g.hidden || reader.Err() != nil // only a stable group has its members' metadata
		}
	}
	return nil
}

func (l *link) describeConsumerGroups(groups pendingGroups) error {
	var resp wire.ConsumerGroupDescribeResponse
	if err := l.call(&wire.ConsumerGroupDescribeRequest{GroupIds: sortedKeys(groups)}, 0, &resp); err != nil {
		return err
	}
	for _, described := range resp.Groups {
		g := groups.recordMembers(described.GroupId, described.ErrorCode, len(described.Members))
		for _, member := range described.Members {
			g.subscribed = append(g.subscribed, member.SubscribedTopicNames...)
			for _, t := range slices.Concat(member.Assignment.TopicPartitions, member.TargetAssignment.TopicPartitions) {
				g.subscribed = append(g.subscribed, t.TopicName)
			}
		}
	}
	return nil
}

func (l *link) describeShareGroups(groups pendingGroups) error {
	var resp wire.ShareGroupDescribeResponse
	if err := l.call(&wire.ShareGroupDescribeRequest{GroupIds: sortedKeys(groups)}, 1, &resp); err != nil {
		return err
	}
	for _, described := range resp.Groups {
		g := groups.recordMembers(described.GroupId, described.ErrorCode, len(described.Members))
		for _, member := range described.Members {
			g.subscribed = append(g.subscribed, member.SubscribedTopicNames...)
		}
	}
	return nil
}

func (l *link) describeStreamsGroups(groups pendingGroups) error {
	var resp wire.StreamsGroupDescribeResponse
	if err := l.call(&wire.StreamsGroupDescribeRequest{GroupIds: sortedKeys(groups)}, 0, &resp); err != nil {
		return err
	}
	for _, described := range resp.Groups {
		g := groups.recordMembers(described.GroupId, described.ErrorCode, len(described.Members))
		if described.Topology == nil {
			continue
		}
		for _, s := range described.Topology.Subtopologies {
			g.subscribed = append(g.subscribed, s.SourceTopics...)
			for _, t := range slices.Concat(s.RepartitionSourceTopics, s.StateChangelogTopics) {
				g.subscribed = append(g.subscribed, t.Name)
			}
		}
	}
	return nil
}

// recordMembers is like record for the newer protocols, which hide the members if they use a topic that the principal may not describe.
func (p pendingGroups) recordMembers(name string, code wire.ErrorCode, members int) *sourceGroup {
	g := p.record(name, code)
	g.members = members
	if code == wire.TopicAuthorizationFailed {
		g.err, g.hidden = nil, true
		g.members = 1 // the number is unknown, but not 0
	}
	return g
}

// fetchStartOffsets reads the offsets of share groups below which all records have been processed.
func (l *link) fetchStartOffsets(groups []*sourceGroup) error {
	if len(groups) == 0 || !l.serves(wire.APIKeyDescribeShareGroupOffsets, 0) {
		return nil
	}

	req, pending := &wire.DescribeShareGroupOffsetsRequest{}, pendingGroups{}
	for _, g := range groups {
		pending.add(g)
		req.Groups = append(req.Groups, wire.DescribeShareGroupOffsetsRequestGroup{GroupId: g.name})
	}

	var resp wire.DescribeShareGroupOffsetsResponse
	if err := l.call(req, 0, &resp); err != nil {
		return err
	}

	for _, entry := range resp.Groups {
		g := pending.record(entry.GroupId, entry.ErrorCode)
		g.offsets = nil
		for _, t := range entry.Topics {
			for _, p := range t.Partitions {
				// A partition that the group has not fetched from yet has -1. All of its records may be queued.
				g.addOffset(t.TopicName, wire.OffsetFetchResponsePartition{
					PartitionIndex: p.PartitionIndex, CommittedOffset: max(p.StartOffset, 0), ErrorCode: p.ErrorCode,
				})
			}
		}
	}
	l.waitForQuota(resp.ThrottleTimeMs)
	return nil
}

// fetchOffsets reads the committed offsets of groups that have this broker as their coordinator. For the parameters, see readGroups.
func (l *link) fetchOffsets(groups []*sourceGroup, stable bool, named []wire.OffsetFetchRequestTopic) error {
	if len(groups) == 0 || !l.serves(wire.APIKeyOffsetFetch, offsetFetchVersion) {
		return l.fetchOffsetsSingly(groups, stable, named) // which sends nothing without groups
	}

	req, pending := &wire.OffsetFetchRequest{RequireStable: stable}, pendingGroups{}
	var topics []wire.OffsetFetchRequestTopics // the version for several groups has its own type for the same fields
	for _, t := range named {
		topics = append(topics, wire.OffsetFetchRequestTopics{Name: t.Name, PartitionIndexes: t.PartitionIndexes})
	}
	for _, g := range groups {
		pending.add(g)
		req.Groups = append(req.Groups, wire.OffsetFetchRequestGroup{GroupId: g.name, MemberEpoch: -1, Topics: topics}) // -1: not a member
	}

	var resp wire.OffsetFetchResponse
	if err := l.call(req, offsetFetchVersion, &resp); err != nil {
		return err
	}

	for _, entry := range resp.Groups {
		g := pending.record(entry.GroupId, entry.ErrorCode)
		g.offsets = nil
		for _, t := range entry.Topics {
			for _, p := range t.Partitions {
				g.addOffset(t.Name, wire.OffsetFetchResponsePartition(p))
			}
		}
	}
	l.waitForQuota(resp.ThrottleTimeMs)
	return nil
}

// fetchOffsetsSingly is fetchOffsets for a source that takes only one group per request.
func (l *link) fetchOffsetsSingly(groups []*sourceGroup, stable bool, named []wire.OffsetFetchRequestTopic) error {
	for _, g := range groups {
		var resp wire.OffsetFetchResponse
		req := &wire.OffsetFetchRequest{GroupId: g.name, Topics: named, RequireStable: stable}
		if err := l.call(req, offsetFetchVersion-1, &resp); err != nil {
			return err
		}

		g.offsets, g.err = nil, sourceError(resp.ErrorCode)
		for _, t := range resp.Topics {
			for _, p := range t.Partitions {
				g.addOffset(t.Name, p)
			}
		}

		if err := l.chargeGroups([]*sourceGroup{g}); err != nil {
			return err
		}
		l.waitForQuota(resp.ThrottleTimeMs)
	}
	return nil
}

// addOffset records one partition of a response. A negative offset means that the group has none for it.
func (g *sourceGroup) addOffset(topic string, partition wire.OffsetFetchResponsePartition) {
	offset := group.MirroredOffset{Topic: topic, Partition: partition.PartitionIndex, Offset: partition.CommittedOffset}
	if partition.Metadata != nil {
		offset.Metadata = []byte(*partition.Metadata)
	}

	switch {
	case partition.ErrorCode == wire.UnstableOffsetCommit:
		g.unstable = append(g.unstable, topic)
	case partition.ErrorCode != wire.None:
		g.err = sourceError(partition.ErrorCode)
	case offset.Partition < 0 || len(offset.Metadata) > math.MaxInt16:
		g.err = fmt.Errorf("%w: invalid committed offset", errMalformed)
	case offset.Offset >= 0:
		g.offsets = append(g.offsets, offset)
	}
}
