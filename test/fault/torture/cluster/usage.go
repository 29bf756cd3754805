package cluster

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// Usage is the resource usage of a node's process.
type Usage struct {
	// Descriptors is the number of open file descriptors. The first descriptor of each file in the data directory is
	// excluded, because the number of such files grows with the log.
	Descriptors int
	MemoryBytes int64 // resident set size
	Goroutines  int   // from the metrics endpoint
}

// Usage returns the usage as reported by the operating system and the process's metrics.
func (n *Node) Usage() (Usage, error) {
	pid := n.Pid()
	if pid == 0 {
		return Usage{}, fmt.Errorf("node %d is not running", n.ID)
	}
	var u Usage
	var err error
	if u.Descriptors, err = descriptors(fmt.Sprintf("/proc/%d/fd", pid), n.Data); err != nil {
		return Usage{}, err
	}
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		return Usage{}, err
	}
	var size, resident int64
	if _, err := fmt.Fscan(strings.NewReader(string(text)), &size, &resident); err != nil {
		return Usage{}, err
	}
	u.MemoryBytes = resident * int64(os.Getpagesize())
	u.Goroutines, err = n.goroutines()
	return u, err
}

// descriptors counts the links in a /proc/PID/fd directory, excluding the first link to each existing file under data.
func descriptors(links, data string) (int, error) {
	all, err := os.ReadDir(links)
	if err != nil {
		return 0, err
	}
	count, seen := 0, map[string]bool{}
	for _, one := range all {
		to, err := os.Readlink(filepath.Join(links, one.Name()))
		if err != nil {
			continue // closed since the directory was read
		}
		if strings.HasPrefix(to, data+"/") && !strings.HasSuffix(to, " (deleted)") && !seen[to] {
			seen[to] = true
			continue
		}
		count++
	}
	return count, nil
}

// metricsTimeout is the timeout for scraping a node's metrics.
const metricsTimeout = 5 * time.Second

func (n *Node) goroutines() (int, error) {
	client := http.Client{Timeout: metricsTimeout, Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Get("http://" + n.Metrics + "/metrics")
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	return parseGoroutines(resp.Body)
}

// parseGoroutines parses the goroutine count from a metrics response.
func parseGoroutines(page io.Reader) (int, error) {
	lines := bufio.NewScanner(page)
	for lines.Scan() {
		if text, ok := strings.CutPrefix(lines.Text(), "go_goroutines "); ok {
			return strconv.Atoi(text)
		}
	}
	if err := lines.Err(); err != nil {
		return 0, err
	}
	return 0, fmt.Errorf("metric go_goroutines not found")
}
