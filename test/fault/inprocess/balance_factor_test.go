package inprocess

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/model/adminapi"
)

func (b balancing) changeFactor(factor int, topics ...string) error {
	plan, err := b.client.Plan(context.Background(), adminapi.PlanOptions{
		Kind: adminapi.ReplicationFactor, Throttle: slowThrottle, FactorChange: adminapi.FactorChange{Factor: factor, Topics: topics},
	})
	if err == nil {
		_, err = b.client.Start(context.Background(), plan.ID)
	}
	return err
}

func (b balancing) mustBeWritable(topic string) {
	b.T.Helper()
	begin := b.now()
	b.putNumbers(topic, 0, 5)
	if blocked := b.now() - begin; blocked > time.Second {
		b.T.Errorf("writes were blocked for %v", blocked)
	}
}

func (b balancing) mustHaveFactor(topic string, factor int) {
	b.T.Helper()
	for n, p := range b.newestImage().TopicByName(topic).Partitions() {
		switch {
		case len(p.Replicas) != factor:
			b.T.Errorf("%s-%d has the replicas %v, want %d", topic, n, p.Replicas, factor)
		case len(p.ISR) != factor:
			b.T.Errorf("%s-%d has the ISR %v, want %d replicas", topic, n, p.ISR, factor)
		case p.Leader != p.Replicas[0]:
			b.T.Errorf("%s-%d is led by %d, want %d", topic, n, p.Leader, p.Replicas[0])
		}
	}
}

func TestOverrideNeverRaisesMinISR(t *testing.T) {
	runBalancing(t, &Cluster{}, 4, 0, func(b balancing) {
		b.fill("t", []int32{4}, []int32{1})
		before := b.visibleConfigs()
		b.start(adminapi.Decommission, 2000, 4)
		b.awaitCopying()
		responses, err := b.Admin().AlterPartitionAssignments(context.Background(), kadm.AlterPartitionAssignmentsReq{"t": {1: {1, 2, 3}}})
		b.must(errors.Join(err, responses.Error()))
		time.Sleep(2 * time.Second)
		if got := b.visibleConfigs()["t min.insync.replicas"]; got != "1" {
			t.Errorf("min.insync.replicas is %q", got)
		}
		b.mustBeWritable("t")
		b.awaitCompleted(adminapi.Decommission)
		b.mustHaveConfigs(before)
	})
}

func TestRaisingTheReplicationFactor(t *testing.T) {
	runBalancing(t, &Cluster{}, 4, 0, func(b balancing) {
		b.fill("t", rotations(4, 1)...)
		b.fill("wide", []int32{1, 2, 3, 4})
		before := b.visibleConfigs()
		b.must(b.changeFactor(3))
		b.awaitCopying()
		b.mustBeWritable("t")
		b.must(b.create("late", []int32{1}))
		active := b.activeController()
		active.Stop()
		active.Start()
		if job := b.awaitCompleted(adminapi.ReplicationFactor); !job.Incomplete || !strings.Contains(job.Message, "late-0") {
			t.Errorf("the job does not report the topic that it has missed: %+v", job)
		}
		b.mustHaveFactor("t", 3)
		b.must(b.changeFactor(3))
		if job := b.awaitCompleted(adminapi.ReplicationFactor); job.Incomplete || job.Moved != 1 {
			t.Errorf("the second job is %+v", job)
		}
		b.mustHaveConfigs(before)
	})
}

func TestLoweringTheReplicationFactorKeepsTheInSyncReplicas(t *testing.T) {
	runBalancing(t, &Cluster{}, 4, 0, func(b balancing) {
		b.fill("t", append(rotations(3, 1, 2, 4), rotations(3, 1, 2, 3)...)...)
		b.fill("other", []int32{1, 2, 3})
		b.Members[3].Stop()
		for want, err := range map[string]error{
			"min.insync.replicas=2": b.changeFactor(1, "t"), "between 1 and 4": b.changeFactor(5),
			"Too few": b.changeFactor(4, "other"), "does not exist": b.changeFactor(2, "missing"),
		} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		b.must(b.changeFactor(2, "t"))
		b.awaitCompleted(adminapi.ReplicationFactor)
		b.mustHaveFactor("t", 2)
		b.mustHaveFactor("other", 3)
	})
}
