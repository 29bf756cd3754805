package controller

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// modelBrokers is the number of broker IDs in the model.
const modelBrokers = 5

// TestRandomOperations runs random requests, broker failures, writes and controller failovers.
// After each step the metadata must be consistent, and no replica that lacks acknowledged
// records may lead. At the end the current state must equal the replayed one.
func TestRandomOperations(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		// With a real clock, sessions would expire in the middle of a step or a check on a slow machine.
		rapid.SyncTest(rt, func(rt *rapid.T) { runModel(bubble{t, rt}, rt) })
	})
}

// bubble makes a fixture fail and clean up with the current run of a property, inside its synctest bubble.
type bubble struct {
	testing.TB
	rt *rapid.T
}

func (b bubble) Cleanup(f func())                  { b.rt.Cleanup(f) }
func (b bubble) Fatal(args ...any)                 { b.rt.Fatal(args...) }
func (b bubble) Fatalf(format string, args ...any) { b.rt.Fatalf(format, args...) }

func runModel(t testing.TB, rt *rapid.T) {
	f := newFixture(t, "num.partitions=2")
	seed := rapid.Uint64().Draw(rt, "seed")
	w := &model{
		fixture: f, rt: rt, rand: rand.New(rand.NewPCG(seed, 1)), epochs: map[int32]int64{}, process: map[int32]byte{},
		seen: map[metadata.PartitionID]metadata.Partition{}, data: map[metadata.PartitionID]*acknowledged{},
	}
	for id := range int32(modelBrokers) {
		w.registerAny(id + 1)
		w.heartbeat(id+1, w.epochs[id+1])
	}
	w.create("t0", 3, 3, "min.insync.replicas", "2")
	w.limitBatches([]int{maxRecords, 1, 2, 5}[w.number(0, 3)])
	w.enableIndex([]int{indexFromPartitions, 0}[w.number(0, 1)])
	for i := range 200 - rapid.IntRange(0, 199).Draw(rt, "fewer steps") {
		rt.Logf("step %d: %s", i, w.step())
		w.runUntilIdle()
		w.checkInvariants()
	}
	f.check()
}

type model struct {
	*fixture
	rt *rapid.T
	// rand selects the steps. rapid prefers small numbers, which would make the runs too short.
	rand    *rand.Rand
	epochs  map[int32]int64
	process map[int32]byte
	lead    int32
	// seen holds each partition after the last step.
	seen map[metadata.PartitionID]metadata.Partition
	data map[metadata.PartitionID]*acknowledged
}

// step performs a random action. Broker events and the progress of followers are more frequent
// than new topics.
func (w *model) step() string {
	name := fmt.Sprint("t", w.number(0, 2))
	id := int32(w.number(1, modelBrokers))
	operations := []struct {
		weight int
		what   string
		do     func()
	}{
		{2, "create", func() { w.createAny(name) }},
		{1, "delete", func() {
			w.checkResponse(w.c.DeleteTopics(Caller{Version: 5}, &wire.DeleteTopicsRequest{TopicNames: []string{name}}))
		}},
		{1, "grow", func() { w.growAny(name) }},
		{3, "configure", func() { w.configureAny(name) }},
		{5, "register", func() { w.registerAny(id) }},
		{18, "beat", func() { w.heartbeatAny(id) }},
		{2, "die", func() { w.killAny(id) }},
		{1, "unregister", func() { w.checkResponse(w.c.UnregisterBroker(Caller{}, &wire.UnregisterBrokerRequest{BrokerId: id})) }},
		{1, "failover", w.failover},
		{2, "wait", w.wait},
		{12, "write", func() { w.write(name) }},
		{16, "alter", func() { w.alterAny(name) }},
		{5, "reassign", func() { w.reassignAny(name) }},
		{3, "elect", func() { w.electAny(name) }},
	}
	total := 0
	for _, o := range operations {
		total += o.weight
	}
	drawn := w.number(1, total)
	for _, o := range operations {
		if drawn -= o.weight; drawn <= 0 {
			o.do()
			return fmt.Sprintf("%s, broker %d, topic %s", o.what, id, name)
		}
	}
	panic("BUG: the weights do not add up")
}

// runUntilIdle waits until nothing is running, because each batch of a longer operation adds
// to the log.
func (w *model) runUntilIdle() {
	const endless = 20_000
	first := w.log.End()
	for quiet, end := 0, int64(-1); quiet < 2; {
		w.image()
		if end-first > endless {
			w.rt.Fatalf("the controller has written %d records without becoming idle", end-first)
		}
		if now := w.log.End(); now != end {
			quiet, end = 0, now
			continue
		}
		quiet++
	}
	synctest.Wait()
}

// wait lets up to four seconds pass, in which sessions may expire, several at once.
func (w *model) wait() {
	for range w.number(1, 4000/sessionTickMs) {
		time.Sleep(sessionTickMs * time.Millisecond)
		w.runUntilIdle()
		w.checkInvariants()
	}
}

func (w *model) number(low, high int) int {
	return low + w.rand.IntN(high-low+1)
}

func pick(w *model, list []string) string { return list[w.rand.IntN(len(list))] }

// once returns true with probability 1/n.
func (w *model) once(n int) bool { return w.number(1, n) == n }

func (w *model) createAny(name string) {
	topic := newTopic{
		Name: name, NumPartitions: int32(w.number(-1, 3)), ReplicationFactor: int16(w.number(-1, 4)),
	}
	if w.once(2) {
		topic.Configs = topicConfigs("min.insync.replicas", fmt.Sprint(w.number(0, 3)))
	}
	w.checkResponse(w.c.CreateTopics(Caller{}, &wire.CreateTopicsRequest{Topics: []newTopic{topic}, ValidateOnly: w.once(6)}))
}

func (w *model) growAny(name string) {
	w.checkResponse(w.c.CreatePartitions(Caller{}, &wire.CreatePartitionsRequest{
		Topics: []wire.CreatePartitionsRequestCreatePartitionsTopic{{Name: name, Count: int32(w.number(0, 5))}},
	}))
}

func (w *model) configureAny(name string) {
	key := pick(w, []string{"retention.ms", "min.insync.replicas", "min.insync.replicas", "unclean.leader.election.enable"})
	value := pick(w, []string{"1", "2", "3", "true", "false", ""})
	resource := metadata.Resource{Type: metadata.TopicResource, Name: name}
	if w.once(4) && key == minISRKey {
		resource = metadata.Resource{Type: metadata.BrokerResource}
	}
	w.alter(resource, key, value)
}

// registerAny registers a new incarnation of a broker, which may have lost part of its data.
func (w *model) registerAny(id int32) {
	w.process[id]++
	req := registration(id, w.process[id])
	if w.number(0, 2) > 0 {
		req.PreviousBrokerEpoch = w.epochs[id]
	} else {
		w.lose(id)
	}
	resp, err := w.c.BrokerRegistration(Caller{Broker: id, InProcess: true}, req)
	if err != nil {
		w.rt.Fatalf("broker %d: %v", id, err)
	}
	if resp.ErrorCode != wire.None {
		w.rt.Fatalf("broker %d: got %s, want NONE", id, resp.ErrorCode.Name())
	}
	if resp.BrokerEpoch <= w.epochs[id] {
		w.rt.Fatalf("broker %d has the epoch %d, want more than %d", id, resp.BrokerEpoch, w.epochs[id])
	}
	// The new process must not lead any partition in the same epoch as the old one.
	for t := range w.image().Topics() {
		for p, part := range t.Partitions() {
			if part.Leader == id {
				w.rt.Fatalf("%s-%d is led by a newly registered process: %s", t.Name, p, partitionState(part))
			}
		}
	}
	w.epochs[id] = resp.BrokerEpoch
}

func (w *model) heartbeatAny(id int32) {
	if w.process[id] == 0 {
		return
	}
	w.heartbeat(id, w.epochs[id], func(r *wire.BrokerHeartbeatRequest) {
		r.WantFence, r.WantShutDown = w.once(6), w.once(6)
		if w.once(4) {
			r.CurrentMetadataOffset -= int64(w.number(1, 20))
		}
	})
}

// killAny simulates a broker process exit that the controller can detect.
func (w *model) killAny(id int32) {
	w.c.BrokerConnectionLost(id, w.epochs[id])
	if w.once(2) {
		w.c.BrokerProcessDead(id, w.epochs[id])
	}
}

func (w *model) failover() {
	w.lead++
	w.c.Resign()
	w.c.Lead(10 + w.lead)
	<-w.active
}

// partition returns a random partition of the topic, or nil.
func (w *model) partition(name string) (metadata.PartitionID, *metadata.Partition) {
	t := w.image().TopicByName(name)
	if t == nil {
		return metadata.PartitionID{}, nil
	}
	id := int32(w.number(0, t.PartitionCount()-1))
	return metadata.PartitionID{TopicID: t.ID, Partition: id}, t.Partition(id)
}

// alterAny makes a leader request a random ISR. Replicas that are added have caught up.
func (w *model) alterAny(name string) {
	key, p := w.partition(name)
	if p == nil || p.Leader == metadata.NoLeader {
		return
	}
	requested := partitionRequest{PartitionIndex: key.Partition, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch}
	var members []int32
	for _, id := range p.Replicas {
		if id == p.Leader || w.number(0, 2) > 0 {
			members = append(members, id)
			requested.NewIsrWithEpochs = append(requested.NewIsrWithEpochs, isrMember{BrokerId: id, BrokerEpoch: w.epochs[id]})
		}
	}
	if w.once(10) {
		requested.PartitionEpoch--
	}
	resp, err := w.c.AlterPartition(Caller{Version: 3}, &wire.AlterPartitionRequest{
		BrokerId: p.Leader, BrokerEpoch: w.epochs[p.Leader],
		Topics: []wire.AlterPartitionRequestTopicData{{TopicId: key.TopicID, Partitions: []partitionRequest{requested}}},
	})
	if err != nil || resp.ErrorCode != wire.None {
		w.rt.Fatalf("%+v, %v", resp, err)
	}
	switch code := resp.Topics[0].Partitions[0].ErrorCode; code {
	case wire.None, wire.NewLeaderElected:
		for _, id := range members {
			if b := w.image().Broker(id); b == nil || !b.Active() {
				w.rt.Fatalf("broker %d is in sync with %s", id, partitionState(p))
			}
			w.dataOf(key).catchUp(p.Leader, id)
		}
	case wire.InvalidUpdateVersion, wire.IneligibleReplica:
	default:
		w.rt.Fatalf("%s for %v of %s", code.Name(), members, partitionState(p))
	}
}

func (w *model) reassignAny(name string) {
	key, p := w.partition(name)
	if p == nil {
		return
	}
	requested := reassignable{PartitionIndex: key.Partition}
	if !w.once(3) {
		requested.Replicas = []int32{}
		for _, id := range w.rand.Perm(modelBrokers)[:w.number(0, 4)] {
			requested.Replicas = append(requested.Replicas, int32(id)+1)
		}
	}
	w.checkResponse(w.c.AlterPartitionReassignments(Caller{}, &wire.AlterPartitionReassignmentsRequest{
		AllowReplicationFactorChange: !w.once(4),
		Topics: []wire.AlterPartitionReassignmentsRequestReassignableTopic{
			{Name: name, Partitions: []reassignable{requested}},
		},
	}))
}

func (w *model) electAny(name string) {
	req := &wire.ElectLeadersRequest{ElectionType: electPreferred}
	if w.once(4) {
		req.ElectionType = electUnclean
		w.uncleanAllowed(name)
	}
	req.TopicPartitions = []wire.ElectLeadersRequestTopicPartitions{{Topic: name, Partitions: []int32{0, 1}}}
	w.checkResponse(w.c.ElectLeaders(Caller{}, req))
}

// checkResponse fails the test if the whole request failed. Per-item errors are allowed.
func (w *model) checkResponse(_ any, err error) {
	if err != nil {
		w.t.Fatal(err)
	}
}

// checkInvariants checks the invariants that must hold after each request.
func (w *model) checkInvariants() {
	image := w.image()
	for resource := range image.Configs() {
		if resource.Type == metadata.TopicResource && image.TopicByName(resource.Name) == nil {
			w.rt.Fatalf("configs of %s are left over", resource.Name)
		}
	}
	for t := range image.Topics() {
		if t.PartitionCount() == 0 {
			w.rt.Fatalf("%s has no partitions", t.Name)
		}
		for id, p := range t.Partitions() {
			key := metadata.PartitionID{TopicID: t.ID, Partition: id}
			w.checkPartition(image, key, p)
			w.checkData(key, p)
			w.seen[key] = *p
		}
	}
}

// staysActive reports whether the broker is active and has not requested a shutdown.
func (w *model) staysActive(id int32) bool {
	stays, err := decide(w.c, func(d *decision) (bool, error) { return d.active(id) && !d.wantsShutdown(id), nil })
	if err != nil {
		w.t.Fatal(err)
	}
	return stays
}

func (w *model) checkPartition(image *metadata.Image, key metadata.PartitionID, p *metadata.Partition) {
	state := fmt.Sprintf("%v on %v adding %v removing %v: %s", key, p.Replicas, p.AddingReplicas, p.RemovingReplicas, partitionState(p))
	active := func(id int32) bool { b := image.Broker(id); return b != nil && b.Active() }
	electable := slices.ContainsFunc(p.Replicas, func(id int32) bool { return slices.Contains(p.ISR, id) || slices.Contains(p.ELR, id) })
	switch {
	case p.Leader != metadata.NoLeader && !active(p.Leader):
		w.rt.Fatalf("%s: the leader is not active", state)
	case p.Leader != metadata.NoLeader && !slices.Contains(p.ISR, p.Leader):
		w.rt.Fatalf("%s: the leader is not in sync", state)
	case p.Leader == metadata.NoLeader && !electable && len(p.LastKnownELR) == 0:
		w.rt.Fatalf("%s: no replica can ever be elected", state)
	case p.Leader == metadata.NoLeader && slices.ContainsFunc(p.ISR, active):
		w.rt.Fatalf("%s: an active replica is in sync and does not lead", state)
	case p.Leader == metadata.NoLeader && len(p.ISR) == 0 && slices.ContainsFunc(p.ELR, w.staysActive):
		w.rt.Fatalf("%s: an active replica is eligible and does not lead", state)
	case p.LeaderRecoveryState == metadata.Recovering && len(p.ISR)+len(p.ELR) > 1:
		w.rt.Fatalf("%s: others follow a leader that recovers", state)
	case containsOther(slices.Concat(p.AddingReplicas, p.RemovingReplicas, p.ISR, p.ELR), p.Replicas) || hasDuplicates(p.Replicas):
		w.rt.Fatalf("%s: the lists do not fit", state)
	case hasDuplicates(slices.Concat(p.ISR, p.ELR)):
		w.rt.Fatalf("%s: a replica is in both the ISR and the ELR", state)
	}
	was, ok := w.seen[key]
	if !ok {
		return
	}
	changed := fmt.Sprint(*was.Placement) != fmt.Sprint(*p.Placement) || was.Leader != p.Leader ||
		was.LeaderRecoveryState != p.LeaderRecoveryState
	switch {
	case p.LeaderEpoch < was.LeaderEpoch || p.PartitionEpoch < was.PartitionEpoch:
		w.rt.Fatalf("%s: an epoch fell from %d, %d", state, was.LeaderEpoch, was.PartitionEpoch)
	case changed && p.PartitionEpoch == was.PartitionEpoch:
		w.rt.Fatalf("%s: changed within a partition epoch", state)
	case p.Leader != was.Leader && p.LeaderEpoch == was.LeaderEpoch:
		w.rt.Fatalf("%s: another leader in the leader epoch", state)
	case containsOther(was.Replicas, p.Replicas) && p.LeaderEpoch == was.LeaderEpoch:
		w.rt.Fatalf("%s: %v lost a replica within a leader epoch", state, was.Replicas)
	}
}
