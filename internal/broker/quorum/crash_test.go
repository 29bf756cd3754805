package quorum

import (
	"errors"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/cryptotest"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

var errFrozen = errors.New("the machine is dead")

// failingFS is a fault injector that fails the nth mutating file operation and all later ones.
type failingFS struct {
	mu     sync.Mutex
	armed  bool
	left   int  // operations remaining before the first failure
	torn   bool // the last write is applied only partially
	failed bool
}

func (f *failingFS) inject(op vfstest.Op, _ string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.failed {
		return errFrozen
	}
	if !f.armed || !op.Changes() {
		return nil
	}
	if f.left--; f.left > 0 {
		return nil
	}
	f.failed = true
	if f.torn && op == vfstest.OpWrite {
		return vfstest.ErrTorn
	}
	return errFrozen
}

func (f *failingFS) hasFailed() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.failed
}

// crashKinds returns crash options that simulate a power failure, a killed process, and cases in between.
func crashKinds(seed uint64) map[string]vfstest.CrashOptions {
	r := rand.New(rand.NewPCG(seed, 2))
	return map[string]vfstest.CrashOptions{
		"nothing unsynced survives": {},
		"everything survives": {
			KeepChange:   func(vfstest.Change) bool { return true },
			KeepWrite:    func(_ string, _ int64, n int) int { return n },
			KeepTruncate: func(string, int64) bool { return true },
		},
		"some survives": {
			KeepChange:   func(vfstest.Change) bool { return r.IntN(2) == 0 },
			KeepWrite:    func(_ string, _ int64, n int) int { return r.IntN(n + 1) },
			KeepTruncate: func(string, int64) bool { return r.IntN(2) == 0 },
		},
	}
}

// voterHistory tracks the records that a single voter has acknowledged across restarts.
type voterHistory struct {
	epoch int32 // the latest epoch in which the voter was the leader
	acked []string
}

// live opens the voter, checks the previously acknowledged records, and writes new ones until it is done or its disk
// fails.
func (l *voterHistory) live(t *testing.T, o Options, n int) {
	node, err := openNode(t, o)
	if err != nil {
		if !errors.Is(err, errFrozen) {
			t.Fatalf("open: %v", err)
		}
		return
	}
	defer node.q.Close()
	synctest.Wait()
	epoch, _ := node.role.leads()
	if epoch == 0 {
		return
	}
	if epoch <= l.epoch {
		t.Fatalf("leads in epoch %d after epoch %d", epoch, l.epoch)
	}
	l.epoch = epoch
	if !l.check(t, node) {
		return
	}
	for i := range n {
		v := strings.Repeat(string(rune('a'+i)), 60)
		end, err := node.q.Append(epoch, records(v))
		if err != nil {
			return
		}
		synctest.Wait()
		if node.q.Committed(epoch) < end {
			return
		}
		l.acked = append(l.acked, v)
		if i%4 == 3 {
			id := node.position()
			values, err := node.readValues()
			if err == nil {
				err = node.q.WriteSnapshot(id.EndOffset, id.Epoch, adder(values...))
			}
			if err != nil {
				return
			}
		}
	}
}

// check verifies that the log contains all acknowledged values in order, possibly interleaved with values whose outcome
// was unknown. It returns false if the disk failed during the check.
func (l *voterHistory) check(t *testing.T, node *node) bool {
	got, err := node.readValues()
	if errors.Is(err, errFrozen) {
		return false
	}
	if err != nil {
		t.Fatal(err)
	}
	i := 0
	for _, v := range got {
		if i < len(l.acked) && v == l.acked[i] {
			i++
		}
	}
	if i < len(l.acked) {
		t.Fatalf("acknowledged value %d was lost: %d values in the log, %d acknowledged", i, len(got), len(l.acked))
	}
	return true
}

// A single voter is killed at each of its file operations. Regardless of which writes survive, it must restart, retain
// every acknowledged record, and never lead twice in the same epoch.
func TestSoleVoterIsKilledAtEveryOperation(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for the race tier")
	}
	for _, torn := range []bool{false, true} {
		for at := 1; ; at++ {
			done := false
			synctest.Test(t, func(t *testing.T) { done = killAloneAt(t, at, torn) })
			if done || t.Failed() {
				t.Logf("torn %v: %d operations", torn, at-1)
				if at < 100 {
					t.Errorf("only %d operations", at-1)
				}
				break
			}
		}
	}
}

// killAloneAt kills a sole voter at the given file operation. It returns true if the scenario completed before that
// operation.
func killAloneAt(t *testing.T, at int, torn bool) bool {
	disk, f := vfstest.NewMem(), &failingFS{armed: true, left: at, torn: torn}
	o := aloneOptions(t, nil)
	smallSegments(&o)
	o.FS = vfstest.NewErrorFS(disk, f.inject)
	var l voterHistory
	for range 2 {
		l.live(t, o, 9)
	}
	if !f.hasFailed() {
		return true
	}
	for name, crash := range crashKinds(uint64(at)) {
		again := voterHistory{epoch: l.epoch, acked: slices.Clone(l.acked)}
		o := aloneOptions(t, disk.CrashClone(crash))
		smallSegments(&o)
		again.live(t, o, 2)
		if again.epoch == l.epoch || len(again.acked) != len(l.acked)+2 {
			t.Errorf("killed at operation %d, %s: the node did not recover", at, name)
		}
	}
	return false
}

// A follower must recover after being killed at any file operation while it replaces its conflicting entries with a new
// leader's entries or snapshot.
func TestFollowerIsKilledAtEveryOperation(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for the race tier")
	}
	for _, snapshots := range []int{0, keptSnapshots + 1} {
		for at := 1; ; at++ {
			done := false
			for kind := range crashKinds(0) {
				synctest.Test(t, func(t *testing.T) {
					cryptotest.SetGlobalRandom(t, 7)
					done = killFollowerAt(t, at, kind, snapshots)
				})
			}
			if done || t.Failed() {
				t.Logf("%d snapshots: %d operations", snapshots, at-1)
				if at < 15 {
					t.Errorf("only %d operations", at-1)
				}
				break
			}
		}
	}
}

func killFollowerAt(t *testing.T, at int, kind string, snapshots int) bool {
	c := newCluster(t, 3, 7)
	fuses := map[uint64]*failingFS{}
	c.tune = func(o *Options) {
		smallSegments(o)
		id := InitialRaftID(o.NodeID)
		fuses[id] = &failingFS{left: at}
		o.FS = vfstest.NewErrorFS(c.disks[id], fuses[id].inject)
	}
	for _, id := range c.ids {
		c.start(id)
	}
	old, epoch := c.leader()
	want := old.fill(epoch, 0, 5)
	c.converge()
	c.net.isolate(old.id(), c.ids, true)
	for range 20 {
		if _, err := old.q.Append(epoch, records(strings.Repeat("lost", 20))); err != nil {
			t.Fatal(err)
		}
	}
	time.Sleep(3 * time.Second)
	leader, newer := c.leader()
	want = append(want, leader.fill(newer, len(want), 2)...)
	for range snapshots {
		want = append(want, leader.fill(newer, len(want), 4)...)
		leader.snapshot()
	}
	victim, f := old.id(), fuses[old.id()]
	f.mu.Lock()
	f.armed = true
	f.mu.Unlock()
	c.net.isolate(victim, c.ids, false)
	want = append(want, leader.fill(newer, len(want), 2)...)
	time.Sleep(20 * time.Second)
	if f.hasFailed() {
		c.crash(victim, crashKinds(uint64(at))[kind])
		c.start(victim)
	}
	t.Logf("killed at operation %d, %s", at, kind)
	if !f.hasFailed() {
		return true
	}
	c.converge()
	expect(t, c.nodes[victim].values(), want)
	return false
}

// Corruption of synced data must not be treated as a torn write.
func TestCorruptLogIsRejected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := vfstest.NewMem()
		n := mustOpen(t, aloneOptions(t, fs))
		n.fill(n.role.wait(), 0, 10)
		n.close()
		f, err := fs.Open(filepath.Join(metadataDir, "00000000000000000000.log"), 2, 0)
		if err != nil {
			t.Fatal(err)
		}
		if err := f.Truncate(700); err != nil {
			t.Fatal(err)
		}
		f.Close()
		if _, err := openNode(t, aloneOptions(t, fs)); !errors.Is(err, ErrLostEntries) {
			t.Fatalf("opened a log that lost its end: %v", err)
		}
	})
}
