package logdir

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// createJournaled creates n partitions of topic "wide", each with three records that are only in the journal.
func (w *testEnv) createJournaled(d *Dirs, n int32) (all []Deletion) {
	var logs []*commitlog.Log
	for i := range n {
		all = append(all, Deletion{tp("wide", i), id(2)})
		logs = append(logs, w.create(d, tp("wide", i), id(2)))
	}
	for _, records := range []int{1, 2} {
		for _, l := range logs {
			w.fill(l, records)
		}
		w.commit(d, logs...)
	}
	return all
}

func TestRemovingPartitionsTakesAFixedNumberOfSyncs(t *testing.T) {
	recreate := func(w *testEnv, d *Dirs, all []Deletion) {
		for _, x := range all {
			w.create(d, x.TopicPartition, id(3))
		}
	}
	for name, remove := range map[string]func(*testEnv, *Dirs, []Deletion){
		"deleted and created again": func(w *testEnv, d *Dirs, all []Deletion) {
			w.must(d.DeleteAll(all))
			recreate(w, d, all)
		},
		"found stray after a restart": func(w *testEnv, d *Dirs, all []Deletion) {
			var tps []commitlog.TopicPartition
			for _, x := range all {
				tps = append(tps, x.TopicPartition)
			}
			w.must(d.MarkStray(tps...))
		},
	} {
		count := func(partitions int32) (syncs int) {
			w := newTestEnv(t)
			counting := false
			w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, _ string) error {
				if counting && (op == vfstest.OpSync || op == vfstest.OpSyncDir) {
					syncs++
				}
				return nil
			})
			d, _ := w.openJournaled()
			all := w.createJournaled(d, partitions)
			for _, x := range all {
				d.setCleaned(d.partitions[x.TopicPartition], 1)
			}
			if strings.Contains(name, "restart") {
				w.close(d, true)
				d = w.open()
			}
			counting = true
			remove(w, d, all)
			return syncs
		}
		if few, many := count(2), count(50); many != few {
			t.Errorf("%s: %d syncs for 2 partitions, and %d for 50", name, few, many)
		}
	}
}

func TestDeleteAllSkipsOtherTopics(t *testing.T) {
	w := newTestEnv(t)
	d := w.open()
	w.create(d, tp("a", 0), id(1))
	w.create(d, tp("b", 0), id(2))
	w.must(d.DeleteAll([]Deletion{{tp("a", 0), id(9)}, {tp("unknown", 0), id(9)}, {tp("b", 0), id(2)}}))
	if all := d.All(); len(all) != 1 || all[0] != tp("a", 0) {
		t.Errorf("the partitions are %v", all)
	}
	w.close(d, true)
}

// TestPowerLossWhileDeletingPartitions deletes a topic and creates it again, with a power failure at each file operation. The journal has a
// full file, and its background work runs during the deletion.
func TestPowerLossWhileDeletingPartitions(t *testing.T) {
	w := newTestEnv(t)
	var before func(vfstest.Op, string)
	w.fs = vfstest.NewErrorFS(w.mem, func(op vfstest.Op, name string) error {
		if f := before; f != nil && op.Changes() {
			before = nil // its own operations are not crash points
			f(op, name)
			before = f
		}
		return nil
	})
	d, other := w.openJournaled()
	all := w.createJournaled(d, 3)
	j := d.dirs[0].journal.Load()
	for full, used := j.Full(); full == nil || used < releaseBy; full, used = j.Full() {
		w.fill(other, 10)
		w.commit(d, other)
	}
	for _, x := range all { // these entries do not continue the segments unless the full file is replayed
		l := w.get(d, x.TopicPartition)
		w.fill(l, 1)
		w.commit(d, l)
	}
	point, deleted := 0, false
	before = func(op vfstest.Op, name string) {
		if op == vfstest.OpRename && name == "data/wide-0" {
			d.StepJournals()
		}
		point++
		for seed := range 3 {
			disk := w.mem.CrashClone(vfstest.RandomCrash(uint64(point<<8 + seed)))
			w.checkAfterDeletion(disk, deleted, fmt.Sprintf("operation %d, seed %d", point, seed))
		}
	}
	w.must(d.DeleteAll(all))
	deleted = true
	for _, x := range all {
		l := w.create(d, x.TopicPartition, id(3))
		w.fill(l, 1)
		w.must(l.Sync())
	}
	d.removeDeletedPartitions(d.dirs[0], math.MaxInt64)
	before(vfstest.OpSync, "")
}

// checkAfterDeletion checks that each partition of "wide" is either complete, or gone, or has only the record of the new topic.
func (w *testEnv) checkAfterDeletion(disk vfs.FS, deleted bool, what string) {
	w.t.Helper()
	d, err := Open(w.cfg, disk, w.now)
	w.must(err)
	defer w.close(d, false)
	if damaged := d.Damaged(); len(damaged) > 0 {
		w.t.Fatalf("%s: logs are damaged: %v", what, damaged)
	}
	if len(d.missing) > 0 {
		w.t.Fatalf("%s: logs are missing: %v", what, d.missing)
	}
	if d.dirs[0].replaced {
		w.t.Fatalf("%s: the directory counts as replaced", what)
	}
	for _, p := range d.All() {
		topicID, err := d.TopicID(p)
		w.must(err)
		end := w.get(d, p).EndOffset()
		if old := topicID == id(2); p.Topic == "wide" && ((old && (deleted || end != 4)) || (!old && end > 1)) {
			w.t.Fatalf("%s: %s has topic ID %v and ends at %d", what, p, topicID, end)
		}
	}
}
