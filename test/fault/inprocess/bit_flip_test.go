package inprocess

import (
	"context"
	"encoding/binary"
	"fmt"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/twmb/franz-go/pkg/kadm"
)

// TestFlippedReplicaLeadsLater flips bits in all kinds of files of one replica while its broker is down. The broker
// restarts, catches up and then leads all partitions. All acknowledged records must be readable from it.
func TestFlippedReplicaLeadsLater(t *testing.T) {
	runScenario(t, scenario{want: []string{"flipped", "it leads"}, inject: func(w *Workload, did faultCounts) {
		c := w.c
		m := c.randomMember()
		for i := range 3 {
			time.Sleep(c.randomDuration(6*time.Second, 9*time.Second)) // wait until much of the log is flushed
			if i%2 == 0 {
				m.Kill()
			} else {
				m.Stop()
			}
			c.Within(30*time.Second, "an ISR without the one that is down", func() error { return w.without(m) })
			for range 6 {
				did["flipped"] += w.flipOne(m)
			}
			m.Start()
			c.Heal(w.topic)
			time.Sleep(c.randomDuration(2*time.Second, 3*time.Second)) // the member may now detect the damage and restart
			c.Heal(w.topic)
			c.Within(30*time.Second, "the damaged one leads", func() error { return w.makeLeader(m) })
			did["it leads"] += w.leads(m)
		}
	}})
}

// flipOne flips a bit in one of a stopped member's files of the topic, or in a checkpoint. It
// returns the number of flipped bits.
func (w *Workload) flipOne(m *Member) int {
	c := w.c
	dir := dataDir
	if c.rng.IntN(4) > 0 {
		dir = path.Join(dataDir, fmt.Sprintf("%s-%d", w.topic, c.rng.IntN(int(w.partitions))))
	}
	entries, err := m.files.ReadDir(dir)
	if err != nil {
		return 0 // the log was renamed and has not been created again yet
	}
	var names []string
	for _, e := range entries {
		if name := e.Name(); !e.IsDir() && (dir != dataDir || strings.HasSuffix(name, "-checkpoint")) && name != "partition.metadata" {
			names = append(names, path.Join(dir, name))
		}
	}
	if len(names) == 0 {
		return 0
	}
	slices.Sort(names)
	name := names[c.rng.IntN(len(names))]
	at := -1
	if !m.corrupt(name, func(c *Cluster, b []byte) []byte {
		at = c.rng.IntN(len(b))
		if strings.HasSuffix(name, ".log") && uncheckable(b, at) {
			at += batch.HeaderSize // skip the batch header
		}
		bit := c.rng.IntN(8)
		if strings.HasSuffix(name, "leader-epoch-checkpoint") {
			bit = 7 // a non-numeric value is detected, but a wrong number is not
		}
		b[at] ^= 1 << bit
		return b
	}) {
		return 0
	}
	c.logf("node %d: a bit of byte %d of %s is flipped", m.ID, at, name)
	c.T.Logf("node %d: byte %d of %s", m.ID, at, name)
	return 1
}

// uncheckable reports whether a byte belongs to the base offset or leader epoch of the last
// batch. These are not covered by the CRC, and no batch follows that would contradict them.
// docs/reference/replicas.md explains the consequences.
func uncheckable(b []byte, at int) bool {
	last := 0
	for next := 0; next+batch.HeaderSize <= len(b); next += 12 + int(binary.BigEndian.Uint32(b[next+8:])) {
		last = next
	}
	return (at >= last && at < last+8) || (at >= last+12 && at < last+16)
}

// makeLeader makes a member the leader of all partitions of the topic by changing the order of
// their replicas.
func (w *Workload) makeLeader(m *Member) error {
	if w.leads(m) == int(w.partitions) {
		return nil
	}
	order := []int32{m.ID}
	for _, other := range w.c.Members {
		if other != m {
			order = append(order, other.ID)
		}
	}
	var req kadm.AlterPartitionAssignmentsReq
	set := kadm.TopicsSet{}
	for p := range w.partitions {
		req.Assign(w.topic, p, order)
		set.Add(w.topic, p)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	admin := w.c.Admin()
	if _, err := admin.AlterPartitionAssignments(ctx, req); err != nil {
		return err
	}
	if _, err := admin.ElectLeaders(ctx, kadm.ElectPreferredReplica, set); err != nil {
		return err
	}
	return fmt.Errorf("node %d leads %d of %d", m.ID, w.leads(m), w.partitions)
}
