package quorum

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// flipFixture creates a single voter's directory with every type of file: segments, two snapshots, the hard state, and
// the log's auxiliary files.
func flipFixture(t *testing.T, clean bool) (base *vfstest.Mem, o Options, want []string) {
	mem := vfstest.NewMem()
	o = aloneOptions(t, mem)
	smallSegments(&o)
	for range 2 {
		n := mustOpen(t, o)
		epoch := n.role.wait()
		for range 2 {
			want = append(want, n.fill(epoch, len(want), 6)...)
			n.snapshot()
		}
		want = append(want, n.fill(epoch, len(want), 6)...)
		if clean {
			n.close()
			continue
		}
		mem = mem.CrashClone(keepAll())
		o.FS = mem
		n.close()
	}
	return mem.CrashClone(keepAll()), o, want
}

// keepAll returns crash options that preserve all writes, as after a process kill.
func keepAll() vfstest.CrashOptions { return crashKinds(0)["everything survives"] }

// recoverFrom opens a directory, waits until the node is the leader, and returns its records. It returns an error if
// the node fails at or shortly after startup.
func recoverFrom(t *testing.T, o Options, mem *vfstest.Mem) (epoch int32, values []string, err error) {
	o.FS = mem
	n, err := openNode(t, o)
	if err != nil {
		return 0, nil, err
	}
	defer n.q.Close()
	synctest.Wait()
	if err := n.failure(); err != nil {
		return 0, nil, err
	}
	if epoch, _ = n.role.leads(); epoch == 0 {
		return 0, nil, nil
	}
	values, err = n.readValues()
	return epoch, values, err
}

// filesOf returns the files of a metadata directory.
func filesOf(t *testing.T, mem *vfstest.Mem) map[string][]byte {
	t.Helper()
	entries, err := mem.ReadDir(metadataDir)
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]byte{}
	for _, e := range entries {
		name := path.Join(metadataDir, e.Name())
		if all[name], err = vfs.ReadFile(mem, name, 1<<20); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

// TestFlippedBytes flips one bit in each byte of each file in the metadata directory, after both a clean stop and a
// kill. The node must either return all acknowledged records in a new epoch or fail to start.
func TestFlippedBytes(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for the race tier")
	}
	for _, clean := range []bool{true, false} {
		t.Run(fmt.Sprint("clean ", clean), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { flipEach(t, clean) })
		})
	}
}

func flipEach(t *testing.T, clean bool) {
	base, o, want := flipFixture(t, clean)
	led, values, err := recoverFrom(t, o, base.CrashClone(keepAll()))
	if err != nil || !slices.Equal(values, want) {
		t.Fatalf("without a flip: %v, %d values of %d", err, len(values), len(want))
	}
	harmless, rejected := map[string]int{}, map[string]int{}
	all := filesOf(t, base)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		kind := name[strings.LastIndexByte(name, '.')+1:]
		if !strings.Contains(path.Base(name), ".") {
			kind = path.Base(name)
		}
		for at := range all[name] {
			mem := base.CrashClone(keepAll())
			b := bytes.Clone(all[name])
			b[at] ^= 1 << (at % 8)
			if err := vfs.WriteFile(mem, name, b); err != nil {
				t.Fatal(err)
			}
			epoch, values, err := recoverFrom(t, o, mem)
			switch {
			case err == nil && epoch == led && slices.Equal(values, want):
				harmless[kind]++
			case err != nil && len(err.Error()) > 20 && !strings.Contains(err.Error(), "BUG:"):
				rejected[kind]++
			default:
				t.Errorf("%s, byte %d: epoch %d instead of %d, %d values of %d: %v", name, at, epoch, led, len(values), len(want), err)
			}
		}
		t.Logf("%s: %d bytes", name, len(all[name]))
	}
	t.Logf("harmless %v, rejected %v", harmless, rejected)
	if rejected["log"] == 0 {
		t.Error("no flip in the log was rejected")
	}
	if want := len(all[path.Join(metadataDir, hardStateName)]); rejected[hardStateName] != want {
		t.Errorf("%s: %d flips were rejected, want %d", hardStateName, rejected[hardStateName], want)
	}
	if harmless["checkpoint"] == 0 {
		t.Error("no flip in a checkpoint was harmless")
	}
}

// The hard state must record the synced offset periodically, even if the term never changes, so that corruption is not
// mistaken for a torn write.
func TestSyncedOffsetIsPersisted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := vfstest.NewMem()
		n := mustOpen(t, aloneOptions(t, mem))
		epoch, many := n.role.wait(), make([]string, maxSyncedOffsetLag/4)
		for range 6 {
			n.write(epoch, many...)
		}
		h, _, err := loadHardState(mem, metadataDir)
		if end := n.q.disk.log.EndOffset(); err != nil || end-h.SyncedOffset > maxSyncedOffsetLag {
			t.Errorf("the log ends at %d, %d is claimed: %v", end, h.SyncedOffset, err)
		}
		n.close()
	})
}
