package logging

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// TestAuditFileIsFull verifies that events are dropped and counted instead of blocking when the queue is full, and that
// a renamed file is replaced by a new one.
func TestAuditFileIsFull(t *testing.T) {
	path := filepath.Join(t.TempDir(), "audit.json")
	f, err := OpenAuditFile(path, 1, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	close(f.stop) // simulate a hung disk
	f.done.Wait()
	for i := range maxQueuedEvents + 3 {
		f.events.Info("login", "principal", i)
	}
	const changes = 2 * repeatsShown // which are neither dropped nor combined
	for range changes {
		AuditChange(f.events, Client{}, "DeleteTopics", Succeeded)
	}
	if err := os.Rename(path, path+".1"); err != nil {
		t.Fatal(err)
	}
	f.lastCheck = time.Time{}
	for len(f.queue) > 0 {
		f.write(<-f.queue)
	}
	events := auditEvents(t, path)
	if want := maxQueuedEvents + changes + 1; len(events) != want {
		t.Errorf("got %d events, want %d", len(events), want)
	} else if events[0] != "login 0" {
		t.Errorf(`the first event is %q, want "login 0"`, events[0])
	}
	if !slices.Contains(events, "lost 3") {
		t.Error(`the event "lost 3" is missing`)
	}
	if old := auditEvents(t, path+".1"); len(old) != 0 {
		t.Errorf("%d events are in the renamed file", len(old))
	}
}

// auditEvents returns the event name and the principal or count of each line of an audit file.
func auditEvents(t *testing.T, path string) (all []string) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		var e struct {
			Event            string
			Principal, Count json.Number
		}
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		all = append(all, fmt.Sprintf("%s %s%s", e.Event, e.Principal, e.Count))
	}
	return all
}
