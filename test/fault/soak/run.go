package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// run is the state of a soak test.
type run struct {
	cluster *cluster.Cluster
	client  *kgo.Client // for admin requests and single records
	ledger  *ledger
	load    loadCounts
	started time.Time
	samples []sample // written only by runSamples
	csv     *samplesFile
	version string
	wg      sync.WaitGroup // tracks all workload goroutines
	end     context.CancelCauseFunc

	problems   []string         // failures to include in the report
	errorLines map[int][]string // ERROR lines in the logs, by node ID
}

// execute starts the cluster, runs the workload and checks the result. It returns only harness errors; cluster failures
// appear in the report.
func execute(ctx context.Context, binary, dir string, duration time.Duration) (r *run, err error) {
	r = &run{ledger: newLedger(), errorLines: map[int][]string{}}
	if out, err := exec.Command(binary, "version").Output(); err == nil {
		r.version = strings.TrimSpace(string(out))
	}
	if r.cluster, err = newCluster(binary, dir); err != nil {
		return nil, err
	}
	defer r.cluster.Close()
	if err := r.cluster.Start(); err != nil {
		return nil, err
	}
	r.client, err = kgo.NewClient(kgo.SeedBrokers(r.cluster.Addresses()...), kgo.RecordDeliveryTimeout(30*time.Second))
	if err != nil {
		return nil, err
	}
	defer r.client.Close()
	if err := r.prepare(ctx); err != nil {
		return nil, err
	}
	if r.csv, err = newSamplesFile(filepath.Join(dir, "samples.csv")); err != nil {
		return nil, err
	}
	defer r.csv.close()
	if err := r.runWorkload(ctx, duration); err != nil {
		return nil, err
	}
	if ctx.Err() != nil {
		return nil, errors.New("interrupted")
	}
	return r, r.verify()
}

// prepare waits for the brokers and creates the topics.
func (r *run) prepare(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if err := r.cluster.AwaitInSync(ctx, time.Minute); err != nil {
		return err
	}
	// The probe's topic has one replica, on node 1, which is never restarted.
	if err := load.Create(r.cluster.Nodes[0].Address, 1, 1); err != nil {
		return fmt.Errorf("failed to create the probe topic: %w", err)
	}
	return r.createTopics(ctx)
}

// runWorkload runs the workload until its duration has elapsed or a part of it fails.
func (r *run) runWorkload(ctx context.Context, duration time.Duration) error {
	ctx, r.end = context.WithCancelCause(ctx)
	defer r.end(nil)
	ctx, cancel := context.WithTimeout(ctx, duration)
	defer cancel()
	r.started = time.Now()
	parts := []func(context.Context) error{
		r.runKeyed, r.runExpired, r.runReader, r.runReader, r.runGroups, r.runChurn,
		r.runPages, r.runStreams, r.runRestarts, r.runSamples, r.runAudit,
	}
	for i := range codecs() {
		parts = append(parts, func(ctx context.Context) error { return r.runKept(ctx, i) })
	}
	for _, part := range parts {
		r.wg.Go(func() { r.abortOnError(part(ctx)) })
	}
	<-ctx.Done()
	r.wg.Wait()
	if cause := context.Cause(ctx); !errors.Is(cause, context.DeadlineExceeded) && !errors.Is(cause, context.Canceled) {
		r.problem("the workload stopped after %v: %v", time.Since(r.started).Round(time.Second), cause)
	}
	return nil
}

// abortOnError aborts the run if a part of the workload has failed.
func (r *run) abortOnError(err error) {
	if err != nil {
		r.end(err)
	}
}

func (r *run) problem(format string, args ...any) {
	r.problems = append(r.problems, fmt.Sprintf(format, args...))
}

// verify starts any stopped nodes and compares the cluster's data with the ledger. It then stops the nodes with SIGTERM
// and checks their logs.
func (r *run) verify() error {
	if err := r.cluster.Start(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	if err := r.cluster.AwaitInSync(ctx, 2*time.Minute, keptTopic, keyedTopic); err != nil {
		r.problem("%v", err)
	}
	if found, err := r.readKept(ctx); err != nil {
		r.problem("failed to read the kept topic: %v", err)
	} else if err := r.ledger.checkKept(found); err != nil {
		r.problem("%v", err)
	}
	if found, err := r.readKeys(ctx); err != nil {
		r.problem("failed to read the compacted topic: %v", err)
	} else if err := r.ledger.checkKeys(found); err != nil {
		r.problem("%v", err)
	}
	for _, n := range r.cluster.Nodes {
		if err := errors.Join(n.Stop(stopTimeout), unexpectedExit(n)); err != nil {
			r.problem("%v", err)
		}
		if err := r.readLog(n); err != nil {
			return err
		}
	}
	return nil
}
