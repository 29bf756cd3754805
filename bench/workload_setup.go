package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/bench/workload"
	"github.com/brolga-io/brolga/internal/sched/waittest"
)

// ordersTopic is the topic of all workload cases. It grows from one partition count to the next, because idle topics
// would burden the later cases, and on ext4 deleting many files makes creating others slow for minutes.
const ordersTopic = "orders"

type topic struct {
	name       string
	partitions int
}

// warmUp creates the topic and runs the workload with and without TLS. It starts on a temporary topic with more
// partitions, so that the code for large requests is compiled too.
func (s *suite) warmUp(ctx context.Context) error {
	d := s.warm
	if s.kind.name == "brolga" {
		d = min(d, 4*time.Second) // it has no JIT compiler
	}
	defer s.cluster.reniceCompilers(0)
	temporary, orders := topic{"warm-up", 60}, topic{ordersTopic, s.partitions[0]}
	var begin time.Time
	for _, phase := range []struct {
		topic  topic
		tls    bool
		linger time.Duration
		end    float64 // as a fraction of the warm-up
	}{
		// Without lingering there are more requests, and the JVM compiles a method only after thousands of calls.
		{temporary, true, 0, 0.3}, {temporary, false, s.linger, 0.5}, {orders, true, 0, 0.75}, {orders, false, 0, 1},
	} {
		if phase.tls {
			if err := s.createTopic(ctx, phase.topic); err != nil {
				return err
			}
		}
		if begin.IsZero() {
			begin = time.Now() // the cluster has formed
		}
		end := begin.Add(time.Duration(phase.end * float64(d)))
		err := s.withClients(ctx, phase.topic, phase.tls, phase.linger, func(c *workload.Clients) error { return s.warmUntil(ctx, c, end) })
		if err == nil && phase.topic == temporary && !phase.tls {
			_, err = s.admin.DeleteTopic(ctx, temporary.name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// warmUntil runs the workload until end, and prints how busy the JIT compilers still are.
func (s *suite) warmUntil(ctx context.Context, c *workload.Clients, end time.Time) error {
	for time.Until(end) > 100*time.Millisecond {
		// On a small machine, compiling takes several times longer unless it has priority over serving requests.
		s.cluster.reniceCompilers(-5)
		var res workload.Result
		cpu, jit, err := s.cluster.cpuWithoutJIT(func() (err error) {
			res, err = runTrial(ctx, c, workload.Trial{Rate: s.rate, Duration: min(time.Until(end), 10*time.Second)})
			return err
		})
		if err != nil {
			return err
		}
		elapsed := res.Elapsed.Seconds()
		s.report.progress(s.kind.name, "warm-up", fmt.Sprintf("%.0f requests/s, p99 %v, %.2f cores, and %.2f for JIT",
			float64(res.Requests)/elapsed, res.P99.Round(time.Millisecond), cpu/elapsed, jit/elapsed))
	}
	return nil
}

// createTopic creates a replicated topic, retrying until all brokers have registered.
func (s *suite) createTopic(ctx context.Context, t topic) error {
	configs := map[string]*string{"min.insync.replicas": kadm.StringPtr("2")}
	return s.retry(ctx, "create the topic", func() error {
		_, err := s.admin.CreateTopic(ctx, int32(t.partitions), workloadNodes, configs, t.name)
		if errors.Is(err, kerr.TopicAlreadyExists) {
			return nil // an earlier attempt timed out but succeeded
		}
		return err
	})
}

// grow adds partitions to a topic and writes to all of them, so that the measurements do not include creating files.
func (s *suite) grow(ctx context.Context, t topic) error {
	err := s.retry(ctx, "add partitions", func() error {
		responses, err := s.admin.UpdatePartitions(ctx, t.partitions, t.name)
		if err = errors.Join(err, responses.Error()); errors.Is(err, kerr.InvalidPartitions) {
			return nil // an earlier attempt timed out but succeeded
		}
		return err
	})
	if err != nil {
		return err
	}
	err = s.withClients(ctx, t, false, s.linger, func(c *workload.Clients) error {
		// A log gets its first index entry with the first batch after 4 KiB.
		return errors.Join(c.Fill(ctx, 12), c.Fill(ctx, 1))
	})
	if err != nil || s.kind.name != "brolga" {
		return err
	}
	return s.awaitFlushed(ctx, t)
}

// awaitFlushed waits until every broker has flushed all records of a topic. Kafka creates a log's index and checkpoint
// files up front, whereas brolga creates them at the first background flush.
func (s *suite) awaitFlushed(ctx context.Context, t topic) error {
	ends, err := s.admin.ListEndOffsets(ctx, t.name)
	if err != nil {
		return err
	}
	return s.retry(ctx, "wait for the logs to be flushed", func() error {
		for _, node := range s.cluster.at {
			text, err := os.ReadFile(filepath.Join(node.dir, "recovery-point-offset-checkpoint"))
			if err != nil {
				return err
			}
			lines := map[string]bool{}
			for line := range strings.Lines(string(text)) {
				lines[line] = true
			}
			for p, end := range ends[t.name] {
				if !lines[fmt.Sprintln(t.name, p, end.Offset)] {
					return fmt.Errorf("partition %d is not flushed up to offset %d", p, end.Offset)
				}
			}
		}
		return nil
	})
}

// awaitInSync waits until all replicas of a topic are in sync. A smaller ISR would make acks=all cheaper.
func (s *suite) awaitInSync(ctx context.Context, t topic) error {
	return s.retry(ctx, "wait for the replicas", func() error {
		m, err := s.admin.Metadata(ctx, t.name)
		inSync := 0
		for _, p := range m.Topics[t.name].Partitions {
			if p.Leader >= 0 && len(p.ISR) == workloadNodes {
				inSync++
			}
		}
		if err == nil && inSync != t.partitions {
			err = fmt.Errorf("%d of %d partitions have all replicas in sync", inSync, t.partitions)
		}
		return err
	})
}

// retry calls f until it succeeds, for at most stallTimeout.
func (s *suite) retry(ctx context.Context, action string, f func() error) error {
	if err := waittest.Poll(ctx, stallTimeout, 250*time.Millisecond, f); err != nil {
		fmt.Fprintf(os.Stderr, "The log of broker 1 ends with:\n%s\n", s.cluster.logTail())
		return fmt.Errorf("failed to %s: %w", action, err)
	}
	return nil
}
