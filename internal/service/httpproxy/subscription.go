package httpproxy

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/pattern"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// commitWait is how long a rebalance waits for a client to commit the records that it has received.
const commitWait = 20 * time.Second

var errExclusive = fail(codeIllegalState, "Illegal state: a consumer has either topics, a topic_pattern or assigned partitions. Delete "+
	"its subscription first.")

// subscribe is POST …/subscription. To change a subscription, the instance leaves its group and joins again. An empty list unsubscribes.
func (c *call) subscribe(inst *instance) (any, error) {
	var req struct {
		Topics  []string `json:"topics"`
		Pattern string   `json:"topic_pattern"`
	}
	if err := c.decode(&req); err != nil {
		return nil, err
	}
	ofTopic := func(name string) clusterinfo.TopicPartition { return clusterinfo.TopicPartition{Topic: name} }
	if err := checkPartitions(req.Topics, ofTopic); err != nil {
		return nil, err
	}

	slices.Sort(req.Topics)
	req.Topics = slices.Compact(req.Topics)
	opts := []kgo.Opt{kgo.ConsumeTopics(req.Topics...)}
	switch {
	case req.Topics != nil && req.Pattern != "":
		return nil, errExclusive
	case req.Pattern != "":
		whole := "^(?:" + req.Pattern + ")$" // as in the Java consumer
		if _, err := pattern.Compile(whole); err != nil || len(whole) > 1024 {
			return nil, invalid("Invalid topic_pattern: %v", cmp.Or(err, errors.New("it is too long")))
		}
		opts = []kgo.Opt{kgo.ConsumeTopics(whole), kgo.ConsumeRegex()}
	case req.Topics == nil:
		return nil, invalid("Invalid request: give topics or a topic_pattern.")
	case len(req.Topics) == 0:
		return c.unsubscribe(inst)
	}

	inst.changing.Lock()
	defer inst.changing.Unlock()
	subscribed := inst.member.Load() != nil
	inst.mu.Lock()
	removed := inst.removed
	assigned := !subscribed && len(inst.positions) > 0
	unchanged := subscribed && slices.Equal(inst.topics, req.Topics) && inst.pattern == req.Pattern
	otherKind := subscribed && (inst.pattern == "") != (req.Pattern == "")
	inst.mu.Unlock()
	switch {
	case removed:
		return nil, errNoInstance
	case assigned, otherKind:
		return nil, errExclusive
	case unchanged:
		return noContent{}, nil
	}

	inst.leave()
	inst.mu.Lock() // the callbacks wait until the member is known
	defer inst.mu.Unlock()
	member, err := inst.join(opts)
	if err != nil {
		return nil, err
	}
	inst.member.Store(member)
	inst.topics, inst.pattern = req.Topics, req.Pattern
	return noContent{}, nil
}

// join returns a member of the group that fetches nothing.
func (in *instance) join(opts []kgo.Opt) (*kgo.Client, error) {
	caller := in.owner.Load().Caller
	if caller.SASL != nil {
		caller.SASL = ownerLogin{in}
	}

	type offsets = map[string]map[int32]kgo.Offset
	return in.server.newClient(caller, append(opts,
		kgo.ConsumerGroup(in.key.group),
		kgo.DisableAutoCommit(),
		kgo.Balancers(balancer{kgo.RangeBalancer()}, balancer{kgo.RoundRobinBalancer()}),
		kgo.MetadataMaxAge(in.server.timing.check+time.Second),
		kgo.HeartbeatInterval(time.Second),
		// Without offsets, the member has no partitions to fetch.
		kgo.AdjustFetchOffsetsFn(func(context.Context, offsets) (offsets, error) { return offsets{}, nil }),
		kgo.OnPartitionsAssigned(in.onAssigned),
		kgo.OnPartitionsRevoked(in.onRevoked),
		kgo.OnPartitionsLost(in.onLost),
	)...)
}

var errGroupData = fail(codeKafka, "Another member of the group has sent a subscription or an assignment that is too large.")

// balancer checks the size of what other members have sent, because parsing it can take fifty times as much memory.
type balancer struct{ kgo.GroupBalancer }

func (b balancer) ParseSyncAssignment(assignment []byte) (map[string][]int32, error) {
	if len(assignment) > maxGroupBytes {
		return nil, errGroupData
	}
	return b.GroupBalancer.ParseSyncAssignment(assignment)
}

func (b balancer) MemberBalancer(members []kmsg.JoinGroupResponseMember) (kgo.GroupMemberBalancer, map[string]struct{}, error) {
	total := 0
	for _, m := range members {
		total += len(m.ProtocolMetadata)
		if len(m.ProtocolMetadata) > maxGroupBytes || total > 4*maxGroupBytes {
			return nil, nil, errGroupData
		}
	}
	return b.GroupBalancer.MemberBalancer(members)
}

func (in *instance) onAssigned(_ context.Context, _ *kgo.Client, assigned map[string][]int32) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for name, partitions := range assigned {
		for _, partition := range partitions {
			in.positions[clusterinfo.TopicPartition{Topic: name, Partition: partition}] = &partitionPosition{}
		}
	}
	sched.Notify(in.wake)
}

// onRevoked gives up all partitions. A Java consumer does that only when it is polled, so clients expect to be able to commit first.
func (in *instance) onRevoked(_ context.Context, member *kgo.Client, _ map[string][]int32) {
	timeout := time.NewTimer(commitWait)
	defer timeout.Stop()

	in.mu.Lock()
	defer in.mu.Unlock()
	in.revoking = true
	// The wait ends after commitWait, or when the client commits or polls or the instance leaves the group. in.mu is released for those.
	waiting := !in.autoCommit
	for waiting && in.processing && in.member.Load() == member {
		in.mu.Unlock()
		select {
		case <-in.settled:
		case <-timeout.C:
			waiting = false
		}
		in.mu.Lock()
	}

	in.releasePartitions(member)
}

// releasePartitions commits the positions if that is automatic, and forgets them. The caller holds in.mu.
func (in *instance) releasePartitions(member *kgo.Client) {
	committed := in.autoCommit && in.commitPositions(in.owner.Load().session, member) == nil // otherwise, the records are sent again
	in.forgetPositions(committed)
}

// onLost gives up all partitions without committing, because other members may already own them.
func (in *instance) onLost(context.Context, *kgo.Client, map[string][]int32) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.forgetPositions(false)
}

// forgetPositions drops the positions. committed says whether they have just been committed. The caller holds in.mu.
func (in *instance) forgetPositions(committed bool) {
	in.lost = in.lost || (in.processing && !committed)
	in.processing = false
	in.revoking = false
	in.pending = nil
	clear(in.positions)
}

// leave ends the subscription or the assignment. The caller holds in.changing.
func (in *instance) leave() {
	if member := in.member.Swap(nil); member != nil {
		sched.Notify(in.settled) // onRevoked must not wait for a commit
		member.Close()
	}

	in.mu.Lock()
	defer in.mu.Unlock()
	in.releasePartitions(nil)
	in.topics, in.pattern = nil, ""
	clear(in.awaited)
	in.rejected = nil
	in.lost = false
	sched.Notify(in.wake)
}

// groupError returns the reason why a subscribed instance has no partitions, or nil if none is known. It also adds the missing topics to
// in.awaited. The caller holds in.mu.
func (in *instance) groupError(ss *session) error {
	member := in.member.Load()
	if member == nil {
		return nil
	}

	// The member fetches nothing, so polling it only collects its errors.
	for _, e := range member.PollFetches(nil).Errors() { //nolint:staticcheck // a nil context means not to wait
		rebalance := errors.Is(e.Err, kerr.RebalanceInProgress) || errors.Is(e.Err, kerr.UnknownMemberID) ||
			errors.Is(e.Err, kerr.IllegalGeneration)
		if strings.HasSuffix(e.Err.Error(), errGroupData.Message) { // the library does not wrap it
			in.rejected = errGroupData
		} else if !rebalance && !explain(e.Err).temporary() {
			in.rejected = e.Err
		}
	}

	assigned := in.byTopic()
	if len(assigned) > 0 {
		in.rejected = nil
	}

	// A topic without assigned partitions may be missing or inaccessible. The latter is reported only if there is nothing else to read.
	for _, name := range in.topics {
		if assigned[name] != nil || (in.awaited[name] && len(assigned) > 0) {
			continue
		}
		switch _, err := ss.topic(name, metadataAge); {
		case hasCode(err, codeTopicNotFound):
			in.awaited[name] = true
		case len(assigned) == 0 && (hasCode(err, codeForbidden) || hasCode(err, codeRetriable)):
			return err
		}
	}
	return in.rejected
}

func (c *call) unsubscribe(inst *instance) (any, error) {
	inst.changing.Lock()
	defer inst.changing.Unlock()
	inst.leave()
	return noContent{}, nil
}

func (c *call) subscription(inst *instance) (any, error) {
	inst.mu.Lock()
	defer inst.mu.Unlock()
	topics := append([]string{}, inst.topics...)
	if inst.pattern != "" {
		topics = append(topics, slices.Sorted(maps.Keys(inst.byTopic()))...)
	}
	return object{"topics": topics}, nil
}

// byTopic returns the assigned partitions. The caller holds in.mu.
func (in *instance) byTopic() map[string][]int32 {
	all := map[string][]int32{}
	for at := range in.positions {
		all[at.Topic] = append(all[at.Topic], at.Partition)
	}
	return all
}

// readPartitions reads a body that lists partitions.
func (c *call) readPartitions() ([]clusterinfo.TopicPartition, error) {
	var req struct {
		Partitions []clusterinfo.TopicPartition `json:"partitions"`
	}
	if err := c.decode(&req); err != nil {
		return nil, err
	}
	if req.Partitions == nil {
		return nil, invalid(`Invalid request: send {"partitions": [{"topic": ..., "partition": ...}]}.`)
	}
	return req.Partitions, checkPartitions(req.Partitions, func(at clusterinfo.TopicPartition) clusterinfo.TopicPartition { return at })
}

// assign is POST …/assignments. Partitions that remain assigned keep their positions.
func (c *call) assign(inst *instance) (any, error) {
	partitions, err := c.readPartitions()
	if err != nil {
		return nil, err
	}

	names := map[string]string{} // one copy of each
	missing := map[string]bool{}
	for _, at := range partitions {
		names[at.Topic] = at.Topic
		if missing[at.Topic] {
			continue
		}
		// A topic that does not exist may be created by the first record.
		_, err := c.session.topicWith(at.Topic, at.Partition)
		missing[at.Topic] = hasCode(err, codeTopicNotFound)
		if err != nil && !missing[at.Topic] {
			return nil, err
		}
	}

	inst.changing.Lock()
	defer inst.changing.Unlock()
	if inst.member.Load() != nil {
		return nil, errExclusive
	}

	inst.mu.Lock()
	defer inst.mu.Unlock()
	if inst.autoCommit {
		_ = inst.commitPositions(c.session, nil) // otherwise, the records are sent again
	}

	positions := map[clusterinfo.TopicPartition]*partitionPosition{}
	for _, at := range partitions {
		key := clusterinfo.TopicPartition{Topic: names[at.Topic], Partition: at.Partition}
		positions[key] = cmp.Or(inst.positions[at], &partitionPosition{})
	}
	inst.positions = positions
	maps.DeleteFunc(inst.awaited, func(name string, _ bool) bool { return names[name] == "" })
	inst.pending = nil
	sched.Notify(inst.wake)
	return noContent{}, nil
}

func (c *call) assignment(inst *instance) (any, error) {
	inst.mu.Lock()
	defer inst.mu.Unlock()
	partitions := slices.AppendSeq([]clusterinfo.TopicPartition{}, maps.Keys(inst.positions))
	slices.SortFunc(partitions, clusterinfo.ComparePartitions)
	return object{"partitions": partitions}, nil
}
