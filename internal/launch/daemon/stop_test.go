package daemon

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
	"github.com/brolga-io/brolga/internal/broker/node"
	"github.com/brolga-io/brolga/internal/model/config"
)

func TestShutdownLastsWhileThereIsProgress(t *testing.T) {
	const step = stallTimeout - time.Second
	failed := errors.New("closing failed")
	for _, c := range []struct {
		name     string
		logs     int           // each takes one step
		last     time.Duration // the time from the last log to the end of Close
		signalAt time.Duration // 0 for no second signal
		hangUp   bool          // the second signal is SIGHUP
		want     error
		took     time.Duration
	}{
		{name: "slow", logs: 100, took: 100 * step},
		{name: "failed", logs: 1, want: failed, took: step},
		{name: "stalled", logs: 2, last: time.Hour, want: errUnclean, took: 2*step + stallTimeout},
		{name: "second signal", logs: 2, signalAt: time.Second, want: errUnclean, took: time.Second},
		{name: "closed terminal", logs: 2, signalAt: time.Second, hangUp: true, took: 2 * step},
		{name: "copy of the first signal", logs: 2, signalAt: time.Millisecond, took: 2 * step},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				progress, signals := make(chan struct{}, 1), make(chan os.Signal, 1)
				if c.hangUp {
					time.AfterFunc(c.signalAt, func() { signals <- syscall.SIGHUP })
				} else if c.signalAt > 0 {
					time.AfterFunc(c.signalAt, func() { signals <- syscall.SIGTERM })
				}
				begin := time.Now()
				err := shutdown{stallTimeout: stallTimeout, progress: progress, signals: signals}.await(func() error {
					for range c.logs {
						time.Sleep(step)
						sched.Notify(progress)
					}
					time.Sleep(c.last)
					if c.want == failed {
						return failed
					}
					return nil
				})
				if took := time.Since(begin); !errors.Is(err, c.want) || took != c.took {
					t.Errorf("ended with %v after %v", err, took)
				}
				time.Sleep(2 * time.Hour) // lets an abandoned Close finish
			})
		})
	}
}

// hangingFS is a file system whose operations start to hang at some point and finally fail.
type hangingFS struct {
	mu      sync.Mutex
	held    chan struct{}
	blocked chan struct{} // capacity 1; receives an item when an operation hangs
}

func (h *hangingFS) before(vfstest.Op, string) error {
	h.mu.Lock()
	held := h.held
	h.mu.Unlock()
	if held == nil {
		return nil
	}
	select {
	case h.blocked <- struct{}{}:
	default:
	}
	<-held
	return syscall.EIO
}

func (h *hangingFS) hang() (end func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	held := make(chan struct{})
	h.held = held
	return func() { close(held) }
}

func hangingOptions(t *testing.T) (*config.Static, *hangingFS, node.Options) {
	cfg, err := config.Load(config.Standalone(), settings(t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}
	h := &hangingFS{blocked: make(chan struct{}, 1)}
	return cfg, h, node.Options{Log: logging.New(&logText{}, logging.Options{}), FS: vfstest.NewErrorFS(vfs.OS, h.before)}
}

// TestStopWhileTheDiskHangs verifies that SIGTERM stops a process with a hung disk, both during and after startup.
func TestStopWhileTheDiskHangs(t *testing.T) {
	t.Parallel()
	stop := shutdown{stallTimeout: 200 * time.Millisecond}
	const most = waittest.Timeout // the disk hangs forever, so any limit proves that shutdown does not wait for it
	t.Run("while it starts", func(t *testing.T) {
		t.Parallel()
		cfg, h, o := hangingOptions(t)
		defer h.hang()()
		signals := make(chan os.Signal, 2)
		go func() {
			<-h.blocked
			signals <- syscall.SIGTERM
		}()
		began := time.Now()
		if _, err := startUntil(cfg, o, signals, stop); !errors.Is(err, errUnclean) || time.Since(began) > most {
			t.Errorf("ended with %v after %v", err, time.Since(began))
		}
	})
	t.Run("while it runs", func(t *testing.T) {
		t.Parallel()
		cfg, h, o := hangingOptions(t)
		n, err := startInstance(t.Context(), cfg, o)
		if err != nil {
			t.Fatal(err)
		}
		end := h.hang()
		closed := make(chan struct{})
		began := time.Now()
		err = stop.await(func() error { defer close(closed); return n.Close() })
		if !errors.Is(err, errUnclean) || time.Since(began) > most {
			t.Errorf("ended with %v after %v", err, time.Since(began))
		}
		end()
		<-closed
	})
}

func TestOnlyAPermanentNodeSyncsItsLogs(t *testing.T) {
	t.Parallel()
	for _, disposable := range []bool{false, true} {
		cfg, _, o := hangingOptions(t)
		o.Disposable = func() bool { return disposable }
		signals := make(chan os.Signal, 1)
		if err := runOnce(cfg, o, Options{Signals: signals}, func(*instance) { signals <- syscall.SIGTERM }); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(filepath.Join(cfg.LogDirs()[0], ".kafka_cleanshutdown")); (err != nil) != disposable {
			t.Errorf("disposable: %v, clean shutdown file: %v", disposable, err)
		}
	}
}
