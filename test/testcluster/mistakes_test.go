package testcluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/vfs"
)

// mistake is one mistake of an operator.
type mistake struct {
	name string
	// make makes it, while the victim is stopped. It may stop other members.
	make func(s *mishap)
}

// mishap is one scenario: a mistake with a victim, and what the operator knows in order to follow advice.
type mishap struct {
	*Cluster
	victim  *Member
	oldCopy *vfs.Mem // of the victim's disk
	// remedies maps a text in a node's exit error to what that advice tells the operator to do.
	remedies map[string]func(m *Member)
	// mustExit are the members that have to reject their start, with the files that they have to leave unchanged.
	mustExit map[*Member]map[string]string
	// after runs when all members have been started.
	after func()
}

const otherClusterID = "q1Sh-9_ISia_zwGINzRvyQ"

var mistakes = []mistake{
	{"start order", func(*mishap) {}},
	{"wiped disk", func(s *mishap) {
		s.victim.wipe()
		s.remedies["Format the data directory"] = func(m *Member) { m.formatPlain(clusterID) }
	}},
	{"wiped disk with CLUSTER_ID", func(s *mishap) { s.victim.wipe(); s.victim.ClusterID = clusterID }},
	{"wiped and formatted as before", func(s *mishap) {
		s.victim.files = vfs.NewMem() // so the directory id is the same
		s.must(s.victim.format())
	}},
	{"deleted metadata log", func(s *mishap) { s.victim.setLogAside() }},
	{"restored old copy", func(s *mishap) { s.victim.files = s.oldCopy }},
	{"swapped disks", func(s *mishap) {
		a, b := s.victim, s.Members[int(s.victim.ID)%3]
		s.stop(b)
		a.files, b.files = b.files, a.files
		ownA, ownB := b.files, a.files
		s.expectRejection(a, b)
		s.remedies["point log.dirs to the correct directory"] = func(m *Member) {
			if other := map[*Member]*Member{a: b, b: a}[m]; other.Running() {
				other.mustExit("point log.dirs to the correct directory")
				s.checkUnchanged(other)
			}
			a.files, b.files = ownA, ownB
		}
	}},
	{"wrong cluster id", func(s *mishap) {
		s.victim.ClusterID = otherClusterID
		s.expectRejection(s.victim)
		s.remedies["set CLUSTER_ID="+clusterID] = func(m *Member) { m.ClusterID = clusterID }
	}},
	{"new disk formatted for another cluster", func(s *mishap) {
		s.victim.wipe()
		s.victim.formatPlain(otherClusterID)
		s.remedies["empty the data directories"] = func(m *Member) { m.wipe(); m.ClusterID = clusterID }
	}},
	{"only itself as voter", func(s *mishap) { s.listVoters(s.victim) }},
	{"a voter missing", func(s *mishap) { s.listVoters(s.victim, s.Members[int(s.victim.ID)%3]) }},
	{"a voter too many", func(s *mishap) { s.listVoters(append(slices.Clone(s.Members), &Member{ID: 7, Host: "10.0.0.7"})...) }},
	{"duplicate node id", func(s *mishap) { s.after = func() { s.runDuplicate(vfs.NewMem()) } }},
	{"cloned disk", func(s *mishap) {
		clone := copyOf(s.victim.files)
		s.after = func() { s.runDuplicate(clone) }
	}},
}

// The kinds of quorum.
const (
	static = iota
	dynamic
	upgraded // to dynamic, with controller.quorum.voters still in the configuration
)

// TestOperatorMistakes makes one mistake at a time under load. The cluster has to heal, or the affected node has to stop
// with advice that works. The checks of Workload.Judge then find lost records and merged histories.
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

func runMistake(c *Cluster, m mistake, kind int) {
	s := &mishap{Cluster: c, victim: c.Members[c.rng.IntN(3)], mustExit: map[*Member]map[string]string{}, remedies: map[string]func(*Member){
		"and start this node again; it will keep its partitions": (*Member).setLogAside,
	}}
	s.startInAnyOrder()
	c.AwaitBrokers(3)
	if kind == upgraded {
		c.upgradeToDynamic()
	}
	c.CreateTopic("t", 2)
	w := c.Workload("t", 2, 2, 25)
	time.Sleep(time.Second)
	if s.oldCopy = copyOf(s.victim.files); c.rng.IntN(2) == 0 { // a snapshot of the running volume, or a copy at rest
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
	c.say("mistake on node %d: %s", s.victim.ID, m.name)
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
		c.found("%d nodes did not reject their start", len(s.mustExit))
	}

	// The quorum needs the victim's vote now.
	other := c.Members[int(s.victim.ID)%3]
	other.Kill()
	c.createAt(s.victim, "last")
	c.Heal("t", "later", "last")
	if h := w.Judge(); h.Acked() < 20 {
		c.T.Errorf("inconclusive: %d records were acknowledged", h.Acked())
	}
}

func (s *mishap) stop(m *Member) {
	switch {
	case !m.Running():
	case s.rng.IntN(2) == 0:
		s.say("stop node %d", m.ID)
		m.Stop()
	default:
		s.say("kill node %d", m.ID)
		m.Kill()
	}
}

// startInAnyOrder starts the stopped members. Some pauses are longer than any of them waits for the others.
func (s *mishap) startInAnyOrder() {
	for _, i := range s.rng.Perm(3) {
		if m := s.Members[i]; !m.Running() {
			time.Sleep([]time.Duration{0, 0, 30 * time.Millisecond, time.Second, 6 * time.Second, 13 * time.Second}[s.rng.IntN(6)])
			s.say("start node %d", m.ID)
			m.start(true)
		}
	}
}

func (s *mishap) expectRejection(members ...*Member) {
	for _, m := range members {
		s.mustExit[m] = m.contents(dataDir)
	}
}

// listVoters gives the victim a wrong controller.quorum.voters.
func (s *mishap) listVoters(members ...*Member) {
	var list []string
	for _, m := range members {
		list = append(list, fmt.Sprintf("%d@%s", m.ID, m.controllerAddress()))
	}
	s.victim.Overrides = []string{"controller.quorum.voters=" + strings.Join(list, ",")}
	s.expectRejection(s.victim)
	s.remedies["Restore the previous setting"] = func(m *Member) { m.Overrides = nil }
}

// followAdvice does what exited nodes and warnings say, until all members are voters and brokers.
func (s *mishap) followAdvice() {
	done := map[string]bool{}
	s.Eventually(3*healLimit, "a healthy cluster", func() error {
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

func (s *mishap) remedy(m *Member, err error) {
	s.checkUnchanged(m)
	if _, swapped := s.remedies["point log.dirs to the correct directory"]; m != s.victim && !swapped {
		s.found("node %d stopped for a mistake on node %d: %v", m.ID, s.victim.ID, err)
	}
	for text, remedy := range s.remedies {
		if strings.Contains(err.Error(), text) {
			remedy(m)
			return
		}
	}
	s.T.Fatalf("node %d exited without advice that fits: %v", m.ID, err)
}

func (s *mishap) checkUnchanged(m *Member) {
	if before, ok := s.mustExit[m]; ok && !maps.Equal(before, m.contents(dataDir)) {
		s.found("node %d changed files although its start was rejected", m.ID)
	}
	delete(s.mustExit, m)
}

// runDuplicate starts a second process with the victim's node id on another machine. It has to stop, and only it.
func (s *mishap) runDuplicate(files *vfs.Mem) {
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
