package process

import (
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// TestToolStopsOnBrokenPipe verifies that a signal stops a tool even if its output is not being read, as with a pager.
func TestToolStopsOnBrokenPipe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := &Env{Stdout: io.Discard, Stderr: io.Discard}
		reader, writer := io.Pipe()
		defer reader.Close()
		env.Stdout = writer
		signals := make(chan os.Signal, 1)
		env.Interrupts = func() (<-chan os.Signal, func()) { return signals, func() {} }
		start := time.Now()
		code := Run(env, func(env *Env) int {
			env.UntilStopped()
			signals <- syscall.SIGINT
			env.Outln(strings.Repeat("x", 1<<20))
			return 0
		})
		if took := time.Since(start); code != 130 || took >= 2*time.Second {
			t.Errorf("exited with %d after %s", code, took)
		}
	})
}

// TestOutputIsFlushedWhileToolWaits verifies that buffered output is flushed while a tool waits for the cluster.
func TestOutputIsFlushedWhileToolWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var seen strings.Builder
		env := &Env{Stdout: &seen, Stderr: io.Discard}
		env.Interrupts = func() (<-chan os.Signal, func()) { return nil, func() {} }
		Run(env, func(env *Env) int {
			env.Outln("Executing")
			<-time.After(time.Minute)
			synctest.Wait()
			if seen.String() != "Executing\n" {
				t.Errorf("after one minute: got %q", seen.String())
			}
			return 0
		})
	})
}

// TestSignalSentTwice verifies that two near-simultaneous signals, as sent by timeout(1), count as one, and that a
// later second signal stops the tool immediately.
func TestSignalSentTwice(t *testing.T) {
	for _, c := range []struct {
		second time.Duration // delay between the two signals
		code   int
	}{{0, 7}, {duplicateSignalWindow * 2, 130}} {
		synctest.Test(t, func(t *testing.T) {
			env := &Env{Stdout: io.Discard, Stderr: io.Discard}
			signals := make(chan os.Signal, 2)
			env.Interrupts = func() (<-chan os.Signal, func()) { return signals, func() {} }
			time.AfterFunc(time.Second, func() { signals <- syscall.SIGINT })
			time.AfterFunc(time.Second+c.second, func() { signals <- syscall.SIGINT })
			code := Run(env, func(env *Env) int {
				<-env.UntilStopped().Done()
				<-time.After(gracePeriod / 2) // like a consumer that commits and leaves its group
				return 7
			})
			if code != c.code {
				t.Errorf("with a second signal %s after the first: exit code %d, want %d", c.second, code, c.code)
			}
			<-time.After(gracePeriod)
		})
	}
}
