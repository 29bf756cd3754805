package console

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

// fakeClock is a clock that can be advanced.
type fakeClock struct{ by atomic.Int64 }

func (s *fakeClock) now() time.Time { return time.Now().Add(time.Duration(s.by.Load())) }

func (s *fakeClock) forward(by time.Duration) { s.by.Add(int64(by)) }

func (s *fakeClock) use(o *Options) { o.Now = s.now }

// begin starts a transaction with a record in each partition and returns its client.
func (w *testEnv) begin(id, topic string, partitions ...int32) *kgo.Client {
	w.t.Helper()
	c := w.client(kgo.TransactionalID(id), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err := c.BeginTransaction(); err != nil {
		w.t.Fatal(err)
	}
	for _, p := range partitions {
		if err := c.ProduceSync(w.t.Context(), &kgo.Record{Topic: topic, Partition: p, Value: []byte("x")}).FirstErr(); err != nil {
			w.t.Fatal(err)
		}
	}
	return c
}

func TestOpenTransactions(t *testing.T) {
	clock := &fakeClock{}
	w := newTestEnv(t, clock.use, func(o *Options) { o.LagWarning = time.Minute })
	w.topic("t", 3)
	w.topic("other", 1)
	w.fill("t", 3, 30, func(int) string { return "x" })
	w.consume("Pizza", "t", 30) // the consumer remains a member of the group
	if page := get[view.TransactionPage](w, "GET", "transactions", nil); page.Total != 0 || len(page.Transactions) != 0 {
		t.Errorf("before the first transaction: %+v", page)
	}
	producer := w.begin("shop", "t", 0, 2)
	w.begin("shop-2", "other", 0)
	list := func(query string) view.TransactionPage {
		return get[view.TransactionPage](w, "GET", "transactions"+query, nil)
	}
	waittest.Until(t, "both are open", func() bool { return list("").Total == 2 })
	if blocking := list("?topic=t").Transactions[0].PartitionList[0].HoldsUp; blocking {
		t.Error("a transaction that has just started must not block any group")
	}
	clock.forward(3 * time.Minute)
	var shop view.Transaction
	waittest.Until(t, "the group waits for the transaction", func() bool {
		found := list("?topic=t")
		if found.Matched != 1 {
			return false
		}
		shop = found.Transactions[0]
		return slices.Equal(shop.Groups, []string{"Pizza"})
	})
	if shop.ID != "shop" {
		t.Errorf("transactional ID is %q, want shop", shop.ID)
	}
	if shop.State != "Ongoing" {
		t.Errorf("state is %q, want Ongoing", shop.State)
	}
	if shop.Partitions != 2 {
		t.Errorf("partition count is %v, want 2", shop.Partitions)
	}
	if shop.Began == nil {
		t.Error("the transaction has no start time")
	}
	if shop.Hanging {
		t.Error("the transaction is reported as hanging")
	}
	if len(shop.PartitionList) != 2 {
		t.Errorf("got %d listed partitions, want 2", len(shop.PartitionList))
	} else if p := shop.PartitionList[1]; p.Partition != 2 {
		t.Errorf("the second partition is %v, want 2", p.Partition)
	} else if p.From == nil {
		t.Error("partition 2 has no first offset, want 10")
	} else if *p.From != 10 {
		t.Errorf("the first offset in partition 2 is %v, want 10", *p.From)
	} else if !p.HoldsUp {
		t.Error("the transaction does not hold up partition 2")
	} else if p.Waiting != 1 {
		t.Errorf("got %d waiting records in partition 2, want 1", p.Waiting)
	}
	if m := list("?q=SHOP-2").Matched; m != 1 {
		t.Errorf("%d found", m)
	}
	var why manage.Finding
	waittest.Until(t, "the group says so", func() bool {
		for _, f := range get[manage.Group](w, "GET", "groups/Pizza", nil).Why {
			if f.Code == "open_transaction" {
				why = f
			}
		}
		return why.Producer != nil
	})
	if *why.Producer != shop.ProducerID ||
		!strings.Contains(why.Sentence,
			"on t-0, t-2 by transaction shop of producer "+text(shop.ProducerID)+", which has been open for 3 minutes") {
		t.Errorf("why %+v", why)
	}

	at := "transactions/" + text(shop.ProducerID)
	abort := view.AbortTransaction{Epoch: shop.Epoch, Began: shop.Began}
	trial := get[view.AbortedTransaction](w, "POST", at+"/abort?dryRun=true", abort)
	if !trial.DryRun {
		t.Error("the dry run is not marked as one")
	}
	if trial.Blocked != "" {
		t.Errorf("the abort is blocked: %s", trial.Blocked)
	}
	if want := "forceTerminateTransaction --transactionalId shop"; !strings.HasSuffix(trial.Command, want) {
		t.Errorf("command %q does not end with %q", trial.Command, want)
	}
	if list("").Total != 2 {
		t.Error("the dry run aborted the transaction")
	}
	w.rejected("POST", at+"/abort", view.AbortTransaction{Epoch: shop.Epoch + 1, Began: shop.Began}, 409, "INVALID_TXN_STATE")
	earlier := *shop.Began - 1
	w.rejected("POST", at+"/abort", view.AbortTransaction{Epoch: shop.Epoch, Began: &earlier}, 409, "INVALID_TXN_STATE")
	w.rejected("POST", "transactions/x/abort", abort, 404, "NOT_FOUND")
	get[view.AbortedTransaction](w, "POST", at+"/abort", abort)
	if now := list("?all=true&q=shop&sort=id"); now.Total != 2 {
		t.Errorf("after the abort: got %d transactions, want 2", now.Total)
	} else if now.Transactions[0].State != "Empty" {
		t.Errorf("after the abort: the aborted transaction's state is %q, want Empty", now.Transactions[0].State)
	} else if now.Transactions[1].State != "Ongoing" {
		t.Errorf("after the abort: the other transaction's state is %q, want Ongoing", now.Transactions[1].State)
	}
	if last := get[view.Transaction](w, "GET", at, nil); last.ID != "shop" || last.State != "Empty" {
		t.Errorf("completed transaction: got %+v", last)
	}
	if err := producer.EndTransaction(t.Context(), kgo.TryCommit); err == nil {
		t.Error("the producer was not fenced")
	}
	w.rejected("POST", at+"/abort", abort, 409, "INVALID_TXN_STATE")
	w.rejected("GET", "transactions/77777777", nil, 404, "TRANSACTIONAL_ID_NOT_FOUND")
}

// TestGroupIsBlockedBehindMarkers verifies that a group counts as blocked when only transaction markers lie between its
// committed offset and the last stable offset, but not while it still has records to read.
func TestGroupIsBlockedBehindMarkers(t *testing.T) {
	clock := &fakeClock{}
	w := newTestEnv(t, clock.use, func(o *Options) { o.LagWarning = 10 * time.Second })
	w.topic("t", 1)
	for range 2 {
		if err := w.begin("first", "t", 0).EndTransaction(t.Context(), kgo.TryCommit); err != nil {
			t.Fatal(err)
		}
	}
	w.consume("all", "t", 2)
	w.consume("one", "t", 1)
	w.begin("second", "t", 0)
	clock.forward(time.Minute)
	var groups []string
	waittest.Until(t, "somebody waits", func() bool {
		if page := get[view.TransactionPage](w, "GET", "transactions", nil); len(page.Transactions) == 1 {
			groups = page.Transactions[0].Groups
		}
		return len(groups) > 0
	})
	if !slices.Equal(groups, []string{"all"}) {
		t.Errorf("%v wait", groups)
	}
}

// TestHangingTransaction verifies that a transaction unknown to any coordinator is aborted directly in its partitions,
// but only once no coordinator can still complete it.
func TestHangingTransaction(t *testing.T) {
	clock := &fakeClock{}
	w := newTestEnv(t, clock.use)
	w.topic("t", 2)
	w.begin("lost", "t", 0, 1)
	respond(w, func(_ kmsg.Request, resp *kmsg.DescribeACLsResponse) { resp.ErrorCode = kerr.SecurityDisabled.Code })
	w.fake.ControlKey(kmsg.ListTransactions.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		w.fake.KeepControl()
		return req.ResponseKind(), nil, true
	})
	list := func() []view.Transaction {
		return get[view.TransactionPage](w, "GET", "transactions", nil).Transactions
	}
	k := w.s.clusters.find("fake")
	started := clock.now()
	waittest.Until(t, "it hangs", func() bool {
		open := list()
		if len(open) != 0 && clock.now().Sub(started) < 5*time.Second {
			t.Errorf("reported as hanging before its coordinator could account for it: %+v", open)
		}
		clock.forward(time.Second)
		return len(open) == 1
	})
	found := list()[0]
	if !found.Hanging {
		t.Error("the transaction is not reported as hanging")
	}
	if found.ID != "" {
		t.Errorf("transactional ID is %q, want none", found.ID)
	}
	if found.Coordinator != -1 {
		t.Errorf("coordinator is %v, want -1", found.Coordinator)
	}
	if found.Partitions != 2 {
		t.Errorf("got %d partitions, want 2", found.Partitions)
	} else if !found.PartitionList[0].HoldsUp {
		t.Error("the transaction does not hold up its first partition")
	}
	at := "transactions/" + text(found.ProducerID) + "/abort"
	abort := view.AbortTransaction{Epoch: found.Epoch}
	if young := get[view.AbortedTransaction](w, "POST", at, abort); !strings.Contains(young.Blocked, "less than 15 minutes ago") {
		t.Errorf("transaction may still be active: %+v", young)
	}
	clock.forward(15 * time.Minute)
	waittest.Until(t, "it can be aborted", func() bool {
		trial := get[view.AbortedTransaction](w, "POST", at+"?dryRun=true", abort)
		return trial.Blocked == "" && strings.Count(trial.Command, "abort --topic t --partition") == 2 &&
			strings.Contains(trial.Command, "--start-offset 0")
	})
	done := get[view.AbortedTransaction](w, "POST", at, abort)
	if len(done.Partitions) != 2 {
		t.Errorf("got %d aborted partitions, want 2", len(done.Partitions))
	}
	for _, p := range done.Partitions {
		if !p.OK {
			t.Errorf("the abort failed in %+v", p)
		}
	}
	if open := list(); len(open) != 0 {
		t.Errorf("still open: %+v", open)
	}
	stable := k.ListOffsets(t.Context(), 1, map[clusterinfo.TopicPartition]int64{
		{Topic: "t", Partition: 0}: clusterinfo.AtEnd, {Topic: "t", Partition: 1}: clusterinfo.AtEnd,
	})
	if stable[clusterinfo.TopicPartition{Topic: "t", Partition: 0}].Offset != 2 ||
		stable[clusterinfo.TopicPartition{Topic: "t", Partition: 1}].Offset != 2 {
		t.Errorf("last stable offsets %+v", stable)
	}
}
