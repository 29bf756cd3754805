package inprocess

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// mistake is an operator error.
type mistake struct {
	name string
	// make applies the mistake while the victim is stopped. It may stop other members.
	make func(s *incident)
}

// incident is one scenario: a mistake, its victim, and the state needed to follow the nodes' advice.
type incident struct {
	*Cluster
	victim  *Member
	oldCopy *vfstest.Mem // an earlier copy of the victim's disk
	// remedies maps a text in a node's exit error to the action that the error recommends.
	remedies map[string]func(m *Member)
	// mustExit maps the members that must fail to start to the files that they must leave unchanged.
	mustExit map[*Member]map[string]string
	// after runs when all members have been started.
	after func()
}

const otherClusterID = "q1Sh-9_ISia_zwGINzRvyQ"

var mistakes = []mistake{
	{"start order", func(*incident) {}},
	{"wiped disk", func(s *incident) {
		s.victim.wipe()
		s.remedies["format the data directory"] = func(m *Member) { m.formatPlain(clusterID) }
	}},
	{"wiped disk with CLUSTER_ID", func(s *incident) { s.victim.wipe(); s.victim.ClusterID = clusterID }},
	{"wiped and formatted as before", func(s *incident) {
		s.victim.files = vfstest.NewMem() // keep the same directory ID
		s.must(s.victim.format())
	}},
	{"deleted metadata log", func(s *incident) { s.victim.moveLogAway() }},
	{"restored old copy", func(s *incident) { s.victim.files = s.oldCopy }},
	{"swapped disks", func(s *incident) {
		a, b := s.victim, s.Members[int(s.victim.ID)%3]
		s.stop(b)
		a.files, b.files = b.files, a.files
		ownA, ownB := b.files, a.files
		s.expectRejection(a, b)
		s.remedies["point log.dirs to the right directory"] = func(m *Member) {
			if other := map[*Member]*Member{a: b, b: a}[m]; other.Running() {
				other.mustExit("point log.dirs to the right directory")
				s.checkUnchanged(other)
			}
			a.files, b.files = ownA, ownB
		}
	}},
	{"wrong cluster id", func(s *incident) {
		s.victim.ClusterID = otherClusterID
		s.expectRejection(s.victim)
		s.remedies["set CLUSTER_ID="+clusterID] = func(m *Member) { m.ClusterID = clusterID }
	}},
	{"new disk formatted for another cluster", func(s *incident) {
		s.victim.wipe()
		s.victim.formatPlain(otherClusterID)
		s.remedies["empty the data directories"] = func(m *Member) { m.wipe(); m.ClusterID = clusterID }
	}},
	{"only itself as voter", func(s *incident) { s.listVoters(s.victim) }},
	{"a voter missing", func(s *incident) { s.listVoters(s.victim, s.Members[int(s.victim.ID)%3]) }},
	{"a voter too many", func(s *incident) { s.listVoters(append(slices.Clone(s.Members), &Member{ID: 7, Host: "10.0.0.7"})...) }},
	{"duplicate node id", func(s *incident) { s.after = func() { s.runDuplicate(vfstest.NewMem()) } }},
	{"cloned disk", func(s *incident) {
		clone := copyOf(s.victim.files)
		s.after = func() { s.runDuplicate(clone) }
	}},
}

// The kinds of quorum.
const (
	static = iota
	dynamic
	upgraded // upgraded to dynamic, with controller.quorum.voters still configured
)

// TestOperatorMistakes makes one mistake at a time under load. The cluster must heal, or the affected node must stop
// with advice that works. The checks of Workload.Verify then find lost records and merged histories.
//
// The seed selects the mistake, the kind of quorum and whether there are snapshots; consecutive seeds cover all
// combinations. By default each mistake runs twice, and with BROLGA_TEST_FULL=1 there are 1,008 scenarios.
func TestOperatorMistakes(t *testing.T) {
	t.Parallel()
	count := uint64(2 * len(mistakes))
	switch {
	case full():
		count = 1008
	case testing.Short():
		count = 3
	}
	first, count := number(t, firstSeedVariable, 1), number(t, seedsVariable, count)
	for seed := first; seed < first+count; seed++ {
		m, kind, snapshots := mistakes[seed%uint64(len(mistakes))], int(seed%3), seed/uint64(len(mistakes))%2 == 1
		t.Run(fmt.Sprintf("seed %d %s %s", seed, m.name, []string{"static", "dynamic", "upgraded"}[kind]), func(t *testing.T) {
			t.Parallel()
			c := &Cluster{Seed: seed, dynamic: kind == dynamic, compacts: true, noGroup: true}
			if snapshots {
				c.overrides = []string{"metadata.log.max.snapshot.interval.ms=500"}
			}
			run(t, c, 3, func(c *Cluster) { runMistake(c, m, kind) })
		})
	}
}

// A volume snapshot of a running broker looks like the disk of a killed one, which has all acknowledged records. Only the
// length of the metadata log shows that it is outdated. If the broker stayed eligible, it could be elected after an outage of
// the whole cluster, and the other replicas would truncate their logs.
func TestRolledBackVolumeIsNotComplete(t *testing.T) {
	t.Parallel()
	for _, rolledBack := range []bool{false, true} {
		Run(t, 1, 3, nil, func(c *Cluster) {
			victim := c.Members[2]
			c.CreateTopic("t", 1)
			c.Heal("t")
			snapshot := copyOf(victim.files)
			c.CreateTopic("later", 1)
			time.Sleep(3 * time.Second)
			for _, m := range c.Members {
				m.Kill()
			}
			if rolledBack {
				victim.files = snapshot
			}
			c.Heal("t", "later")
			registered := c.log.matching(regexp.MustCompile(`Registering broker.* broker=3 .*intact=(\w+)`))
			if len(registered) != 2 || registered[1][1] != fmt.Sprint(!rolledBack) {
				c.failf("rolled back: %t, registrations: %q", rolledBack, registered)
			}
		})
	}
}

func runMistake(c *Cluster, m mistake, kind int) {
	s := &incident{Cluster: c, victim: c.Members[c.rng.IntN(3)], mustExit: map[*Member]map[string]string{}, remedies: map[string]func(*Member){
		"and start this node again; it will keep its partitions": (*Member).moveLogAway,
	}}
	s.startInAnyOrder()
	c.AwaitBrokers(3)
	if kind == upgraded {
		c.upgradeToDynamic()
	}
	c.CreateTopic("t", 2)
	w := c.Workload("t", 2, 2, 25)
	time.Sleep(time.Second)
	if s.oldCopy = copyOf(s.victim.files); c.rng.IntN(2) == 0 { // a snapshot of the live volume, or a copy of the stopped one
		s.victim.Stop()
		s.oldCopy = copyOf(s.victim.files)
		c.Heal("t")
	}
	c.CreateTopic("later", 1)
	c.Heal("t", "later")
	time.Sleep(2 * time.Second)

	if c.rng.IntN(2) == 0 || m.name == "start order" {
		for _, i := range c.rng.Perm(3) {
			s.stop(c.Members[i])
			time.Sleep(c.randomDuration(0, time.Second))
		}
	}
	s.stop(s.victim)
	c.logf("mistake on node %d: %s", s.victim.ID, m.name)
	m.make(s)
	if kind != static && len(s.victim.Overrides) > 0 {
		delete(s.mustExit, s.victim) // a wrong voter list is only a warning
	}
	s.startInAnyOrder()
	s.followAdvice()
	if s.after != nil {
		s.after()
	}
	if len(s.mustExit) > 0 {
		c.failf("%d nodes did not reject their start", len(s.mustExit))
	}

	// The quorum now depends on the victim's vote.
	other := c.Members[int(s.victim.ID)%3]
	other.Kill()
	c.createAt(s.victim, "last")
	c.Heal("t", "later", "last")
	if h := w.Verify(); h.Acked() < 20 {
		c.T.Errorf("inconclusive: %d records were acknowledged", h.Acked())
	}
}

func (s *incident) stop(m *Member) {
	switch {
	case !m.Running():
	case s.rng.IntN(2) == 0:
		s.logf("stop node %d", m.ID)
		m.Stop()
	default:
		s.logf("kill node %d", m.ID)
		m.Kill()
	}
}

// startInAnyOrder starts the stopped members. Some pauses are longer than their startup timeouts.
func (s *incident) startInAnyOrder() {
	for _, i := range s.rng.Perm(3) {
		if m := s.Members[i]; !m.Running() {
			time.Sleep([]time.Duration{0, 0, 30 * time.Millisecond, time.Second, 6 * time.Second, 13 * time.Second}[s.rng.IntN(6)])
			s.logf("start node %d", m.ID)
			m.start(true)
		}
	}
}

func (s *incident) expectRejection(members ...*Member) {
	for _, m := range members {
		s.mustExit[m] = m.contents(dataDir)
	}
}

// listVoters gives the victim a wrong controller.quorum.voters.
func (s *incident) listVoters(members ...*Member) {
	var list []string
	for _, m := range members {
		list = append(list, fmt.Sprintf("%d@%s", m.ID, m.controllerAddress()))
	}
	s.victim.Overrides = []string{"controller.quorum.voters=" + strings.Join(list, ",")}
	s.expectRejection(s.victim)
	s.remedies["Restore the previous setting"] = func(m *Member) { m.Overrides = nil }
}

// followAdvice applies the advice in exit errors and warnings until all members are voters and brokers.
func (s *incident) followAdvice() {
	done := map[string]bool{}
	s.Within(3*healTimeout, "a healthy cluster", func() error {
		time.Sleep(500 * time.Millisecond)
		for _, m := range s.Members {
			if err := m.exited(); err != nil {
				s.remedy(m, err)
			}
		}
		for _, m := range s.Members {
			if !m.Running() {
				m.start(true)
			}
		}
		s.followReplaceAdvice(done)
		if slices.ContainsFunc(s.Members, func(m *Member) bool { return m.Node() == nil }) {
			return errors.New("a node has not started")
		}
		return s.checkVoters(s.Members...)
	})
}

func (s *incident) remedy(m *Member, err error) {
	s.checkUnchanged(m)
	if _, swapped := s.remedies["point log.dirs to the right directory"]; m != s.victim && !swapped {
		s.failf("node %d stopped for a mistake on node %d: %v", m.ID, s.victim.ID, err)
	}
	for text, remedy := range s.remedies {
		if strings.Contains(err.Error(), text) {
			remedy(m)
			return
		}
	}
	s.T.Fatalf("node %d exited without advice that fits: %v", m.ID, err)
}

func (s *incident) checkUnchanged(m *Member) {
	if before, ok := s.mustExit[m]; ok && !maps.Equal(before, m.contents(dataDir)) {
		s.failf("node %d changed files although its start was rejected", m.ID)
	}
	delete(s.mustExit, m)
}

// runDuplicate starts a second process with the victim's node ID on another machine. The duplicate must exit, and the
// victim must keep running.
func (s *incident) runDuplicate(files *vfstest.Mem) {
	dup := &Member{ID: s.victim.ID, Host: "10.0.0.9", c: s.Cluster, files: files, ClusterID: clusterID}
	dup.start(true)
	defer func() {
		if dup.Running() {
			dup.Stop()
		}
	}()
	dup.mustExit(fmt.Sprintf("Two processes have node.id=%d", dup.ID))
	for _, m := range s.Members {
		if err := m.exited(); err != nil {
			s.T.Fatalf("node %d stopped because of the duplicate: %v", m.ID, err)
		}
	}
	s.awaitVoters(s.Members...)
}
