//go:build integration

package apps

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
	"github.com/brolga-io/brolga/test/framework/s3"
)

const (
	backups = 20
	// pairs is the number of pairs of accounts. Transfer n moves money within pair n%pairs.
	pairs          = 12
	openingBalance = 1_000_000
)

// TestBankSurvivesLossOfEveryDisk takes backups of a cluster while brokers are killed and compaction, retention and garbage
// collection run. It then destroys the cluster and restores every backup. Each must have all transfers that were committed
// before it was requested, no partial transfer, and a state from which Kafka Streams continues to the exact result.
func TestBankSurvivesLossOfEveryDisk(t *testing.T) {
	store := fleet.StartS3(t)
	settings := append(store.Properties(), "log.roll.ms=2000", "log.retention.check.interval.ms=300", "log.cleaner.backoff.ms=300",
		"log.cleaner.min.cleanable.ratio=0.01", "log.segment.delete.delay.ms=0", "log.initial.task.delay.ms=0",
		"storage.gc.interval.ms=3000", "broker.heartbeat.interval.ms=300", "broker.session.timeout.ms=2500")
	f := startThree(t, settings...)
	createBankTopics(t, f)
	ledger := startLedger(t, f)
	b := &bank{committed: map[int]bool{}}
	stop := b.run(t, f)
	awaitGrowth(t, f, "balances", "before the first backup")

	required := make([]map[int]bool, backups)
	for i := range required {
		required[i] = b.snapshot()
		victim := f.Nodes[i%len(f.Nodes)]
		var killed sync.WaitGroup
		killed.Go(func() {
			<-time.After(time.Duration(i%5) * 40 * time.Millisecond) // hits a different step of the backup each time
			victim.Kill()
		})
		takeBackup(t, f, fmt.Sprint("b", i))
		killed.Wait()
		victim.Start(t)
		f.AwaitBrokers(t, len(f.Nodes))
		awaitInSync(t, f)
		awaitGrowth(t, f, "balances", fmt.Sprint("after backup ", i))
		if i%4 == 0 { // leaves objects that only garbage collection can remove
			takeBackup(t, f, "temporary")
			untilSuccess(t, f, "no backup", "backup", "delete", "temporary", "--yes")
		}
	}
	checkMaintenanceRan(t, f)
	stop()
	ledger.Kill()
	for _, n := range f.Nodes {
		n.Kill()
		if err := os.RemoveAll(n.Get("log.dirs")); err != nil {
			t.Fatal(err)
		}
	}

	for i := range required {
		brokers, lazy := 1+i%3, i%4 == 3
		t.Run(fmt.Sprintf("b%d on %d brokers lazy %v", i, brokers, lazy), func(t *testing.T) {
			restored := fleet.New(t, brokers, append(settings, fmt.Sprintf("storage.url=s3://%s/restored-%d", s3.Bucket, i))...)
			args := []string{"--from", s3.URL, "--at", fmt.Sprint("b", i)}
			if lazy {
				args = append(args, "--lazy")
			}
			restored.Restore(t, args...)
			checkRestoredBank(t, restored, required[i], b.next)
		})
	}
}

func createBankTopics(t *testing.T, f *fleet.Fleet) {
	t.Helper()
	for topic, configs := range map[string]map[string]*string{
		"postings": {"remote.storage.enable": new("true"), "local.retention.ms": new("3000")},
		"accounts": {"cleanup.policy": new("compact"), "delete.retention.ms": new("1000")},
		"audit":    {"retention.ms": new("3000")},
		"balances": nil,
	} {
		if r, err := f.Admin(t).CreateTopic(t.Context(), 3, 3, configs, topic); err != nil {
			t.Fatal(err, r.ErrMessage)
		}
	}
}

// startLedger starts the Streams application without local state. It purges its repartition topic after every commit.
func startLedger(t *testing.T, f *fleet.Fleet) *harness.Process {
	t.Helper()
	return logOnFailure(t, harness.JavaProgram(t, "streams", "Ledger", f.Bootstrap(), "bank", t.TempDir(), "postings", "balances",
		"repartition.purge.interval.ms=300", "num.stream.threads=1", "producer.transaction.timeout.ms=60000"))
}

func takeBackup(t *testing.T, f *fleet.Fleet, name string) {
	t.Helper()
	untilSuccess(t, f, "already exists", "backup", "create", name)
}

// untilSuccess repeats a brolga command until it succeeds, or reports that an earlier attempt has.
func untilSuccess(t *testing.T, f *fleet.Fleet, alreadyDone string, args ...string) {
	t.Helper()
	waittest.Within(t, 3*time.Minute, func() error {
		r := harness.BrolgaTools().Run(t, "", "brolga", append(args, "--bootstrap-server", f.Bootstrap())...)
		if r.Code == 0 || strings.Contains(r.Stderr, alreadyDone) {
			return nil
		}
		t.Logf("%v: %s", args, r.Stderr)
		return errors.New(r.Stderr)
	})
}

// checkMaintenanceRan verifies that the backups had to cope with everything that removes records or objects.
func checkMaintenanceRan(t *testing.T, f *fleet.Fleet) {
	t.Helper()
	admin := f.Admin(t)
	advanced := func(topic string, list func(context.Context, ...string) (kadm.ListedOffsets, error)) {
		waittest.Eventually(t, func() error {
			if offsets, err := list(t.Context(), topic); err != nil || offsets[topic][0].Offset <= 0 {
				return fmt.Errorf("no records of %s were removed: %+v, %w", topic, offsets, err)
			}
			return nil
		})
	}
	advanced("audit", admin.ListStartOffsets)
	advanced("bank-accounts-repartition", admin.ListStartOffsets)
	advanced("postings", admin.ListLocalLogStartOffsets)
	if postings, balances := len(committed(t, f, "postings")), len(committed(t, f, "accounts")); balances > postings/2 {
		t.Errorf("accounts has %d records after %d postings, so it was not compacted", balances, postings)
	}
	if !strings.Contains(f.Nodes[0].Log()+f.Nodes[1].Log(), "Deleted unreferenced objects") {
		t.Error("garbage collection deleted nothing")
	}
}

// bank performs transfers, each in a transaction that spans three topics.
type bank struct {
	next int // the number of the next transfer; owned by run until it has stopped

	mu        sync.Mutex
	committed map[int]bool
}

func (b *bank) snapshot() map[int]bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return maps.Clone(b.committed)
}

// aborted reports whether the bank aborts a transfer after it has written the records.
func aborted(n int) bool { return n%7 == 3 }

// transfer returns the records of transfer n. The postings 2n and 2n+1 are the debit and the credit.
func transfer(n int) (records []*kgo.Record) {
	for side, balance := range []int{openingBalance - n, openingBalance + n} {
		account := fmt.Sprint("account-", n%pairs*2+side)
		records = append(records,
			&kgo.Record{Topic: "postings", Key: []byte(account), Value: fmt.Appendf(nil, "%s %d", account, 2*n+side)},
			&kgo.Record{Topic: "accounts", Key: []byte(account), Value: fmt.Append(nil, balance)},
			&kgo.Record{Topic: "audit", Key: []byte(account), Value: make([]byte, 500)})
	}
	return records
}

func newTeller(t *testing.T, f *fleet.Fleet) *kgo.Client {
	return f.Client(t, kgo.TransactionalID("teller"), kgo.TransactionTimeout(10*time.Minute), kgo.ProducerLinger(0))
}

func perform(ctx context.Context, teller *kgo.Client, n int) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	if err := teller.BeginTransaction(); err != nil {
		return err
	}
	// Two round trips, so that a checkpoint can fall between the debit and the credit.
	records := transfer(n)
	if err := errors.Join(teller.ProduceSync(ctx, records[:3]...).FirstErr(), teller.ProduceSync(ctx, records[3:]...).FirstErr()); err != nil {
		return err
	}
	return teller.EndTransaction(ctx, kgo.TransactionEndTry(!aborted(n)))
}

// run performs transfers until stop is called. After an error, the outcome of a transfer is unknown.
func (b *bank) run(t *testing.T, f *fleet.Fleet) (stop func() int) {
	teller := newTeller(t, f)
	return repeatCalls(func(int) {
		n := b.next
		b.next++
		if err := perform(t.Context(), teller, n); err != nil {
			teller.Close()
			teller = newTeller(t, f)
		} else if !aborted(n) {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.committed[n] = true
		}
	})
}

func checkRestoredBank(t *testing.T, f *fleet.Fleet, required map[int]bool, next int) {
	// No client has been restarted and the transaction timeout is long, so only the restore can have ended the transactions.
	awaitNoOpenTransaction(t, f, "postings", "accounts", "audit", "balances")
	restored := checkTransfers(t, f)
	for n := range required {
		if !restored[n] {
			t.Fatalf("transfer %d was committed before the backup but is missing", n)
		}
	}

	ledger, teller := startLedger(t, f), newTeller(t, f)
	for n := next; n < next+2*pairs; n++ {
		if err := perform(t.Context(), teller, n); err != nil {
			t.Fatal(err)
		}
	}
	awaitNoOpenTransaction(t, f, "postings", "accounts")
	transfers := checkTransfers(t, f)
	waittest.Within(t, growthTimeout, func() error { return checkBalances(t, f, 2*len(transfers)) })
	ledger.Stdin.Close()
	if code := ledger.Wait(t, waittest.Timeout); code != 0 {
		t.Errorf("Streams exited with %d", code)
	}
	if err := checkBalances(t, f, 2*len(transfers)); err != nil {
		t.Error(err)
	}
	checkChangelog(t, f, 2*pairs)
	t.Logf("%d transfers were required, %d restored and %d counted at the end", len(required), len(restored), len(transfers))
}

func awaitNoOpenTransaction(t *testing.T, f *fleet.Fleet, topics ...string) {
	t.Helper()
	admin := f.Admin(t)
	defer admin.Close()
	// The limit ends well before the transactions would time out.
	waittest.Within(t, 45*time.Second, func() error {
		stable, err := admin.ListCommittedOffsets(t.Context(), topics...)
		ends, endErr := admin.ListEndOffsets(t.Context(), topics...)
		err = errors.Join(err, stable.Error(), endErr, ends.Error())
		ends.Each(func(end kadm.ListedOffset) {
			if last := stable[end.Topic][end.Partition].Offset; last != end.Offset {
				err = errors.Join(err, fmt.Errorf("%s-%d is stable up to %d of %d", end.Topic, end.Partition, last, end.Offset))
			}
		})
		return err
	})
}

// checkTransfers returns the committed transfers. Each must have both postings, and every account the balance of its last one.
func checkTransfers(t *testing.T, f *fleet.Fleet) map[int]bool {
	t.Helper()
	postings, transfers, want := map[int]int{}, map[int]bool{}, map[string]int{}
	for _, r := range committed(t, f, "postings") {
		var account string
		var id int
		if _, err := fmt.Sscan(string(r.Value), &account, &id); err != nil {
			t.Fatal(err)
		}
		postings[id]++
		transfers[id/2], want[account] = true, openingBalance+(id%2*2-1)*(id/2)
	}
	for n := range transfers {
		if postings[2*n] != 1 || postings[2*n+1] != 1 || aborted(n) {
			t.Fatalf("transfer %d has %d debits and %d credits; aborted: %v", n, postings[2*n], postings[2*n+1], aborted(n))
		}
	}
	got, total := map[string]int{}, 0
	for _, r := range committed(t, f, "accounts") {
		var balance int
		if _, err := fmt.Sscan(string(r.Value), &balance); err != nil {
			t.Fatal(err)
		}
		total += balance - got[string(r.Key)]
		got[string(r.Key)] = balance
	}
	if total != len(got)*openingBalance || !maps.Equal(got, want) {
		t.Fatalf("the balances add up to %d; got %v, want %v", total, got, want)
	}
	return transfers
}
