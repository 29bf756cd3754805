package journal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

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

// fill returns a journal with the given number of frames, each with two batches of log t-0.
func fill(t testing.TB, frames int64) (*vfstest.Mem, *Journal) {
	mem := vfstest.NewMem()
	must(t, mem.MkdirAll("d", 0o755))
	j, err := Create(mem, "d", MinBytes, [16]byte{1, 2, 3})
	must(t, err)
	for from := int64(0); from < 4*frames; from += 4 {
		if !j.Add("t-0", from, from+4, append(batchAt(from), batchAt(from+2)...)) {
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
	if j.Add("t-0", 56, 58, batchAt(56)) {
		t.Fatal("a live file would be overwritten")
	}
	must(t, j.Truncate("t-0", 51))
	if got, err := offsets(mem); got != "0-50" {
		t.Fatalf("after a truncation inside a batch: %s, %v", got, err)
	}
	must(t, j.Release())
	for from := int64(50); from < 54; from += 2 {
		j.Add("t-0", from, from+2, batchAt(from))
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
	j.Add("t-0", 4, 6, batchAt(4))
	must(t, errors.Join(j.Commit(), j.SaveProgress(), vfs.WriteFile(mem, filePath("d", 0), old)))
	if got, err := offsets(mem); !errors.Is(err, ErrDamaged) {
		t.Fatalf("%s, %v", got, err)
	}
}

// FuzzRead puts its input in a frame with valid checksums, and also at an arbitrary position.
func FuzzRead(f *testing.F) {
	f.Add(appendEntry(appendEntry(nil, "t-0", 4, 6, batchAt(4)), "t-0", 5, 5, nil), uint16(30000))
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

func TestPrefillKeepsFramesAndEnds(t *testing.T) {
	for frames := int64(1); frames <= 14; frames++ {
		mem, j := fill(t, frames)
		for range len(j.files) {
			must(t, j.Prefill())
		}
		if got, err := offsets(mem); got != fmt.Sprint("0-", 4*frames) {
			t.Errorf("%d frames: the journal has offsets %s, %v", frames, got, err)
		}
		if want := [2]int64{j.fileBytes, j.fileBytes}; j.written != want {
			t.Errorf("%d frames: the files are written up to %v, want %v", frames, j.written, want)
		}
	}
}

func TestFinishedPrefillTakesNoLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // it fails if Prefill blocks
		_, j := fill(t, 1)
		for range len(j.files) + 1 {
			must(t, j.Prefill())
		}
		j.writing <- struct{}{}
		must(t, j.Prefill())
	})
}
