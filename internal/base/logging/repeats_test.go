package logging

import (
	"bytes"
	"encoding/json"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// sharedBuffer allows a timer to write while the test reads.
type sharedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (s *sharedBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.Write(p)
}

func (s *sharedBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.b.String()
}

func (s *sharedBuffer) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.b.Reset()
}

func TestRepeatedLinesAreCounted(t *testing.T) {
	for _, form := range []string{"text", "json"} {
		t.Run(form, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var out sharedBuffer
				log := New(&out, Options{JSON: form == "json"}).With(LoggerKey, Replica)
				for range 1000 {
					log.Warn("a leader is away", "broker", 2)
				}
				log.Warn("a leader is away", "broker", 3)
				log.Error("a leader is away", "broker", 2)
				log.With("broker", 2).Warn("a leader is away")
				if n := strings.Count(out.String(), "\n"); n != repeatsShown+3 {
					t.Fatalf("%d lines:\n%s", n, out.String())
				}
				out.Reset()
				time.Sleep(repeatsWindow)
				synctest.Wait()
				summary := out.String()
				if n := strings.Count(summary, "\n"); n != 1 {
					t.Fatalf("after a minute: got %d lines, want 1:\n%s", n, summary)
				}
				for _, want := range []string{"Repeated 995 more time(s) in the last minute: a leader is away", Replica} {
					if !strings.Contains(summary, want) {
						t.Fatalf("after a minute: got %q, want it to contain %q", summary, want)
					}
				}
				if form == "json" {
					var line struct{ Broker int }
					if err := json.Unmarshal([]byte(out.String()), &line); err != nil || line.Broker != 2 {
						t.Fatalf("%s: %v", out.String(), err)
					}
				}
				out.Reset()
				log.Warn("a leader is away", "broker", 2)
				time.Sleep(2 * repeatsWindow)
				synctest.Wait()
				if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, "Repeated 1 more") {
					t.Fatalf("a line that goes on: %s", got)
				}
				out.Reset()
				log.Warn("a leader is away", "broker", 2)
				if !strings.Contains(out.String(), "a leader is away") || strings.Contains(out.String(), "more") {
					t.Fatalf("after a quiet minute: %s", out.String())
				}
			})
		})
	}
}

func TestDifferentLinesAreAllWritten(t *testing.T) {
	var out bytes.Buffer
	log := New(&out, Options{})
	const lines = 2 * maxRepeats
	for i := range lines {
		log.Info("created a topic", "partition", i)
	}
	LevelsOf(log).Set(Root, "DEBUG")
	for range lines {
		log.Debug("asked for everything")
	}
	if n := strings.Count(out.String(), "\n"); n != 2*lines {
		t.Fatalf("%d lines of %d", n, 2*lines)
	}
}

func TestFlushWritesPendingCounts(t *testing.T) {
	var out bytes.Buffer
	log := New(&out, Options{})
	for range repeatsShown + 5 {
		log.Info("again")
	}
	out.Reset()
	Flush(log)
	if !strings.Contains(out.String(), "Repeated 5 more time(s) in the last minute: again") {
		t.Fatalf("got %q", out.String())
	}
}
