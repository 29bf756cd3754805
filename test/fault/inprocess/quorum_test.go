package inprocess

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// runStoppable starts n members, which are allowed to exit, and calls f.
func runStoppable(t *testing.T, c *Cluster, n int, f func(c *Cluster)) {
	if testing.Short() {
		t.Skip("make release-check runs this scenario")
	}
	t.Parallel()
	c.Seed = number(t, firstSeedVariable, 1)
	run(t, c, n, func(c *Cluster) {
		startAll(c.Members...)
		c.AwaitBrokers(n)
		f(c)
	})
}

func startAll(members ...*Member) {
	for _, m := range members {
		m.start(true)
	}
}

func stopAll(members ...*Member) {
	for _, m := range members {
		m.Stop()
	}
}

// putNumbers writes the numbers from first to end, exclusive, to partition 0 with acks=all.
func (c *Cluster) putNumbers(topic string, first, end int) {
	c.T.Helper()
	client := c.Client(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1))
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), healTimeout)
	defer cancel()
	_, _, err := client.ProducerID(ctx)
	for i := first; i < end && err == nil; i++ {
		err = client.ProduceSync(ctx, &kgo.Record{Topic: topic, Value: []byte(strconv.Itoa(i))}).FirstErr()
	}
	c.must(err)
}

// mustHaveNumbers checks that a topic begins with the numbers from 0 to end, exclusive.
func (c *Cluster) mustHaveNumbers(topic string, end int) {
	c.T.Helper()
	client := c.Client(kgo.ConsumeTopics(topic))
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), healTimeout)
	defer cancel()
	for next := 0; next < end; {
		for _, r := range client.PollFetches(ctx).Records() {
			if string(r.Value) != strconv.Itoa(next) {
				c.T.Fatalf("%s has %q at offset %d, want %d", topic, r.Value, r.Offset, next)
			}
			next++
		}
		if ctx.Err() != nil {
			c.T.Fatalf("%s has %d records, want %d", topic, next, end)
		}
	}
}

// kraftVersion returns the finalized level that a broker reports.
func (c *Cluster) kraftVersion() int16 {
	req := kmsg.NewPtrApiVersionsRequest()
	req.ClientSoftwareName, req.ClientSoftwareVersion = "test", "1"
	resp, err := c.request(req)
	c.must(err)
	for _, f := range resp.(*kmsg.ApiVersionsResponse).FinalizedFeatures {
		if f.Name == "kraft.version" {
			return f.MaxVersionLevel
		}
	}
	return 0
}

var quorumKinds = map[string]bool{"static": false, "dynamic": true}

// TestRecoverLostMajority wipes the disks of two of three nodes, recovers the quorum on the third, and lets the others
// rejoin.
func TestRecoverLostMajority(t *testing.T) {
	for name, isDynamic := range quorumKinds {
		t.Run(name, func(t *testing.T) {
			c := &Cluster{dynamic: isDynamic, overrides: []string{"metadata.log.max.snapshot.interval.ms=500"}}
			runStoppable(t, c, 3, func(c *Cluster) {
				lost, survivor := c.Members[:2], c.Members[2]
				c.CreateTopic("t", 1)
				c.putNumbers("t", 0, 10)
				c.Heal("t")
				before := survivor.image()
				if code, out := survivor.recoverQuorum("yes\n"); code != 1 || !strings.Contains(out, "stop node 3 first") {
					t.Errorf("on a running node: exit code %d\n%s", code, out)
				}
				survivor.Stop()
				if code, out := survivor.recoverQuorum("yes\n"); code != 1 || !strings.Contains(out, "is running at") {
					t.Errorf("beside running voters: exit code %d\n%s", code, out)
				}
				for _, m := range lost {
					m.Kill()
					m.wipe()
					m.ClusterID = clusterID
				}
				if !isDynamic {
					startAll(c.Members...)
					survivor.mustExit("brolga quorum recover")
				}

				files := survivor.contents(dataDir)
				for stdin, args := range map[string][]string{"no\n": nil, "": nil, "yes\n": {"--dry-run"}} {
					code, out := survivor.recoverQuorum(stdin, args...)
					if code != 1-len(args) || !regexp.MustCompile(`(?s)Voters: +1, 2, 3.*Topics: +t\n.*What may be lost`).MatchString(out) {
						t.Errorf("with input %q: exit code %d\n%s", stdin, code, out)
					}
				}
				if !maps.Equal(files, survivor.contents(dataDir)) {
					t.Error("files changed without a confirmation")
				}
				backup := regexp.MustCompile(`old metadata log is in (\S+)`).FindStringSubmatch(survivor.mustRecoverQuorum())[1]
				for path, content := range files {
					if name, ok := strings.CutPrefix(path, metadataLogDir+"/"); ok && survivor.contents(backup)[backup+"/"+name] != content {
						t.Errorf("%s is not in the copy", name)
					}
				}

				startAll(survivor)
				if isDynamic { // the survivor had left the ISR, and no other replica is available for comparison
					c.AwaitBrokers(1)
					_, err := c.Admin().ElectLeaders(context.Background(), kadm.ElectLiveReplica, nil)
					c.must(err)
				}
				c.mustHaveNumbers("t", 10)
				after := survivor.image()
				was, is := before.TopicByName("t").Partition(0), after.TopicByName("t").Partition(0)
				if got, least := after.NextProducerID(), before.NextProducerID()+1e6; got < least {
					t.Errorf("the next producer ID is %d, want a jump to at least %d", got, least)
				}
				if least := was.LeaderEpoch + 1e4; is.LeaderEpoch < least {
					t.Errorf("the leader epoch is %d, want a jump to at least %d", is.LeaderEpoch, least)
				}
				if least := was.PartitionEpoch + 1e4; is.PartitionEpoch < least {
					t.Errorf("the partition epoch is %d, want a jump to at least %d", is.PartitionEpoch, least)
				}
				if got, least := after.Broker(3).Epoch, before.EndOffset()+1e6; got < least {
					t.Errorf("the broker epoch is %d, want a jump to at least %d", got, least)
				}
				for _, m := range lost {
					if isDynamic {
						startAll(m)
						c.AwaitBrokers(int(m.ID) + 1)
						c.addController(m)
					}
				}
				c.awaitVoters(c.Members...)
				c.Heal("t")
				survivor.Kill()
				c.putNumbers("t", 10, 20)
				c.mustHaveNumbers("t", 20)
			})
		})
	}
}

// TestRecoveryKeepsRecordsOfReturningReplicas verifies that when two nodes lose only their metadata logs, quorum
// recovery keeps the records that they have and the survivor lacks.
func TestRecoveryKeepsRecordsOfReturningReplicas(t *testing.T) {
	runStoppable(t, &Cluster{}, 3, func(c *Cluster) {
		lost, survivor := c.Members[:2], c.Members[2]
		c.CreateTopic("t", 1)
		c.putNumbers("t", 0, 10)
		survivor.Stop()
		c.putNumbers("t", 10, 20)
		for _, m := range lost {
			m.Kill()
			m.moveLogAway()
		}
		survivor.mustRecoverQuorum()
		c.Heal("t")
		c.mustHaveNumbers("t", 20)
	})
}

// TestRecoverFromAnOutdatedController recovers from a controller that was behind. The brokers must keep the logs that
// are missing from its metadata, and an old voter must stop.
func TestRecoverFromAnOutdatedController(t *testing.T) {
	runStoppable(t, &Cluster{observers: 3}, 6, func(c *Cluster) {
		old, survivor, brokers := c.Members[:2], c.Members[2], c.Members[3:]
		admin := c.Admin()
		c.assignNumbers("t", 4, 5, 6)
		c.assignNumbers("moved", 4)
		time.Sleep(time.Second)
		survivor.Kill()
		time.Sleep(5 * time.Second)
		c.assignNumbers("unknown", 5)
		_, err := admin.AlterPartitionAssignments(context.Background(), map[string]map[int32][]int32{"moved": {0: {5}}})
		c.must(err)
		time.Sleep(5 * time.Second)
		brokers[0].Stop() // the leader in the survivor's metadata
		c.putNumbers("t", 5, 10)
		for _, m := range old {
			m.Kill()
		}

		survivor.mustRecoverQuorum()
		startAll(survivor, brokers[0])
		c.AwaitBrokers(4)
		c.mustHaveNumbers("t", 10)
		for _, topic := range []string{"unknown", "moved"} {
			kept := slices.ContainsFunc(slices.Collect(maps.Keys(brokers[1].contents(dataDir))),
				regexp.MustCompile(topic+`-0\.\w+-stray/0+\.log$`).MatchString)
			reported := c.log.matching(regexp.MustCompile("node 5 WARN Marking logs as stray.*topic=" + topic))
			if !kept || len(reported) != 1 {
				t.Errorf("the log of %s: kept %t, reported %d times", topic, kept, len(reported))
			}
		}
		startAll(old...)
		for _, m := range old {
			m.mustExit("recovered without this controller", "rename "+metadataLogDir)
			m.moveLogAway()
			startAll(m)
		}
		c.awaitVoters(c.Members[:3]...)
		c.Heal("t")
		c.mustHaveNumbers("t", 10)
	})
}

// TestRecoveryDoesNotElectAnOutdatedLeader verifies that quorum recovery does not restore a leader that has since
// fallen behind. That broker never crashed, so only comparing the logs prevents its election.
func TestRecoveryDoesNotElectAnOutdatedLeader(t *testing.T) {
	runStoppable(t, &Cluster{observers: 3}, 6, func(c *Cluster) {
		old, survivor, leader := c.Members[:2], c.Members[2], c.Members[3]
		c.assignNumbers("t", 4, 5, 6)
		time.Sleep(time.Second)
		survivor.Kill()
		leader.Pause()
		time.Sleep(30 * time.Second)
		c.putNumbers("t", 5, 10)
		for _, m := range old {
			m.Kill()
		}

		survivor.mustRecoverQuorum()
		leader.Resume()
		startAll(survivor)
		c.AwaitBrokers(4)
		c.mustHaveNumbers("t", 10)
	})
}

// TestRecoveryWithoutELRDoesNotElectAnOutdatedLeader is like TestRecoveryDoesNotElectAnOutdatedLeader. Without ELR, the
// logs are compared when the operator requests an unclean election.
func TestRecoveryWithoutELRDoesNotElectAnOutdatedLeader(t *testing.T) {
	runStoppable(t, &Cluster{observers: 3}, 6, func(c *Cluster) {
		old, survivor, leader := c.Members[:2], c.Members[2], c.Members[3]
		req := kmsg.NewPtrUpdateFeaturesRequest()
		req.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: "eligible.leader.replicas.version", UpgradeType: 2}}
		resp, err := c.request(req)
		c.must(err)
		c.must(kerr.ErrorForCode(resp.(*kmsg.UpdateFeaturesResponse).ErrorCode))

		c.assignNumbers("t", 4, 5, 6)
		time.Sleep(time.Second)
		if survivor.image().ELREnabled() {
			t.Fatal("ELR is still enabled")
		}
		survivor.Kill()
		leader.Pause()
		time.Sleep(30 * time.Second)
		c.putNumbers("t", 5, 10)
		for _, m := range old {
			m.Kill()
		}

		survivor.mustRecoverQuorum()
		leader.Resume()
		startAll(survivor)
		c.AwaitBrokers(4)
		_, err = c.Admin().ElectLeaders(context.Background(), kadm.ElectLiveReplica, nil)
		c.must(err)
		c.mustHaveNumbers("t", 10)
	})
}

// assignNumbers creates a topic with one partition on the given replicas and writes the numbers 0 to 4.
func (c *Cluster) assignNumbers(topic string, replicas ...int32) {
	c.T.Helper()
	c.Within(formTimeout, "the topic "+topic, func() error {
		req := kmsg.NewPtrCreateTopicsRequest()
		req.Topics = []kmsg.CreateTopicsRequestTopic{{Topic: topic, NumPartitions: -1, ReplicationFactor: -1,
			ReplicaAssignment: []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Replicas: replicas}}}}
		resp, err := c.request(req)
		if err == nil {
			err = kerr.ErrorForCode(resp.(*kmsg.CreateTopicsResponse).Topics[0].ErrorCode)
		}
		return err
	})
	c.putNumbers(topic, 0, 5)
}

// TestOnlyControllerLosesItsMetadata verifies that the brokers stop instead of following the empty controller, and that
// a broker's copy of the metadata can repair the cluster.
func TestOnlyControllerLosesItsMetadata(t *testing.T) {
	for name, lose := range map[string]func(m *Member, old *vfstest.Mem){
		"new disk": func(m *Member, _ *vfstest.Mem) { m.wipe(); m.ClusterID = clusterID },
		"old copy": func(m *Member, old *vfstest.Mem) { m.files = old },
	} {
		t.Run(name, func(t *testing.T) {
			runStoppable(t, &Cluster{observers: 3}, 4, func(c *Cluster) {
				controller, brokers := c.Members[0], c.Members[1:]
				old := copyOf(controller.files)
				c.CreateTopic("t", 4)
				c.putNumbers("t", 0, 10)
				time.Sleep(time.Second)
				controller.Kill()
				lose(controller, old)
				startAll(controller)
				for _, m := range brokers {
					m.mustExit("brolga quorum recover")
				}
				controller.Stop()
				controller.moveLogAway()
				c.must(controller.files.MkdirAll(metadataLogDir, 0o755))
				for path, content := range brokers[0].contents(metadataLogDir) {
					c.must(vfs.WriteFile(controller.files, path, []byte(content)))
				}
				controller.mustRecoverQuorum()
				c.Heal("t")
				c.mustHaveNumbers("t", 10)
			})
		})
	}
}

// TestGrowFromOneNodeToThree grows a standalone node or a single voter to a quorum of three, and shrinks it again.
func TestGrowFromOneNodeToThree(t *testing.T) {
	for name, first := range map[string][]string{
		"only voter": {"controller.quorum.voters=1@10.0.0.1:9093"},
		"standalone": {"controller.quorum.voters="},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, &Cluster{Seed: 1}, 3, func(c *Cluster) {
				one, others := c.Members[0], c.Members[1:]
				dynamicConfig := []string{"controller.quorum.voters=", "controller.quorum.bootstrap.servers=10.0.0.1:9093,10.0.0.2:9093"}
				one.Overrides = first
				startAll(one)
				c.AwaitBrokers(1)
				_, err := c.Admin().CreateTopic(context.Background(), 1, 1, map[string]*string{"min.insync.replicas": new("1")}, "t")
				c.must(err)
				c.putNumbers("t", 0, 5)
				one.Stop()
				for _, one.Overrides = range [][]string{nil, dynamicConfig} {
					startAll(one)
					one.mustExit("kafka-features upgrade --feature kraft.version=1", "a separate cluster by mistake")
				}
				one.Overrides = first
				startAll(one)
				c.AwaitBrokers(1)
				if name == "only voter" {
					others[0].wipe()
					startAll(others[0])
					others[0].mustExit("has the voters [1]", "lists [1 2 3]")
					if files := others[0].contents(dataDir); len(files) > 0 {
						t.Errorf("the rejected node wrote %d files", len(files))
					}
				}
				was := c.kraftVersion()
				c.upgradeToDynamic()
				if is := c.kraftVersion(); was != 0 || is != 1 {
					t.Errorf("kraft.version went from %d to %d, want from 0 to 1", was, is)
				}
				if err := c.setKRaftVersion(0); !errors.Is(err, kerr.InvalidUpdateVersion) {
					t.Errorf("the downgrade returned %v, want %v", err, kerr.InvalidUpdateVersion)
				}
				one.Stop()
				for i, m := range c.Members {
					m.Overrides = dynamicConfig
					startAll(m)
					c.AwaitBrokers(i + 1)
				}
				for _, m := range others {
					c.addController(m)
				}
				c.awaitVoters(c.Members...)

				one.Stop()
				c.createAt(others[0], "without-1")
				one.Overrides = []string{"controller.quorum.voters=1@10.0.0.1:9093"}
				startAll(one)
				c.AwaitBrokers(3)
				if len(c.log.matching(regexp.MustCompile(`node 1 WARN controller.quorum.voters is outdated`))) != 1 {
					t.Error("the outdated list was not reported")
				}
				c.mustHaveNumbers("t", 5)
				c.removeController(one.ID, one.storedDirectoryID())
				c.awaitVoters(others...)
				time.Sleep(10 * time.Second)
				c.must(c.checkVoters(others...)) // the static voter list must not add the removed controller back
			})
		})
	}
}

// TestStaticVotersMove verifies that a change of addresses is not a membership change.
func TestStaticVotersMove(t *testing.T) {
	runStoppable(t, &Cluster{}, 3, func(c *Cluster) {
		c.CreateTopic("t", 1)
		c.putNumbers("t", 0, 5)
		stopAll(c.Members...)
		for _, m := range c.Members {
			m.Host = fmt.Sprint("10.0.2.", m.ID)
		}
		c.Heal("t")
		c.mustHaveNumbers("t", 5)
		c.upgradeToDynamic()
		stopAll(c.Members...)
		c.dynamic = true // the log has the new addresses
		c.Heal("t")
		c.awaitVoters(c.Members...)
	})
}
