package tables

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
)

func (f *fixture) deleteRecords(below int64) {
	var offsets kadm.Offsets
	offsets.AddOffset(orders, 0, below, -1)
	f.check(must(f.admin.DeleteRecords(f.Context(), offsets)).Error())
}

// rewrite changes the table's progress, as if it had been copied from another log.
func (f *fixture) rewrite(change func(*progress)) {
	t := f.table()
	p := must(progressOf(t))
	change(p)
	f.check((&Reset{warehouse: f.warehouse, table: t, progress: p}).Apply(f.Context()))
}

func TestOnlyCommittedRecordsBecomeRows(t *testing.T) {
	f := withBroker(t)
	w := f.writer(nil)
	f.produce(4)
	producer := f.connect(kgo.TransactionalID("checkout"))
	f.check(producer.BeginTransaction())
	f.check(producer.ProduceSync(t.Context(), &kgo.Record{Headers: make([]kgo.RecordHeader, 100_001)}, kgo.StringRecord("aborted")).FirstErr())
	f.expectExact(w)
	f.check(producer.EndTransaction(t.Context(), kgo.TryAbort))
	f.check(producer.BeginTransaction())
	f.check(producer.ProduceSync(t.Context(), kgo.StringRecord("committed")).FirstErr())
	f.check(producer.EndTransaction(t.Context(), kgo.TryCommit))
	f.want = append(f.want, "committed")
	// The next transaction can start only after the marker has been written.
	f.check(producer.BeginTransaction())
	f.check(producer.ProduceSync(t.Context(), kgo.StringRecord("open")).FirstErr())
	f.expectExact(w)

	if at := must(progressOf(f.table())).Positions[0]; at != (position{7, 0}) {
		t.Errorf("the position after the marker is %+v", at)
	}
	if at, _ := must(f.admin.FetchOffsets(t.Context(), adminapi.TableGroup)).Lookup(orders, 0); at.At != 7 {
		t.Errorf("the group's offset is %d", at.At)
	}
}

func TestBadRecordsBecomeErrorRows(t *testing.T) {
	f := withBroker(t)
	good := f.avro(`{"name":"code","type":"long"}`, `{"code":7}`)
	f.statuses = map[string]int{"/schemas/ids/8": http.StatusForbidden}
	cases := []struct {
		record kgo.Record
		reason string
	}{
		{kgo.Record{}, ""},
		{kgo.Record{Value: []byte{}}, ""},
		{kgo.Record{Value: []byte{0, 0, 0, 0, 0, 0, 0, 42}}, ""},
		{kgo.Record{Value: []byte("\x01a version byte, not a GUID")}, ""},
		{kgo.Record{Value: good[:5]}, "schema 1: "},
		{kgo.Record{Value: []byte{0, 0, 0, 0, 9, 1}}, "schema 9: "},
		{kgo.Record{Value: []byte{0, 0, 0, 0, 8, 1}}, "schema 8: "},
		{kgo.Record{Value: f.avro(`{"name":"`+strings.Repeat("a", 300)+`","type":"int","default":0}`, `{}`)}, "longer than"},
		{kgo.Record{Value: good, Headers: []kgo.RecordHeader{{Key: "\xff"}}}, "UTF-8"},
		{kgo.Record{Headers: make([]kgo.RecordHeader, 100_001)}, "too large"},
	}
	for _, c := range cases {
		f.send(&c.record)
	}
	f.send(kgo.SliceRecord(good))
	status := f.reach(f.writer(nil), adminapi.TableCurrent)
	rows := f.rows(f.table())
	for i, c := range cases {
		got := rows[i]
		kept := (got.Value == nil && c.record.Value == nil) || (got.Value != nil && c.record.Value != nil && *got.Value == string(c.record.Value))
		if !kept {
			t.Errorf("row %d: got %+v, want the bytes %q", i, got, c.record.Value)
		}
		if !strings.Contains(got.Error, c.reason) || (c.reason == "" && got.Error != "") {
			t.Errorf("row %d: error is %q, want the reason %q", i, got.Error, c.reason)
		}
	}
	last := rows[len(cases)]
	if want := (row{Offset: 10, Code: 7}); last != want {
		t.Errorf("the last row is %+v, want %+v", last, want)
	}
	if status.ErrorRows != 6 {
		t.Errorf("got %d error rows, want 6", status.ErrorRows)
	}
	if !strings.Contains(status.LastError, "offset 9") {
		t.Errorf("the last error %q does not mention offset 9", status.LastError)
	}
}

func TestAFailedRegistryMakesNoErrorRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		w := f.writer(nil)
		f.send(kgo.StringRecord("plain"), kgo.SliceRecord(f.avro(`{"name":"code","type":"long"}`, `{"code":7}`)))
		for _, code := range []int{401, 403, 429, 500, 503} {
			f.statuses = map[string]int{"/": code}
			status := f.reach(w, adminapi.TableFailing)
			if status.Rows != 1 {
				t.Errorf("status %d: got %d rows, want 1", code, status.Rows)
			}
			if status.Lag != 1 {
				t.Errorf("status %d: lag is %v, want 1", code, status.Lag)
			}
			if !strings.Contains(status.Problem, "registry") {
				t.Errorf("status %d: problem %q does not mention the registry", code, status.Problem)
			}
		}
		f.statuses = nil
		if status := f.reach(w, adminapi.TableCurrent); status.Rows != 2 || status.ErrorRows != 0 {
			t.Errorf("got %+v", status)
		}
	})
}

func TestSchemaChangesWithinABatch(t *testing.T) {
	f := withBroker(t)
	first := f.avro(`{"name":"code","type":"int"}`, `{"code":-1}`)
	f.send(kgo.SliceRecord(first), kgo.SliceRecord(f.avro(`{"name":"code","type":"long"}`, `{"code":5000000000}`)),
		kgo.SliceRecord(f.avro(`{"name":"code","type":"string"}`, `{"code":"a"}`)), kgo.SliceRecord(first))
	f.reach(f.writer(nil), adminapi.TableCurrent)
	want := []row{{Code: -1}, {Offset: 1, Code: 5000000000}, {Offset: 2, Sibling: "a"}, {Offset: 3, Code: -1}}
	if got := f.rows(f.table()); !slices.Equal(got, want) {
		t.Errorf("got %+v", got)
	}
}

func TestOnlyRecordsDeletedAfterCreationAreGaps(t *testing.T) {
	f := withBroker(t)
	w := f.writer(nil)
	f.produce(6)
	f.deleteRecords(2)
	f.reach(w, adminapi.TableCurrent)
	f.deleteRecords(3)
	f.produce(2)
	if status := f.reach(w, adminapi.TableCurrent); status.Rows != 6 || status.MissedOffsets != 0 {
		t.Fatalf("got %+v", status)
	}
	f.produce(6)
	f.deleteRecords(6)
	f.reach(w, adminapi.TableCurrent)
	status := f.reach(f.writer(nil), adminapi.TableCurrent)
	if status.Rows != 10 || !slices.Equal(status.Gaps, []adminapi.TableGap{{From: 4, To: 6}}) {
		t.Errorf("got %+v", status)
	}
	f.reset(ResetCurrent)
	status = f.reach(w, adminapi.TableCurrent)
	if status.Rows != 10 {
		t.Errorf("after the reset: got %d rows, want 10", status.Rows)
	}
	if status.Gaps != nil {
		t.Errorf("after the reset: got the gaps %+v, want nil", status.Gaps)
	}
	if status.MissedOffsets != 2 {
		t.Errorf("after the reset: got %d missed offsets, want 2", status.MissedOffsets)
	}
}

func TestNewPartitionsAreCopiedFromTheirStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		w := f.writer(nil)
		f.expectExact(w)
		f.check(must(f.admin.UpdatePartitions(t.Context(), 3, orders)).Error())
		f.send(&kgo.Record{Partition: 2, Value: []byte("new")})
		f.want = append(f.want, "new")
		f.expectExact(w)
	})
}

func TestAnotherSourceLeavesTheTableAlone(t *testing.T) {
	for reason, change := range map[string]func(*progress){
		"re-created":   func(p *progress) { p.TopicID = "old" },
		"cluster, old": func(p *progress) { p.ClusterID = "old" },
	} {
		t.Run(reason, func(t *testing.T) {
			f := withBroker(t)
			f.produce(2)
			f.expectExact(f.writer(nil))
			f.rewrite(change)
			f.produce(2)
			must(must(f.table().Begin(t.Context())).WriteData(t.Context(), "orphan", iceberg.DataFile{}, nil))
			before := f.store.Names("")
			w := f.writer(nil)
			if status := f.reach(w, adminapi.TableBlocked); !strings.Contains(status.Problem, reason) || !slices.Equal(before, f.store.Names("")) {
				t.Errorf("got %+v and the files %v", status, f.store.Names(""))
			}
			if f.reset(ResetEarliest).SameTopic {
				t.Error("the plan does not say that the topic is another")
			}
			f.want = append(f.want, f.want[:2]...)
			f.expectExact(w)
		})
	}
}

func TestDivergenceOutlastsTheLogsGrowth(t *testing.T) {
	t.Parallel()
	cluster := embedded.New(t, embedded.WithTopic(orders, 2))
	f := newFixture(t, kgo.SeedBrokers(cluster.Addrs()...))
	f.produce(4)
	f.expectExact(f.writer(nil))
	f.rewrite(func(p *progress) { p.Positions[0] = position{5, 0} })
	f.check(cluster.RestartNode(t.Context(), 1))
	f.produce(2) // waits for the new epoch
	f.reach(f.writer(nil), adminapi.TableBlocked)
	f.produce(20)
	w := f.writer(nil)
	if status := f.reach(w, adminapi.TableBlocked); !strings.Contains(status.Problem, "partition 0 has diverged at offset 2") {
		t.Errorf("got %+v", status)
	}
	f.reset(ResetCurrent)
	f.expectExact(w)
}

func TestResetDoesNotGuessWhereALogHasDiverged(t *testing.T) {
	for name, c := range map[string]struct {
		state  adminapi.TableState
		change func(*progress)
	}{
		"a later epoch":  {adminapi.TableFailing, func(p *progress) { p.Positions[0] = position{5, 3} }},
		"the same epoch": {adminapi.TableBlocked, func(p *progress) { p.Positions[0] = position{5, 0} }},
		"no epoch":       {adminapi.TableBlocked, func(p *progress) { p.Positions[0] = position{5, unknownEpoch} }},
		"another record": {adminapi.TableBlocked, func(p *progress) { p.LastRecords[0] = p.LastRecords[1] }},
		"another topic":  {adminapi.TableBlocked, func(p *progress) { p.TopicID, p.LastRecords[0] = "old", p.LastRecords[1] }},
	} {
		t.Run(name, func(t *testing.T) {
			f := withBroker(t)
			w := f.writer(nil)
			f.produce(4)
			f.expectExact(w)
			if len(f.reset(ResetCurrent).progress.LastRecords) != 2 {
				t.Error("a reset that moves nothing has forgotten the last records")
			}
			f.rewrite(c.change)
			f.produce(2)
			f.reach(w, c.state)
			f.produce(20)
			_, err := f.warehouse.PlanReset(t.Context(), f.client, orders, ResetCurrent, nil)
			if err == nil || !strings.Contains(err.Error(), "--offset 0=") {
				t.Errorf("got %v", err)
			}
			f.check(must(f.warehouse.PlanReset(t.Context(), f.client, orders, ResetCurrent, map[int32]int64{0: 2})).Apply(t.Context()))
			f.expectExact(w)
		})
	}
}

// A producer cannot write these batches to brolga, but a mirror or a restore can.
func TestUnusualBatchesDoNotStopTheTable(t *testing.T) {
	t.Parallel()
	f := withFakeBroker(t)
	send := func(b *batch.Builder, compress func([]byte) []byte) {
		raw := b.Build(nil)
		h := must(batch.ParseHeader(raw))
		packed := slices.Concat(raw[:batch.HeaderSize], compress(raw[batch.HeaderSize:]))
		h.Attributes |= int16(batch.Zstd)
		h.BatchLength += int32(len(packed) - len(raw))
		batch.PutHeader(packed, h)
		req := kmsg.ProduceRequest{Acks: -1, TimeoutMillis: 30_000, Topics: []kmsg.ProduceRequestTopic{{
			Topic: orders, TopicID: must(openSource(t.Context(), f.client, orders)).id,
			Partitions: []kmsg.ProduceRequestTopicPartition{{Records: packed}},
		}}}
		f.check(kerr.ErrorForCode(must(req.RequestWith(t.Context(), f.client)).Topics[0].Partitions[0].ErrorCode))
	}
	pair := func(first []byte) *batch.Builder {
		b := batch.NewBuilder(batch.NoProducer())
		b.Append(time.Now().UnixMilli(), nil, first)
		b.Append(time.Now().UnixMilli(), nil, []byte("second"))
		return b
	}
	send(pair(make([]byte, 65<<20)), func(b []byte) []byte { return must(zstd.NewWriter(nil)).EncodeAll(b, nil) })
	send(pair(nil), func([]byte) []byte { return []byte("not compressed at all") })
	f.send(kgo.StringRecord("last"))
	f.reach(f.writer(nil), adminapi.TableCurrent)
	rows := f.rows(f.table())
	if len(rows) != 4 {
		t.Fatalf("got %d rows, want 4", len(rows))
	}
	if *rows[1].Value != "second" {
		t.Errorf("the value of row 1 is %q, want second", *rows[1].Value)
	}
	if want := "offsets 2 to 3"; !strings.Contains(rows[2].Error, want) {
		t.Errorf("the error of row 2 is %q, want it to mention %s", rows[2].Error, want)
	}
	if *rows[3].Value != "last" {
		t.Errorf("the value of row 3 is %q, want last", *rows[3].Value)
	}
}

func TestAnOutdatedResetIsRejected(t *testing.T) {
	f := withBroker(t)
	w := f.writer(nil)
	f.expectExact(w)
	plan := must(f.warehouse.PlanReset(t.Context(), f.client, orders, ResetCurrent, nil))
	f.produce(2)
	f.expectExact(w)
	if err := plan.Apply(t.Context()); !errors.Is(err, iceberg.ErrConflict) {
		t.Errorf("got %v", err)
	}
	f.expectExact(w)
}

func TestNamesCannotLeaveTheNamespace(t *testing.T) {
	w := &Warehouse{} // any use of the catalog would panic
	for _, name := range []string{"", ".", "..", "../other", "a/b", `a\b`, "%2e%2e"} {
		_, err := w.Load(t.Context(), name)
		if !errors.Is(err, iceberg.ErrNoTable) || !errors.Is(w.Delete(t.Context(), name), iceberg.ErrNoTable) {
			t.Errorf("%q: got %v", name, err)
		}
	}
}

func FuzzProgress(f *testing.F) {
	f.Add(`{"topicId":"AAAAAAAAAAAAAAAAAAAAAA","partitions":[{"offset":1,"epoch":2}],"diverged":{"0":{"offset":1}}}`)
	f.Fuzz(func(t *testing.T, text string) {
		table := &iceberg.Table{Metadata: iceberg.Metadata{Properties: map[string]string{progressProperty: text}}}
		if p, err := progressOf(table); err == nil {
			p.checkSource(&source{})
			table.Properties = p.properties()
			if again := must(progressOf(table)); !slices.Equal(again.Positions, p.Positions) {
				t.Errorf("got %+v, want %+v", again, p)
			}
		}
	})
}
