//go:build integration

package compat

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// wordCount starts Kafka Streams with a new or existing state directory and waits until it is
// running.
func wordCount(t *testing.T, b *harness.Broker, state string) *harness.Process {
	t.Helper()
	p := harness.WordCount(t, b.Address, "wc", state, "lines", "totals")
	p.Stdout.Until(t, waittest.Timeout, "running Streams", func(text string) bool {
		return strings.HasSuffix(text, "state RUNNING\n")
	})
	return p
}

func closeStreams(t *testing.T, p *harness.Process) {
	t.Helper()
	p.Stdin.Close()
	if code := p.Wait(t, waittest.Timeout); code != 0 || !strings.Contains(p.Stdout.String(), "state NOT_RUNNING") {
		t.Fatalf("Streams exited with %d:\n%s%s", code, p.Stdout, p.Stderr)
	}
}

// totals waits until the latest count of each word is as expected.
func totals(t *testing.T, b *harness.Broker, want map[string]int) {
	t.Helper()
	client := harness.NewFranz(t, b.Address, kgo.ConsumeTopics("totals"), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 60*time.Second)
	defer cancel()
	got := map[string]int{}
	for !maps.Equal(got, want) {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err0(); err != nil {
			t.Fatalf("%v: the words are counted as %v, want %v", err, got, want)
		}
		for _, r := range fetches.Records() {
			n, err := strconv.Atoi(string(r.Value))
			if err != nil {
				t.Fatal(err)
			}
			got[string(r.Key)] = n
		}
	}
}

// restored returns the number of changelog records that were restored.
func restored(p *harness.Process) int {
	n := 0
	for _, m := range regexp.MustCompile(`restored counts (\d+)`).FindAllStringSubmatch(p.Stdout.String(), -1) {
		k, _ := strconv.Atoi(m[1])
		n += k
	}
	return n
}

// TestStreamsWordCount runs a Kafka Streams word count, which uses a repartition topic and a store with a changelog. It
// verifies that counting continues after restarts of Streams and of the broker, even if the local store is lost.
func TestStreamsWordCount(t *testing.T) {
	t.Parallel()
	b := harness.Start(t, "group.min.session.timeout.ms=1000", "log.cleaner.backoff.ms=500")
	harness.CreateTopic(t, b.Address, "lines", 3)
	harness.CreateTopic(t, b.Address, "totals", 2)
	produceWords := func(prefix string, n int) {
		var lines []harness.Record
		for i := range n {
			lines = append(lines, harness.Text(fmt.Sprint(i), prefix+" the heron the crane"))
		}
		harness.Send(t, harness.Franz{}, b.Address, harness.To("lines"), lines)
	}
	state := t.TempDir()

	p := wordCount(t, b, state)
	produceWords("first", 20)
	totals(t, b, map[string]int{"first": 20, "the": 40, "heron": 20, "crane": 20})
	internalTopics(t, b)
	closeStreams(t, p)

	// With its old state directory, the application has nothing to restore.
	b.Stop(t)
	b.Restart(t)
	p = wordCount(t, b, state)
	produceWords("second", 10)
	totals(t, b, map[string]int{"first": 20, "second": 10, "the": 60, "heron": 30, "crane": 30})
	if n := restored(p); n != 0 {
		t.Errorf("%d records were restored to an existing store, want 0", n)
	}
	closeStreams(t, p)

	// With an empty directory, the counts are restored from the changelog.
	b.Kill()
	b.Restart(t)
	p = wordCount(t, b, t.TempDir())
	if n := restored(p); n < 5 {
		t.Errorf("%d records restored to an empty store", n)
	}
	produceWords("third", 5)
	totals(t, b, map[string]int{"first": 20, "second": 10, "third": 5, "the": 70, "heron": 35, "crane": 35})
	secondInstance(t, b, p, produceWords)
}

// internalTopics checks the topics that Streams has created, and waits until it has deleted
// the processed records of its repartition topic.
func internalTopics(t *testing.T, b *harness.Broker) {
	t.Helper()
	admin := harness.Admin(t, b.Address)
	repartition, changelog := "wc-words-repartition", "wc-counts-changelog"
	configs, err := admin.DescribeTopicConfigs(t.Context(), repartition, changelog)
	if err != nil {
		t.Fatal(err)
	}
	policies := map[string]string{}
	for _, r := range configs {
		for _, c := range r.Configs {
			if c.Key == "cleanup.policy" {
				policies[r.Name] = c.MaybeValue()
			}
		}
	}
	if want := map[string]string{repartition: "delete", changelog: "compact"}; !maps.Equal(policies, want) {
		t.Errorf("the internal topics are %v, want %v", policies, want)
	}
	waittest.Eventually(t, func() error {
		starts, err := admin.ListStartOffsets(t.Context(), repartition)
		if err != nil {
			return err
		}
		ends, err := admin.ListEndOffsets(t.Context(), repartition)
		if err != nil {
			return err
		}
		if len(ends[repartition]) != 3 {
			return fmt.Errorf("%s has %d partitions", repartition, len(ends[repartition]))
		}
		for p, end := range ends[repartition] {
			if start := starts[repartition][p]; start.Offset != end.Offset {
				return fmt.Errorf("%s-%d begins at %d and ends at %d", repartition, p, start.Offset, end.Offset)
			}
		}
		return nil
	})
}

// secondInstance starts another instance, which takes over half of the tasks, and all of them once the first instance
// stops.
func secondInstance(t *testing.T, b *harness.Broker, first *harness.Process, produceWords func(string, int)) {
	t.Helper()
	second := wordCount(t, b, t.TempDir())
	produceWords("fourth", 5)
	want := map[string]int{"first": 20, "second": 10, "third": 5, "fourth": 5, "the": 80, "heron": 40, "crane": 40}
	totals(t, b, want)
	closeStreams(t, first)
	produceWords("fifth", 5)
	want["fifth"], want["the"], want["heron"], want["crane"] = 5, 90, 45, 45
	totals(t, b, want)
	closeStreams(t, second)
}
