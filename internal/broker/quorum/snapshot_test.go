package quorum

import (
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

func testHeader(end int64) snapshotHeader {
	ms := testMembers(3)
	ms[2].Learner = true
	return snapshotHeader{ID: SnapshotID{EndOffset: end, Epoch: 5}, Index: 17, LastTimestampMs: 12345, Members: ms}
}

// adder returns a function that adds the values.
func adder(values ...string) func(add func([]byte) error) error {
	return func(add func([]byte) error) error {
		for _, v := range values {
			if err := add([]byte(v)); err != nil {
				return err
			}
		}
		return nil
	}
}

// collect returns the values in a snapshot.
func collect(t testing.TB, fs vfs.FS, dir string, id SnapshotID) (snapshotHeader, []string) {
	t.Helper()
	var got []string
	h, err := walkSnapshot(fs, dir, id, "", func(value []byte) error {
		got = append(got, string(value))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return h, got
}

func TestSnapshotRoundTrip(t *testing.T) {
	big := strings.Repeat("x", 700_000)
	for name, values := range map[string][]string{
		"empty":          nil,
		"small":          {"a", "b", "c"},
		"several blocks": {big, big, "a", big, big, "b"},
	} {
		t.Run(name, func(t *testing.T) {
			fs := vfstest.NewMem()
			header := testHeader(40)
			if err := writeSnapshot(fs, ".", header, adder(values...)); err != nil {
				t.Fatal(err)
			}
			h, got := collect(t, fs.CrashClone(vfstest.CrashOptions{}), ".", header.ID)
			if !reflect.DeepEqual(h, header) || !slices.Equal(got, values) {
				t.Fatalf("%d values, header %+v; want %d, %+v", len(got), h, len(values), header)
			}
		})
	}
}

// A snapshot must meet the requirements of Kafka's SnapshotFileReader: control records at the start and end, a single
// epoch, contiguous offsets from 0, and data records without keys or timestamp deltas.
func TestSnapshotUsesKafkaFormat(t *testing.T) {
	checkKafkaFormat(t, Mode{}, "control 3", "a", "b", "control 4")
	checkKafkaFormat(t, Mode{Dynamic: true}, "control 3", "control 5", "control 6", "a", "b", "control 4")
}

func checkKafkaFormat(t *testing.T, mode Mode, want ...string) {
	fs := vfstest.NewMem()
	header := testHeader(40)
	header.Mode = mode
	if err := writeSnapshot(fs, ".", header, adder("a", "b")); err != nil {
		t.Fatal(err)
	}
	raw, err := vfs.ReadFile(fs, "00000000000000000040-0000000005.checkpoint", 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	var kinds []string
	err = batch.ForEach(raw, func(h batch.Header, b []byte) error {
		r, err := batch.NewReader(b, 1<<20)
		if err != nil {
			return err
		}
		for r.Next() {
			rec := r.Record()
			if rec.Timestamp != 12345 {
				t.Errorf("record %d has the timestamp %d, want 12345", len(kinds), rec.Timestamp)
			}
			if rec.Offset != int64(len(kinds)) {
				t.Errorf("got the offset %d, want %d", rec.Offset, len(kinds))
			}
			if h.PartitionLeaderEpoch != 5 {
				t.Errorf("record %d is in a batch of epoch %d, want 5", len(kinds), h.PartitionLeaderEpoch)
			}
			kind := string(rec.Value)
			if h.IsControl() {
				typ, _ := batch.ParseControlKey(rec.Key)
				kind = fmt.Sprint("control ", typ)
			} else if rec.Key != nil {
				t.Error("a data record has a key")
			}
			kinds = append(kinds, kind)
		}
		return r.Err()
	})
	if err != nil || !slices.Equal(kinds, want) {
		t.Fatalf("records %q (%v), want %q", kinds, err, want)
	}
}

// A snapshot with any changed or missing byte is rejected.
func TestCorruptSnapshotIsRejected(t *testing.T) {
	fs := vfstest.NewMem()
	header := testHeader(40)
	if err := writeSnapshot(fs, ".", header, adder("a", "b")); err != nil {
		t.Fatal(err)
	}
	f, err := fs.Open(header.ID.String(), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	size, _ := f.Size()
	check := func(what string, at int64) {
		if _, err := walkSnapshot(fs, ".", header.ID, "", nil); !errors.Is(err, errSnapshot) {
			t.Errorf("%s at %d: %v", what, at, err)
		}
	}
	b := make([]byte, 1)
	for at := range size {
		f.ReadAt(b, at)
		f.WriteAt([]byte{b[0] ^ 0x10}, at)
		check("changed", at)
		f.WriteAt(b, at)
	}
	f.WriteAt([]byte{0}, size)
	check("longer", size)
	for at := size - 1; at >= 0; at-- {
		f.Truncate(at)
		check("shorter", at)
	}
}

func TestSnapshotNames(t *testing.T) {
	id := SnapshotID{EndOffset: 12, Epoch: 3}
	if got, ok := ParseSnapshotName(id.String()); !ok || got != id {
		t.Fatalf("%v became %v", id, got)
	}
	for _, name := range []string{
		"", ".checkpoint", "00000000000000000012-0000000003", "00000000000000000012-0000000003.checkpoint.part",
		"0000000000000000012-00000000003.checkpoint", "+0000000000000000012-0000000003.checkpoint",
		"99999999999999999999-0000000003.checkpoint", "00000000000000000012-9999999999.checkpoint",
		"00000000000000000012_0000000003.checkpoint",
	} {
		if got, ok := ParseSnapshotName(name); ok {
			t.Errorf("%q is taken for %v", name, got)
		}
	}
}

func TestListSnapshotsRemovesHalfWrittenOnes(t *testing.T) {
	fs := vfstest.NewMem()
	for _, end := range []int64{50, 40} {
		if err := writeSnapshot(fs, ".", testHeader(end), adder("a")); err != nil {
			t.Fatal(err)
		}
	}
	broken := errors.New("enough")
	err := writeSnapshot(fs, ".", testHeader(60), func(func([]byte) error) error { return broken })
	if !errors.Is(err, broken) {
		t.Fatal(err)
	}
	ids, err := cleanAndListSnapshots(fs, ".")
	if err != nil {
		t.Fatal(err)
	}
	if len(ids) != 2 {
		t.Fatalf("got the snapshots %v, want 2", ids)
	}
	if ids[0].EndOffset != 40 || ids[1].EndOffset != 50 {
		t.Fatalf("the snapshots end at %d and %d, want 40 and 50", ids[0].EndOffset, ids[1].EndOffset)
	}
	left, _ := fs.ReadDir(".")
	if len(left) != 2 {
		t.Fatalf("%d files are left", len(left))
	}
}

func FuzzSnapshotFile(f *testing.F) {
	fs := vfstest.NewMem()
	header := testHeader(40)
	if err := writeSnapshot(fs, ".", header, adder("a", "b")); err != nil {
		f.Fatal(err)
	}
	seed, err := vfs.ReadFile(fs, header.ID.String(), 1<<20)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(seed)
	f.Fuzz(func(t *testing.T, b []byte) {
		fs := vfstest.NewMem()
		file, err := fs.Open(header.ID.String(), os.O_CREATE|os.O_RDWR, 0o644)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		file.WriteAt(b, 0)
		h, err := walkSnapshot(fs, ".", header.ID, "", func([]byte) error { return nil })
		if err == nil && h.Members.check() != nil {
			t.Fatalf("accepted %+v", h)
		}
	})
}

func FuzzSnapshotHeader(f *testing.F) {
	fs := vfstest.NewMem()
	header := testHeader(40)
	if err := writeSnapshot(fs, ".", header, adder()); err != nil {
		f.Fatal(err)
	}
	raw, err := vfs.ReadFile(fs, header.ID.String(), 1<<20)
	if err != nil {
		f.Fatal(err)
	}
	_, first, _, err := batch.Next(raw)
	if err != nil {
		f.Fatal(err)
	}
	_, value, err := firstRecord(first)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(value)
	f.Fuzz(func(t *testing.T, value []byte) {
		h, err := decodeSnapshotHeader(header.ID, value)
		if err == nil && (h.Index == 0 || h.Index > maxIndex || h.Members.check() != nil) {
			t.Fatalf("accepted %+v", h)
		}
	})
}
