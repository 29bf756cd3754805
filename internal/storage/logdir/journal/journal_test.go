package journal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/model/batch"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// batchAt returns a batch of two records.
func batchAt(offset int64) []byte {
	b := batch.NewBuilder(batch.NoProducer())
	b.Append(1, nil, nil)
	b.Append(1, nil, nil)
	raw := b.Build(nil)
	binary.BigEndian.PutUint64(raw, uint64(offset))
	return raw
}

// add adds batches of log t-0.
func add(j *Journal, from, end int64, batches []byte) bool {
	return j.Add("t-0", from, end, len(batches), func(dst []byte) bool { return copy(dst, batches) > 0 })
}

// fill returns a journal with the given number of frames, each with two batches of log t-0.
func fill(t testing.TB, frames int64) (*vfstest.Mem, *Journal) {
	mem := vfstest.NewMem()
	must(t, mem.MkdirAll("d", 0o755))
	j, err := Create(mem, "d", [16]byte{1, 2, 3}, func() time.Duration { return 0 })
	must(t, err)
	for from := int64(0); from < 4*frames; from += 4 {
		if !add(j, from, from+4, append(batchAt(from), batchAt(from+2)...)) {
			t.Fatal("the journal is full")
		}
		must(t, j.Commit())
	}
	return mem, j
}

func offsets(fsys vfs.FS) (string, error) {
	c, err := Read(fsys, "d", func(string) int64 { return 0 })
	if err != nil {
		return "", err
	}
	defer c.Close()
	entries := c.Logs["t-0"]
	if len(entries) == 0 {
		return "none", nil
	}
	return fmt.Sprint(entries[0].From, "-", entries[len(entries)-1].End), nil
}

func TestFullJournal(t *testing.T) {
	mem, j := fill(t, 14)
	if add(j, 56, 58, batchAt(56)) {
		t.Fatal("a live file would be overwritten")
	}
	must(t, j.Truncate("t-0", 51))
	if got, err := offsets(mem); got != "0-50" {
		t.Fatalf("after a truncation inside a batch: %s, %v", got, err)
	}
	must(t, j.Release())
	for from := int64(50); from < 54; from += 2 {
		add(j, from, from+2, batchAt(from))
		must(t, j.Commit())
	}
	if got, err := offsets(mem); got != "28-54" {
		t.Fatalf("after a release: %s, %v", got, err)
	}
}

func TestDamageIsDetectedOrHarmless(t *testing.T) {
	mem, j := fill(t, 10)
	must(t, errors.Join(j.ConfirmIfIdle(), j.ConfirmIfIdle()))
	for _, name := range []string{"d/" + CheckpointName, filePath("d", 0), filePath("d", 1)} {
		intact, err := vfs.ReadFile(mem, name, MinBytes)
		must(t, err)
		for at := range intact {
			if at%blockBytes > 250 { // padding
				continue
			}
			flipped := bytes.Clone(intact)
			flipped[at] ^= 1
			for _, b := range [][]byte{flipped, intact[:at]} {
				must(t, vfs.WriteFileAtomic(mem, name, b))
				if got, err := offsets(mem); got != "0-40" && !errors.Is(err, ErrDamaged) {
					t.Fatalf("byte %d of %s: %s, %v", at, name, got, err)
				}
			}
		}
		must(t, vfs.WriteFile(mem, name, intact))
	}
}

func TestOutdatedFileIsDetected(t *testing.T) {
	mem, j := fill(t, 1)
	old, err := vfs.ReadFile(mem, filePath("d", 0), MinBytes)
	must(t, err)
	add(j, 4, 6, batchAt(4))
	must(t, errors.Join(j.Commit(), j.SaveProgress(), vfs.WriteFile(mem, filePath("d", 0), old)))
	if got, err := offsets(mem); !errors.Is(err, ErrDamaged) {
		t.Fatalf("%s, %v", got, err)
	}
}

// FuzzRead puts its input in a frame with valid checksums, and also at an arbitrary position.
func FuzzRead(f *testing.F) {
	entry := appendEntry(nil, "t-0", 4, 6, len(batchAt(4)))
	copy(entry[len(entry)-len(batchAt(4)):], batchAt(4))
	f.Add(appendEntry(entry, "t-0", 5, 5, 0), uint16(30000))
	f.Fuzz(func(t *testing.T, b []byte, position uint16) {
		mem, j := fill(t, 1)
		j.pending = append(j.pending, b...)
		must(t, j.Commit())
		_, err := j.files[0].WriteAt(b, int64(position))
		must(t, err)
		decode(b, new(checkpoint))
		if _, err := offsets(mem); err != nil && !errors.Is(err, ErrDamaged) {
			t.Fatal(err)
		}
	})
}

func TestEntryThatCannotBeFilledIsLeftOut(t *testing.T) {
	t.Parallel()
	mem, j := fill(t, 1)
	if j.Add("t-0", 4, 100, 50, func([]byte) bool { return false }) {
		t.Error("Add succeeded")
	}
	add(j, 4, 6, batchAt(4))
	must(t, j.Commit())
	if got, err := offsets(mem); got != "0-6" {
		t.Errorf("the journal has offsets %s, %v", got, err)
	}
}
