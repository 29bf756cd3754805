//go:build integration

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// The tests supply the examples' function resize. A job's value is its duration in milliseconds. It fails if that is not a number.

// javaGuideWorkers runs the guide's example in two threads, like python/share_guide.py.
const javaGuideWorkers = `
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.serialization.StringDeserializer;

public class Main {
    static void resize(ConsumerRecord<String, String> record) {
        try {
            Thread.sleep(Long.parseLong(record.value()));
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        System.out.println("ran " + record.offset());
    }

    static Void work(String address) throws Exception {
        var props = new Properties();
        props.put("bootstrap.servers", address);
        %s
    }

    public static void main(String[] args) throws Exception {
        new Thread(new FutureTask<>(() -> work(args[0]))).start();
        work(args[0]);
    }
}`

const goGuideJob = `func resize(record *kgo.Record) error {
	duration, err := time.ParseDuration(string(record.Value) + "ms")
	if err == nil {
		time.Sleep(duration)
		log.Print("ran ", record.Offset)
	}
	return err
}
`

// TestQueueGuideRunsEachJobOnce gives the guide's workers more jobs at once than one of them can finish within a lock, then a job that
// outlasts a lock, and then one that fails.
func TestQueueGuideRunsEachJobOnce(t *testing.T) {
	t.Parallel()
	const lock, jobs, jobMs, longJobMs = "share.record.lock.duration.ms=6s", 24, "300", "6500"
	examples := map[string][]string{}
	for _, block := range harness.CodeBlocks(t, "docs/use/share-groups.md") {
		examples[block.Language] = append(examples[block.Language], block.Text)
	}
	produceBatch := func(t *testing.T, address string, values ...string) {
		var records []*kgo.Record
		for _, value := range values {
			records = append(records, &kgo.Record{Topic: "images", Value: []byte(value)})
		}
		if err := harness.NewFranz(t, address).ProduceSync(t.Context(), records...).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	values := slices.Repeat([]string{jobMs}, jobs)
	for language, start := range map[string]func(t *testing.T, address string) *harness.Process{
		"java": func(t *testing.T, address string) *harness.Process {
			produceBatch(t, address, values...)
			return harness.JavaSource(t, "broker", fmt.Sprintf(javaGuideWorkers, examples["java"][0]), address)
		},
		"go": func(t *testing.T, address string) *harness.Process {
			produceBatch(t, address, values...)
			program, _, _ := strings.Cut(strings.ReplaceAll(examples["go"][0], "localhost:9092", address), "func resize")
			path := filepath.Join(t.TempDir(), "worker.go")
			if err := os.WriteFile(path, []byte(program+goGuideJob), 0o600); err != nil {
				t.Fatal(err)
			}
			return harness.Scripts().Start(t, path)
		},
		"python": func(t *testing.T, address string) *harness.Process {
			return harness.PythonProgram(t, "share_guide.py", address, examples["python"][0], examples["python"][1], strings.Join(values, " "))
		},
	} {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			b := harness.Start(t, "group.share.min.record.lock.duration.ms=1000", "share.coordinator.state.topic.num.partitions=1",
				"group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=300")
			harness.CreateTopic(t, b.Address, "images", 1)
			alterGroup(t, b.Address, "resize-images", lock)
			workers := start(t, b.Address)
			count := func(text string) int { return strings.Count(workers.Stdout.String()+workers.Stderr.String(), text) }
			const lostLock = "The job may run again"
			expectEachOnce := func(jobs int) {
				waittest.Eventually(t, func() error {
					r := harness.BrolgaTools().Run(t, "", "brolga", "group", "describe", "resize-images", "--json", "-b", b.Address)
					if !strings.Contains(r.Stdout, fmt.Sprintf(`"committedOffset": %d,`, jobs)) || count("ran ") < jobs {
						return fmt.Errorf("the jobs are not complete: %s\n%s%s", r.Stdout, workers.Stdout, workers.Stderr)
					}
					return nil
				})
				if count("ran ") != jobs || count(lostLock) > 0 {
					t.Fatalf("%d jobs ran %d times:\n%s%s", jobs, count("ran "), workers.Stdout, workers.Stderr)
				}
			}
			expectEachOnce(jobs)

			if renews := language != "python"; renews {
				produceBatch(t, b.Address, longJobMs)
				expectEachOnce(jobs + 1)
			}

			produceBatch(t, b.Address, "broken")
			waittest.Until(t, "the failed job is retried", func() bool { return count("The job failed") >= 2 })

			alterGroup(t, b.Address, "resize-images", "share.record.lock.duration.ms=1s", "share.renew.acknowledge.enable=false")
			produceBatch(t, b.Address, "1200", "1200", "1200") // a fetch that is waiting may have the old settings
			waittest.Until(t, "a worker reports the lost lock", func() bool { return count(lostLock) > 0 })
		})
	}
}
