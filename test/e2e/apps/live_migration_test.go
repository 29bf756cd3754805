//go:build integration

package apps

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestLiveMigration moves the bank and its exactly-once Streams application from three Kafka brokers to three brolga brokers, while
// every broker is killed in turn, and then back. Each time, Streams has a backlog and no local state, and reaches the exact result.
func TestLiveMigration(t *testing.T) {
	if harness.Kafka() {
		t.Skip("Kafka cannot be the destination of a mirror")
	}
	settings := []string{
		"default.replication.factor=3", "min.insync.replicas=2", "transaction.state.log.num.partitions=3", "log.cleaner.backoff.ms=1000",
		"broker.heartbeat.interval.ms=500", "broker.session.timeout.ms=5000",
	}
	kafka := fleet.NewSource(t, harness.KafkaPinned, 3, settings...).Launch(t)
	brolga := startThree(t, append(settings, "mirror.config.dir="+t.TempDir())...)
	createTopics(t, kafka, 3, "postings", "audit", "balances")
	compacted := map[string]*string{"cleanup.policy": new("compact"), "segment.ms": new("3000"), "min.cleanable.dirty.ratio": new("0.01")}
	if _, err := kafka.Admin(t).CreateTopic(t.Context(), 3, 3, compacted, "accounts"); err != nil {
		t.Fatal(err)
	}
	b := &bank{committed: map[int]bool{}}
	file := brolga.ConfigureMirror(t, "old", kafka.Bootstrap())

	b.operate(t, kafka, func() {
		brolga.Mirror(t, 0, "assess "+file)
		brolga.Mirror(t, 0, "create old --topics .* --groups .* --yes")
		copying := func(when string) { awaitGrowth(t, brolga, "balances", when) }
		killEachWhile(t, kafka, copying)
		killEachWhile(t, brolga, copying)
		verifyMirror(t, brolga, file)
		brolga.Mirror(t, 1, "promote old --yes --timeout 3s")
	})
	// The mirror's coordinator dies during the first attempt, so the command may have to be repeated.
	promotion := harness.BrolgaTools().Start(t, "brolga", "mirror", "promote", "old", "--yes", "--bootstrap-server", brolga.Bootstrap())
	promotion.AwaitExit(2 * time.Second)
	brolga.Nodes[0].Kill()
	t.Logf("promote exited with %d: %s%s", promotion.Wait(t, growthTimeout), promotion.Stdout, promotion.Stderr)
	brolga.Nodes[0].Start(t)
	brolga.AwaitBrokers(t, 3)
	verifyMirror(t, brolga, file)
	brolga.Mirror(t, 0, "promote old --yes")
	awaitInSync(t, brolga)
	b.checkExact(t, brolga)

	b.operate(t, brolga, func() { killEach(t, brolga, "balances") })
	brolga.AwaitMirror(t, 0, "copy-back "+file+" --topics .* --dry-run") // Streams does not leave its group when it closes
	t.Log(brolga.Mirror(t, 0, "copy-back "+file+" --topics .*"))
	b.checkExact(t, kafka)
}

// verifyMirror requires that brolga mirror verify finds no difference. An election leaves the purged repartition topic unverified,
// because it has no record to compare. The elections that follow a restart must therefore come first, or they would undo the
// verification. If a new leader checks its copy during the comparison, the command asks to be run again.
func verifyMirror(t *testing.T, f *fleet.Fleet, file string) {
	t.Helper()
	awaitPreferredLeaders(t, f)
	output, err := f.TryMirror(t, 0, "verify "+file)
	noDifference := strings.Contains(output, "The comparison is incomplete.")
	if noDifference && strings.Contains(output, "-repartition became unverified during the comparison") {
		t.Log(output)
		output, err = f.TryMirror(t, 0, "verify "+file)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Log(output)
}

// operate runs the bank and Streams on a cluster during a function. Streams stops first, which leaves it a backlog.
func (b *bank) operate(t *testing.T, f *fleet.Fleet, during func()) {
	t.Helper()
	ledger, stop := startLedger(t, f), sync.OnceValue(b.run(t, f))
	defer stop()
	awaitGrowth(t, f, "balances", "at the start")
	during()
	ledger.Stdin.Close()
	ledger.Wait(t, waittest.Timeout)
	awaitGrowth(t, f, "postings", "after Streams has stopped")
}

// checkExact verifies that a cluster has every committed transfer, and that the bank and Streams can continue there.
func (b *bank) checkExact(t *testing.T, f *fleet.Fleet) {
	t.Helper()
	checkRestoredBank(t, f, b.snapshot(), b.next)
	b.next += 2 * pairs
	b.committed = checkTransfers(t, f)
}
