package logging

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// tally returns the number of lines in an audit log, and the events that they stand for by principal or host.
func tally(t *testing.T, path string) (lines int, events map[string]int) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	events = map[string]int{}
	for line := range bytes.Lines(text) {
		var e struct {
			Principal, Host string
			Repeated        int
		}
		if err := json.Unmarshal(line, &e); err != nil {
			t.Fatal(err)
		}
		if e.Principal == "" || e.Principal == "User:ANONYMOUS" {
			e.Principal = e.Host
		}
		lines++
		events[e.Principal] += max(1, e.Repeated)
	}
	return lines, events
}

func TestDenialsAreCountedForEachOrigin(t *testing.T) {
	const flood = 3000
	deny := func(log *slog.Logger, principal string, i int) {
		AuditChange(log, Client{Principal: principal, Host: "h"}, fmt.Sprint(i), Denied)
	}
	for name, c := range map[string]struct {
		event    func(log *slog.Logger, i int)
		origin   string
		maxLines int
	}{
		"different": {func(log *slog.Logger, i int) { deny(log, "User:eve", i) }, "User:eve", denialsShown + 1},
		"repeated":  {func(log *slog.Logger, i int) { deny(log, "User:eve", i/10) }, "User:eve", denialsShown + denialsShown/repeatsShown + 1},
		"anonymous": {func(log *slog.Logger, i int) { deny(log, "User:ANONYMOUS", i) }, "h", denialsShown + 1},
		"logins": {func(log *slog.Logger, i int) {
			AuditRejectedLogin(log, Client{Host: "h"}, "PLAIN", fmt.Sprint(i))
		}, "h", denialsShown + 1},
		"reads and changes": {func(log *slog.Logger, i int) {
			if i < flood-10 {
				log.Info("decision", "verdict", "Denied", "principal", "User:eve", "name", i)
			} else {
				deny(log, "User:eve", i)
			}
		}, "User:eve", denialsShown + 11},
		"changes": {func(log *slog.Logger, i int) {
			AuditChange(log, Client{Principal: "User:eve"}, fmt.Sprint(i), []Outcome{Denied, Succeeded}[i%2])
		}, "User:eve", flood/2 + denialsShown + 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				path := filepath.Join(t.TempDir(), "audit.log")
				f, err := OpenAuditFile(path, 1, slog.New(slog.DiscardHandler))
				if err != nil {
					t.Fatal(err)
				}
				defer f.Close()
				for i := range flood {
					c.event(f.Logger(), i)
				}
				deny(f.Logger(), "User:bob", 0)
				time.Sleep(3 * repeatsWindow)
				lines, events := tally(t, path)
				if want := map[string]int{c.origin: flood, "User:bob": 1}; !maps.Equal(events, want) {
					t.Errorf("events are %v, want %v", events, want)
				}
				if lines > c.maxLines+1 || lines < c.maxLines-denialsShown {
					t.Errorf("%d lines, want about %d", lines, c.maxLines)
				}
			})
		})
	}
}

func TestManyHostsDoNotHidePrincipalsInTheServerLog(t *testing.T) {
	var out strings.Builder
	log := New(&out, Options{})
	for i := range maxHosts + denialsShown + 7 {
		log.Info("Failed authentication", slog.Group(AuditKey, "verdict", "Refused", "host", fmt.Sprint(i)))
	}
	log.Info("bob is denied", slog.Group(AuditKey, "verdict", "Denied", "principal", "User:bob"))
	Flush(log)
	if text := out.String(); !strings.Contains(text, "bob is denied") || !strings.Contains(text, "Repeated 7 more time(s)") {
		t.Errorf("the log ends with %s", text[len(text)-400:])
	}
}
