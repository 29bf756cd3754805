package inprocess

import (
	"hash/crc32"
	"maps"
	"net"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/test/fault/faultsweep"
)

const (
	secondDataDir = "/data2"
	// soloTopic has its only replica on the victim, and lateTopic is the last one in the metadata log.
	soloTopic = "solo"
	lateTopic = "late"
	// sweepSample selects one in this many rows, unless BROLGA_TEST_FULL is set.
	sweepSample = 12
)

var (
	sweepSettings = slices.Concat(faultsweep.Settings, []string{
		"log.dirs=" + dataDir + "," + secondDataDir, "log.scrub.bytes.per.second=0",
		"metadata.log.max.record.bytes.between.snapshots=1000", "internal.metadata.log.segment.bytes=1000",
	})
	// sweepRegressions are the rows that have found a bug, and are always part of the sample.
	sweepRegressions = []string{
		"kill/plain-0:partition.metadata/read-error", "running/plain-0:middle.timeindex/read-error", "term/data:meta.properties/zeros",
		"term-single/__cluster_metadata-0:directory/delete", "kill-single/__cluster_metadata-0:directory/stale",
		"term-all/plain-0:partition.metadata/delete", "power-single/data:journal-checkpoint/delete",
	}
	ioFaults = map[string]vfstest.Op{"read-error": vfstest.OpRead, "write-error": vfstest.OpWrite}
)

// sweepState is the state of a cluster at the time of a fault. It is prepared once, and each row runs on a copy.
type sweepState struct {
	name    string
	nodes   int
	kill    bool // the victim is killed instead of stopped
	power   bool // the nodes run with log.durability=fsync and lose power; only the journal has faults
	all     bool // the other nodes stop with it
	running bool // the fault happens after the victim has started again

	disks     []*vfstest.Mem
	stoppedAt time.Time
	histories map[string]faultsweep.History // by topic
	versions  faultsweep.Versions
}

// TestFileFaults is the file fault sweep; see package faultsweep. To run one row:
//
//	BROLGA_TEST_FULL=1 make test PKG=test/fault/inprocess RUN='TestFileFaults/^kill$/plain-0:first.log/delete'
func TestFileFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("make release-check runs the sweep")
	}
	t.Parallel()
	var all, compared faultsweep.Results
	t.Cleanup(func() { t.Logf("all rows:%v\nthe rows that are compared with Kafka:%v", &all, &compared) })
	for _, s := range []*sweepState{
		{name: "term", nodes: 3},
		{name: "kill", nodes: 3, kill: true},
		{name: "term-all", nodes: 3, all: true},
		{name: "kill-all", nodes: 3, all: true, kill: true},
		{name: "running", nodes: 3, all: true, running: true},
		{name: "term-single", nodes: 1, all: true},
		{name: "kill-single", nodes: 1, all: true, kill: true},
		{name: "power-all", nodes: 3, all: true, kill: true, power: true},
		{name: "power-single", nodes: 1, all: true, kill: true, power: true},
	} {
		t.Run(s.name, func(t *testing.T) {
			run(t, s.cluster(), s.nodes, s.prepare)
			s.runRow(t, "", "", func(outcome faultsweep.Outcome) {
				if outcome != faultsweep.Correct {
					t.Errorf("without a fault, the outcome is %q", outcome)
				}
			})
			kinds := s.versions[len(s.versions)-1].Kinds()
			for _, kind := range slices.Sorted(maps.Keys(kinds)) {
				for _, fault := range s.faults(kind, kinds[kind]) {
					t.Run(kind+"/"+fault, func(t *testing.T) {
						t.Parallel()
						s.runRow(t, kinds[kind], fault, func(outcome faultsweep.Outcome) {
							all.Add(s.groupOf(kind), outcome)
							for group, members := range faultsweep.Compared {
								if _, io := ioFaults[fault]; !io && !s.all && slices.Contains(members, kind) {
									compared.Add(group, outcome)
								}
							}
						})
					})
				}
			}
		})
	}
}

func (s *sweepState) cluster() *Cluster {
	c := &Cluster{Seed: 1, overrides: sweepSettings}
	if s.nodes == 1 {
		c.overrides = append(slices.Clone(sweepSettings), "controller.quorum.voters=") // standalone
	}
	if s.power {
		c.overrides = append(slices.Clone(c.overrides), "log.durability=fsync")
	}
	return c
}

func (s *sweepState) groupOf(kind string) string {
	switch {
	case s.power:
		return "Journal, after a power failure of all nodes"
	case strings.HasPrefix(kind, path.Base(metadataLogDir)):
		return "Metadata log"
	case strings.HasPrefix(kind, "__"):
		return "Offsets, transaction state and share state"
	case strings.HasPrefix(kind, soloTopic):
		return "Unreplicated topics"
	case strings.HasPrefix(kind, path.Base(dataDir)):
		return "Checkpoints and other files of a data directory"
	}
	return "Replicated topics"
}

// faults returns the faults to run for a kind of file.
func (s *sweepState) faults(kind, file string) []string {
	if s.power && !strings.Contains(kind, "journal") {
		return nil
	}
	topic, _, _ := strings.Cut(kind, "-0:")
	if s.nodes == 1 && (s.histories[topic] != nil || topic == lateTopic) && topic != soloTopic {
		return nil // only the history of soloTopic can account for an accepted loss
	}
	faults := append(faultsweep.Faults(file), "read-error")
	if s.running {
		faults = []string{"delete", "read-error", "write-error"}
	}
	return slices.DeleteFunc(faults, func(fault string) bool {
		_, io := ioFaults[fault]
		row := path.Join(s.name, kind, fault)
		selected := full() || crc32.ChecksumIEEE([]byte(row))%sweepSample == 0 || slices.Contains(sweepRegressions, row)
		return !selected || (!io && s.versions.Damage(file, fault) == nil)
	})
}

func (c *Cluster) sweepClient() *faultsweep.Client {
	var addresses []string
	for _, m := range c.Members {
		addresses = append(addresses, m.Address())
	}
	return faultsweep.NewClient(func(address string, timeout time.Duration) (net.Conn, error) {
		return c.Net.Dial("10.0.2.1", address, timeout)
	}, addresses...)
}

// prepare writes the histories and stops the cluster.
func (s *sweepState) prepare(c *Cluster) {
	victim, client := c.Members[0], c.sweepClient()
	defer client.Close()
	var replicas []int32
	for _, m := range c.Members {
		replicas = append(replicas, m.ID)
		m.Start()
	}
	c.AwaitBrokers(s.nodes)
	// The topics alternate between the data directories. The loss of an unflushed tail looks like a power failure, so the only
	// copy is flushed.
	soloConfigs := append([]string{"flush.messages=1"}, faultsweep.SmallSegments...)
	if s.power {
		soloConfigs = nil
	}
	c.must(client.Create(soloTopic, replicas[:1], soloConfigs...))
	c.must(client.Create("plain", replicas, faultsweep.SmallSegments...))
	for _, topic := range []string{faultsweep.OffsetsTopic, "compacted", faultsweep.TransactionsTopic} {
		c.must(client.Create(topic, replicas, faultsweep.Compacted...))
	}
	c.must(client.Create(faultsweep.ShareTopic, replicas, "internal.segment.bytes=1024"))
	s.histories = map[string]faultsweep.History{
		soloTopic: &faultsweep.Records{Topic: soloTopic}, "plain": &faultsweep.Records{Topic: "plain"},
		"compacted": &faultsweep.Keys{Topic: "compacted"}, faultsweep.TransactionsTopic: &faultsweep.Producers{},
		faultsweep.OffsetsTopic: faultsweep.Offsets{Of: "plain"}, faultsweep.ShareTopic: faultsweep.Shares{Of: "plain"},
	}
	remember := func() {
		files, err := faultsweep.ReadFiles(copyOf(victim.files), dataDir, secondDataDir)
		c.must(err)
		s.versions = append(s.versions, files)
	}
	for round := range faultsweep.Rounds {
		for _, topic := range slices.Sorted(maps.Keys(s.histories)) {
			c.must(faultsweep.Retry(func() error { return client.Prefer(topic) }))
			c.must(s.histories[topic].Write(client, round))
		}
		time.Sleep(time.Second)
		if round == faultsweep.RestartRound {
			victim.Stop()
		}
		remember()
		if !victim.Running() {
			victim.Start()
		}
	}
	c.must(client.Create(lateTopic, replicas))
	if s.power {
		// A stale journal must lack writes that its checkpoint has counted. Losing only those of the last five seconds cannot be detected.
		c.must(s.histories[soloTopic].Write(client, faultsweep.Rounds))
	}
	time.Sleep(6 * time.Second) // for compaction and the checkpoints
	if s.power {                // these records are only in the journal
		c.must(s.histories[soloTopic].Write(client, faultsweep.Rounds+1))
		time.Sleep(300 * time.Millisecond)
	}
	s.stop(c)
	remember()
	for _, topic := range []string{"plain", "compacted"} {
		_, err := victim.files.Stat(secondDataDir + "/" + topic + "-0") // as faultsweep.Compared assumes
		c.must(err)
	}
}

func (s *sweepState) stop(c *Cluster) {
	stopping := c.Members[:1]
	if s.all {
		stopping = c.Members
	}
	if !s.kill {
		for _, m := range stopping {
			m.proc.end(false) // all at the same time
		}
	}
	for _, m := range stopping {
		switch {
		case s.power:
			m.LosePower()
		case s.kill:
			m.Kill()
		default:
			m.Stop()
		}
	}
	time.Sleep(10 * time.Second) // any other nodes take over
	for _, m := range c.Members {
		s.disks = append(s.disks, copyOf(m.files))
	}
	s.stoppedAt = time.Now()
}
