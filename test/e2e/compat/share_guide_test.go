//go:build integration

package compat

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// javaGuideWorkers runs the guide's example in two threads, like python/share_guide.py. A job's value is its duration in milliseconds.
const javaGuideWorkers = `
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.serialization.StringDeserializer;

public class Main {
    static boolean resize(ConsumerRecord<String, String> record) throws Exception {
        Thread.sleep(Long.parseLong(record.value()));
        System.out.println("ran " + record.offset());
        return true;
    }

    static Void work(String address) throws Exception {
        var props = new Properties();
        props.put("bootstrap.servers", address);
        %s
    }

    public static void main(String[] args) throws Exception {
        new Thread(new java.util.concurrent.FutureTask<>(() -> work(args[0]))).start();
        work(args[0]);
    }
}`

// TestQueueGuideRunsEachJobOnce gives the guide's workers more jobs at once than one of them can finish within a lock.
func TestQueueGuideRunsEachJobOnce(t *testing.T) {
	t.Parallel()
	const jobs, jobMs, lock = 24, "300", "share.record.lock.duration.ms=6s"
	guide, err := os.ReadFile("../../../docs/use/share-groups.md")
	if err != nil {
		t.Fatal(err)
	}
	example := func(language string, i int) string {
		return regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(string(guide), -1)[i][1]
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
	for name, start := range map[string]func(t *testing.T, address string) *harness.Process{
		"java": func(t *testing.T, address string) *harness.Process {
			produceBatch(t, address, values...)
			return harness.JavaSource(t, "broker", fmt.Sprintf(javaGuideWorkers, example("java", 0)), address)
		},
		"python": func(t *testing.T, address string) *harness.Process {
			return harness.PythonProgram(t, "share_guide.py", address, example("python", 0), example("python", 1), strings.Join(values, " "))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := harness.Start(t, "group.share.min.record.lock.duration.ms=1000", "share.coordinator.state.topic.num.partitions=1",
				"group.share.min.heartbeat.interval.ms=100", "group.share.heartbeat.interval.ms=300")
			harness.CreateTopic(t, b.Address, "images", 1)
			alterGroup(t, b.Address, "resize-images", lock)
			workers := start(t, b.Address)
			const failure = "The job may run again"
			waittest.Eventually(t, func() error {
				r := harness.BrolgaTools().Run(t, "", "brolga", "group", "describe", "resize-images", "--json", "-b", b.Address)
				if !strings.Contains(r.Stdout, fmt.Sprintf(`"committedOffset": %d,`, jobs)) {
					return fmt.Errorf("the jobs are not complete: %s\n%s%s", r.Stdout, workers.Stdout, workers.Stderr)
				}
				return nil
			})
			if n := strings.Count(workers.Stdout.String(), "ran "); n != jobs || strings.Contains(workers.Stderr.String(), failure) {
				t.Fatalf("%d jobs ran %d times:\n%s%s", jobs, n, workers.Stdout, workers.Stderr)
			}

			alterGroup(t, b.Address, "resize-images", "share.record.lock.duration.ms=1s")
			produceBatch(t, b.Address, "1200")
			waittest.Until(t, "a worker reports the expired lock", func() bool { return strings.Contains(workers.Stderr.String(), failure) })
		})
	}
}
