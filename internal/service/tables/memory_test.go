package tables

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/client/schema/jsonrows"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// files returns the table's live data files.
func (f *fixture) files() (all []iceberg.Entry) {
	t := f.table()
	snapshot, _ := t.Current()
	for _, m := range must(t.Manifests(f.Context(), snapshot)) {
		all = append(all, must(t.Entries(f.Context(), m))...)
	}
	return all
}

// sendBatch writes values to partition 0 in one batch.
func (f *fixture) sendBatch(values ...[]byte) {
	client := f.connect(kgo.ManualFlushing())
	for _, value := range values {
		client.Produce(f.Context(), kgo.SliceRecord(value), nil)
	}
	f.check(client.Flush(f.Context()))
}

// avroList returns a value whose only field is an array of n items, each of which is encoded as a zero byte.
func (f *fixture) avroList(items string, n int) []byte {
	empty := f.avro(`{"name":"list","type":{"type":"array","items":`+items+`}}`, `{"list":[]}`)
	return append(binary.AppendVarint(empty[:5], int64(n)), make([]byte, n+1)...)
}

// expanding returns a value of six bytes whose row has about 300 KB.
func (f *fixture) expanding() []byte {
	symbol := "S"
	for len(symbol) < 300_000 {
		symbol += strings.Repeat(rand.Text(), 100)
	}
	return f.avro(`{"name":"e","type":{"type":"enum","name":"E","symbols":["`+symbol+`"]}}`, `{"e":"`+symbol+`"}`)
}

func TestFilesAndRoundsEndInsideABatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		const count = maxRoundFiles + 5
		f.sendBatch(slices.Repeat([][]byte{f.expanding()}, count)...)
		uploads := 0
		w := f.writer(func(op objstoretest.Op, name string) objstoretest.Fault {
			if op == objstoretest.Put && strings.HasSuffix(name, ".parquet") {
				if uploads++; uploads == 3 {
					return objstoretest.Fault{Err: objstoretest.ErrInjected}
				}
			}
			return objstoretest.Fault{}
		})
		w.limits.file = 1
		failed := visit(w)
		if failed.State != adminapi.TableFailing {
			t.Errorf("after a failed upload: state is %v, want %v", failed.State, adminapi.TableFailing)
		}
		if failed.Rows != 0 {
			t.Errorf("after a failed upload: got %d rows, want 0", failed.Rows)
		}
		if failed.Lag != count {
			t.Errorf("after a failed upload: lag is %v, want %v", failed.Lag, count)
		}
		full := visit(w)
		if full.State != adminapi.TableCopying {
			t.Errorf("after a full round: state is %v, want %v", full.State, adminapi.TableCopying)
		}
		if full.Files != maxRoundFiles {
			t.Errorf("after a full round: got %d files, want %d", full.Files, maxRoundFiles)
		}
		if full.Lag != 5 {
			t.Errorf("after a full round: lag is %v, want 5", full.Lag)
		}
		f.reach(f.writer(nil), adminapi.TableCurrent)
		var want []row
		for offset := range int64(count) {
			want = append(want, row{Offset: offset})
		}
		if got := f.rows(f.table()); !slices.Equal(got, want) {
			t.Errorf("got %+v", got)
		}
	})
}

func TestARecordThatDoesNotFitPausesItsPartition(t *testing.T) {
	for phase, value := range map[string]func(*fixture) []byte{
		"fetching": func(*fixture) []byte { return bytes.Repeat([]byte("x"), 300_000) },
		"decoding": func(f *fixture) []byte { return f.avroList(`"int"`, 50_000) },
		"writing":  (*fixture).expanding,
	} {
		synctest.Test(t, func(t *testing.T) {
			f := withFakeBroker(t)
			f.sendBatch([]byte("before"), value(f), []byte("after"))
			w := f.writer(nil)
			w.limits.row, w.limits.decoding = 200_000, 1<<20
			for range mergeCount {
				f.send(&kgo.Record{Partition: 1})
				visit(w)
			}
			status := visit(w)
			problems := status.Problems()
			if len(problems) != 1 || problems[0].Name != health.TableBlocked {
				t.Errorf("%s: got the problems %+v, want only %v", phase, problems, health.TableBlocked)
			}
			if !strings.Contains(status.Problem, "--offset 0=2") {
				t.Errorf("%s: problem %q lacks --offset 0=2", phase, status.Problem)
			}
			if status.Rows != mergeCount+1 {
				t.Errorf("%s: got %d rows, want %d", phase, status.Rows, mergeCount+1)
			}
			if status.Lag != 2 {
				t.Errorf("%s: lag is %v, want 2", phase, status.Lag)
			}
			if status.Files != 1 {
				t.Errorf("%s: got %d files, want 1", phase, status.Files)
			}
			if got := len(f.table().Schemas); got != 1 {
				t.Errorf("%s: got %d schemas, want 1", phase, got)
			}
			if status = f.reach(f.writer(nil), adminapi.TableCurrent); status.Rows != mergeCount+3 || status.ErrorRows != 0 {
				t.Errorf("%s, with more memory: got %+v", phase, status)
			}
		})
	}
}

func TestAPausedRecordIsDecodedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		f.sendBatch(f.avroList(`"int"`, 50_000))
		w := f.writer(nil)
		w.limits.decoding = 1 << 20
		first := f.reach(w, adminapi.TableBlocked)

		f.onLookup = func() { t.Error("the record's schema was needed again") }
		if again := f.reach(w, adminapi.TableBlocked); again.Problem != first.Problem {
			t.Errorf("got %q, want %q", again.Problem, first.Problem)
		}
	})
}

func TestAPausedEnvelopeIsCopiedOnceJSONColumnsAreOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		f.want = []string{envelope("price", "double", "["+numbered("%d", 20_000)+"]")}
		f.sendValues(f.want...)
		w := f.writer(nil)
		w.limits.decoding = 1 << 20
		f.reach(w, adminapi.TableBlocked)

		f.rawJSON = true
		f.expectExact(w)
	})
}

func TestRejectedEnvelopeSchemasAreNotCached(t *testing.T) {
	for _, size := range []int{1, 3 << 20} {
		var cache decoders
		cache.findEnvelope(must(jsonrows.Scan([]byte(`{"payload":1,"schema":{"doc":"` + strings.Repeat("x", size) + `"}}`))))
		if len(cache.envelopes) > 0 {
			t.Errorf("a schema with %d bytes of documentation is cached", size)
		}
	}
}

func TestCachedEnvelopeSchemasAreAccountedFor(t *testing.T) {
	liveHeap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	for opening, closing := range map[string]string{
		`"type":"struct","fields":[{"field":"n",`: "}]", `"type":"array","items":{`: "}", `"type":"map","keys":{"type":"string"},"values":{`: "}",
	} {
		field := `{"field":"f%d",` + strings.Repeat(opening, 11) + `"type":"string"` + strings.Repeat(closing, 11) + "}"
		cache, before := decoders{maxBytes: 1 << 30}, liveHeap()
		for width := 70; width < 80; width++ {
			text := `{"payload":{},"schema":{"type":"struct","fields":[` + numbered(field, width) + `]}}`
			if d, _, err := cache.findEnvelope(must(jsonrows.Scan([]byte(text)))); d == nil {
				t.Fatalf("%s was rejected: %v", opening, err)
			}
		}

		if used := liveHeap() - before; used > cache.bytes {
			t.Errorf("%s: the cache holds %d bytes, but counts %d", opening, used, cache.bytes)
		}
		runtime.KeepAlive(&cache)
	}
}

func TestOnlyUncopiedCommittedRecordsCanPause(t *testing.T) {
	f := withBroker(t)
	large := strings.Repeat("x", 300_000)
	f.send(kgo.StringRecord(large))
	f.want = append(f.want, large)
	f.expectExact(f.writer(nil))

	producer := f.connect(kgo.TransactionalID("checkout"))
	f.check(producer.BeginTransaction())
	f.check(producer.ProduceSync(t.Context(), kgo.StringRecord(large)).FirstErr())
	f.check(producer.EndTransaction(t.Context(), kgo.TryAbort))
	// The next transaction can start only after the marker has been written.
	f.check(producer.BeginTransaction())
	f.check(producer.ProduceSync(t.Context(), &kgo.Record{Partition: 1}).FirstErr())
	w := f.writer(nil)
	w.limits.row = 200_000
	f.expectExact(w)

	f.send(kgo.StringRecord(large))
	f.produce(1)
	if status := f.reach(w, adminapi.TableBlocked); !strings.Contains(status.Problem, "--to current --offset 0=4") {
		t.Errorf("got %+v", status)
	}
	f.check(must(f.warehouse.PlanReset(t.Context(), f.client, orders, ResetCurrent, map[int32]int64{0: 4})).Apply(t.Context()))
	f.expectExact(w)
}

func TestLargeMetadataPausesUntilSnapshotsExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		w := f.writer(nil)
		w.limits.metadata = 8 << 10
		for range 20 {
			f.produce(1)
			visit(w)
		}
		f.reach(w, adminapi.TableBlocked)
		time.Sleep(2 * time.Hour)
		visit(w)
		f.expectExact(w)
	})
}

func TestAnUnwritableRecordAddsNoColumns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		fields := func(n int, typ string) string {
			var all []string
			for i := range n {
				all = append(all, fmt.Sprintf(`{"name":"f%d","type":["null",%s],"default":null}`, i, typ))
			}
			return strings.Join(all, ",")
		}
		nested := `"int"`
		for depth := range 10 {
			nested = fmt.Sprintf(`{"type":"record","name":"L%d","fields":[{"name":%q,"type":%s}]}`, depth, strings.Repeat("n", 250), nested)
		}
		wide := f.avroList(`["null",{"type":"record","name":"Item","fields":[`+fields(500, `"int"`)+`]}]`, 1)
		longNames := f.avro(`{"name":"first","type":["null",`+nested+`],"default":null},`+fields(340, `"L9"`), `{}`)
		manyNulls := f.avroList(`{"type":"record","name":"Item","fields":[{"name":"other","type":"int"}]}`, 3000)
		f.sendBatch(longNames, wide, manyNulls, []byte("last"))
		status := f.reach(f.writer(nil), adminapi.TableCurrent)
		rows := f.rows(f.table())
		if status.ErrorRows != 2 {
			t.Errorf("got %d error rows, want 2", status.ErrorRows)
		}
		if got := len(f.table().Schemas); got != 2 {
			t.Errorf("got %d schemas, want 2", got)
		}
		if len(rows) != 4 {
			t.Fatalf("got %d rows, want 4", len(rows))
		}
		if want := "would exceed 1 MiB"; !strings.Contains(rows[0].Error, want) {
			t.Errorf("long names: error %q lacks %q", rows[0].Error, want)
		}
		if want := "values"; !strings.Contains(rows[2].Error, want) {
			t.Errorf("many nulls: error %q lacks %q", rows[2].Error, want)
		}
	})
}

func TestMergesAreChosenByTheirCost(t *testing.T) {
	table := &iceberg.Table{Metadata: iceberg.Metadata{UUID: "id", Schemas: []iceberg.Schema{{}}}}
	m := maintenance{limits: limitsFor(170 << 20)}
	for label, want := range map[string][]int{
		"s0-t1-d100000-m1000.parquet":       {10},
		"s0-t1-d300000000-m1000.parquet":    {3, 3, 3},
		"s0-t1-d600000000-m1000.parquet":    nil,
		"s0-t1-d50000000-m50000000.parquet": nil, // from a writer with more memory
		"s0-t1.parquet":                     nil,
	} {
		e := iceberg.Entry{SequenceNumber: new(int64), File: iceberg.DataFile{Path: "brolga-id-name-sum-" + label, Bytes: 5000}}
		var got []int
		for _, group := range m.groupSmallFiles(table, slices.Repeat([]iceberg.Entry{e}, 10)) {
			got = append(got, len(group))
		}
		if l, own := labelOf(table, e); !own {
			t.Errorf("%s: the file is not recognized as the table's own", label)
		} else if l.newestMs != 1 {
			t.Errorf("%s: newestMs is %v, want 1", label, l.newestMs)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got groups of %v, want %v", label, got, want)
		}
	}
}

func TestASlowMergeCommitsWhatItHas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		w := f.writer(func(op objstoretest.Op, name string) objstoretest.Fault {
			if op != objstoretest.Put && strings.HasSuffix(name, ".parquet") {
				time.Sleep(maxReadTime + time.Second)
			}
			return objstoretest.Fault{}
		})
		for range mergeCount {
			f.produce(2)
			visit(w)
		}
		f.expectExact(w)
		if got := len(f.files()); got != mergeCount-1 {
			t.Errorf("got %d files, want two of ten merged", got)
		}
	})
}

func TestASmallTableWaitsForOnlyOneLargeTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		const visitTime = 15 * time.Second
		topics := []Topic{{Name: orders}}
		for i := range 6 {
			topics = append(topics, Topic{Name: fmt.Sprint("large", i)})
			must(f.admin.CreateTopic(t.Context(), 1, 1, nil, topics[i+1].Name))
		}
		w := f.writer(func(op objstoretest.Op, name string) objstoretest.Fault {
			if op != objstoretest.Put && strings.Contains(name, "large") && strings.HasSuffix(name, "version-hint.text") {
				time.Sleep(visitTime)
			}
			return objstoretest.Fault{}
		})
		w.o.Topics = func() []Topic { return topics }
		f.start(w)
		time.Sleep(3 * time.Minute)
		for range 300 {
			time.Sleep(time.Second)
			for _, status := range w.Status() {
				if status.Behind {
					t.Fatalf("table %s is behind: %+v", status.Topic, status)
				}
				if limit := (w.o.Interval + visitTime).Milliseconds(); status.Topic == orders && status.StaleMs > limit {
					t.Fatalf("table %s is stale by %d ms, want at most %d", status.Topic, status.StaleMs, limit)
				}
			}
		}
	})
}
