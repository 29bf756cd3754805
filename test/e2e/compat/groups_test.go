//go:build integration

package compat

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// shortTimeouts configures short timeouts, so that a lost member is detected within seconds. The session outlasts the pauses
// of a starting JVM on a busy machine.
var shortTimeouts = []string{"session.timeout.ms=10000", "heartbeat.interval.ms=300"}

// spread returns n records for each of the partitions.
func spread(partitions, n int, text string) []harness.Record {
	var records []harness.Record
	for p := range partitions {
		for i := range n {
			r := harness.Text("", fmt.Sprintf("%s %d/%d", text, p, i))
			r.Partition = int32(p)
			records = append(records, r)
		}
	}
	return records
}

// awaitShares waits until the members have these numbers of partitions and together have each
// partition once.
func awaitShares(t *testing.T, members []*harness.Member, sizes ...int) {
	t.Helper()
	// The limit is less than the default session timeout, which would hide a missed departure.
	waittest.Within(t, 30*time.Second, func() error {
		var all []string
		var got []int
		for _, m := range members {
			p, _ := m.Assigned()
			all = append(all, p...)
			got = append(got, len(p))
		}
		slices.Sort(all)
		if distinct := len(slices.Compact(all)); !slices.Equal(got, sizes) || distinct != len(all) {
			return fmt.Errorf("the members have %v partitions, %d different ones, want %v", got, distinct, sizes)
		}
		return nil
	})
}

// awaitRecords waits until the members have read each record exactly once.
func awaitRecords(t *testing.T, members []*harness.Member, prefix string, n int) {
	t.Helper()
	waittest.Eventually(t, func() error {
		times := map[string]int{}
		for _, m := range members {
			for _, r := range m.Records(t) {
				if strings.HasPrefix(string(r.Value), prefix) {
					times[string(r.Value)]++
				}
			}
		}
		for value, k := range times {
			if k > 1 {
				t.Fatalf("%q was read %d times", value, k)
			}
		}
		if len(times) < n {
			return fmt.Errorf("%d of %d records read", len(times), n)
		}
		return nil
	})
}

func TestGroupSplitsAndRejoins(t *testing.T) {
	t.Parallel()
	b := harness.Start(t, "group.min.session.timeout.ms=1000")
	for _, c := range harness.Sample(harness.Java(), harness.OldJava(), harness.Librdkafka(), harness.KafkaJS()) {
		t.Run(c.Name(), func(t *testing.T) {
			topic, group := "split-"+c.Name(), "group-"+c.Name()
			harness.CreateTopic(t, b.Address, topic, 4)
			join := func() *harness.Member { return harness.Join(t, c, b.Address, group, []string{topic}, shortTimeouts...) }

			harness.Send(t, harness.Franz{}, b.Address, harness.To(topic), spread(4, 5, "first"))
			one := join()
			awaitShares(t, []*harness.Member{one}, 4)
			awaitRecords(t, []*harness.Member{one}, "first", 20)

			two := join()
			awaitShares(t, []*harness.Member{one, two}, 2, 2)
			harness.Send(t, harness.Franz{}, b.Address, harness.To(topic), spread(4, 5, "second"))
			awaitRecords(t, []*harness.Member{one, two}, "second", 20)

			two.Crash()
			awaitShares(t, []*harness.Member{one}, 4)

			three := join()
			awaitShares(t, []*harness.Member{one, three}, 2, 2)
			three.Leave(t)
			awaitShares(t, []*harness.Member{one}, 4)
			harness.Send(t, harness.Franz{}, b.Address, harness.To(topic), spread(4, 5, "third"))
			awaitRecords(t, []*harness.Member{one}, "third", 20)
			one.Leave(t)
		})
	}
}

// TestMixedGroup verifies that clients of different languages agree on an assignor that they all support.
func TestMixedGroup(t *testing.T) {
	t.Parallel()
	b := harness.Start(t, "group.min.session.timeout.ms=1000")
	harness.CreateTopic(t, b.Address, "mixed", 6)
	javaRange := "partition.assignment.strategy=org.apache.kafka.clients.consumer.RangeAssignor"
	members := []*harness.Member{
		harness.Join(t, harness.Java(), b.Address, "mixed", []string{"mixed"}, append(shortTimeouts, javaRange)...),
		harness.Join(t, harness.OldJava(), b.Address, "mixed", []string{"mixed"}, append(shortTimeouts, javaRange)...),
		harness.Join(t, harness.Librdkafka(), b.Address, "mixed", []string{"mixed"},
			append(shortTimeouts, "partition.assignment.strategy=range")...),
	}
	awaitShares(t, members, 2, 2, 2)
	harness.Send(t, harness.Franz{}, b.Address, harness.To("mixed"), spread(6, 10, "x"))
	awaitRecords(t, members, "x", 60)
	for _, m := range members {
		m.Leave(t)
	}
}

// TestStaticMembers verifies that a static member (KIP-345) that rejoins in time keeps its partitions without a
// rebalance, and that a second member with the same instance ID fences the first.
func TestStaticMembers(t *testing.T) {
	t.Parallel()
	b := harness.Start(t, "group.min.session.timeout.ms=1000")
	fenced := map[string]string{"java": "FencedInstanceId", "librdkafka": "_FATAL"}
	for _, c := range []harness.Client{harness.Java(), harness.Librdkafka()} {
		t.Run(c.Name(), func(t *testing.T) {
			topic, group := "static-"+c.Name(), "static-"+c.Name()
			harness.CreateTopic(t, b.Address, topic, 4)
			join := func(instance string) *harness.Member {
				// The session must outlast the time that awaitShares allows for the restart of a client.
				return harness.Join(t, c, b.Address, group, []string{topic}, "session.timeout.ms=120000", "heartbeat.interval.ms=300",
					"group.instance.id="+instance)
			}
			one := join("one")
			awaitShares(t, []*harness.Member{one}, 4)
			two := join("two")
			awaitShares(t, []*harness.Member{one, two}, 2, 2)

			before, _ := two.Assigned()
			events := one.Events()
			two.Crash()
			again := join("two")
			awaitShares(t, []*harness.Member{one, again}, 2, 2)
			if after, _ := again.Assigned(); !slices.Equal(after, before) {
				t.Errorf("member two had %v and rejoined with %v", before, after)
			}
			if one.Events() != events {
				t.Error("the return of a static member caused a rebalance of the other member")
			}

			usurper := join("two")
			if output := again.Ended(t, 30*time.Second); !strings.Contains(output, fenced[c.Name()]) {
				t.Errorf("fenced member output: %s", output)
			}
			awaitShares(t, []*harness.Member{one, usurper}, 2, 2)
		})
	}
}

// TestGroupResumesFromCommittedOffsets verifies that a group resumes from its committed offsets, regardless of which client committed
// them.
func TestGroupResumesFromCommittedOffsets(t *testing.T) {
	t.Parallel()
	b := harness.Start(t, "group.min.session.timeout.ms=1000")
	for _, c := range harness.Clients() {
		t.Run(c.Name(), func(t *testing.T) {
			topic, group := "continue-"+c.Name(), "continue-"+c.Name()
			harness.CreateTopic(t, b.Address, topic, 1)
			harness.Send(t, c, b.Address, harness.To(topic), harness.Lines("a", "b", "c"))
			if got := harness.Values(c.Consume(t, b.Address, group, []string{topic}, 3)); !slices.Equal(got, []string{"a", "b", "c"}) {
				t.Fatalf("read %v", got)
			}
			harness.Send(t, c, b.Address, harness.To(topic), harness.Lines("d", "e"))
			if got := harness.Values(c.Consume(t, b.Address, group, []string{topic}, 2)); !slices.Equal(got, []string{"d", "e"}) {
				t.Fatalf("read %v after the offsets were committed", got)
			}
			lags, err := harness.Admin(t, b.Address).Lag(t.Context(), group)
			if err != nil {
				t.Fatal(err)
			}
			l := lags[group]
			if err := l.Error(); err != nil {
				t.Fatal(err)
			}
			if l.State != "Empty" {
				t.Errorf("the state is %s, want Empty", l.State)
			}
			if lag := l.Lag.Total(); lag != 0 {
				t.Errorf("the lag is %d, want 0", lag)
			}
		})
	}
}
