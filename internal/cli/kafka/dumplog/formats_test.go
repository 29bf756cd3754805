package dumplog

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
)

func TestFirstSequence(t *testing.T) {
	for _, c := range []struct{ last, delta, want int32 }{{9, 4, 5}, {0, 0, 0}, {1, 2, 1<<31 - 1}, {0, 5, 1<<31 - 5}} {
		if got := firstSequence(c.last, c.delta); got != c.want {
			t.Errorf("firstSequence(%d, %d) = %d, want %d", c.last, c.delta, got, c.want)
		}
		if again := batch.IncrementSequence(firstSequence(c.last, c.delta), c.delta); again != c.last {
			t.Errorf("%d and %d are %d", c.want, c.delta, again)
		}
	}
}

func TestRecordTypeNames(t *testing.T) {
	for in, want := range map[string]string{
		"TopicRecord": "TOPIC_RECORD", "NoOpRecord": "NO_OP_RECORD", "ClearElrRecord": "CLEAR_ELR_RECORD",
	} {
		if got := snakeUpper(in); got != want {
			t.Errorf("%s: %s, want %s", in, got, want)
		}
	}
}

func TestFixLZ4Header(t *testing.T) {
	// A frame header with 64 KiB blocks and without the content size, written as in the example
	// code of the LZ4 frame specification.
	good := []byte{0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82, 0, 0, 0, 0}
	bad := bytes.Clone(good)
	bad[6] = 0x1a
	if got := fixLZ4Header(bad); !bytes.Equal(got, good) {
		t.Errorf("% x, want % x", got, good)
	}
	for _, short := range [][]byte{nil, {1}, good[:6], {0x04, 0x22, 0x4d, 0x18, 0x68, 0x40, 0}} {
		if got := fixLZ4Header(short); !bytes.Equal(got, short) {
			t.Errorf("% x became % x", short, got)
		}
	}
}

// FuzzLogFiles verifies that the decoders handle log files with arbitrary contents.
func FuzzLogFiles(f *testing.F) {
	f.Add(make([]byte, 24))
	f.Fuzz(func(t *testing.T, b []byte) {
		path := filepath.Join(t.TempDir(), "00000000000000000000.index")
		if err := os.WriteFile(path, b, 0o600); err != nil {
			t.Fatal(err)
		}
		x, err := readOffsetIndex(path)
		if err != nil {
			t.Fatal(err)
		}
		for i := range x.entries() {
			offset, _ := x.entry(i)
			x.lookup(offset)
		}
		_ = x.sanityCheck()
		_, _ = decodeProducerSnapshot(b)
		if len(b) >= legacyHeaderSize(0) { // shorter inputs are truncated earlier
			_, _ = parseLegacy(b)
		}
	})
}
