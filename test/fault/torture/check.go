package main

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/test/framework/dump"
	"github.com/brolga-io/brolga/test/framework/history"
)

// runCheckers stops the nodes, reads their files and runs the checkers.
func (r *round) runCheckers(v *result) error {
	if err := r.cluster.Stop(stopTimeout); err != nil {
		v.Violations = append(v.Violations, "I24 liveness after heal: "+err.Error())
	}
	complete := 0
	for _, n := range r.cluster.Nodes {
		replicas, err := dump.Replicas(vfs.OS, n.Data, int32(n.ID), "at the end", true, topic)
		if err != nil {
			return err
		}
		r.h.Replicas = append(r.h.Replicas, replicas...)
		switch err := dump.Metadata(r.h, vfs.OS, n.Data, int32(n.ID), complete == 0); {
		case errors.Is(err, dump.ErrStartsAtSnapshot):
		case err != nil:
			return err
		default:
			complete++
		}
	}
	if complete == 0 {
		return errors.New("no node has a complete metadata log")
	}
	if err := r.readLogs(v); err != nil {
		return err
	}
	var found []string
	found, v.Measured = history.CheckAll(r.h, r.config.envelope())
	v.Violations = append(v.Violations, found...)
	if n := r.h.Resent(); n > 0 {
		v.Measured = append(v.Measured, fmt.Sprintf("I4 no duplicates: %s resent %d records with a different producer epoch",
			r.config.library, n))
	}
	v.Checked, v.Idle = history.Examined(r.h), history.Idle(r.h)
	v.LeaderChanges = leaderChanges(r.h)
	return nil
}

// leaderChanges returns the number of leader changes across the topic's partitions.
func leaderChanges(h *history.History) int {
	last, changes := map[int32]int32{}, 0
	for _, s := range h.States {
		if s.Topic != topic || s.Leader < 0 {
			continue
		}
		if before, ok := last[s.Number]; ok && before != s.Leader {
			changes++
		}
		last[s.Number] = s.Leader
	}
	return changes
}

// readLogs adds suspicious log lines to the history and reports unexpected exits as violations.
func (r *round) readLogs(v *result) error {
	for _, n := range r.cluster.Nodes {
		for _, end := range n.UnexpectedExits() {
			v.Violations = append(v.Violations, "I25 hygiene: "+end)
		}
		f, err := os.Open(n.LogFile())
		if err != nil {
			return err
		}
		lines := bufio.NewScanner(f)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			if history.IndicatesBug(lines.Text()) {
				r.h.Lines = append(r.h.Lines, history.Line{Node: int32(n.ID), Text: lines.Text()})
			}
		}
		f.Close()
		if err := lines.Err(); err != nil {
			return err
		}
	}
	return nil
}

// memoryCap is the per-node memory limit in bytes. It is generous, because a round processes only a few megabytes of
// records.
const memoryCap = 1 << 30

// sample adds the resource usage of each process to the history.
func (r *round) sample(quiet bool) {
	for _, n := range r.cluster.Nodes {
		use, err := n.Usage()
		if err != nil {
			continue // the node is not running
		}
		one := history.Sample{Node: int32(n.ID), Life: int32(n.Starts()), At: time.Since(r.begin), Quiet: quiet,
			Files: use.Descriptors, MemoryBytes: use.MemoryBytes, Goroutines: use.Goroutines}
		r.h.Record(func(h *history.History) {
			h.MemoryCap = memoryCap
			h.Samples = append(h.Samples, one)
		})
	}
}
