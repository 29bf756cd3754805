package inprocess

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// replicaSet is partition 0 of topic t on three brokers. A fourth node is the only controller and always runs.
type replicaSet struct {
	*Cluster
	first, second, third *Member // in assignment order
}

func withReplicaSet(t *testing.T, configs []string, f func(s *replicaSet)) {
	RunWithObservers(t, 1, 4, 3, []string{"auto.leader.rebalance.enable=false"}, func(c *Cluster) {
		c.CreateTopic("t", 1, configs...)
		var move kadm.AlterPartitionAssignmentsReq
		move.Assign("t", 0, []int32{2, 3, 4})
		_, err := c.Admin().AlterPartitionAssignments(context.Background(), move)
		c.noError(err)
		time.Sleep(2 * time.Second)
		c.Heal("t")
		f(&replicaSet{c, c.Members[1], c.Members[2], c.Members[3]})
	})
}

func (s *replicaSet) produce(n int, opts ...kgo.Opt) {
	client := s.Client(opts...)
	for range n {
		s.noError(produceOnce(client, "t", 10))
	}
	time.Sleep(time.Second)
}

// stopInTurn stops brokers one at a time, so that the last one is the last leader.
func (s *replicaSet) stopInTurn(members ...*Member) {
	for _, m := range members {
		m.Stop()
		time.Sleep(time.Second)
	}
}

func (s *replicaSet) awaitLeader(want *Member, records int) {
	s.T.Helper()
	s.Within(20*time.Second, "the election", func() error {
		if p := s.firstPartition("t"); p.Leader != want.ID {
			return fmt.Errorf("the leader is %d, want %d", p.Leader, want.ID)
		}
		return nil
	})
	s.Heal("t")
	s.wantRecords("t", records)
}

func (s *replicaSet) wantNoLeaderAfter(d time.Duration) {
	s.T.Helper()
	if time.Sleep(d); s.firstPartition("t").Leader != metadata.NoLeader {
		s.T.Fatalf("broker %d was elected\n%s", s.firstPartition("t").Leader, s.log.tail())
	}
}

func (s *replicaSet) electUnclean() {
	results, err := s.Admin().ElectLeaders(context.Background(), kadm.ElectLiveReplica, kadm.TopicsSet{"t": {0: {}}})
	s.noError(err)
	s.noError(results["t"][0].Err)
}

// forgetShutdown makes the next start look like one after a power failure, without losing any records.
func (s *replicaSet) forgetShutdown(m *Member) {
	s.noError(m.files.RemoveAll(dataDir + "/.kafka_cleanshutdown"))
	m.boots++
}

// emptyShortComplete stops all brokers and leaves their replicas in three states. The first broker was the last leader
// and has a new, empty disk, the second has 5 records, and the third has all 10. None is in the ISR or ELR once it has
// registered again.
func (s *replicaSet) emptyShortComplete() {
	s.produce(5)
	s.stopInTurn(s.second)
	s.produce(5)
	s.stopInTurn(s.third, s.first)
	s.forgetShutdown(s.third)
	s.first.files = vfstest.NewMem()
}

func TestRequestedUncleanElectionChoosesTheLongestLog(t *testing.T) {
	withReplicaSet(t, nil, func(s *replicaSet) {
		s.emptyShortComplete()
		for _, m := range s.Members[1:] {
			m.Start()
		}
		s.wantNoLeaderAfter(time.Minute)
		s.electUnclean()
		if log := s.log.tail(); !strings.Contains(log, "Unclean leader election") || !strings.Contains(log, "end offset 5; 4: epoch") {
			t.Errorf("the choice is not logged:\n%s", log)
		}
		s.awaitLeader(s.third, 10)
	})
}

func TestRequestedUncleanElectionDoesNotWaitForStoppedBrokers(t *testing.T) {
	withReplicaSet(t, nil, func(s *replicaSet) {
		s.emptyShortComplete()
		s.first.Start()
		s.second.Start()
		s.AwaitBrokers(3)
		began := time.Now()
		if s.electUnclean(); time.Since(began) > 2*time.Second {
			t.Errorf("the election took %v of simulated time", time.Since(began))
		}
		s.awaitLeader(s.second, 5)
	})
}

func TestAutomaticUncleanElectionWaitsForOtherReplicas(t *testing.T) {
	unclean := []string{"unclean.leader.election.enable=true"}
	withReplicaSet(t, unclean, func(s *replicaSet) {
		s.emptyShortComplete()
		s.first.Start()
		s.wantNoLeaderAfter(3 * time.Second)
		s.second.Start()
		s.wantNoLeaderAfter(time.Second)
		s.third.Start()
		s.awaitLeader(s.third, 10)
	})
	withReplicaSet(t, unclean, func(s *replicaSet) { // the wait is bounded
		s.emptyShortComplete()
		s.first.Start()
		s.wantNoLeaderAfter(10 * time.Second)
		s.awaitLeader(s.first, 0)
	})
}

// TestAutomaticUncleanElectionAfterTheLeaderDies kills the leader while both followers are running but lagging.
func TestAutomaticUncleanElectionAfterTheLeaderDies(t *testing.T) {
	withReplicaSet(t, []string{"unclean.leader.election.enable=true", "min.insync.replicas=1"}, func(s *replicaSet) {
		s.stopInTurn(s.second) // so that the first replica leads
		s.Heal("t")
		s.stopInTurn(s.third)
		s.Heal("t")
		s.useSmallDisks()
		for _, m := range []*Member{s.second, s.third} {
			s.produce(5)
			m.fillDisk() // pauses its replication
			time.Sleep(3 * time.Second)
		}
		s.produce(5)
		s.first.Kill()
		s.Within(20*time.Second, "the election", func() error {
			if p := s.firstPartition("t"); p.Leader != s.third.ID {
				return fmt.Errorf("the leader is %d", p.Leader)
			}
			return nil
		})
		s.second.freeDisk()
		s.third.freeDisk()
		s.wantRecords("t", 10)
	})
}

// TestReplacedDirectoryOfTheLastLeaderLosesNothing damages the last leader's directory while the cluster is down, and
// starts that broker first. No acknowledged record may be lost, even if the other complete replica cannot prove that it
// is complete.
func TestReplacedDirectoryOfTheLastLeaderLosesNothing(t *testing.T) {

	for name, mistake := range map[string]func(s *replicaSet, backup *vfstest.Mem){
		"restored":          func(s *replicaSet, backup *vfstest.Mem) { s.first.files = backup },
		"partition deleted": func(s *replicaSet, _ *vfstest.Mem) { s.noError(s.first.files.RemoveAll(dataDir + "/t-0")) },
		"segment truncated": func(s *replicaSet, _ *vfstest.Mem) {
			s.noError(vfs.WriteFile(s.first.files, dataDir+"/t-0/00000000000000000000.log", nil))
		},
	} {
		for _, powerFailure := range []bool{false, true} {
			t.Run(fmt.Sprint(name, "/", powerFailure), func(t *testing.T) {
				withReplicaSet(t, nil, func(s *replicaSet) {
					s.produce(5)
					s.stopInTurn(s.first)
					backup := s.first.files.CrashClone(vfstest.CrashOptions{}) // with its clean-shutdown file
					s.Heal("t")
					s.stopInTurn(s.second)
					s.produce(5)
					s.stopInTurn(s.third, s.first)
					if mistake(s, backup); powerFailure {
						s.forgetShutdown(s.third)
					}
					s.first.Start()
					s.second.Start()
					s.wantNoLeaderAfter(time.Minute)
					s.third.Start()
					s.awaitLeader(s.third, 10)
				})
			})
		}
	}
}

func TestEmptyLastLeaderIsNotElectedAlone(t *testing.T) {
	withReplicaSet(t, []string{"min.insync.replicas=1"}, func(s *replicaSet) {
		s.produce(5)
		s.stopInTurn(s.second, s.third, s.first)
		s.noError(s.first.files.RemoveAll(dataDir + "/t-0"))
		s.first.Start()
		s.wantNoLeaderAfter(time.Minute)
		s.third.Start()
		s.awaitLeader(s.third, 5)
	})
}
