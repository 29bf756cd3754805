package inprocess

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
	"github.com/brolga-io/brolga/internal/storage/logdir"
	"github.com/brolga-io/brolga/test/fault/faultsweep"
)

// repairTimeout is how long the operator waits for an automatic repair before looking for advice.
const repairTimeout = 25 * time.Second

// sweepRow is one fault in one file.
type sweepRow struct {
	*sweepState
	c           *Cluster
	victim      *Member
	client      *faultsweep.Client
	file, fault string
	expected    map[string]faultsweep.History
	lost        [][2]int64 // offset ranges of soloTopic whose loss was announced
	outcome     faultsweep.Outcome
}

// runRow runs one row and passes its outcome to report.
func (s *sweepState) runRow(t *testing.T, file, fault string, report func(faultsweep.Outcome)) {
	r := &sweepRow{sweepState: s, c: s.cluster(), file: file, fault: fault, expected: maps.Clone(s.histories), outcome: faultsweep.Correct}
	solo := *s.histories[soloTopic].(*faultsweep.Records)
	solo.Lost = r.isAnnounced
	r.expected[soloTopic] = &solo
	run(t, r.c, s.nodes, func(c *Cluster) {
		r.victim, r.client = c.Members[0], c.sweepClient()
		defer r.client.Close()
		r.begin()
		err := r.repair()
		if errors.Is(err, faultsweep.ErrWrong) {
			r.outcome = faultsweep.Wrong
		} else if err != nil {
			r.outcome = faultsweep.Stuck
		}
		time.Sleep(time.Second) // the followers learn the victim's log start offsets
		r.stopVictim()
		if others := r.checkOthers(); others != nil {
			r.outcome, err = faultsweep.Spread, others
		}
		report(r.outcome)
		if err != nil {
			c.T.Errorf("outcome %s: %v", r.outcome, err)
		} else {
			c.T.Logf("outcome %s", r.outcome)
		}
	})
}

// begin starts a copy of the prepared cluster and applies the fault.
func (r *sweepRow) begin() {
	time.Sleep(time.Until(r.stoppedAt))
	for i, m := range r.c.Members {
		m.files = copyOf(r.disks[i])
		if r.power {
			m.boots++
		}
		if m != r.victim {
			m.Start()
		}
	}
	if !r.all {
		r.c.AwaitBrokers(r.nodes - 1)
	}
	if r.running {
		startAll(r.victim)
		for topic := range r.expected {
			r.c.must(faultsweep.Retry(func() error { return r.client.Prefer(topic) }))
		}
	}
	if failing, ok := ioFaults[r.fault]; ok {
		r.victim.inject.Store(new(vfstest.Injector(func(op vfstest.Op, name string) error {
			if op == failing && (strings.TrimSuffix(name, vfs.TempSuffix) == r.file || path.Dir(name) == r.file) {
				return syscall.EIO
			}
			return nil
		})))
	} else if r.fault != "" {
		r.c.must(r.versions.Damage(r.file, r.fault)(r.victim.files))
	}
	r.c.logf("%s: %s", r.fault, r.file)
	if !r.running {
		startAll(r.victim)
	}
}

func (r *sweepRow) stopVictim() {
	if r.victim.Running() {
		r.victim.Stop()
	}
}

var errExited = errors.New("the victim has exited")

// await checks each topic until it has passed, with the victim as its leader if the victim is running. One wrong answer ends it.
func (r *sweepRow) await(topics []string) (err error) {
	deadline := time.Now().Add(repairTimeout)
	for pause := 100 * time.Millisecond; len(topics) > 0 && time.Now().Before(deadline); pause += pause / 2 {
		time.Sleep(pause)
		err = nil
		topics = slices.DeleteFunc(topics, func(topic string) bool {
			failed := r.check(topic)
			err = errors.Join(err, failed)
			return failed == nil
		})
		if errors.Is(err, faultsweep.ErrWrong) {
			return err
		}
		if exit := r.victim.exited(); exit != nil {
			return fmt.Errorf("%w: %w", errExited, exit)
		}
	}
	return err
}

func (r *sweepRow) check(topic string) error {
	if !r.victim.Running() {
		return r.expected[topic].Check(r.client)
	}
	if p, err := r.client.Partition(topic); err != nil || p.LeaderId != faultsweep.Victim {
		return errors.Join(fmt.Errorf("the victim does not lead %s", topic), r.client.Prefer(topic))
	}
	if err := r.expected[topic].Check(r.client); err != nil {
		return err
	}
	if image := r.victim.image(); image != nil && image.TopicByName(lateTopic) == nil {
		return fmt.Errorf("%w: the topic %s is missing", faultsweep.ErrWrong, lateTopic)
	}
	return r.client.Prefer(topic)
}

// checkOthers checks the replicated topics while the victim is down.
func (r *sweepRow) checkOthers() error {
	if r.nodes == 1 {
		return nil
	}
	return r.await(slices.DeleteFunc(slices.Sorted(maps.Keys(r.expected)), func(topic string) bool { return topic == soloTopic }))
}

// repair waits until the victim serves everything. If it does not recover automatically, the operator follows its advice. One step
// may lead to a second, as when a new meta.properties no longer matches the metadata log.
func (r *sweepRow) repair() error {
	for step, seen := 0, 0; len(r.expected) > 0; step++ {
		err := r.await(slices.Sorted(maps.Keys(r.expected)))
		if err == nil || errors.Is(err, faultsweep.ErrWrong) || step == 2 {
			return err
		}
		advice := err.Error()
		if !errors.Is(err, errExited) {
			advice = strings.Join(r.c.log.errorsOf(faultsweep.Victim)[seen:], "\n")
		}
		for topic, history := range r.expected { // the replicated topics must not wait for the operator
			if r.nodes > 1 && topic != soloTopic {
				r.c.Within(repairTimeout, topic+" before the repair", func() error { return history.Check(r.client) })
			}
		}
		r.stopVictim()
		r.outcome = faultsweep.Stopped
		if !r.follow(advice) {
			return fmt.Errorf("no usable advice: %w", err)
		}
		seen = len(r.c.log.errorsOf(faultsweep.Victim))
		startAll(r.victim)
	}
	return r.client.Create("new", []int32{faultsweep.Victim}) // the loss of metadata was accepted
}

// follow does what a message says, and reports whether it contained advice.
func (r *sweepRow) follow(message string) bool {
	says := func(pattern string) bool { return regexp.MustCompile("(?i)" + pattern).MatchString(message) }
	r.c.logf("the operator reads: %s", message)
	switch files := r.victim.files; {
	case says("without the journal.*brolga log accept-loss"):
		dir := path.Dir(r.file)
		r.c.must(logdir.AcceptJournalLoss(files, dir, func(error) bool { return true }))
		if dir == dataDir { // the command warns that any unreplicated partition there may have lost its tail
			r.outcome = faultsweep.Reported
			delete(r.expected, soloTopic)
		}
	case says("repair or replace the disk"):
		r.victim.inject.Store(nil)
	case says("meta.properties.*kafka-storage format --ignore-formatted"):
		meta := logdir.MetaProperties{NodeID: r.victim.ID, ClusterID: clusterID, DirectoryID: r.victim.directoryID(9)}
		r.c.must(logdir.WriteMetaProperties(files, path.Dir(r.file), meta))
	case says("rename " + metadataLogDir):
		r.victim.moveLogAway()
	case says("brolga quorum recover") && r.nodes == 1:
		if strings.Contains(r.victim.mustRecoverQuorum(), "The metadata records at offsets") {
			r.outcome, r.expected = faultsweep.Reported, nil
		}
	case says("has no metadata log.*start with empty directories") && r.nodes == 1:
		r.victim.wipe()
		r.outcome, r.expected = faultsweep.Reported, nil
	case says("brolga log accept-loss"):
		now := func() int64 { return time.Now().UnixMilli() }
		r.c.must(logdir.AcceptLoss(files, dataDir+"/"+soloTopic+"-0", now, func(plan *commitlog.LossPlan) bool {
			for _, lost := range plan.Lost {
				r.lost = append(r.lost, [2]int64{lost.From, lost.To})
			}
			for _, t := range plan.Aborted {
				r.lost = append(r.lost, [2]int64{t.FirstOffset, t.FirstOffset + faultsweep.BatchRecords})
			}
			return true
		}))
	default:
		return false
	}
	return true
}

var lossWarning = regexp.MustCompile(`node 1 (?:WARN|ERROR) .*topic=solo .*lostFrom=(\d+) (?:lostTo|logStartOffset)=(\d+)`)

// isAnnounced reports whether the operator was told that an offset of soloTopic is lost.
func (r *sweepRow) isAnnounced(offset int64) bool {
	r.outcome = faultsweep.Reported
	if r.lost == nil {
		for _, m := range r.c.log.matching(lossWarning) {
			from, _ := strconv.ParseInt(m[1], 10, 64)
			to, _ := strconv.ParseInt(m[2], 10, 64)
			r.lost = append(r.lost, [2]int64{from, to})
		}
	}
	return slices.ContainsFunc(r.lost, func(lost [2]int64) bool { return lost[0] <= offset && offset < lost[1] })
}
