package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// sampleEvery is the sampling interval. Each sample measures latency for probeFor, at probeRate records per second.
const (
	sampleEvery = 10 * time.Second
	probeFor    = 8 * time.Second
	probeRate   = 50
)

// sample holds the measurements taken at one point in time.
type sample struct {
	at    time.Duration // since the workload started
	nodes [nodeCount]nodeSample
	latency
	load1 float64 // the machine's load average
}

// nodeSample is the resource usage of one process. While the node is stopped, all measurements are NaN.
type nodeSample struct {
	generation                                         int
	rssMB, heapMB, goroutines, fds, diskMB, cpuSeconds float64
}

// latency holds latencies in microseconds: produce and end-to-end latency for acks=1 records on node 1, and the round
// trip of a TCP echo of the same size.
type latency struct {
	produce50, produce99, endToEnd50, endToEnd99, echo50, echo99 float64
}

// runSamples takes samples until ctx is canceled.
func (r *run) runSamples(ctx context.Context) error {
	return every(ctx, sampleEvery, func() error {
		s := sample{at: time.Since(r.started)}
		var err error
		if s.latency, err = r.probe(); err != nil {
			return fmt.Errorf("latency probe of node 1 failed: %w", err)
		}
		for i, n := range r.cluster.Nodes {
			if s.nodes[i], err = sampleNode(ctx, n); err != nil {
				return err
			}
		}
		s.load1 = loadAverage()
		r.samples = append(r.samples, s)
		return r.csv.write(s)
	})
}

// probe measures the latencies.
func (r *run) probe() (latency, error) {
	l, err := load.Paced(r.cluster.Nodes[0].Address, load.Leader, probeRate, 100, 1, probeFor)
	return latency{
		load.Quantile(l.Produce, 0.5), load.Quantile(l.Produce, 0.99),
		load.Quantile(l.EndToEnd, 0.5), load.Quantile(l.EndToEnd, 0.99),
		load.Quantile(l.Echo, 0.5), load.Quantile(l.Echo, 0.99),
	}, err
}

// sampleNode samples the node's /metrics endpoint and disk usage.
func sampleNode(ctx context.Context, n *cluster.Node) (nodeSample, error) {
	nan := math.NaN()
	s := nodeSample{n.Starts(), nan, nan, nan, nan, nan, nan}
	if err := unexpectedExit(n); err != nil || !n.Running() {
		return s, err
	}
	m, err := scrape(ctx, "http://"+n.Metrics+"/metrics")
	if err != nil {
		if n.ID == 1 {
			return s, fmt.Errorf("failed to scrape the metrics of node 1: %w", err)
		}
		return s, nil // the node is starting or shutting down
	}
	const mb = 1e6
	s.rssMB, s.heapMB = m["process_resident_memory_bytes"]/mb, m["go_memstats_heap_inuse_bytes"]/mb
	s.goroutines, s.fds = m["go_goroutines"], m["process_open_fds"]
	s.cpuSeconds = m["process_cpu_seconds_total"]
	s.diskMB = diskUsage(n.Data) / mb
	return s, nil
}

// scrape reads the metrics that have no labels.
func scrape(ctx context.Context, url string) (map[string]float64, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	values := map[string]float64{}
	for lines := bufio.NewScanner(resp.Body); lines.Scan(); {
		name, text, ok := strings.Cut(lines.Text(), " ")
		if v, err := strconv.ParseFloat(text, 64); ok && err == nil {
			values[name] = v
		}
	}
	if _, ok := values["go_goroutines"]; !ok {
		return nil, errors.New("no metrics")
	}
	return values, nil
}

// diskUsage returns the total size of the files under dir.
func diskUsage(dir string) (bytes float64) {
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil { // deleted concurrently
			return nil
		}
		if info, err := d.Info(); err == nil && d.Type().IsRegular() {
			bytes += float64(info.Size())
		}
		return nil
	})
	return bytes
}
