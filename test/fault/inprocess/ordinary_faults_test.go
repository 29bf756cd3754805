package inprocess

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/storage/logdir"
)

// TestOrdinaryFaults injects only the faults of an ordinary day, and fails if one of the protections against rare faults reacts. It
// also fails if an acknowledged record is lost, unless the producer used acks=1 and its own leader had a fault or was reassigned.
//
// By default, each kind of fault occurs once with each durability. A full run has 300 events.
func TestOrdinaryFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("make release-check runs this scenario")
	}
	t.Parallel()
	seeds, events := uint64(1), len(ordinaryFaults)
	if full() {
		seeds, events = 5, 30
	}
	first := number(t, firstSeedVariable, 1)
	for _, durability := range []string{"os", "fsync"} {
		for seed := first; seed < first+number(t, seedsVariable, seeds); seed++ {
			t.Run(fmt.Sprintf("%s seed %d", durability, seed), func(t *testing.T) {
				t.Parallel()
				runOrdinaryDay(t, seed, durability, events)
			})
		}
	}
}

func runOrdinaryDay(t *testing.T, seed uint64, durability string, events int) {
	settings := []string{"log.durability=" + durability, "auto.leader.rebalance.enable=false", "log.initial.task.delay.ms=0",
		"log.cleaner.backoff.ms=2000", "log.cleaner.dedupe.buffer.size=2097152", "log.retention.check.interval.ms=3000"}
	RunWithObservers(t, seed, 4, 1, settings, func(c *Cluster) {
		d := &ordinaryDay{c: c, fsync: durability == "fsync", load: newAuditedLoad(c), health: &healthObserver{c, c.openSampler()}}
		d.crashed, d.uncleanStarts = map[int32]bool{}, map[int32][]time.Duration{}
		d.health.console.Start()
		defer d.health.console.Close()
		var order []int
		for event := range events {
			if len(order) == 0 {
				order = c.rng.Perm(len(ordinaryFaults))
			}
			fault := ordinaryFaults[order[0]]
			order = order[1:]
			c.logf("event %d: %s", event, fault.name)
			if err := d.run(fault.inject); err != nil {
				c.T.Fatalf("event %d (%s): %v", event, fault.name, err)
			}
		}
		if err := d.load.verifyAll(); err != nil {
			c.T.Error(err)
		}
		c.T.Logf("%d events in %v: %s", events, c.now().Round(time.Second), d.load)
	})
}

// ordinaryDay is a cluster of four brokers, three of which are controllers, that goes through one ordinary fault after another.
type ordinaryDay struct {
	c      *Cluster
	fsync  bool
	load   *auditedLoad
	health *healthObserver

	crashed       map[int32]bool            // the brokers that were killed or lost power, and have not started since
	uncleanStarts map[int32][]time.Duration // when each broker started after that

	// The following fields describe the current event.
	faultyUntil map[int32]time.Duration // when each broker's last fault ended
	reassigned  map[topicPartition]bool
}

var ordinaryFaults = []struct {
	name   string
	inject func(*ordinaryDay)
}{
	{"one clean restart", func(d *ordinaryDay) { d.restart(d.members(1), (*Member).Stop) }},
	{"clean restarts in any order", func(d *ordinaryDay) { d.restart(d.members(2+d.c.rng.IntN(3)), (*Member).Stop) }},
	{"kills", func(d *ordinaryDay) { d.restart(d.members(1+d.c.rng.IntN(4)), d.kill) }},
	{"a power failure", (*ordinaryDay).cutPower},
	{"an isolated broker", (*ordinaryDay).isolate},
	{"a broken link", (*ordinaryDay).breakLink},
	{"an outage of the controllers", (*ordinaryDay).outage},
	{"an outage and an isolated broker", func(d *ordinaryDay) {
		d.outageWith(func(m *Member) { d.c.Net.Split([]string{m.Host}, d.c.others(m)) })
	}},
	{"an outage and a frozen broker", func(d *ordinaryDay) { d.outageWith(func(m *Member) { d.c.Net.Pause(m.Host) }) }},
	{"a reassignment", (*ordinaryDay).reassign},
	{"a reassignment and a restart", func(d *ordinaryDay) {
		d.reassign()
		d.restart(d.members(1), (*Member).Stop)
	}},
}

// reactions matches the log lines of everything that an ordinary fault must not cause.
var reactions = regexp.MustCompile(`.*( ERROR |Requesting leadership|Rebuilding replica|Unclean leader election).*`)

// run injects a fault under load, waits for the cluster to recover, and checks what has happened.
func (d *ordinaryDay) run(inject func(*ordinaryDay)) error {
	d.faultyUntil, d.reassigned = map[int32]time.Duration{}, map[topicPartition]bool{}
	stop := d.load.start()
	defer stop()
	d.pause(3 * time.Second)
	inject(d)
	d.c.Heal(auditedTopics...)
	d.pause(2 * time.Second)
	stop()
	d.c.Within(healTimeout, "only the expected findings", d.checkFindings)
	var errs []error
	for _, line := range d.c.log.matching(reactions) {
		errs = append(errs, errors.New(line[0]))
	}
	for _, m := range d.c.Members {
		for _, path := range m.leftoverCopies() {
			errs = append(errs, fmt.Errorf("node %d keeps %s", m.ID, path))
		}
	}
	mayBeLost := func(a acknowledgment) bool {
		return a.acks == 1 && (a.at <= d.faultyUntil[a.broker] || d.reassigned[a.topicPartition])
	}
	return errors.Join(append(errs, d.load.verifyNew(mayBeLost))...)
}

// checkFindings returns an error if a finding remains after the recovery. The exceptions are those about repeated faults, which
// outlast them by design. A broker must report crashes if, and only if, the test has made it crash three times within the window.
func (d *ordinaryDay) checkFindings() error {
	if err := d.health.problemsExcept(health.BrokerCrashing, health.BrokerFlapping, health.DiskSlow); err != nil {
		return err
	}

	for _, m := range d.c.Members {
		crashes := 0
		for _, at := range d.uncleanStarts[m.ID] {
			if d.c.now()-at <= logdir.CrashWindow {
				crashes++
			}
		}

		report := m.Node().Health()
		if reported := report.Find(health.BrokerCrashing) != nil; reported != (crashes >= 3) {
			return fmt.Errorf("node %d has crashed %d times recently, and reports %+v", m.ID, crashes, report.Findings)
		}
	}
	return nil
}

// pause waits for a random time of at most limit.
func (d *ordinaryDay) pause(limit time.Duration) { time.Sleep(d.c.randomDuration(0, limit)) }

// members returns n members in random order.
func (d *ordinaryDay) members(n int) (some []*Member) {
	for _, id := range d.c.pick(n) {
		some = append(some, d.c.Members[id-1])
	}
	return some
}

// restart ends the members one after another, and starts them in another order.
func (d *ordinaryDay) restart(members []*Member, end func(*Member)) {
	for _, m := range members {
		d.c.logf("ending node %d", m.ID)
		end(m)
		d.pause(4 * time.Second)
	}
	d.start(members)
}

func (d *ordinaryDay) kill(m *Member) {
	m.Kill()
	d.crashed[m.ID] = true
}

func (d *ordinaryDay) start(members []*Member) {
	d.pause(6 * time.Second)
	for _, i := range d.c.rng.Perm(len(members)) {
		m := members[i]
		d.c.logf("starting node %d", m.ID)
		d.faultyUntil[m.ID] = d.c.now()
		if d.crashed[m.ID] {
			d.uncleanStarts[m.ID] = append(d.uncleanStarts[m.ID], d.c.now())
			delete(d.crashed, m.ID)
		}
		m.Start()
		d.pause(5 * time.Second)
	}
}

// cutPower cuts the power of one member or, with fsync, of any number at once.
func (d *ordinaryDay) cutPower() {
	members := d.members(1)
	if d.fsync {
		members = d.members(1 + d.c.rng.IntN(4))
	}
	for _, m := range members {
		d.c.logf("node %d loses power", m.ID)
		m.LosePower()
		d.crashed[m.ID] = true
	}
	d.start(members)
}

func (d *ordinaryDay) isolate() {
	m := d.members(1)[0]
	d.c.logf("isolating node %d", m.ID)
	d.c.Net.Split([]string{m.Host}, d.c.others(m))
	d.healNetwork(m)
}

func (d *ordinaryDay) breakLink() {
	ends := d.members(2)
	d.c.logf("cutting the link from node %d to node %d", ends[0].ID, ends[1].ID)
	d.c.Net.Cut(ends[0].Host, ends[1].Host)
	d.healNetwork(ends...)
}

// outage disconnects the controllers from each other and from the brokers. Every broker that leads a partition must keep acknowledging
// records, and no leader may change.
func (d *ordinaryDay) outage() {
	before := d.c.leaderEpochs()
	d.cutControllers()
	time.Sleep(5 * time.Second)
	since := d.c.now()
	time.Sleep(2 * time.Second)
	d.pause(10 * time.Second)
	for p := range int32(partitionsPerTopic) {
		for _, acks := range []int16{1, -1} {
			if tp := (topicPartition{plainTopic, p}); !d.load.acknowledgedSince(since, tp, acks) {
				d.c.failf("%s acknowledged no record with acks=%d during the outage", tp, acks)
			}
		}
	}
	d.c.Net.Heal()
	time.Sleep(10 * time.Second)
	if after := d.c.leaderEpochs(); !maps.Equal(before, after) {
		d.c.failf("the leader epochs were %v before the outage, and %v after it", before, after)
	}
}

// outageWith begins an outage before or after the controllers have reacted to the fault of one broker. Only safety is required.
func (d *ordinaryDay) outageWith(fault func(*Member)) {
	m := d.members(1)[0]
	d.c.logf("node %d fails", m.ID)
	fault(m)
	d.pause(6 * time.Second)
	d.cutControllers()
	time.Sleep(4 * time.Second)
	d.healNetwork(m)
}

func (d *ordinaryDay) cutControllers() {
	d.c.logf("disconnecting the controllers")
	for _, m := range d.c.Members {
		d.c.Net.CutControllers(m.Host)
	}
}

// leaderEpochs returns the leader epoch of every partition.
func (c *Cluster) leaderEpochs() map[topicPartition]int32 {
	epochs := map[topicPartition]int32{}
	for t := range c.newestImage().Topics() {
		for number, p := range t.Partitions() {
			epochs[topicPartition{t.Name, number}] = p.LeaderEpoch
		}
	}
	return epochs
}

// healNetwork ends a network fault after a while. The affected brokers need some more time to learn whether they still lead.
func (d *ordinaryDay) healNetwork(affected ...*Member) {
	d.pause(15 * time.Second)
	d.c.logf("healing the network")
	d.c.Net.Heal()
	for _, m := range affected {
		d.faultyUntil[m.ID] = d.c.now() + 2*time.Second
	}
	time.Sleep(2 * time.Second)
}

// reassign moves about half of the partitions.
func (d *ordinaryDay) reassign() {
	var req kadm.AlterPartitionAssignmentsReq
	for i, tp := range auditedPartitions() {
		if i == 0 || d.c.rng.IntN(2) == 0 {
			req.Assign(tp.topic, tp.partition, d.c.pick(3))
			d.reassigned[tp] = true
		}
	}
	d.c.Within(formTimeout, "the reassignment", func() error {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		r, err := d.load.admin.AlterPartitionAssignments(ctx, req)
		return errors.Join(err, r.Error())
	})
	d.pause(100 * time.Millisecond)
}

// partitionFile matches the files that a partition directory normally has.
var partitionFile = regexp.MustCompile(`^(\d{20}\.(log|index|timeindex|txnindex|snapshot)(\.deleted|\.cleaned|\.swap)?|` +
	`partition\.metadata|leader-epoch-checkpoint|brolga\.manifest)(\.tmp)?$`)

// leftoverCopies returns the unusual files in the member's partition directories.
func (m *Member) leftoverCopies() (paths []string) {
	dirs, err := m.files.ReadDir(dataDir)
	m.c.noError(err)
	for _, dir := range dirs {
		isAudited := func(tp topicPartition) bool { return dir.Name() == tp.String() }
		if !slices.ContainsFunc(auditedPartitions(), isAudited) && !offsetsDir.MatchString(dir.Name()) {
			continue
		}
		files, _ := m.files.ReadDir(dataDir + "/" + dir.Name()) // a reassignment may have removed it since
		for _, f := range files {
			if !partitionFile.MatchString(f.Name()) {
				paths = append(paths, dir.Name()+"/"+f.Name())
			}
		}
	}
	return paths
}

var offsetsDir = regexp.MustCompile(`^__consumer_offsets-\d+$`)
