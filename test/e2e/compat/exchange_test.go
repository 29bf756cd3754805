//go:build integration

package compat

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestOpensKafkasDirectories verifies that brolga can use partition directories that Apache Kafka has written and
// closed.
func TestOpensKafkasDirectories(t *testing.T) {
	harness.FullOnly(t)
	harness.NotInProfile(t, "it moves the directories of a single node")
	t.Parallel()
	from, to := harness.StartKafka(t, diskOverrides...), harness.Start(t, diskOverrides...)
	d := fillDisk(t, from)
	for _, b := range []*harness.Broker{from, to} {
		harness.CreateTopic(t, b.Address, "txns", 1)
	}
	fillTransactions(t, from)
	exchange(t, from, to, append(diskTopics(), "txns"))
	continueTopics(t, to, d)
}

// TestKafkaOpensOurDirectories verifies that Apache Kafka can use partition directories that brolga has written and
// closed, and finds nothing to repair.
func TestKafkaOpensOurDirectories(t *testing.T) {
	harness.FullOnly(t)
	harness.NotInProfile(t, "it moves the directories of a single node")
	t.Parallel()
	from, to := harness.Start(t, diskOverrides...), harness.StartKafka(t, diskOverrides...)
	d := fillDisk(t, from)
	output := exchange(t, from, to, diskTopics())
	about := regexp.MustCompile(`\b(` + strings.Join(diskTopics(), "|") + `)-0\b`)
	complaint := regexp.MustCompile(`(?i)\] (WARN|ERROR|FATAL) |corrupt|rebuilding index|could not|truncat|recovering`)
	for line := range strings.Lines(output) {
		if about.MatchString(line) && complaint.MatchString(line) {
			t.Errorf("Kafka says %s", line)
		}
	}
	if !strings.Contains(output, "Loading producer state till offset") {
		t.Errorf("Kafka did not log how it loaded the logs:\n%s", output)
	}
	continueTopics(t, to, d)
}

// exchange moves partition directories from one stopped broker to another and compares the client-visible data before
// and after. It returns the startup log of the second broker.
func exchange(t *testing.T, from, to *harness.Broker, topics []string) string {
	t.Helper()
	createDiskTopics(t, to)
	compactionLag(t, to, time.Hour)
	for leaderEpoch(t, to, "mixed") < leaderEpoch(t, from, "mixed") { // leader epochs must not decrease
		to.Stop(t)
		to.Restart(t)
	}
	before, epochs := map[string][]string{}, map[string]int32{}
	for _, topic := range topics {
		epochs[topic] = leaderEpoch(t, from, topic)
		before[topic] = visibleData(t, from, topic, epochs[topic])
	}
	from.Stop(t)
	to.Stop(t)
	for _, topic := range topics {
		movePartition(t, from, to, topic+"-0")
	}
	moveCheckpoints(t, from, to, topics)
	quiet := len(to.Log())
	to.Restart(t)
	for _, topic := range topics {
		after := visibleData(t, to, topic, epochs[topic])
		if slices.Equal(after, before[topic]) {
			continue
		}
		for i := range min(len(after), len(before[topic])) {
			if after[i] != before[topic][i] {
				t.Errorf("%s: observation %d is %.300s, want %.300s", topic, i, after[i], before[topic][i])
				break
			}
		}
		t.Errorf("%s: %d looks, were %d", topic, len(after), len(before[topic]))
	}
	return to.Log()[quiet:]
}

func leaderEpoch(t *testing.T, b *harness.Broker, topic string) int32 {
	t.Helper()
	topics, err := harness.Admin(t, b.Address).ListTopics(t.Context(), topic)
	if err != nil {
		t.Fatal(err)
	}
	return topics[topic].Partitions[0].LeaderEpoch
}

// visibleData returns the client-visible state of partition 0 of a topic, one item per line: records, offsets by
// timestamp and by epoch, and producers.
func visibleData(t *testing.T, b *harness.Broker, topic string, last int32) []string {
	t.Helper()
	held := harness.AllRecords(t, b.Address, topic)
	times := map[int64]bool{0: true, time.Now().Add(time.Hour).UnixMilli(): true}
	var lines []string
	for i, r := range held {
		lines = append(lines, fmt.Sprint("record ", r.Offset, " ", r))
		if i%9 == 0 {
			times[r.Timestamp-1], times[r.Timestamp], times[r.Timestamp+1] = true, true, true
		}
	}
	admin := harness.Admin(t, b.Address)
	add := func(what string, offset, timestamp int64, err error) {
		if err != nil {
			t.Fatalf("%s of %s: %v", what, topic, err)
		}
		lines = append(lines, fmt.Sprint(what, " at ", offset, " of ", timestamp))
	}
	starts, err := admin.ListStartOffsets(t.Context(), topic)
	add("start", starts[topic][0].Offset, 0, err)
	ends, err := admin.ListEndOffsets(t.Context(), topic)
	add("end", ends[topic][0].Offset, 0, err)
	for _, ms := range slices.Sorted(maps.Keys(times)) {
		found, err := admin.ListOffsetsAfterMilli(t.Context(), ms, topic)
		if ms > time.Now().UnixMilli() {
			ms = 0
		}
		add(fmt.Sprint("time ", ms), found[topic][0].Offset, found[topic][0].Timestamp, errors.Join(err, found[topic][0].Err))
	}
	newest, err := admin.ListMaxTimestampOffsets(t.Context(), topic)
	add("newest", newest[topic][0].Offset, newest[topic][0].Timestamp, err)
	for epoch := range last + 1 {
		found, end := endOfEpoch(t, b, topic, epoch)
		lines = append(lines, fmt.Sprint("epoch ", epoch, " is ", found, " ends at ", end))
	}
	lines = append(lines, strings.Split(producerStates(t, b, topic), "\n")...)
	return append(lines, committed(t, b, topic, ends[topic][0].Offset)...)
}

// committed returns the records that a read_committed consumer gets.
func committed(t *testing.T, b *harness.Broker, topic string, end int64) []string {
	t.Helper()
	client := harness.NewFranz(t, b.Address, kgo.KeepControlRecords(), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().AtStart()}}))
	defer client.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var lines []string
	for {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err0(); err != nil {
			t.Fatal(err)
		}
		for _, r := range fetches.Records() {
			lines = append(lines, fmt.Sprint("committed ", r.Offset, " ", r.Attrs.IsTransactional(), " ", r.Attrs.IsControl()))
			if r.Offset == end-1 {
				return lines
			}
		}
	}
}
