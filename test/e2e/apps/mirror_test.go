//go:build integration

package apps

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// mirror starts MirrorMaker 2 between two clusters. It copies orders in one direction and
// payments in the other, in transactions.
func mirror(t *testing.T, here, there *fleet.Fleet) (run func() *harness.Process) {
	t.Helper()
	lines := []string{
		"clusters=here,there",
		"here->there.enabled=true", "here->there.topics=orders",
		"there->here.enabled=true", "there->here.topics=payments",
		"emit.heartbeats.enabled=false",
		// Use each cluster's default replication factor.
		"replication.factor=-1", "offset-syncs.topic.replication.factor=-1",
		"offset.storage.replication.factor=-1", "config.storage.replication.factor=-1", "status.storage.replication.factor=-1",
		"offset.storage.partitions=5", "plugin.discovery=service_load",
		"dedicated.mode.enable.internal.rest=true", // required for exactly-once
		fmt.Sprintf("listeners=http://127.0.0.1:%d", harness.FreePort(t)),
	}
	for alias, f := range map[string]*fleet.Fleet{"here": here, "there": there} {
		for _, property := range []string{
			"bootstrap.servers=" + f.Bootstrap(), "exactly.once.source.support=enabled", "consumer.isolation.level=read_committed",
			"plugin.discovery=service_load", "scheduled.rebalance.max.delay.ms=0",
		} {
			lines = append(lines, alias+"."+property)
		}
	}
	properties := filepath.Join(t.TempDir(), "mm2.properties")
	if err := os.WriteFile(properties, []byte(strings.Join(lines, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	return func() *harness.Process { return logOnFailure(t, harness.MirrorMaker(t, properties)) }
}

// committedTooEarly matches the output of a Java producer that has sent EndTxn before the records of its transaction. Its Sender
// checks for unsent batches before it takes the lock of the TransactionManager, so it can miss an entire short transaction.
// Kafka 4.4 also rejects such a commit, which fails the task. The "Aborting" line is logged only if batches are incomplete, so a
// broker that rejected a valid commit would not match.
var committedTooEarly = regexp.MustCompile(`Aborting producer batches due to fatal error.*\n\S+\.InvalidTxnStateException: `)

// TestMirrorMaker verifies that a three-broker brolga cluster and an Apache Kafka cluster mirror records in both
// directions exactly once, even if MirrorMaker is killed.
func TestMirrorMaker(t *testing.T) {
	there := fleet.External(harness.StartKafka(t).Address)
	here := startThree(t)
	createTopics(t, here, 3, "orders")
	createTopics(t, there, 1, "payments")
	run := mirror(t, here, there)
	p := run()
	stopOrders, stopPayments := feed(t, here, numbers("orders")), feed(t, there, numbers("payments"))
	restarted := false
	supervise := func() {
		if !committedTooEarly.MatchString(p.Stdout.String() + p.Stderr.String()) {
			return
		}
		if restarted {
			t.Fatal("a second commit was rejected, which the producer's rare race does not explain")
		}
		t.Log("restarting MirrorMaker, because its producer committed a transaction before sending the records")
		restarted = true
		p.Kill()
		p = run()
	}
	checkProgress := func(when string) {
		t.Helper()
		awaitGrowthWith(t, there, "here.orders", when, supervise)
		awaitGrowthWith(t, here, "there.payments", when, supervise)
	}
	killEachWhile(t, here, checkProgress)
	p.Kill()
	p = run()
	checkProgress("after the program was killed")
	orders, payments := stopOrders(), stopPayments()
	awaitCopy := func(f *fleet.Fleet, topic string, records int) {
		t.Helper()
		waittest.Eventually(t, func() error {
			supervise()
			return checkOnceEach(t, f, topic, records)
		})
	}
	awaitCopy(there, "here.orders", orders)
	awaitCopy(here, "there.payments", payments)
	p.Kill() // no more records are expected
	for _, err := range []error{checkOnceEach(t, there, "here.orders", orders), checkOnceEach(t, here, "there.payments", payments)} {
		if err != nil {
			t.Error(err)
		}
	}
}
