package daemon

import (
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/logging"
	"github.com/brolga-io/brolga/internal/node"
	"github.com/brolga-io/brolga/internal/sched/waittest"
	"github.com/brolga-io/brolga/internal/vfs"
)

// TestCloseWithin verifies that closeWithin returns the result of Close or reports a timeout.
func TestCloseWithin(t *testing.T) {
	failed := errors.New("closing failed")
	for _, c := range []struct {
		name  string
		takes time.Duration
		want  error
		late  bool
	}{
		{"in time", stopTimeout - time.Millisecond, nil, false},
		{"in time, with an error", time.Millisecond, failed, false},
		{"late", stopTimeout + time.Millisecond, nil, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				text := &logText{}
				begin := time.Now()
				_, err := closeWithin(stopTimeout, logging.New(text, logging.Options{}), func() error {
					time.Sleep(c.takes)
					return c.want
				})
				if took := time.Since(begin); took != min(c.takes, stopTimeout) {
					t.Errorf("it took %v", took)
				}
				if late := strings.Contains(text.String(), "WARN Shutdown timed out"); err != c.want || late != c.late {
					t.Errorf("%v, and the log is %q", err, text)
				}
				time.Sleep(c.takes) // do not wait at the end of the test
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

func (h *hangingFS) before(vfs.Op, string) error {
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
	return cfg, h, node.Options{Log: logging.New(&logText{}, logging.Options{}), FS: vfs.NewErrorFS(vfs.OS, h.before)}
}

// TestStopWhileTheDiskHangs verifies that SIGTERM stops a process with a hung disk, both during and after startup.
func TestStopWhileTheDiskHangs(t *testing.T) {
	t.Parallel()
	const most = stopTimeout + waittest.Timeout // the disk hangs forever, so any limit proves that shutdown does not wait for it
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
		if _, err := startUntil(cfg, o, signals); !errors.Is(err, context.Canceled) || time.Since(began) > most {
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
		ended, err := closeWithin(stopTimeout, o.Log, func() error { defer close(closed); return n.Close() })
		if ended || err != nil || time.Since(began) > most {
			t.Errorf("ended %v with %v after %v", ended, err, time.Since(began))
		}
		end()
		<-closed
	})
}
