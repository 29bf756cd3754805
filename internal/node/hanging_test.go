package node

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/directories"
	"github.com/brolga-io/brolga/internal/logging"
	"github.com/brolga-io/brolga/internal/vfs"
)

// hangingFS is a file system whose operations start to hang at some point and finally fail.
type hangingFS struct {
	mu   sync.Mutex
	held chan struct{}
	came chan struct{} // capacity 1; receives an item when an operation hangs
}

func (h *hangingFS) before(vfs.Op, string) error {
	h.mu.Lock()
	held := h.held
	h.mu.Unlock()
	if held == nil {
		return nil
	}
	select {
	case h.came <- struct{}{}:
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

func hangingOptions(t *testing.T) (*config.Static, *hangingFS, Options) {
	cfg, err := config.Load(config.Standalone(), settings(t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}
	h := &hangingFS{came: make(chan struct{}, 1)}
	return cfg, h, Options{Log: logging.New(&logText{}, logging.Options{}), FS: vfs.NewErrorFS(vfs.OS, h.before)}
}

// TestStopWhileTheDiskHangs: SIGTERM ends a process whose disk hangs, whether the node has
// started or not.
func TestStopWhileTheDiskHangs(t *testing.T) {
	const most = stopLimit + 2*time.Second // enough for a busy machine
	t.Run("while it starts", func(t *testing.T) {
		cfg, h, o := hangingOptions(t)
		defer h.hang()()
		signals := make(chan os.Signal, 2)
		go func() {
			<-h.came
			signals <- syscall.SIGTERM
		}()
		began := time.Now()
		if _, err := startUntil(cfg, o, signals); !errors.Is(err, context.Canceled) || time.Since(began) > most {
			t.Errorf("ended with %v after %v", err, time.Since(began))
		}
	})
	t.Run("while it runs", func(t *testing.T) {
		cfg, h, o := hangingOptions(t)
		n, err := Start(t.Context(), cfg, o)
		if err != nil {
			t.Fatal(err)
		}
		end := h.hang()
		closed := make(chan struct{})
		began := time.Now()
		ended, err := closeWithin(stopLimit, o.Log, func() error { defer close(closed); return n.Close() })
		if ended || err != nil || time.Since(began) > most {
			t.Errorf("ended %v with %v after %v", ended, err, time.Since(began))
		}
		end()
		<-closed
	})
}

// TestNobodyWaitsForAHangingDisk: a client gets the response to a metadata change that another
// node has committed, although this node cannot apply it yet.
func TestNobodyWaitsForAHangingDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &Node{publisher: newPublisher(slog.New(slog.DiscardHandler)), hanging: &directories.HangingDisk{}}
		began := time.Now()
		if n.await(1); time.Since(began) == 0 {
			t.Error("did not wait for what is on its way")
		}
		n.hanging.Hangs.Store(true)
		began = time.Now()
		if n.await(1); time.Since(began) != 0 {
			t.Errorf("waited for %v", time.Since(began))
		}
	})
}
