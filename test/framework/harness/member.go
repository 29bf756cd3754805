package harness

import (
	"strings"
	"testing"
	"time"
)

// Member is a client that has joined a consumer group.
type Member struct {
	Name string
	p    *Process
}

// Join starts a client that joins a consumer group. The client must be implemented by a driver.
func Join(t testing.TB, c Client, address, group string, topics []string, props ...string) *Member {
	t.Helper()
	d, ok := c.(driver)
	if !ok {
		t.Fatalf("%s does not support joining a group", c.Name())
	}
	p := d.start(t, "join", address, props, append([]string{group}, topics...)...)
	d.logOnFailure(t, p)
	return &Member{d.name, p}
}

// Assigned returns the member's partitions as topic-partition. ok is false before the first
// assignment.
func (m *Member) Assigned() (partitions []string, ok bool) {
	for line := range strings.Lines(m.p.Stdout.String()) {
		kind, names, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		switch kind {
		case "assigned":
			partitions, ok = nil, true
			if names != "" {
				partitions = strings.Split(names, ",")
			}
		case "revoked":
			partitions = nil
		}
	}
	return partitions, ok
}

// Records returns the records that the member has read.
func (m *Member) Records(t testing.TB) []Record {
	t.Helper()
	var records []Record
	text := m.p.Stdout.String()
	for line := range strings.Lines(text) {
		rest, ok := strings.CutPrefix(line, "record\t")
		if !ok || !strings.HasSuffix(rest, "\n") {
			continue
		}
		r, err := parseRecord(strings.TrimSuffix(rest, "\n"))
		if err != nil {
			t.Fatalf("%s: %v", m.Name, err)
		}
		records = append(records, r)
	}
	return records
}

// Leave closes the client gracefully, so that it leaves the group.
func (m *Member) Leave(t testing.TB) {
	t.Helper()
	m.p.Stdin.Close()
	if code := m.p.Wait(t, 20*time.Second); code != 0 {
		t.Fatalf("%s exited with code %d:\n%s", m.Name, code, tail(m.p.Stderr.String(), 4000))
	}
}

// Events returns the number of times that the member's assignment has changed.
func (m *Member) Events() int {
	n := 0
	for line := range strings.Lines(m.p.Stdout.String()) {
		if !strings.HasPrefix(line, "record\t") {
			n++
		}
	}
	return n
}

// Ended waits for the client to exit with an error and returns its standard error.
func (m *Member) Ended(t testing.TB, limit time.Duration) string {
	t.Helper()
	if code := m.p.Wait(t, limit); code == 0 {
		t.Fatalf("%s exited with code 0, want a failure", m.Name)
	}
	return m.p.Stderr.String()
}

// Crash kills the client, so that it does not leave the group.
func (m *Member) Crash() { m.p.Kill() }
