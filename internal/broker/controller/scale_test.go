package controller

import (
	"fmt"
	"os"
	"runtime"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// scale simulates a large cluster with the controller's real state machine. Requests are processed, encoded, appended
// to an in-memory log, decoded and replayed, as in a single-voter quorum.
type scale struct {
	*fixture
	brokers, partitions int
	epochs              []int64
}

const (
	scaleTopic    = 100 // partitions per topic
	scaleReplicas = 3
	scaleRacks    = 10
)

// size returns the cluster size. The default lets TestScale finish in seconds; `make bench NAME=controller` sets a larger
// one.
func size(t testing.TB, name string, otherwise int) int {
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < scaleReplicas {
		t.Fatalf("%s=%s", name, text)
	}
	return n
}

// TestScale runs a large cluster through its life cycle. The limits are CPU time per affected partition or broker, set
// to several times the usual value, so they fail if the cost of a step grows with the cluster size. They are enforced
// with BROLGA_TEST_FULL=1 and in `make bench NAME=controller`.
func TestScale(t *testing.T) {
	const µs = time.Microsecond
	// Disable session expiry and rebalancing, so that slow steps trigger no background work.
	s := &scale{fixture: newFixture(t, "broker.session.timeout.ms=86400000", "auto.leader.rebalance.enable=false"),
		brokers: size(t, "BROKERS", 100), partitions: size(t, "PARTITIONS", 20_000)}
	rack := s.partitions * scaleReplicas / scaleRacks
	t.Logf("%d brokers in %d racks, %d partitions × %d, %d a topic", s.brokers, scaleRacks, s.partitions, scaleReplicas, scaleTopic)
	s.step("register and unfence all brokers", s.brokers, "broker", 1000*µs, s.startAll)
	s.step("create all partitions", s.partitions, "partition", 40*µs, s.createAll)
	hosted := len(s.replicasOf(1))
	s.step("heartbeats of all brokers", s.brokers, "heartbeat", 100*µs, s.heartbeatAll)
	s.step("first lookup of a broker's partitions", s.partitions, "partition", 10*µs, func() { s.lookUp(1, hosted) })
	s.step("… and again", hosted, "replica of it", 40*µs, func() { s.lookUp(1, hosted) })
	s.step("lose a broker", hosted, "replica of it", 100*µs, func() { s.lose(1) })
	s.step("the broker rejoins all ISRs", hosted, "replica of it", 200*µs, func() { s.rejoin(1) })
	s.step("its leaderships are restored", hosted/scaleReplicas, "leadership", 300*µs, s.preferAll)
	s.step("lose a rack", rack, "replica of it", 100*µs, s.loseRack)
	s.step("the rack rejoins all ISRs", rack, "replica of it", 200*µs, s.rejoinRack)
	s.step("move all replicas of a broker to another", hosted, "replica of it", 400*µs, func() { s.drain(2, 3) })
	var snapshot [][]byte
	s.step("write a snapshot", s.partitions, "partition", 15*µs, func() { snapshot = s.snapshot() })
	bytes := 0
	for _, r := range snapshot {
		bytes += len(r)
	}
	t.Logf("%-50s %d bytes a partition", "the snapshot's records", bytes/s.partitions)
	before, image := heapNow(), (*metadata.Image)(nil)
	s.step("read the snapshot", s.partitions, "partition", 20*µs, func() { image = s.restore(snapshot) })
	t.Logf("%-50s %d bytes a partition", "the image that it makes", (heapNow()-before)/uint64(s.partitions))
	runtime.KeepAlive(snapshot)
	runtime.KeepAlive(image)
	s.step("another controller loads the whole log", int(s.log.End()), "record", 30*µs, func() {
		s.c.Resign()
		s.c.Lead(2)
		<-s.active
	})
	t.Logf("%-50s %d MiB", "most resident memory", usage(t).Maxrss>>10)
}

// step measures a step. It limits the CPU time to a constant plus an amount for each affected
// item.
func (s *scale) step(what string, count int, of string, most time.Duration, do func()) {
	s.t.Helper()
	runtime.GC() // do not measure the garbage of earlier steps
	begin, cpu := time.Now(), ownCPU(s.t)
	do()
	took, cpu := time.Since(begin), ownCPU(s.t)-cpu
	count = max(1, count)
	s.t.Logf("%-50s %8.3f s, %8.3f CPU s, %10v a %s; heap %d MiB",
		what, took.Seconds(), cpu.Seconds(), (cpu / time.Duration(count)).Round(10*time.Nanosecond), of, heapNow()>>20)
	const constant = 200 * time.Millisecond
	limited := !raceEnabled && (os.Getenv("BROLGA_TEST_FULL") == "1" || os.Getenv("PARTITIONS") != "")
	if limited && cpu > constant+most*time.Duration(count) {
		s.t.Errorf("%s: %v for %d, at most %v each", what, cpu, count, most)
	}
}

// ownCPU returns the CPU time of this process. Unlike elapsed time, it is largely unaffected by other processes.
func ownCPU(t testing.TB) time.Duration {
	u := usage(t)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

func usage(t testing.TB) (u syscall.Rusage) {
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		t.Fatal(err)
	}
	return u
}

// lookUp finds a broker's partitions in the same way as decisions do, and checks their number.
func (s *scale) lookUp(broker int32, want int) {
	found, err := decide(s.c, func(d *decision) (n int, err error) {
		d.partitionsOf(broker, func(*metadata.Topic, int32, *metadata.Partition) bool { n++; return true })
		return n, nil
	})
	if err != nil || found != want {
		s.t.Fatalf("%d of %d partitions: %v", found, want, err)
	}
}

func heapNow() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

func (s *scale) startAll() {
	s.epochs = make([]int64, s.brokers+1)
	for id := int32(1); id <= int32(s.brokers); id++ {
		req := registration(id, 1)
		rack := fmt.Sprint("rack-", id%scaleRacks)
		req.Rack, req.IncarnationId, req.LogDirs = &rack, s.newUUID(), []wire.UUID{s.newUUID()}
		s.epochs[id] = s.register(req)
		if resp := s.heartbeat(id, s.epochs[id]); resp.ErrorCode != wire.None || resp.IsFenced {
			s.t.Fatalf("broker %d is not unfenced: %+v", id, resp)
		}
	}
}

// createAll creates as many partitions per request as allowed.
func (s *scale) createAll() {
	for done := 0; done < s.partitions; {
		var req wire.CreateTopicsRequest
		for n := 0; n+scaleTopic < maxNewPartitions && done < s.partitions; n += scaleTopic + 1 {
			req.Topics = append(req.Topics, newTopic{
				Name: fmt.Sprintf("topic-%07d", done), NumPartitions: scaleTopic, ReplicationFactor: scaleReplicas,
			})
			done += scaleTopic
		}
		resp, err := s.c.CreateTopics(Caller{}, &req)
		if err != nil || resp.Topics[0].ErrorCode != wire.None {
			s.t.Fatalf("create: %s, %v", describe(resp), err)
		}
	}
}

func (s *scale) heartbeatAll() {
	for id := int32(1); id <= int32(s.brokers); id++ {
		s.heartbeat(id, s.epochs[id])
	}
}

// replicasOf returns the partitions that have a replica on the broker.
func (s *scale) replicasOf(broker int32) (all []metadata.PartitionID) {
	for t := range s.image().Topics() {
		for id, p := range t.Partitions() {
			for _, r := range p.Replicas {
				if r == broker {
					all = append(all, metadata.PartitionID{TopicID: t.ID, Partition: id})
				}
			}
		}
	}
	return all
}

// lose fences the broker and waits until it is in no ISR.
func (s *scale) lose(broker int32) {
	s.heartbeat(broker, s.epochs[broker], func(r *wire.BrokerHeartbeatRequest) { r.WantFence = true })
	for !s.image().Broker(broker).Fenced {
		runtime.Gosched() // let the remaining batches run
	}
}

// rejoin unfences the broker, and makes every leader add its replicas to the ISRs.
func (s *scale) rejoin(broker int32) {
	s.heartbeat(broker, s.epochs[broker])
	s.joinISRs(s.replicasOf(broker))
}

func (s *scale) rack() (brokers []int32) {
	for id := int32(1); id <= int32(s.brokers); id += scaleRacks {
		brokers = append(brokers, id)
	}
	return brokers
}

func (s *scale) loseRack() {
	for _, id := range s.rack() {
		s.lose(id)
	}
}

func (s *scale) rejoinRack() {
	for _, id := range s.rack() {
		s.heartbeat(id, s.epochs[id])
	}
	var all []metadata.PartitionID
	for t := range s.image().Topics() {
		for id, p := range t.Partitions() {
			if len(p.ISR) < len(p.Replicas) {
				all = append(all, metadata.PartitionID{TopicID: t.ID, Partition: id})
			}
		}
	}
	s.joinISRs(all)
}

// joinISRs makes each leader request all replicas for the ISRs of its partitions, in one
// request.
func (s *scale) joinISRs(keys []metadata.PartitionID) {
	image := s.image()
	reqs := map[int32]*wire.AlterPartitionRequest{}
	for _, key := range keys {
		p := image.TopicByID(key.TopicID).Partition(key.Partition)
		requested := partitionRequest{PartitionIndex: key.Partition, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch}
		for _, r := range p.Replicas {
			requested.NewIsrWithEpochs = append(requested.NewIsrWithEpochs, isrMember{BrokerId: r, BrokerEpoch: s.epochs[r]})
		}
		req := reqs[p.Leader]
		if req == nil {
			req = &wire.AlterPartitionRequest{BrokerId: p.Leader, BrokerEpoch: s.epochs[p.Leader]}
			reqs[p.Leader] = req
		}
		if n := len(req.Topics); n == 0 || req.Topics[n-1].TopicId != key.TopicID {
			req.Topics = append(req.Topics, wire.AlterPartitionRequestTopicData{TopicId: key.TopicID})
		}
		topic := &req.Topics[len(req.Topics)-1]
		topic.Partitions = append(topic.Partitions, requested)
	}
	for leader, req := range reqs {
		resp, err := s.c.AlterPartition(Caller{Version: 3}, req)
		if err != nil || resp.ErrorCode != wire.None {
			s.t.Fatalf("leader %d: %v, %v", leader, resp.ErrorCode, err)
		}
	}
	image = s.image()
	for _, key := range keys {
		if p := image.TopicByID(key.TopicID).Partition(key.Partition); len(p.ISR) != len(p.Replicas) {
			s.t.Fatalf("%v: %s", key, partitionState(p))
		}
	}
}

// preferAll moves all leaderships to the preferred replicas.
func (s *scale) preferAll() {
	s.c.runOnLoop(func(m *machine) { m.runBatched(func(d *decision) bool { return d.electPreferred(d.active) }) })
	for !s.balanced() {
		runtime.Gosched() // let the remaining batches run
	}
}

func (s *scale) balanced() bool {
	for t := range s.image().Topics() {
		for _, p := range t.Partitions() {
			if p.Leader != p.PreferredReplica() {
				return false
			}
		}
	}
	return true
}

// drain moves all replicas from one broker to another, or to the next broker that has no replica of the partition. It
// then adds the new replicas to the ISRs.
func (s *scale) drain(from, to int32) {
	keys := s.replicasOf(from)
	image := s.image()
	req := &wire.AlterPartitionReassignmentsRequest{AllowReplicationFactorChange: true}
	for i, key := range keys {
		t := image.TopicByID(key.TopicID)
		p := t.Partition(key.Partition)
		moved := wire.AlterPartitionReassignmentsRequestReassignablePartition{PartitionIndex: key.Partition}
		for _, r := range p.Replicas {
			if r == from {
				r = free(p, to, int32(s.brokers))
			}
			moved.Replicas = append(moved.Replicas, r)
		}
		if i == 0 || key.TopicID != keys[i-1].TopicID {
			req.Topics = append(req.Topics, wire.AlterPartitionReassignmentsRequestReassignableTopic{Name: t.Name})
		}
		topic := &req.Topics[len(req.Topics)-1]
		topic.Partitions = append(topic.Partitions, moved)
	}
	resp, err := s.c.AlterPartitionReassignments(Caller{}, req)
	if err != nil || resp.ErrorCode != wire.None {
		s.t.Fatalf("reassign: %+v, %v", resp, err)
	}
	s.joinMoved(keys)
	if left := len(s.replicasOf(from)); left > 0 {
		s.t.Fatalf("broker %d has %d replicas still", from, left)
	}
}

// free returns the first broker, starting with from, that has no replica of the partition.
func free(p *metadata.Partition, from, brokers int32) int32 {
	for b := from; ; b = b%brokers + 1 {
		taken := false
		for _, r := range p.Replicas {
			taken = taken || r == b
		}
		if !taken {
			return b
		}
	}
}

// joinMoved is like joinISRs, for partitions whose reassignment completes as a result.
func (s *scale) joinMoved(keys []metadata.PartitionID) {
	image := s.image()
	for _, key := range keys {
		p := image.TopicByID(key.TopicID).Partition(key.Partition)
		requested := partitionRequest{PartitionIndex: key.Partition, LeaderEpoch: p.LeaderEpoch, PartitionEpoch: p.PartitionEpoch}
		for _, r := range p.Replicas {
			requested.NewIsrWithEpochs = append(requested.NewIsrWithEpochs, isrMember{BrokerId: r, BrokerEpoch: s.epochs[r]})
		}
		req := &wire.AlterPartitionRequest{BrokerId: p.Leader, BrokerEpoch: s.epochs[p.Leader],
			Topics: []wire.AlterPartitionRequestTopicData{{TopicId: key.TopicID, Partitions: []partitionRequest{requested}}}}
		if resp, err := s.c.AlterPartition(Caller{Version: 3}, req); err != nil || resp.ErrorCode != wire.None {
			s.t.Fatalf("leader %d: %+v, %v", p.Leader, resp, err)
		}
	}
}

// snapshot encodes the image as in a snapshot.
func (s *scale) snapshot() (records [][]byte) {
	image := s.image()
	version := image.Feature(metadata.MetadataVersion)
	for r := range image.Records() {
		records = append(records, wire.AppendMetadataRecord(nil, r, metadata.RecordVersion(r, version)))
	}
	return records
}

// restore loads a snapshot as a starting node would, and compares the resulting image.
func (s *scale) restore(records [][]byte) *metadata.Image {
	editor := metadata.NewEditor(metadata.Empty())
	for _, b := range records {
		r, _, err := wire.DecodeMetadataRecord(b)
		if err == nil {
			err = editor.Apply(r)
		}
		if err != nil {
			s.t.Fatal(err)
		}
	}
	image, _ := editor.Publish(s.log.End(), 1)
	if image.PartitionCount() != s.partitions || image.BrokerCount() != s.brokers {
		s.t.Fatalf("%d partitions, %d brokers", image.PartitionCount(), image.BrokerCount())
	}
	return image
}
