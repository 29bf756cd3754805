package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestDescriptors verifies that a log file is counted only if it is open twice or has been deleted.
func TestDescriptors(t *testing.T) {
	links := t.TempDir()
	for i, to := range []string{
		"socket:[1]", "anon_inode:[eventpoll]", "/dev/null", "/d/log/a.log", "/d/log/b.log", "/d/log/a.log",
		"/d/log/c.log (deleted)", "/d/logs/x",
	} {
		if err := os.Symlink(to, filepath.Join(links, fmt.Sprint(i))); err != nil {
			t.Fatal(err)
		}
	}
	if n, err := descriptors(links, "/d/log"); n != 6 || err != nil {
		t.Errorf("%d, %v", n, err)
	}
	if _, err := descriptors(filepath.Join(links, "none"), "/d"); err == nil {
		t.Error("got no error for a missing process")
	}
}

func TestParseGoroutines(t *testing.T) {
	const page = "# TYPE go_goroutines gauge\ngo_goroutines 172\ngo_threads 9\n"
	if n, err := parseGoroutines(strings.NewReader(page)); n != 172 || err != nil {
		t.Errorf("%d, %v", n, err)
	}
	if _, err := parseGoroutines(strings.NewReader("go_threads 9\n")); err == nil {
		t.Error("got no error for a missing metric")
	}
}

// TestDistinctPorts verifies that nodes listen on distinct ports when there are no network namespaces.
func TestDistinctPorts(t *testing.T) {
	n := &Node{ID: 1}
	client, broker, controller, err := (&Cluster{}).assignAddresses(n)
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{"": true}
	for _, at := range []string{client, broker, controller, n.Metrics} {
		if seen[at] {
			t.Errorf("%s of %s, %s, %s, %s", at, client, broker, controller, n.Metrics)
		}
		seen[at] = true
	}
}
