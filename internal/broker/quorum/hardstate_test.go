package quorum

import (
	"errors"
	"os"
	"reflect"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/wire"
)

func testHardState() hardState {
	return hardState{
		RaftID: 2, DirectoryID: testDir(1), Term: 7, Vote: 3, Commit: 99, SyncedOffset: 1234, RestartOffset: 77, Lost: true,
		Bindings: map[uint64]wire.UUID{3: testDir(3), 1 << 62: testDir(4)},
	}
}

func TestHardStateRoundTrip(t *testing.T) {
	fs := vfstest.NewMem()
	if err := fs.MkdirAll("d", 0o755); err != nil {
		t.Fatal(err)
	}
	if _, found, err := loadHardState(fs, "d"); found || err != nil {
		t.Fatalf("found %v (%v) in an empty directory", found, err)
	}
	want := testHardState()
	if err := want.save(fs, "d"); err != nil {
		t.Fatal(err)
	}
	got, found, err := loadHardState(fs.CrashClone(vfstest.CrashOptions{}), "d")
	if err != nil {
		t.Fatal(err)
	}
	if found && !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v or nothing", got, want)
	}
	// The entry for the directory itself was never synced.
	if err := fs.SyncDir("."); err != nil {
		t.Fatal(err)
	}
	got, found, err = loadHardState(fs.CrashClone(vfstest.CrashOptions{}), "d")
	if err != nil {
		t.Fatal(err)
	}
	if !found {
		t.Fatal("the hard state is missing after a crash")
	}
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v after a crash, want %+v", got, want)
	}
}

// A modified file must be rejected, never treated as an empty state.
func TestCorruptHardStateIsRejected(t *testing.T) {
	want := testHardState()
	good := want.encode()
	for i := range good {
		bad := append([]byte(nil), good...)
		bad[i] ^= 0x40
		if _, err := decodeHardState(bad); err == nil {
			t.Fatalf("change to byte %d was not detected", i)
		}
		if _, err := decodeHardState(good[:i]); err == nil {
			t.Fatalf("truncation at %d was not detected", i)
		}
	}
	fs := vfstest.NewMem()
	f, err := fs.Open(hardStateName, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if _, _, err := loadHardState(fs, "."); !errors.Is(err, ErrDamagedState) {
		t.Fatalf("an empty file gives %v", err)
	}
}

func FuzzDecodeHardState(f *testing.F) {
	h := testHardState()
	f.Add(h.encode())
	f.Add((&hardState{}).encode())
	f.Fuzz(func(t *testing.T, b []byte) {
		h, err := decodeHardState(b)
		if err != nil {
			return
		}
		again, err := decodeHardState(h.encode())
		if err != nil || !reflect.DeepEqual(again, h) {
			t.Fatalf("%+v became %+v (%v)", h, again, err)
		}
	})
}

func FuzzDecodeHardStateBody(f *testing.F) {
	h := testHardState()
	b := h.encode()
	f.Add(b[len(hardStateMagic)+6 : len(b)-4])
	f.Fuzz(func(t *testing.T, b []byte) {
		if h, err := decodeHardStateBody(b); err == nil && (h.Term > maxTerm || len(h.Bindings) > maxBindings) {
			t.Fatalf("accepted %+v", h)
		}
	})
}
