package logdir

import (
	"errors"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// withDuplicate returns a test environment with two copies of partition a-0. The copy in directory one has topic ID 1
// and five records. The copy in directory two has three records and was created while directory one was offline.
func withDuplicate(t *testing.T, newID UUID) *testEnv {
	w := newTestEnv(t, "one", "two")
	d := w.open()
	l := w.create(d, tp("a", 0), id(1))
	w.fill(l, 5)
	w.close(d, true)
	fs, broken := w.fs, true
	w.failUnder("one", vfstest.OpReadDir, &broken)
	d = w.open()
	w.fill(w.create(d, tp("a", 0), newID), 3)
	d.Close(true)
	w.fs = fs
	return w
}

// TestDuplicatePartition verifies that if a partition exists in two directories, the copy that matches the metadata's
// topic ID or directory ID is used, and the other's records are preserved.
func TestDuplicatePartition(t *testing.T) {
	for name, c := range map[string]struct {
		newID, requested UUID
		named            int // directory assigned by the metadata, or -1
		end              int64
		aside            string // directories in which a copy was renamed
		want             error
	}{
		"topic was deleted and recreated":              {id(2), id(2), -1, 3, "one", nil},
		"newer log has the wrong topic ID":             {id(2), id(1), -1, 5, "two", nil},
		"both belong to another topic":                 {id(2), id(3), -1, 0, "one two", nil},
		"same topic, metadata names the new directory": {id(1), id(1), 1, 3, "one", nil},
		"same topic, metadata names the old directory": {id(1), id(1), 0, 5, "two", nil},
		"same topic, metadata names no directory":      {id(1), id(1), -1, 0, "", ErrDuplicate},
	} {
		t.Run(name, func(t *testing.T) {
			w := withDuplicate(t, c.newID)
			d := w.open()
			if _, err := d.Get(tp("a", 0)); !errors.Is(err, ErrDuplicate) {
				t.Fatal(err)
			}
			home := DirAssignment{MayHaveData: true}
			if c.named >= 0 {
				home.Dir = d.dirs[c.named].id
			}
			l, err := d.Create(tp("a", 0), c.requested, home, nil)
			if !errors.Is(err, c.want) {
				t.Fatalf("got the error %v, want %v", err, c.want)
			}
			if err == nil && l.EndOffset() != c.end {
				t.Fatalf("the log ends at %d, want %d", l.EndOffset(), c.end)
			}
			var aside []string
			for _, dir := range []string{"one", "two"} {
				entries, err := w.fs.ReadDir(dir)
				if err != nil {
					t.Fatal(err)
				}
				for _, e := range entries {
					if strings.HasSuffix(e.Name(), straySuffix) {
						aside = append(aside, dir)
					}
				}
			}
			if got := strings.Join(aside, " "); got != c.aside {
				t.Errorf("stray log in %q", got)
			}
			if err == nil {
				w.fill(l, 1)
			}
			w.close(d, true)
			if c.want == nil {
				d = w.open()
				w.end(d, tp("a", 0), c.end+1)
				w.close(d, true)
			}
		})
	}
}

// TestDuplicatePartitionNotInMetadata verifies that both copies are marked as stray if the metadata matches neither.
func TestDuplicatePartitionNotInMetadata(t *testing.T) {
	w := withDuplicate(t, id(2))
	d := w.open()
	if err := d.MarkStray(tp("a", 0)); err != nil || len(d.All()) != 0 {
		t.Errorf("%v, %v", err, d.All())
	}
	w.close(d, true)
	d = w.open()
	if len(d.All()) != 0 {
		t.Error(d.All())
	}
	w.close(d, true)
}

// TestDeletedWhileItsDirectoryIsOffline verifies that a topic deleted while its directory is offline can be recreated,
// and that the old copy is marked as stray when the directory returns.
func TestDeletedWhileItsDirectoryIsOffline(t *testing.T) {
	w := newTestEnv(t, "one", "two")
	d := w.open()
	w.fill(w.create(d, tp("a", 0), id(1)), 5)
	d.fail(d.dirs[0], errDisk)
	if _, err := d.Create(tp("a", 0), id(1), DirAssignment{Dir: d.dirs[0].id}, nil); !errors.Is(err, ErrOffline) {
		t.Fatal(err)
	}
	if err := d.Delete(tp("a", 0), id(1)); !errors.Is(err, ErrOffline) {
		t.Fatal(err)
	}
	w.fill(w.create(d, tp("a", 0), id(2)), 1)
	d.Close(true)
	d = w.open()
	if l, err := d.Create(tp("a", 0), id(2), DirAssignment{}, nil); err != nil || l.EndOffset() != 1 {
		t.Errorf("%v, %v", l, err)
	}
	w.close(d, true)
}
