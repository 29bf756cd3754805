package diskspace

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

const mib = 1 << 20

// machine has one 10 MiB volume with the directories a and meta, and a second volume with b.
type machine struct {
	*testing.T
	*Guard
	mem *vfstest.Mem
	log bytes.Buffer
}

func onMachine(t *testing.T, f func(m *machine)) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{T: t, mem: vfstest.NewMem()}
		m.mem.Mount("/one", 10*mib)
		m.mem.Mount("/two", 10*mib)
		m.start()
		defer func() { m.Close() }()
		f(m)
	})
}

func (m *machine) newGuard() []string {
	dirs := []string{"/one/a", "/one/meta", "/two/b"}
	m.Guard = New(Options{FS: m.mem, Space: m.mem.Space, Dirs: dirs, ReserveBytes: -1, Log: slog.New(slog.NewTextHandler(&m.log, nil)),
		Optional: func(name string) bool { return strings.HasSuffix(name, ".cleaned") }})
	return dirs
}

func (m *machine) start() {
	dirs := m.newGuard()
	for _, dir := range dirs {
		m.check(m.mem.MkdirAll(dir, 0o755))
	}
	m.Start(dirs)
	synctest.Wait()
}

func (m *machine) check(err error) {
	m.Helper()
	if err != nil {
		m.Fatal(err)
	}
}

func (m *machine) usable() int64 {
	u, err := m.mem.Space("/one")
	m.check(err)
	return u.Usable
}

// leave simulates another process that fills the first volume, leaving only free bytes.
func (m *machine) leave(free int64) {
	m.check(m.mem.RemoveAll("/one/other"))
	m.check(vfs.WriteFile(m.mem, "/one/other", make([]byte, m.usable()-free)))
}

func (m *machine) wantAdmits(want ...bool) {
	m.Helper()
	for i, dir := range []string{"/one/a/t-0", "/two/b/t-1"} {
		if got := m.Admit(dir, 1); got != want[i] {
			m.Fatalf("Admit(%s) = %v\n%s", dir, got, m.log.String())
		}
	}
}

func (m *machine) nextCheck() {
	<-time.After(checkInterval)
	synctest.Wait()
}

func TestDefaultReserve(t *testing.T) {
	g := New(Options{ReserveBytes: -1})
	for total, want := range map[int64]int64{20 * mib: mib, 1000 * mib: 50 * mib, 1 << 40: 100 * mib} {
		if got := g.reserve(vfs.Usage{Total: total}); got != want {
			t.Errorf("the reserve of %d bytes is %d, want %d", total, got, want)
		}
	}
}

func TestFastWriterIsWarnedAndStopsAtTheReserve(t *testing.T) {
	onMachine(t, func(m *machine) {
		if got := m.usable(); got != 9*mib {
			t.Errorf("%d bytes are free, want all but one ballast for the volume", got)
		}
		f, err := m.FS().Open("/one/a/log", os.O_CREATE|os.O_RDWR, 0o644)
		m.check(err)
		chunk := make([]byte, 10_000)
		for at := int64(0); m.Admit("/one/a/t-0", len(chunk)); at += int64(len(chunk)) { // too fast for the periodic check
			_, err := f.WriteAt(chunk, at)
			m.check(err)
		}
		if free, reserve := m.usable(), int64(mib/2); free >= reserve || free < reserve-100_000 {
			t.Errorf("stopped with %d bytes free, want just below %d", free, reserve)
		}
		if log := m.log.String(); strings.Count(log, "level=WARN") != 1 || strings.Index(log, "level=WARN") > strings.Index(log, "level=ERROR") {
			t.Errorf("want one warning and then an error:\n%s", log)
		}
		m.wantAdmits(false, true)
		m.check(m.FS().Remove("/one/a/log"))
		m.nextCheck()
		m.wantAdmits(true, true)
	})
}

func TestWriteUsesTheBallastOfItsVolume(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.leave(100)
		if err := vfs.WriteFile(m.FS(), "/one/a/0.log.cleaned", make([]byte, 200)); !vfs.IsNoSpace(err) {
			t.Errorf("an optional write returned %v, want ENOSPC", err)
		}
		data := bytes.Repeat([]byte("0123456"), 100_000) // more than the ballast of one directory
		m.check(vfs.WriteFile(m.FS(), "/one/meta/log", data))
		if got, err := vfs.ReadFile(m.mem, "/one/meta/log", mib); err != nil || !bytes.Equal(got, data) {
			t.Errorf("read %d bytes, %v", len(got), err)
		}
		m.wantAdmits(false, true)
		m.leave(5 * mib)
		m.nextCheck()
		m.wantAdmits(true, true)
		if info, err := m.mem.Stat("/one/meta/" + ballastName); err != nil || info.Size() != mib/2 {
			t.Errorf("the ballast was not restored: %v, %v", info, err)
		}
	})
}

func TestBallastIsUsedBeforeStart(t *testing.T) {
	onMachine(t, func(m *machine) {
		m.Close()
		for i := range 10 {
			m.leave(0)
			m.newGuard()
			m.Stop() // so that a write fails instead of waiting
			m.check(vfs.WriteFileAtomic(m.FS(), "/one/a/checkpoint", make([]byte, 100+i)))
		}
	})
}

func TestWriteWaitsWithoutBallast(t *testing.T) {
	for _, stop := range []bool{false, true} {
		onMachine(t, func(m *machine) {
			m.leave(0)
			done := make(chan error, 1)
			go func() { done <- vfs.WriteFile(m.FS(), "/one/a/log", make([]byte, 2*mib)) }()
			m.nextCheck()
			if len(done) > 0 {
				t.Fatalf("the write returned %v", <-done)
			}
			if stop {
				m.Stop()
			} else {
				m.leave(5 * mib)
			}
			if err := <-done; stop && !vfs.IsNoSpace(err) {
				t.Errorf("after the stop, the write returned %v, want a lack of space", err)
			} else if !stop && err != nil {
				t.Errorf("after space was freed, the write returned %v", err)
			}
		})
	}
}

func TestOnlySyncIsNotRepeated(t *testing.T) {
	for _, op := range []vfstest.Op{vfstest.OpMkdir, vfstest.OpOpen, vfstest.OpWrite, vfstest.OpRename, vfstest.OpSync, vfstest.OpSyncDir} {
		onMachine(t, func(m *machine) {
			m.Close()
			m.newGuard()
			m.o.FS = vfstest.NewErrorFS(m.mem, vfstest.FailNth(op, 1, nil, syscall.EDQUOT))
			m.check(m.FS().MkdirAll("/one/a/t-0", 0o755))
			if err := vfs.WriteFileAtomic(m.FS(), "/one/a/t-0/x", []byte("x")); (err != nil) != (op == vfstest.OpSync || op == vfstest.OpSyncDir) {
				t.Errorf("operation %d: got %v", op, err)
			}
		})
	}
}

func TestBallastIsAllocatedOnARealDisk(t *testing.T) {
	dir := t.TempDir()
	space := func(string) (vfs.Usage, error) { return vfs.Usage{Total: 10 * mib, Usable: 9 * mib}, nil }
	g := New(Options{FS: vfs.OS, Space: space, Dirs: []string{dir}, Log: slog.New(slog.DiscardHandler)})
	g.Start([]string{dir})
	g.Close()
	if info, err := os.Stat(filepath.Join(dir, ballastName)); err != nil || info.Size() != mib {
		t.Errorf("got %v, %v", info, err)
	}
}

func TestDiskWithFreeBytesIsFullAndNamesWhatItLacks(t *testing.T) {
	t.Parallel()
	for want, tc := range map[string]struct {
		err      error
		noInodes bool
	}{
		"no free inodes":         {syscall.ENOSPC, true},
		"quota is exceeded":      {syscall.EDQUOT, false},
		"despite its free bytes": {syscall.ENOSPC, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			var log bytes.Buffer
			g := New(Options{
				FS:   vfstest.NewErrorFS(vfstest.NewMem(), func(vfstest.Op, string) error { return tc.err }),
				Dirs: []string{"/data"}, ReserveBytes: -1, Log: slog.New(slog.NewTextHandler(&log, nil)),
				Space: func(string) (vfs.Usage, error) {
					return vfs.Usage{Total: 300 * mib, Usable: 270 * mib, NoInodes: tc.noInodes}, nil
				},
			})
			done := make(chan error)
			go func() { done <- g.FS().MkdirAll("/data/t-0", 0o755) }()
			synctest.Wait()
			got := g.Spaces()[0]
			g.Close()
			<-done

			if !got.Full || !strings.Contains(got.Shortage, want) {
				t.Errorf("got %+v, want a full directory with %q", got, want)
			}
			if !strings.Contains(log.String(), want) {
				t.Errorf("the log lacks %q:\n%s", want, log.String())
			}
		})
	}
}
