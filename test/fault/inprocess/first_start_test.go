package inprocess

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/broker/cluster/bootstrap"
)

// replaceVolume gives a stopped member an empty volume, and formats it as the container's entry point does.
func (m *Member) replaceVolume() {
	m.wipe()
	m.ClusterID = clusterID
	m.c.must(bootstrap.MarkVotersUndecided(m.files, dataDir))
	m.formatPlain(clusterID)
	m.c.must(m.files.SyncDir("/"))
}

// runContainers calls f with n new containers that have only controller.quorum.bootstrap.servers, and are not started.
func runContainers(t *testing.T, seed uint64, n int, f func(c *Cluster)) {
	t.Helper()
	run(t, &Cluster{Seed: seed, dynamic: true}, n, func(c *Cluster) {
		for _, m := range c.Members {
			m.replaceVolume()
		}
		f(c)
	})
}

// mustWait checks that the members keep running without a metadata log, and that one of them logs the reason.
func (c *Cluster) mustWait(reason string, members ...*Member) {
	c.T.Helper()
	time.Sleep(2 * time.Minute) // longer than every timeout of a start
	for _, m := range members {
		if err := m.exited(); err != nil {
			c.T.Fatalf("node %d exited: %v", m.ID, err)
		}
		if len(m.contents(metadataLogDir)) > 0 {
			c.T.Fatalf("node %d has begun a metadata log", m.ID)
		}
	}
	if c.log.matching(regexp.MustCompile(regexp.QuoteMeta(reason))) == nil {
		c.T.Fatalf("no node has logged %q", reason)
	}
}

// mustForm checks that all members become the voters and brokers of one cluster.
func (c *Cluster) mustForm() {
	c.T.Helper()
	c.AwaitBrokers(len(c.Members))
	c.awaitVoters(c.Members...)
}

// awaitInitialVoters waits until a member has stored the initial voters.
func (m *Member) awaitInitialVoters() {
	for began := time.Now(); len(m.contents(metadataLogDir)) == 0; time.Sleep(latency) {
		if time.Since(began) > formTimeout {
			m.c.T.Fatalf("node %d has not stored the initial voters", m.ID)
		}
	}
}

func listing(addresses string) []string {
	return []string{"controller.quorum.bootstrap.servers=" + addresses}
}

func TestContainersWaitForAllListedControllers(t *testing.T) {
	t.Parallel()
	for late := range 3 {
		runContainers(t, 1, 3, func(c *Cluster) {
			early := []*Member{c.Members[(late+1)%3], c.Members[(late+2)%3]}
			early[0].Overrides = listing("10.0.0.3:9093,10.0.0.1:9093,10.0.0.2:9093") // the order does not matter
			startAll(early...)
			c.mustWait("the controller at "+c.Members[late].controllerAddress()+" is not responding", early...)

			startAll(c.Members[late])
			c.mustForm()
			if began := c.log.matching(regexp.MustCompile(`node (\d) INFO Starting a new cluster`)); len(began) != 1 || began[0][1] != "1" {
				t.Errorf("got %q, want only node 1 to start a cluster", began)
			}

			// Later starts need only a majority.
			stopAll(c.Members...)
			startAll(early...)
			c.AwaitBrokers(2)
		})
	}
}

func TestContainersFormOneClusterDespiteRestarts(t *testing.T) {
	t.Parallel()
	for seed := range uint64(12) {
		runContainers(t, seed, 3, func(c *Cluster) {
			startAll(c.Members...)
			for range 4 {
				time.Sleep(time.Duration(c.rng.IntN(150)) * time.Millisecond)
				m := c.Members[c.rng.IntN(3)]
				if seed%2 == 0 {
					m.Kill()
				} else {
					m.LosePower()
				}
				startAll(m)
			}
			c.mustForm()
		})
	}
}

// TestContainerIsAwayWhenTheLowestBegins stops a node after it has responded that it is empty.
func TestContainerIsAwayWhenTheLowestBegins(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		away      int
		losesDisk bool
	}{{0, false}, {0, true}, {2, false}, {2, true}} {
		t.Run(fmt.Sprintf("%+v", test), func(t *testing.T) {
			t.Parallel()
			runContainers(t, 1, 3, func(c *Cluster) {
				startAll(c.Members[1:]...)
				time.Sleep(time.Second + 50*time.Millisecond)
				startAll(c.Members[0])
				c.Members[0].awaitInitialVoters()

				away := c.Members[test.away]
				away.Kill()
				if test.losesDisk {
					away.replaceVolume()
				}
				time.Sleep(30 * time.Second)
				startAll(away)
				c.mustForm()
			})
		})
	}
}

func TestContainersThatDisagreeFormNoCluster(t *testing.T) {
	t.Parallel()
	for reason, mistake := range map[string]func(*Member){
		"it must be the same on all controllers": func(m *Member) { m.Overrides = listing("10.0.0.2:9093,10.0.0.3:9093") },
		"two controllers have node.id=1": func(m *Member) {
			m.Overrides, m.ID = []string{"node.id=1"}, 1
			m.replaceVolume()
			m.ID = 3
		},
		"has the cluster ID Zg7nR3vXQ0a5wBfK1mPd8A": func(m *Member) {
			m.ClusterID = "Zg7nR3vXQ0a5wBfK1mPd8A"
			m.formatPlain(m.ClusterID)
		},
		// Formatted with --no-initial-controllers, which is also how an earlier release waits for a quorum.
		"is not waiting to form a new quorum": func(m *Member) {
			m.wipe()
			m.formatPlain(clusterID)
		},
	} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			runContainers(t, 1, 3, func(c *Cluster) {
				third := c.Members[2]
				mistake(third)
				startAll(c.Members...)
				c.mustWait(reason, c.Members[:2]...)

				third.Stop()
				third.Overrides = nil
				third.replaceVolume()
				startAll(third)
				c.mustForm()
			})
		})
	}
}

// TestContainersJoinAnExistingQuorum has a first node that is formatted with --standalone, as earlier releases format every container.
func TestContainersJoinAnExistingQuorum(t *testing.T) {
	t.Parallel()
	runContainers(t, 1, 3, func(c *Cluster) {
		last := c.Members[2]
		last.wipe()
		last.formatPlain(clusterID)
		c.must(last.formatVoters([]*Member{last}))
		startAll(c.Members...)
		c.AwaitBrokers(3)
		c.awaitVoters(last)
	})
}

func TestContainerThatIsNotListedJoinsAsObserver(t *testing.T) {
	t.Parallel()
	runContainers(t, 1, 3, func(c *Cluster) {
		for _, m := range c.Members {
			m.Overrides = listing("10.0.0.2:9093")
		}
		startAll(c.Members[0], c.Members[2])
		c.mustWait("the controller at 10.0.0.2:9093 is not responding", c.Members[0], c.Members[2])
		startAll(c.Members[1])
		c.AwaitBrokers(3)
		c.awaitVoters(c.Members[1])
	})
}

func TestSingleContainerStartsAlone(t *testing.T) {
	t.Parallel()
	for _, overrides := range [][]string{
		nil,
		append(listing("unknown:9093"), "advertised.listeners=PLAINTEXT://10.0.0.1:9092,CONTROLLER://unknown:9093"),
	} {
		runContainers(t, 1, 1, func(c *Cluster) {
			m := c.Members[0]
			m.Overrides = overrides
			for range 2 {
				startAll(m)
				c.AwaitBrokers(1)
				m.Stop()
			}
		})
	}
}

func TestContainersWithNewVolumesWaitForTheOthers(t *testing.T) {
	t.Parallel()
	runContainers(t, 1, 3, func(c *Cluster) {
		c.overrides = []string{"controller.quorum.auto.join.enable=true"}
		startAll(c.Members...)
		c.mustForm()
		c.assignNumbers("t", 1, 2, 3)
		stopAll(c.Members...)

		first, second := c.Members[0], c.Members[1]
		unmounted := second.files
		first.replaceVolume()
		second.replaceVolume()
		startAll(first, second)
		c.mustWait("the controller at 10.0.0.3:9093 is not responding", first, second)

		second.Stop()
		second.files = unmounted
		startAll(c.Members[1:]...)
		c.mustForm()
		c.mustHaveNumbers("t", 5)
	})
}

func TestFormattedNodeWithoutDataNeedsARunningQuorum(t *testing.T) {
	t.Parallel()
	for name, dynamic := range map[string]bool{"static": false, "dynamic": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run(t, &Cluster{Seed: 1, dynamic: dynamic}, 3, func(c *Cluster) {
				startAll(c.Members...)
				c.AwaitBrokers(3)
				c.assignNumbers("t", 1, 2, 3)
				stopAll(c.Members...)

				// No volume is mounted.
				second, third := c.Members[1].files, c.Members[2].files
				for _, m := range c.Members {
					m.WasFormatted = true
					m.wipe()
				}
				c.Members[0].ClusterID = clusterID
				startAll(c.Members...)
				for _, m := range c.Members {
					m.mustExit("are now empty or missing", "kafka-storage format")
					if files := m.contents(dataDir); len(files) > 0 {
						t.Errorf("node %d wrote %d files", m.ID, len(files))
					}
				}

				// Only the first node's disk is new, and it starts shortly before the others.
				startAll(c.Members[0])
				time.Sleep(5 * time.Second)
				c.Members[1].files, c.Members[2].files = second, third
				startAll(c.Members[1:]...)
				c.AwaitBrokers(3)
				c.mustHaveNumbers("t", 5)
			})
		})
	}
}
