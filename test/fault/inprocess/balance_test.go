package inprocess

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// slowThrottle makes a move of a few hundred kilobytes take several seconds.
	slowThrottle = 20_000
	leaderRate   = "leader.replication.throttled.rate"
	leaderList   = "leader.replication.throttled.replicas"
)

// balancing is a cluster with a client for its balancer.
type balancing struct {
	*Cluster
	client adminapi.Balancer
}

// runBalancing starts all but the last spare of n members, of which the first three are controllers.
func runBalancing(t *testing.T, c *Cluster, n, spare int, f func(b balancing)) {
	if testing.Short() {
		t.Skip("make release-check runs this scenario")
	}
	t.Parallel()
	c.Seed, c.observers = number(t, firstSeedVariable, 1), n-3
	c.overrides = append(c.overrides, "replica.fetch.max.bytes=16384")
	run(t, c, n, func(c *Cluster) {
		for _, m := range c.Members[:n-spare] {
			m.Start()
		}
		c.AwaitBrokers(n - spare)
		f(balancing{c, adminapi.Balancer{Kafka: c.Client(adminapi.ClientOptions()...)}})
	})
}

// fill creates a topic whose partitions have the given replicas and 100 kB each.
func (b balancing) fill(topic string, replicas ...[]int32) {
	b.T.Helper()
	b.must(b.create(topic, replicas...))
	client := b.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))
	defer client.Close()
	_, _, err := client.ProducerID(context.Background())
	b.must(err)
	for p := range replicas {
		for range 10 {
			b.must(client.ProduceSync(context.Background(), &kgo.Record{Topic: topic, Partition: int32(p), Value: make([]byte, 10_000)}).FirstErr())
		}
	}
}

func (b balancing) create(topic string, replicas ...[]int32) error {
	req := kmsg.NewPtrCreateTopicsRequest()
	req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: -1, ReplicationFactor: -1}}
	for p, list := range replicas {
		req.Topics[0].ReplicaAssignment = append(req.Topics[0].ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(p), Replicas: list})
	}
	resp, err := req.RequestWith(context.Background(), b.client.Kafka)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.Topics[0].ErrorCode)
}

// rotations returns n replica lists that take turns at leading.
func rotations(n int, brokers ...int32) (lists [][]int32) {
	for i := range n {
		at := i % len(brokers)
		lists = append(lists, slices.Concat(brokers[at:], brokers[:at]))
	}
	return lists
}

func (b balancing) plan(kind adminapi.BalanceKind, throttle int64, targets ...int32) *adminapi.BalancePlan {
	b.T.Helper()
	plan, err := b.client.Plan(context.Background(), adminapi.PlanOptions{Kind: kind, Targets: targets, Throttle: throttle})
	b.must(err)
	return plan
}

func (b balancing) start(kind adminapi.BalanceKind, throttle int64, targets ...int32) *adminapi.BalancePlan {
	b.T.Helper()
	plan := b.plan(kind, throttle, targets...)
	_, err := b.client.Start(context.Background(), plan.ID)
	b.must(err)
	return plan
}

// mustReject checks that planning fails with a message that contains text, and that nothing was started.
func (b balancing) mustReject(text string, kind adminapi.BalanceKind, targets ...int32) {
	b.T.Helper()
	_, err := b.client.Plan(context.Background(), adminapi.PlanOptions{Kind: kind, Targets: targets})
	if err == nil || !strings.Contains(err.Error(), text) {
		b.T.Errorf("%s %v: got %v, want an error with %q", kind, targets, err, text)
	}
}

func (b balancing) await(what string, done func(*adminapi.BalanceStatus) bool) (status *adminapi.BalanceStatus) {
	b.T.Helper()
	b.Within(5*time.Minute, what, func() (err error) {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		if status, err = b.client.Status(ctx); err == nil && !done(status) {
			time.Sleep(200 * time.Millisecond)
			return fmt.Errorf("job %+v, %q", status.Job, status.AutomaticMessage)
		}
		return err
	})
	return status
}

func (b balancing) awaitCopying() *adminapi.BalanceJob {
	b.T.Helper()
	return b.await("a move in progress", func(s *adminapi.BalanceStatus) bool {
		return s.Job != nil && slices.ContainsFunc(s.Job.Moving, func(m adminapi.Move) bool {
			return m.CopiedBytes > 0 && m.CopiedBytes < m.Bytes
		})
	}).Job
}

func (b balancing) awaitCompleted(kind adminapi.BalanceKind) *adminapi.BalanceJob {
	b.T.Helper()
	job := b.await("the job's end", func(s *adminapi.BalanceStatus) bool {
		return s.Job != nil && s.Job.Kind == kind && s.Job.State == adminapi.Completed
	}).Job
	time.Sleep(time.Second) // for the images of the nodes
	return job
}

// hosted returns the number of replicas and leaders on a broker.
func (b balancing) hosted(id int32) (replicas, leaders int) {
	for t := range b.newestImage().Topics() {
		for _, p := range t.Partitions() {
			if slices.Contains(p.Replicas, id) {
				replicas++
			}
			if p.Leader == id {
				leaders++
			}
		}
	}
	return replicas, leaders
}

// visibleConfigs returns all dynamic broker and topic configs.
func (b balancing) visibleConfigs() map[string]string {
	all := map[string]string{}
	for r, configs := range b.newestImage().Configs() {
		for key, value := range configs {
			if r.Type != metadata.BalancerResource && r.Name != metadata.OffsetsTopic {
				all[r.Name+" "+key] = value
			}
		}
	}
	return all
}

func (b balancing) mustHaveConfigs(want map[string]string) {
	b.T.Helper()
	if got := b.visibleConfigs(); !maps.Equal(got, want) {
		b.T.Errorf("configs are %v, want %v", got, want)
	}
}

// throttleAsOperator sets a throttle that a job has to restore, and returns all configs.
func (b balancing) throttleAsOperator(topic string) map[string]string {
	admin := b.Admin()
	_, err := admin.AlterBrokerConfigs(context.Background(), []kadm.AlterConfig{{Name: leaderRate, Value: new("777777")}}, 2)
	b.must(err)
	_, err = admin.AlterTopicConfigs(context.Background(), []kadm.AlterConfig{{Name: leaderList, Value: new("0:1,1:2")}}, topic)
	b.must(err)
	configs := b.visibleConfigs()
	if configs["2 "+leaderRate] == "" || configs[topic+" "+leaderList] == "" {
		b.T.Fatalf("configs are %v", configs)
	}
	return configs
}

// watchMinISR fails the test if a partition of the topic is ever below min.insync.replicas, until stop is called.
func (b balancing) watchMinISR(topic string, minISR int) (stop func()) {
	node, done := b.Members[0].Node(), make(chan struct{})
	go func() {
		for {
			for number, p := range node.Image().TopicByName(topic).Partitions() {
				if len(p.ISR) < minISR {
					b.failf("%s-%d has the ISR %v", topic, number, p.ISR)
				}
			}
			select {
			case <-done:
				return
			case <-time.After(10 * time.Millisecond):
			}
		}
	}()
	return func() { close(done) }
}

func (b balancing) activeController() *Member {
	b.T.Helper()
	var id int32
	b.Within(formTimeout, "an active controller", func() error {
		for _, m := range b.Members {
			if n := m.Node(); n != nil && n.ActiveController() == m.ID {
				id = m.ID
				return nil
			}
		}
		return errors.New("none")
	})
	return b.Members[id-1]
}

func TestRebalanceLosesNothingWhileNodesAreKilled(t *testing.T) {
	runBalancing(t, &Cluster{}, 4, 1, func(b balancing) {
		b.fill("bulk", rotations(8, 1, 2, 3)...)
		b.CreateTopic("t", 4)
		w := b.Workload("t", 4, 2, 10)
		before := b.throttleAsOperator("bulk")
		time.Sleep(3 * time.Second)
		b.Members[3].Start()
		b.AwaitBrokers(4)

		plan := b.start(adminapi.Rebalance, slowThrottle)
		if !slices.ContainsFunc(plan.Moves, func(m adminapi.Move) bool { return m.Topic == "t" && slices.Contains(m.To, 4) }) {
			t.Fatalf("the plan does not move the topic under load: %+v", plan.Moves)
		}
		for _, victim := range []func() *Member{b.activeController, func() *Member { return b.Members[3] }, b.activeController} {
			if job := b.awaitCopying(); job.ID != plan.ID || b.visibleConfigs()["2 "+leaderRate] != fmt.Sprint(slowThrottle) {
				t.Fatalf("job %+v with the configs %v", job, b.visibleConfigs())
			}
			m := victim()
			m.Kill()
			b.await("a job that waits", func(s *adminapi.BalanceStatus) bool {
				return strings.Contains(s.Job.Message, fmt.Sprint("broker ", m.ID))
			})
			m.Start()
			b.AwaitBrokers(4)
		}
		if job := b.awaitCompleted(adminapi.Rebalance); job.Moved != plan.Partitions || job.CopiedBytes != plan.Bytes {
			t.Errorf("job %+v for a plan of %d partitions and %d bytes", job, plan.Partitions, plan.Bytes)
		}
		for _, m := range plan.Moves {
			if got := b.newestImage().TopicByName(m.Topic).Partition(m.Partition).Replicas; !slices.Equal(got, m.To) {
				t.Errorf("%s-%d has the replicas %v, but the plan had %v", m.Topic, m.Partition, got, m.To)
			}
		}
		b.mustHaveConfigs(before)
		w.Verify()
	})
}

func TestRebalanceIsThrottledAndThenHasNothingToMove(t *testing.T) {
	runBalancing(t, &Cluster{}, 4, 0, func(b balancing) {
		b.fill("bulk", rotations(12, 1, 2, 3)...)
		defer b.watchMinISR("bulk", 3)()
		plan := b.start(adminapi.Rebalance, slowThrottle)
		b.mustReject("still running", adminapi.Decommission, 4)
		time.Sleep(10 * time.Second)
		estimate := b.now() + time.Duration(b.awaitCopying().RemainingSeconds)*time.Second
		job := b.awaitCompleted(adminapi.Rebalance)
		if took := (job.EndedMs - job.StartedMs) / 1000; took < plan.Seconds*8/10 || took > plan.Seconds*13/10 {
			t.Errorf("the job took %d s, want 80 to 130%% of the planned %d s", took, plan.Seconds)
		}
		if off := b.now() - estimate; off.Abs() > 12*time.Second {
			t.Errorf("the estimate was off by %v, want at most 12 s", off)
		}
		for id := int32(1); id <= 4; id++ {
			if replicas, leaders := b.hosted(id); replicas != 9 || leaders != 3 {
				t.Errorf("broker %d has %d replicas and %d leaders", id, replicas, leaders)
			}
		}
		if again := b.plan(adminapi.Rebalance, 0); plan.Replicas != 9 || again.ID != "" {
			t.Errorf("the first plan copied %d replicas, and the second is %+v", plan.Replicas, again)
		}
	})
}

func TestStatusShowsAMoveThatCannotCatchUp(t *testing.T) {
	runBalancing(t, &Cluster{}, 4, 0, func(b balancing) {
		b.fill("bulk", []int32{4, 1, 2})
		plan := b.start(adminapi.Decommission, slowThrottle, 4)
		client := b.Client()
		_, _, err := client.ProducerID(context.Background())
		b.must(err)
		job := b.await("a warning", func(s *adminapi.BalanceStatus) bool {
			b.must(client.ProduceSync(context.Background(), &kgo.Record{Topic: "bulk", Value: make([]byte, 10_000)}).FirstErr())
			return s.Job.RemainingSeconds < 0 || s.Job.State != adminapi.Running
		}).Job
		if !strings.Contains(job.Message, "raise the throttle") {
			t.Fatalf("job %+v", job)
		}
		_, err = b.client.SetThrottle(context.Background(), plan.ID, 1<<20)
		b.must(err)
		b.awaitCompleted(adminapi.Decommission)
	})
}

func TestCancelRevertsMovesAndRestoresTheThrottle(t *testing.T) {
	runBalancing(t, &Cluster{}, 4, 0, func(b balancing) {
		b.fill("bulk", rotations(6, 1, 2, 4)...)
		before := b.throttleAsOperator("bulk")
		plan := b.start(adminapi.Decommission, adminapi.MinThrottle, 4)
		b.awaitCopying()
		if err := b.create("new", []int32{4, 1}); !errors.Is(err, kerr.InvalidReplicaAssignment) {
			t.Errorf("a new replica on the broker: %v", err)
		}
		controller := b.activeController()
		controller.Kill()
		b.activeController()
		controller.Start()
		b.AwaitBrokers(4)
		b.awaitCopying()
		status, err := b.client.Cancel(context.Background(), plan.ID)
		if err != nil || status.Job.State != adminapi.Canceled {
			t.Fatalf("cancel: %+v, %v", status, err)
		}
		time.Sleep(5 * time.Second)
		for number, p := range b.newestImage().TopicByName("bulk").Partitions() {
			if want := rotations(6, 1, 2, 4)[number]; !slices.Equal(p.Replicas, want) {
				t.Errorf("partition %d has the replicas %v, want %v", number, p.Replicas, want)
			}
		}
		b.mustHaveConfigs(before)
		b.must(b.create("new", []int32{4, 1}))
	})
}

func TestCancelKeepsAMoveThatMinISRDependsOn(t *testing.T) {
	runBalancing(t, &Cluster{}, 6, 0, func(b balancing) {
		b.fill("bulk", []int32{1, 4, 5})
		plan := b.start(adminapi.Decommission, adminapi.MinThrottle, 4, 5)
		move := b.awaitCopying().Moving[0]
		b.Members[3].Stop()
		b.Members[4].Stop()
		b.Members[slices.Max(move.To)-1].Stop() // without one of its two new replicas, the move cannot end
		_, err := b.client.SetThrottle(context.Background(), plan.ID, 1<<20)
		b.must(err)
		isr := func() []int32 { return b.newestImage().TopicByName("bulk").Partition(0).ISR }
		b.await("the new replica in sync", func(*adminapi.BalanceStatus) bool { return len(isr()) == 2 && !slices.Contains(isr(), 5) })
		status, err := b.client.Cancel(context.Background(), plan.ID)
		b.must(err)
		if time.Sleep(time.Second); len(isr()) != 2 || !strings.Contains(status.Job.Message, "continues") {
			t.Errorf("the ISR is %v after %+v", isr(), status.Job)
		}
	})
}

func TestDecommissionCoexistsWithOtherChanges(t *testing.T) {
	runBalancing(t, &Cluster{}, 5, 0, func(b balancing) {
		ctx, admin := context.Background(), b.Admin()
		b.fill("bulk", rotations(6, 1, 2, 4)...)
		b.fill("deleted", rotations(3, 1, 2, 4)...)
		reassign := func(partition int32, replicas ...int32) {
			responses, err := admin.AlterPartitionAssignments(ctx, kadm.AlterPartitionAssignmentsReq{"bulk": {partition: replicas}})
			b.must(errors.Join(err, responses.Error()))
		}
		stale := b.plan(adminapi.Decommission, 0, 4)
		reassign(0, 2, 1, 4)
		if _, err := b.client.Start(ctx, stale.ID); !errors.Is(err, adminapi.StalePlan) {
			t.Fatalf("a stale plan: %v", err)
		}

		plan := b.plan(adminapi.Decommission, slowThrottle, 4)
		b.fill("late", []int32{4, 1, 2})
		_, err := b.client.Start(ctx, plan.ID)
		b.must(err)
		moving := b.awaitCopying().Moving[0]
		reassign(moving.Partition, 3, 5, 1)
		_, err = admin.DeleteTopic(ctx, "deleted")
		b.must(err)
		b.CreateTopic("created", 10)
		job := b.awaitCompleted(adminapi.Decommission)
		got := b.newestImage().TopicByName("bulk").Partition(moving.Partition).Replicas
		if replicas, _ := b.hosted(4); replicas > 0 {
			t.Errorf("%d replicas are left, want none", replicas)
		}
		if job.Skipped == 0 {
			t.Errorf("the job skipped no move: %+v", job)
		}
		if want := []int32{3, 5, 1}; !slices.Equal(got, want) {
			t.Errorf("the manual reassignment ended as %v, want %v", got, want)
		}

		// The broker stays excluded across a restart, and is unregistered whenever it is down.
		b.Members[3].Stop()
		b.await("four brokers", func(s *adminapi.BalanceStatus) bool { return len(s.Brokers) == 4 })
		b.Members[3].Start()
		b.AwaitBrokers(5)
		b.CreateTopic("after", 10)
		if replicas, _ := b.hosted(4); replicas > 0 || b.plan(adminapi.Decommission, 0, 4).ID != "" {
			t.Errorf("the decommissioned broker has %d replicas", replicas)
		}
		b.start(adminapi.Recommission, 0, 4)
		b.must(b.create("again", []int32{4}))
	})
}

func TestUnreplicatedTopicStaysWritableDuringAMove(t *testing.T) {
	runBalancing(t, &Cluster{}, 4, 0, func(b balancing) {
		b.fill("single", []int32{4}) // min.insync.replicas is 2
		before := b.visibleConfigs()
		b.start(adminapi.Decommission, 5000, 4)
		b.awaitCopying()
		begin := b.now()
		if b.putNumbers("single", 0, 5); b.now()-begin > time.Second {
			t.Errorf("writes were blocked for %v", b.now()-begin)
		}
		b.awaitCompleted(adminapi.Decommission)
		b.mustHaveConfigs(before)
	})
}

func TestDecommissionRemovesTheVoteOfTheActiveController(t *testing.T) {
	runBalancing(t, &Cluster{dynamic: true, overrides: []string{"controller.quorum.auto.join.enable=true"}}, 4, 0, func(b balancing) {
		b.CreateTopic("t", 4)
		b.putNumbers("t", 0, 20)
		leaving := b.activeController()
		other := b.Members[leaving.ID%3]
		other.Stop()
		time.Sleep(5 * time.Second)
		b.mustReject("no majority", adminapi.Decommission, leaving.ID)
		b.Heal("t")
		b.start(adminapi.Decommission, 0, leaving.ID)
		b.awaitCompleted(adminapi.Decommission)
		time.Sleep(15 * time.Second) // the node restarts as an observer and tries to join again
		req := kmsg.NewPtrDescribeQuorumRequest()
		req.Topics = []kmsg.DescribeQuorumRequestTopic{{Topic: "__cluster_metadata", Partitions: []kmsg.DescribeQuorumRequestTopicPartition{{}}}}
		resp, err := req.RequestWith(context.Background(), b.Client())
		b.must(err)
		voters := resp.Topics[0].Partitions[0].CurrentVoters
		if replicas, _ := b.hosted(leaving.ID); replicas > 0 {
			t.Fatalf("node %d has %d replicas, want none", leaving.ID, replicas)
		}
		if len(voters) != 2 {
			t.Fatalf("the voters are %+v, want 2", voters)
		}
		if voters[0].ReplicaID == leaving.ID || voters[1].ReplicaID == leaving.ID {
			t.Fatalf("node %d is still among the voters %+v", leaving.ID, voters)
		}
		leaving.Stop()
		b.await("three brokers", func(s *adminapi.BalanceStatus) bool { return len(s.Brokers) == 3 })
		b.mustHaveNumbers("t", 20)

		// A new machine may reuse the ID.
		leaving.files, leaving.disks = vfstest.NewMem(), leaving.disks+1
		b.dynamic = false // format without initial controllers
		b.must(leaving.format())
		b.dynamic = true
		leaving.Start()
		b.await("the new broker in service", func(s *adminapi.BalanceStatus) bool {
			return len(s.Brokers) == 4 && s.Brokers[leaving.ID-1].Mode == ""
		})
	})
}

func TestImpossibleDecommissionsAreRejected(t *testing.T) {
	runBalancing(t, &Cluster{overrides: []string{"log.dir.reserve.bytes=0"}}, 5, 1, func(b balancing) {
		b.fill("wide", rotations(4, 1, 2, 3, 4)...)
		b.mustReject("upgrade --feature kraft.version=1", adminapi.Decommission, 3)
		b.mustReject("no voter left", adminapi.Decommission, 1, 2, 3)
		b.mustReject("replication factor of wide-0 and 3 other partitions", adminapi.Decommission, 4)
		b.mustReject("Broker 9 does not exist", adminapi.Decommission, 9)
		b.mustReject("Unknown operation", adminapi.Repair, 4)
		b.Members[4].files.Mount(dataDir, 300_000)
		b.Members[4].Start()
		b.AwaitBrokers(5)
		b.mustReject("enough free disk space", adminapi.Decommission, 4)
		b.fill("single", []int32{4})
		b.Members[3].Stop()
		b.mustReject("no leader to copy single-0 from", adminapi.Decommission, 4)
		if _, err := b.client.Start(context.Background(), ""); !errors.Is(err, adminapi.StalePlan) {
			t.Errorf("starting without a plan: %v", err)
		}
		status := b.await("a status", func(*adminapi.BalanceStatus) bool { return true })
		if status.Job != nil || len(b.newestImage().BrokerModes()) > 0 {
			t.Errorf("a rejected request has changed the cluster: %+v", status)
		}
	})
}

func TestMaintenanceKeepsLeadershipAway(t *testing.T) {
	runBalancing(t, &Cluster{overrides: []string{"leader.imbalance.check.interval.seconds=2"}}, 3, 0, func(b balancing) {
		b.must(b.create("t", rotations(6, 1, 2, 3)...))
		b.must(b.create("single", []int32{2}))
		mustLead := func(want int) {
			t.Helper()
			time.Sleep(8 * time.Second)
			if _, leaders := b.hosted(2); leaders != want {
				t.Fatalf("broker 2 leads %d partitions, want %d", leaders, want)
			}
		}
		if plan := b.start(adminapi.Maintenance, 0, 2); plan.Partitions != 2 || !strings.Contains(fmt.Sprint(plan.Warnings), "single-0") {
			t.Errorf("plan %+v", plan)
		}
		mustLead(1) // no other broker has the unreplicated partition
		b.mustReject("below min.insync.replicas", adminapi.Maintenance, 3)
		b.Members[1].Stop()
		b.Heal("t", "single")
		b.CreateTopic("created", 6)
		b.must(b.create("assigned", []int32{2, 1}))
		_, err := b.Admin().ElectLeaders(context.Background(), kadm.ElectPreferredReplica, nil)
		b.must(err)
		mustLead(1)

		// The broker still takes over a partition that would otherwise be offline, and gives it back.
		b.Members[0].Kill()
		mustLead(2)
		b.Heal("t", "assigned")
		mustLead(1)

		b.start(adminapi.EndMaintenance, 0, 2)
		if _, leaders := b.hosted(2); leaders != 4 {
			t.Errorf("broker 2 leads %d partitions after the maintenance", leaders)
		}
	})
}

func TestAutomaticBalancingIsOptIn(t *testing.T) {
	runBalancing(t, &Cluster{overrides: []string{"balancer.dead.broker.timeout.ms=20000", "balancer.throttle.bytes.per.second=300000"}}, 5, 1,
		func(b balancing) {
			b.fill("bulk", rotations(10, 1, 2, 4)...)
			anything := func(*adminapi.BalanceStatus) bool { return true }
			b.Members[3].Kill()
			time.Sleep(30 * time.Second)
			if status := b.await("a status", anything); status.Job != nil {
				t.Fatalf("a job has started without the setting: %+v", status.Job)
			}
			b.Members[3].Start()
			b.AwaitBrokers(4)
			enable := []kadm.AlterConfig{{Name: "balancer.auto.enable", Value: new("true")}}
			if r, err := b.Admin().AlterBrokerConfigs(context.Background(), enable, 1); err != nil || !errors.Is(r[0].Err, kerr.InvalidConfig) {
				t.Errorf("enabling it for one broker: %+v, %v", r, err)
			}
			_, err := b.Admin().AlterBrokerConfigs(context.Background(), enable)
			b.must(err)
			first := b.awaitCompleted(adminapi.Rebalance)

			b.Members[4].Start()
			b.await("a second job", func(s *adminapi.BalanceStatus) bool { return s.Job.ID != first.ID })
			job := b.awaitCompleted(adminapi.Rebalance)
			if replicas, _ := b.hosted(5); replicas != 6 {
				t.Fatalf("the new broker has %d replicas, want 6, after %+v", replicas, job)
			}
			if job.StartedBy != "" {
				t.Fatalf("the automatic job was started by %q, want nobody", job.StartedBy)
			}
			if job.Throttle != 300_000 {
				t.Fatalf("the job's throttle is %d, want 300000", job.Throttle)
			}

			// A broker in maintenance may stay down.
			b.start(adminapi.Maintenance, 0, 4)
			b.Members[3].Stop()
			time.Sleep(30 * time.Second)
			b.start(adminapi.EndMaintenance, 0, 4)
			time.Sleep(15 * time.Second)
			if status := b.await("a status", anything); status.Job.ID != job.ID {
				t.Fatalf("a job has started before the timeout: %+v", status.Job)
			}
			b.awaitCompleted(adminapi.Repair)
			for number, p := range b.newestImage().TopicByName("bulk").Partitions() {
				if len(p.ISR) != 3 || slices.Contains(p.Replicas, 4) {
					t.Errorf("partition %d has the replicas %v and the ISR %v", number, p.Replicas, p.ISR)
				}
			}
			b.Members[3].Start()
			b.awaitCompleted(adminapi.Rebalance)
			if replicas, _ := b.hosted(4); replicas != 6 {
				t.Errorf("the broker that has returned has %d replicas", replicas)
			}
		})
}

func TestBalancingRequiresAlterOnTheCluster(t *testing.T) {
	overrides := []string{
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found=true",
	}
	runBalancing(t, &Cluster{overrides: overrides}, 3, 0, func(b balancing) {
		ctx := context.Background()
		plan := b.plan(adminapi.Maintenance, 0, 1)
		acls := kadm.NewACLs().Allow("User:*").AllowHosts("*").Clusters().ResourcePatternType(kadm.ACLPatternLiteral).
			Operations(kadm.OpDescribe, kadm.OpClusterAction, kadm.OpAlterConfigs)
		_, err := b.Admin().CreateACLs(ctx, acls)
		b.must(err)
		time.Sleep(time.Second)
		for range 4 { // the client takes turns between the brokers
			_, planErr := b.client.Plan(ctx, adminapi.PlanOptions{Kind: adminapi.Rebalance})
			_, startErr := b.client.Start(ctx, plan.ID)
			_, cancelErr := b.client.Cancel(ctx, plan.ID)
			_, throttleErr := b.client.SetThrottle(ctx, plan.ID, 5000)
			for i, err := range []error{planErr, startErr, cancelErr, throttleErr} {
				if !errors.Is(err, wire.ClusterAuthorizationFailed) {
					t.Errorf("request %d: %v", i, err)
				}
			}
			_, err := b.client.Status(ctx)
			b.must(err)
		}
	})
}
