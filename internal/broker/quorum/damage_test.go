package quorum

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

// rewrite changes a file in place.
func rewrite(t *testing.T, mem *vfstest.Mem, name string, change func([]byte) []byte) {
	t.Helper()
	b, err := vfs.ReadFile(mem, name, 1<<20)
	if err == nil {
		err = vfs.WriteFile(mem, name, change(b))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func flipNearEnd(b []byte) []byte {
	b[len(b)-2] ^= 1
	return b
}

func TestLastAcknowledgedBatchIsNeverDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := vfstest.NewMem()
		n := mustOpen(t, aloneOptions(t, mem))
		defer n.close()
		n.write(n.role.wait(), "a")
		size := n.q.disk.log.Size()
		end := n.write(n.role.wait(), "b")
		for name, change := range map[string]func([]byte) []byte{
			"flipped": flipNearEnd,
			"torn":    func(b []byte) []byte { return b[:len(b)-1] },
			"missing": func(b []byte) []byte { return b[:size] },
		} {
			after := mem.CrashClone(vfstest.CrashOptions{}) // a power failure that keeps only what was synced
			rewrite(t, after, firstLogName, change)
			if _, err := Inspect(after, metadataDir); !errors.Is(err, ErrLostEntries) {
				t.Errorf("%s: Inspect() = %v", name, err)
			}
			if s, err := Salvage(after, metadataDir, new(collector)); err != nil {
				t.Errorf("%s: Salvage() = %v", name, err)
			} else if s.EndOffset != end-1 {
				t.Errorf("%s: the salvaged log ends at %d, want %d", name, s.EndOffset, end-1)
			} else if s.LostEndOffset != end {
				t.Errorf("%s: the lost entries end at %d, want %d", name, s.LostEndOffset, end)
			}
		}
	})
}

// A recovery warns of a survivor that had not finished copying the log, even if that log is also damaged.
func TestSalvageOfDamagedLogReportsRejoining(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := vfstest.NewMem()
		n := mustOpen(t, aloneOptions(t, mem))
		n.write(n.role.wait(), "a")
		n.close()
		rewrite(t, mem, firstLogName, flipNearEnd)
		hard, _, err := loadHardState(mem, metadataDir)
		if err != nil {
			t.Fatal(err)
		}

		for _, lost := range []bool{false, true} {
			hard.Lost = lost
			if err := hard.save(mem, metadataDir); err != nil {
				t.Fatal(err)
			}
			stored, err := Salvage(mem, metadataDir, new(collector))
			if err != nil || stored.Damage == nil {
				t.Fatalf("Salvage() = %+v, %v, want a damaged log", stored, err)
			}
			if stored.Rejoining != lost {
				t.Errorf("Rejoining is %t, want %t", stored.Rejoining, lost)
			}
		}
	})
}

// Whichever file is damaged, a recovery succeeds, keeps what the newest snapshot covers, and announces any loss.
func TestRecoveryFromEveryDamagedFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		base, o, want := flipFixture(t, false)
		for name, content := range filesOf(t, base) {
			for fault, change := range map[string]func([]byte) []byte{
				"flipped": flipNearEnd,
				"halved":  func(b []byte) []byte { return b[:len(b)/2] },
				"zeroed":  func(b []byte) []byte { return make([]byte, len(b)) },
			} {
				if len(content) < 2 {
					continue
				}
				mem := base.CrashClone(keepAll())
				rewrite(t, mem, name, change)
				var got collector
				s, err := Salvage(mem, metadataDir, &got)
				if err != nil {
					t.Fatalf("%s %s: %v", name, fault, err)
				}
				lost := len(want) - len(got.values)
				if lost > 6 {
					t.Fatalf("%s %s: lost %d of %d values, want at most 6", name, fault, lost, len(want))
				}
				if (lost > 0) != (s.LostEndOffset > s.EndOffset) {
					t.Fatalf("%s %s: lost %d values, but Salvage() reports %+v", name, fault, lost, s)
				}
				self := Member{NodeID: o.NodeID, DirectoryID: o.DirectoryID}
				if _, err := Recover(mem, metadataDir, Recovery{Old: s, Self: self, Records: adder(got.values...)}); err != nil {
					t.Fatalf("%s %s: %v", name, fault, err)
				}
				if _, values, err := recoverFrom(t, o, mem); err != nil || !slices.Equal(values, want[:len(got.values)]) {
					t.Fatalf("%s %s: %d values after the recovery: %v", name, fault, len(values), err)
				}
			}
		}
	})
}

// With the next batch's epoch, an entry would make the intact voters appear to have diverged.
func TestPlausibleCorruptEpochIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := vfstest.NewMem()
		for range 2 {
			n := mustOpen(t, aloneOptions(t, mem))
			n.write(n.role.wait(), "a")
			n.close()
		}
		rewrite(t, mem, firstLogName, func(b []byte) []byte {
			batch.SetLeaderEpoch(b[len(noOpBatch()):], 2)
			return b
		})
		if _, err := Inspect(mem, metadataDir); !errors.Is(err, ErrLostEntries) {
			t.Errorf("Inspect() = %v", err)
		}
	})
}

func TestRunningVoterStopsInsteadOfServingDamage(t *testing.T) {
	for _, snapshot := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			mem := vfstest.NewMem()
			n := mustOpen(t, aloneOptions(t, mem))
			defer n.q.Close()
			n.write(n.role.wait(), "a")
			var err error
			if snapshot {
				id := n.snapshot()
				rewrite(t, mem, metadataDir+"/"+id.String(), flipNearEnd)
				_, _, err = n.q.ReadSnapshot(id, 0, 10)
			} else {
				rewrite(t, mem, firstLogName, flipNearEnd)
				_, err = n.q.FetchCommitted(0, 0, 1<<20)
			}
			if err == nil || !errors.Is(n.failure(), ErrLostEntries) {
				t.Errorf("snapshot %t: the read returned %v, and the quorum failed with %v", snapshot, err, n.failure())
			}
		})
	}
}

// slowObserver waits before it opens a snapshot.
type slowObserver struct {
	collector
	proceed chan struct{}
}

func (o *slowObserver) Snapshot(id SnapshotID, read func(func([]byte) error) error) error {
	<-o.proceed
	return o.collector.Snapshot(id, read)
}

func TestPinnedSnapshotIsKept(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := vfstest.NewMem()
		n := mustOpen(t, aloneOptions(t, mem))
		defer n.close()
		advance := func(value string) {
			n.write(n.role.wait(), value)
			synctest.Wait()
			n.snapshot()
		}
		advance("a")
		o := &slowObserver{proceed: make(chan struct{})}
		defer n.q.Subscribe(0, o)()
		advance("b")
		advance("c")
		close(o.proceed)
		advance("d")
		expect(t, o.values, strings.Fields("a b c d"))
		if ids, err := cleanAndListSnapshots(mem, metadataDir); err != nil || len(ids) != keptSnapshots {
			t.Errorf("snapshots %v: %v", ids, err)
		}
	})
}

func TestEmptyMajorityAwaitsAllVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, 7)
		c.tune = func(o *Options) { o.Static, o.AwaitAllVoters = true, true }
		c.startAll(c.ids[:2]...)
		time.Sleep(3 * firstStartTimeout)
		c.mustHaveNoLeader()
		c.start(c.ids[2])
		c.commit("a")
	})
}

func FuzzFlushMark(f *testing.F) {
	f.Add(flushMark{term: 3, offset: 7}.encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		if m := decodeFlushMark(b); m != (flushMark{}) && !bytes.Equal(m.encode(), b) {
			t.Errorf("%x decodes to %+v", b, m)
		}
	})
}

func FuzzSalvagedSegment(f *testing.F) {
	f.Add(append([]byte("damage"), noOpBatch()...))
	f.Fuzz(func(t *testing.T, b []byte) {
		r := &remains{batches: map[int64][]byte{}, timestamps: map[int64]int64{}, starts: []SnapshotID{{}}}
		r.addSegment(b)
		if _, run := r.longestRun(); len(run) > len(b) {
			t.Errorf("salvaged %d bytes from %d", len(run), len(b))
		}
	})
}
