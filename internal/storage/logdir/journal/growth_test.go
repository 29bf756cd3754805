package journal

import (
	"fmt"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// load writes frames to a journal whose clock it controls.
type load struct {
	t      *testing.T
	fs     vfs.FS
	j      *Journal
	now    time.Duration
	offset int64 // the end of what is durable
}

func newLoad(t *testing.T, fsys vfs.FS, limit int64) *load {
	t.Helper()
	l := &load{t: t, fs: fsys}
	must(t, fsys.MkdirAll("d", 0o755))
	must(t, fsys.SyncDir("."))
	var err error
	l.j, err = Create(fsys, "d", [16]byte{1}, func() time.Duration { return l.now })
	must(t, err)
	l.j.SetLimit(limit)
	return l
}

// write writes a frame with size bytes of batches, and reports whether the journal took it.
func (l *load) write(size int) bool {
	added := add(l.j, l.offset, l.offset+1, make([]byte, size))
	must(l.t, l.j.Commit())
	if added {
		l.offset++
	}
	return added
}

// run writes frames at the given interval, and releases each full file at once.
func (l *load) run(frames, size int, interval time.Duration) {
	for range frames {
		l.now += interval
		l.write(size)
		if full, _ := l.j.Full(); full != nil {
			must(l.t, l.j.Release())
		}
	}
}

// size returns the length of both files.
func (l *load) size() (total int64) {
	for file := range uint8(2) {
		info, err := l.fs.Stat(filePath("d", file))
		must(l.t, err)
		total += info.Size()
	}
	return total
}

func TestSizeFollowsTheLoad(t *testing.T) {
	t.Parallel()
	const limit = 16 << 20
	for name, c := range map[string]struct {
		frames, size int
		interval     time.Duration
		least, most  int64
	}{
		"idle":              {0, 0, 0, MinBytes, MinBytes},
		"a frame a second":  {2000, 100, time.Second, 2 * smallFileBytes, 3 * smallFileBytes},
		"4 MB/s":            {600, 40_000, 10 * time.Millisecond, 8 << 20, 11 << 20},
		"beyond the limit":  {600, 100_000, time.Millisecond, limit * 7 / 8, limit},
		"in large portions": {100, 1 << 20, time.Millisecond, limit * 7 / 8, limit},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLoad(t, vfstest.NewMem(), limit)
			l.run(c.frames, c.size, c.interval)
			if size := l.size(); size < c.least || size > c.most {
				t.Errorf("the journal has %d bytes, want %d to %d", size, c.least, c.most)
			}
			if want := int64(c.frames); l.offset < want*3/4 {
				t.Errorf("the journal took %d of %d frames", l.offset, want)
			}
		})
	}
}

func TestJournalGrowsWhileTheOtherFileIsLive(t *testing.T) {
	t.Parallel()
	const limit = 8 << 20
	l := newLoad(t, vfstest.NewMem(), limit)
	for l.write(10_000) {
		l.now += time.Second
	}
	if size := l.size(); size < limit/2 || size > limit {
		t.Errorf("the journal is full at %d of %d bytes", size, limit)
	}
}

func TestLowerLimitStopsTheGrowth(t *testing.T) {
	t.Parallel()
	l := newLoad(t, vfstest.NewMem(), 64<<20)
	l.run(100, 10_000, 0)
	before := l.size()

	l.j.SetLimit(0)
	l.run(1000, 10_000, 0)
	if size := l.size(); size > 2*(before+2*growthStep) {
		t.Errorf("the journal grew from %d to %d bytes", before, size)
	}
	if l.offset != 1100 {
		t.Errorf("the journal took %d of 1100 frames", l.offset)
	}
}

// Each extension of a file costs a commit of the file system, and its zeros delay the frame.
func TestSmallFramesExtendTheFileInSteps(t *testing.T) {
	t.Parallel()
	const frames = 1000
	l := newLoad(t, vfstest.NewMem(), 64<<20)
	extensions := 0
	for range frames {
		before := l.size()
		l.write(100)
		if grown := l.size() - before; grown > growthStep {
			t.Fatalf("a frame extended the file by %d bytes", grown)
		} else if grown > 0 {
			extensions++
		}
	}
	if most := 2 * frames * blockBytes / growthStep; extensions > most {
		t.Errorf("%d frames extended the file, want at most %d", extensions, most)
	}
}

// Read takes a file that is shorter than the checkpoint says for damaged.
func TestPowerLossWhileTheJournalGrows(t *testing.T) {
	t.Parallel()
	mem := vfstest.NewMem()
	var l *load
	ops := uint64(0)
	checkCrash := func(op vfstest.Op, _ string) error {
		if l == nil || !op.Changes() {
			return nil
		}
		ops++
		for _, disk := range []vfstest.CrashOptions{{}, vfstest.RandomCrash(ops)} {
			contents, err := Read(mem.CrashClone(disk), "d", func(string) int64 { return 0 })
			if err != nil {
				t.Fatalf("operation %d: %v", ops, err)
			}
			if entries := contents.Logs["t-0"]; len(entries) > 0 && entries[len(entries)-1].End < l.offset {
				t.Fatalf("operation %d: the journal ends at %d, want %d", ops, entries[len(entries)-1].End, l.offset)
			}
		}
		return nil
	}

	l = newLoad(t, vfstest.NewErrorFS(mem, checkCrash), 1<<20)
	for i := range 40 {
		l.run(1, []int{100, 90_000, 9000}[i%3], time.Millisecond)
		must(t, l.j.SaveProgress())
	}
	if got, err := offsets(mem); got == fmt.Sprint("0-", l.offset) || err != nil {
		t.Errorf("no file has been released: %s, %v", got, err)
	}
}

func TestTruncationOfGrownFilesIsDetected(t *testing.T) {
	t.Parallel()
	mem := vfstest.NewMem()
	l := newLoad(t, mem, 1<<20)
	l.run(100, 10_000, time.Millisecond)
	must(t, l.j.SaveProgress())
	if l.j.Missing() {
		t.Fatal("an intact file is missing")
	}

	must(t, l.j.files[0].Truncate(2*minFileBytes))
	if !l.j.Missing() {
		t.Error("the truncated file is not missing")
	}
	if got, err := offsets(mem); err == nil {
		t.Errorf("the journal has offsets %s", got)
	}
}

func TestGrowthDoesNotHideATruncation(t *testing.T) {
	t.Parallel()
	l := newLoad(t, vfstest.NewMem(), 1<<20)
	l.write(100_000)
	must(t, l.j.files[0].Truncate(0))
	l.write(100_000)
	if !l.j.Missing() {
		t.Error("the truncated file is not missing")
	}
}

// The real file system rejects a direct write whose memory, position or length is not aligned.
func TestFramesOfAnySizeReachARealDisk(t *testing.T) {
	t.Chdir(t.TempDir())
	l := newLoad(t, vfs.OS, 64<<20)
	defer l.j.Close()
	for size := 1; size < 1<<20; size = 3*size + 1 {
		l.write(size)
		must(t, l.j.Truncate("t-0", l.offset))
	}
	must(t, l.j.Truncate("t-0", l.offset-1))

	if got, err := offsets(vfs.OS); got != fmt.Sprint("0-", l.offset-1) {
		t.Errorf("the journal has offsets %s, %v, want those below %d", got, err, l.offset-1)
	}
}
