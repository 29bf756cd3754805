package inprocess

import (
	"context"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/health"
)

// copiesOfRemovedRecords returns the suffixes of the files in which m keeps records that it removed from t-0.
func (m *Member) copiesOfRemovedRecords() (suffixes []string) {
	entries, err := m.files.ReadDir(dataDir + "/t-0")
	m.c.noError(err)
	for _, e := range entries {
		if suffix := path.Ext(e.Name()); slices.Contains([]string{".lost", ".kept", ".unflushed"}, suffix) {
			suffixes = append(suffixes, suffix)
		}
	}
	return suffixes
}

// losePowerWithHole cuts the power of m. All its writes reach the disk, except for some bytes of the record in t-0 with the given value.
func (m *Member) losePowerWithHole(value string) {
	at := strings.Index(m.readFirstSegment(), value)
	if at < 0 {
		m.c.T.Fatalf("node %d does not have %q", m.ID, value)
	}
	m.Kill()
	m.boots++
	m.overwrite(firstSegment, int64(at), 0, 0, 0)
}

// wantNoReport checks that no node has reported a loss or kept a copy.
func (c *Cluster) wantNoReport() {
	c.T.Helper()
	for _, m := range c.Members {
		// What remains of a killed process logs that its disk is gone.
		errs := slices.DeleteFunc(c.log.errorsOf(m.ID), func(line string) bool { return strings.Contains(line, "injected") })
		if copies := m.copiesOfRemovedRecords(); len(copies)+len(errs) > 0 {
			c.T.Errorf("node %d has the files %v and the errors %q", m.ID, copies, errs)
		}
		if r := m.Node().Health(); len(r.Findings) > 0 {
			c.T.Errorf("node %d: %+v", m.ID, r.Findings)
		}
	}
}

func TestHoleInUnflushedRecordsIsNotReported(t *testing.T) {
	t.Parallel()
	for _, role := range []string{"leader", "follower", "leader with uncommitted records"} {
		t.Run(role, func(t *testing.T) {
			Run(t, 1, 3, nil, func(c *Cluster) {
				c.CreateTopic("t", 1)
				c.produceValues("first", "second", "third")
				leader := c.newestImage().TopicByName("t").Partition(0).Leader
				victim, hole := c.Members[leader-1], "second"
				switch role {
				case "follower":
					victim = c.Members[leader%3]
				case "leader with uncommitted records":
					client := c.Client(kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
					send := func(value string) {
						c.noError(client.ProduceSync(context.Background(), &kgo.Record{Topic: "t", Value: []byte(value)}).FirstErr())
					}
					send("connected")
					c.Net.Split([]string{victim.Host}, []string{c.Members[leader%3].Host, c.Members[(leader+1)%3].Host})
					hole = "unreplicated"
					send(hole)
					send("another")
				}
				victim.losePowerWithHole(hole)
				c.Net.Heal()
				c.produceValues("later")
				c.Heal("t")
				if len(c.log.matching(regexp.MustCompile("(Truncated invalid unflushed data|Removed an interrupted write).*topic=t "))) == 0 {
					t.Error("recovery did not find the hole")
				}
				time.Sleep(time.Second)
				c.wantNoReport()
			})
		})
	}
}

func TestHoleInTheOnlyCopyIsReported(t *testing.T) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes, " nodes"), func(t *testing.T) {
			Run(t, 1, nodes, nil, func(c *Cluster) {
				_, err := c.Admin().CreateTopic(context.Background(), 1, int16(nodes), nil, "t")
				c.noError(err)
				c.produceValues("first", "second", "third")
				for _, m := range c.Members {
					m.losePowerWithHole("second")
				}
				c.Heal("t")
				leader := c.Members[c.newestImage().TopicByName("t").Partition(0).Leader-1]
				if r := leader.Node().Health(); r.Find(health.LostRecords) == nil || len(c.log.errorsOf(leader.ID)) == 0 {
					t.Errorf("the leader has the files %v and reports %+v", leader.copiesOfRemovedRecords(), r.Findings)
				}
			})
		})
	}
}

func TestPowerFailuresUnderLoadAreNotReported(t *testing.T) {
	t.Parallel()
	for _, durability := range []string{"os", "fsync"} {
		t.Run(durability, func(t *testing.T) {
			Run(t, 1, 3, []string{"log.durability=" + durability}, func(c *Cluster) {
				c.noGroup = true
				c.CreateTopic("t", 2, "segment.bytes=1048576")
				w := c.Workload("t", 2, 2, 4)
				for _, m := range c.Members {
					w.pause(3 * time.Second)
					m.LosePower()
					c.Heal("t")
				}
				w.pause(time.Second)
				c.wantNoReport()
				w.Verify()
			})
		})
	}
}

func (c *Cluster) setDurability(value string) {
	resps, err := c.Admin().AlterBrokerConfigs(context.Background(), []kadm.AlterConfig{{Name: "log.durability", Value: &value}})
	c.noError(err)
	c.noError(resps[0].Err)
	time.Sleep(100 * time.Millisecond)
}

// TestDurabilityChangedAtRunTime cuts the power of all nodes, which lose everything that is not synced. They may claim to have all
// records only if that is true.
func TestDurabilityChangedAtRunTime(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change func(c *Cluster)
		intact bool
	}{
		"enabled": {func(c *Cluster) { c.setDurability("fsync") }, true},
		"enabled, but not synced yet": {func(c *Cluster) {
			for _, m := range c.Members {
				m.inject.Store(new(vfstest.Injector(delayPartitionSyncs)))
			}
			c.setDurability("fsync")
		}, false},
		"disabled": {func(c *Cluster) {
			c.setDurability("fsync")
			c.setDurability("os")
			c.produceValues("unsynced")
		}, false},
		"disabled while syncing": {func(c *Cluster) {
			for _, m := range c.Members {
				m.inject.Store(new(vfstest.Injector(delayPartitionSyncs)))
			}
			c.setDurability("fsync")
			c.setDurability("os")
			time.Sleep(3 * time.Second)
			c.produceValues("unsynced")
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			Run(t, 1, 3, nil, func(c *Cluster) {
				c.CreateTopic("t", 1)
				c.produceValues("first", "last")
				tc.change(c)
				for _, m := range c.Members {
					synced := m.files.CrashClone(vfstest.CrashOptions{})
					m.LosePower()
					m.files = synced
					m.inject.Store(nil)
				}
				c.Members[0].Start()
				c.Members[1].Start()
				c.AwaitBrokers(2)
				registrations := c.log.matching(regexp.MustCompile(`Registering broker .* intact=(\w+)`))
				for _, r := range registrations[len(c.Members):] {
					if r[1] != fmt.Sprint(tc.intact) {
						t.Errorf("after the power failure: %s", r[0])
					}
				}
				if !tc.intact {
					return
				}
				if got := c.committedValues("last"); len(got) != 2 {
					t.Errorf("read %q", got)
				}
			})
		})
	}
}

func delayPartitionSyncs(op vfstest.Op, name string) error {
	if op == vfstest.OpSync && name == firstSegment {
		time.Sleep(time.Second) // simulated time
	}
	return nil
}
