//go:build integration

package compat

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// shortTimeoutLimits holds the broker settings that permit the timeouts that shortGroup sets.
var shortTimeoutLimits = []string{
	"group.consumer.min.session.timeout.ms=1000", "group.consumer.min.heartbeat.interval.ms=100", "group.min.session.timeout.ms=1000",
}

// shortGroup sets short timeouts for a group that uses the consumer protocol (KIP-848). With the broker defaults, the
// tests would miss their deadlines.
func shortGroup(t *testing.T, b *harness.Broker, group string) {
	t.Helper()
	mustRun(t, b, "kafka-configs", "--alter", "--entity-type", "groups", "--entity-name", group,
		"--add-config", "consumer.session.timeout.ms=10000,consumer.heartbeat.interval.ms=300")
}

// mustRun runs one of our tools against the broker.
func mustRun(t *testing.T, b *harness.Broker, tool string, args ...string) {
	t.Helper()
	if r := harness.BrolgaTools().Run(t, "", tool, append([]string{"--bootstrap-server", b.Address}, args...)...); r.Code != 0 {
		t.Fatalf("%s: %+v", tool, r)
	}
}

const newProtocol = "group.protocol=consumer"

// TestConsumerProtocol verifies that clients of different languages share a topic under the consumer protocol, consume
// each record once, and continue after a member crashes and the broker restarts. It also verifies that a regex
// subscription matches topics created later, but not those that the member may not describe.
func TestConsumerProtocol(t *testing.T) {
	t.Parallel()
	b := harness.Start(t, append([]string{
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "allow.everyone.if.no.acl.found=true",
	}, shortTimeoutLimits...)...)
	shortGroup(t, b, "new")
	harness.CreateTopic(t, b.Address, "new", 4)
	harness.CreateTopic(t, b.Address, "nest", 4)
	mustRun(t, b, "kafka-acls", "--add", "--topic", "nest", "--operation", "Read", "--allow-principal", "User:somebody")
	join := func(c harness.Client, topic string) *harness.Member {
		return harness.Join(t, c, b.Address, "new", []string{topic}, newProtocol)
	}
	java, other := join(harness.Java(), "^n(ew|est|ext)$"), join(harness.Librdkafka(), "new")
	awaitShares(t, []*harness.Member{java, other}, 2, 2)
	harness.Send(t, harness.Franz{}, b.Address, harness.To("new"), spread(4, 5, "first"))
	awaitRecords(t, []*harness.Member{java, other}, "first", 20)

	other.Crash()
	awaitShares(t, []*harness.Member{java}, 4)
	third := join(harness.Librdkafka(), "^n.w$")
	awaitShares(t, []*harness.Member{java, third}, 2, 2)
	b.Restart(t)
	harness.Send(t, harness.Franz{}, b.Address, harness.To("new"), spread(4, 5, "second"))
	awaitRecords(t, []*harness.Member{java, third}, "second", 20)
	harness.CreateTopic(t, b.Address, "next", 2)
	awaitShares(t, []*harness.Member{java, third}, 3, 3)
	java.Leave(t)
	awaitShares(t, []*harness.Member{third}, 4)
	third.Leave(t)
}

// awaitGroupType waits until the group is listed with the given type.
func awaitGroupType(t *testing.T, b *harness.Broker, group, want string) {
	t.Helper()
	waittest.Eventually(t, func() error {
		resp, err := kmsg.NewPtrListGroupsRequest().RequestWith(t.Context(), harness.NewFranz(t, b.Address))
		if err != nil {
			return err
		}
		for _, g := range resp.Groups {
			if g.Group == group && g.GroupType == want {
				return nil
			}
		}
		return fmt.Errorf("no group %s of type %s among %+v", group, want, resp.Groups)
	})
}

// TestGroupProtocolMigration verifies that a group can upgrade to the consumer protocol and downgrade again while its
// members keep consuming.
func TestGroupProtocolMigration(t *testing.T) {
	t.Parallel()
	b := harness.Start(t, shortTimeoutLimits...)
	for _, c := range []struct {
		older, newer harness.Client
		assignor     string
	}{
		{harness.Java(), harness.Librdkafka(), "org.apache.kafka.clients.consumer.CooperativeStickyAssignor"},
		{harness.Librdkafka(), harness.Java(), "cooperative-sticky"},
	} {
		t.Run(c.older.Name()+" first", func(t *testing.T) {
			name := "online-" + c.older.Name()
			shortGroup(t, b, name)
			harness.CreateTopic(t, b.Address, name, 6)
			older := harness.Join(t, c.older, b.Address, name, []string{name},
				append(slices.Clone(shortTimeouts), "partition.assignment.strategy="+c.assignor)...)
			awaitShares(t, []*harness.Member{older}, 6)
			newer := harness.Join(t, c.newer, b.Address, name, []string{name}, newProtocol)
			awaitShares(t, []*harness.Member{older, newer}, 3, 3)
			awaitGroupType(t, b, name, "consumer")
			harness.Send(t, harness.Franz{}, b.Address, harness.To(name), spread(6, 5, "both"))
			awaitRecords(t, []*harness.Member{older, newer}, "both", 30)
			newer.Leave(t)
			awaitShares(t, []*harness.Member{older}, 6)
			awaitGroupType(t, b, name, "classic")
			harness.Send(t, harness.Franz{}, b.Address, harness.To(name), spread(6, 5, "after"))
			awaitRecords(t, []*harness.Member{older}, "after", 30)
			older.Leave(t)
		})
	}
}

// TestAssignmentInterval verifies that consumer.assignment.interval.ms sets the time between assignments, even if it
// changes while a member is waiting.
func TestAssignmentInterval(t *testing.T) {
	t.Parallel()
	b := harness.Start(t, append([]string{"group.consumer.max.assignment.interval.ms=3600000"}, shortTimeoutLimits...)...)
	shortGroup(t, b, "patient")
	interval := func(ms string) {
		mustRun(t, b, "kafka-configs", "--alter", "--entity-type", "groups", "--entity-name", "patient",
			"--add-config", "consumer.assignment.interval.ms="+ms)
	}
	interval("3600000")
	harness.CreateTopic(t, b.Address, "patient", 4)
	join := func() *harness.Member {
		return harness.Join(t, harness.Librdkafka(), b.Address, "patient", []string{"patient"}, newProtocol)
	}
	one := join()
	awaitShares(t, []*harness.Member{one}, 4)
	two := join()
	waittest.Eventually(t, func() error {
		req := kmsg.NewPtrConsumerGroupDescribeRequest()
		req.Groups = []string{"patient"}
		resp, err := req.RequestWith(t.Context(), harness.NewFranz(t, b.Address))
		if err == nil && (len(resp.Groups) != 1 || len(resp.Groups[0].Members) != 2 || resp.Groups[0].Epoch == resp.Groups[0].AssignmentEpoch) {
			err = fmt.Errorf("the group is %+v", resp.Groups)
		}
		return err
	})
	interval("0")
	awaitShares(t, []*harness.Member{one, two}, 2, 2)
}

// TestStaticConsumers verifies that under the consumer protocol, the partitions of a static member that leaves are kept
// for its successor, whichever client that uses. It also verifies that the instance ID of a live member cannot be taken
// over.
func TestStaticConsumers(t *testing.T) {
	t.Parallel()
	b := harness.Start(t, "group.consumer.min.heartbeat.interval.ms=100", "group.consumer.heartbeat.interval.ms=300")
	harness.CreateTopic(t, b.Address, "static", 4)
	join := func(c harness.Client, instance string) *harness.Member {
		return harness.Join(t, c, b.Address, "static", []string{"static"}, newProtocol, "group.instance.id="+instance)
	}
	one, two := join(harness.Java(), "one"), join(harness.Librdkafka(), "two")
	awaitShares(t, []*harness.Member{one, two}, 2, 2)
	before, _ := two.Assigned()
	events := one.Events()
	javas, librdkafkas := join(harness.Java(), "two"), join(harness.Librdkafka(), "two")
	for usurper, want := range map[*harness.Member]string{
		javas: "UnreleasedInstanceId", librdkafkas: "instance ID is still used by another member",
	} {
		if output := usurper.Ended(t, time.Minute); !strings.Contains(output, want) {
			t.Errorf("%s took the instance ID of a live member; output: %s", usurper.Name, output)
		}
	}
	two.Leave(t)
	again := join(harness.Java(), "two")
	awaitShares(t, []*harness.Member{one, again}, 2, 2)
	if after, _ := again.Assigned(); !slices.Equal(after, before) {
		t.Errorf("member two had %v and rejoined with %v", before, after)
	}
	if one.Events() != events {
		t.Error("the return of a static member caused a rebalance of the other member")
	}
}
