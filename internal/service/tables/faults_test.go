package tables

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

// overtake lets another writer commit for hours, so that it deletes the files and the versions that exist now.
func (f *fixture) overtake() {
	rival := f.writer(nil)
	for range 4 {
		f.produce(1)
		f.expectExact(rival)
		time.Sleep(2 * time.Hour)
	}
}

// TestAFaultAtEveryRequest disturbs each request of a visit that appends, merges, expires and collects.
func TestAFaultAtEveryRequest(t *testing.T) {
	for name, disturb := range map[string]func(*fixture) objstoretest.Fault{
		"failure":       func(*fixture) objstoretest.Fault { return objstoretest.Fault{Err: objstoretest.ErrInjected} },
		"lost response": func(*fixture) objstoretest.Fault { return objstoretest.Fault{LoseResponse: true} },
		"late effect":   func(*fixture) objstoretest.Fault { return objstoretest.Fault{Late: true} },
		"short pause": func(f *fixture) objstoretest.Fault {
			f.produce(1)
			f.expectExact(f.writer(nil))
			return objstoretest.Fault{}
		},
		"long pause": func(f *fixture) objstoretest.Fault {
			f.overtake()
			return objstoretest.Fault{}
		},
		"table created again": func(f *fixture) objstoretest.Fault {
			f.check(f.warehouse.Delete(f.Context(), orders))
			f.expectExact(f.writer(nil))
			return objstoretest.Fault{}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			reached := true
			for target := 1; reached && !t.Failed(); target++ {
				synctest.Test(t, func(t *testing.T) { reached = disturbRequest(t, target, disturb) })
			}
		})
	}
}

// disturbRequest reports whether the visit had as many requests. The sample has only the requests that commit.
func disturbRequest(t *testing.T, target int, disturb func(*fixture) objstoretest.Fault) bool {
	f := withFakeBroker(t)
	first := f.writer(nil)
	for range mergeCount - 1 {
		f.produce(2)
		visit(first)
	}
	time.Sleep(2 * time.Hour)
	f.produce(2)
	requests := 0
	w := f.writer(func(op objstoretest.Op, name string) objstoretest.Fault {
		if os.Getenv("BROLGA_TEST_FULL") != "" || (op == objstoretest.Put && strings.HasSuffix(name, ".metadata.json")) {
			if requests++; requests == target {
				return disturb(f)
			}
		}
		return objstoretest.Fault{}
	})
	status := visit(w)
	if requests < target {
		if status.Files != 1 || status.Snapshots != 4 {
			t.Errorf("the undisturbed visit has not merged and expired: %+v", status)
		}
		return false
	}
	f.expectExact(w)
	f.overtake()
	f.store.ApplyLate()
	f.produce(1)
	f.expectExact(w)
	time.Sleep(2 * time.Hour)
	status = f.expectExact(w)
	if files := f.store.Names("kafka/orders/data/"); int64(len(files)) != status.Files {
		t.Errorf("request %d: %d of %d data files are live", target, status.Files, len(files))
	}
	hint := string(f.store.Object("kafka/orders/metadata/version-hint.text"))
	if !strings.HasSuffix(f.table().MetadataLocation, "/v"+hint+".metadata.json") {
		t.Errorf("request %d: the hint is %s", target, hint)
	}
	return true
}

// A collector with an outdated base lists live files that its snapshots do not have. The number of its version is free again.
func TestAPausedCollectorDeletesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		w := f.writer(nil)
		f.expectExact(w)
		outdated := f.table()
		f.overtake()
		if f.store.Object("kafka/orders/metadata/v2.metadata.json") != nil {
			t.Fatal("version 2 still exists")
		}
		if _, err := outdated.Collect(t.Context()); !errors.Is(err, iceberg.ErrConflict) {
			t.Errorf("got %v", err)
		}
		f.expectExact(w)
	})
}

func TestDeletionDuringARoundLeavesNoRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		f.produce(2)
		visit(f.writer(func(_ objstoretest.Op, name string) objstoretest.Fault {
			if strings.HasSuffix(name, ".parquet") && f.store.Object(name) == nil {
				f.check(f.warehouse.Delete(t.Context(), orders))
			}
			return objstoretest.Fault{}
		}))
		if files := f.store.Names("kafka/"); len(files) != 1 || !errors.Is(f.warehouse.Delete(t.Context(), orders), iceberg.ErrNoTable) {
			t.Errorf("the store has %v", files)
		}
	})
}

func TestDamageIsReportedAndDeletesNoData(t *testing.T) {
	for _, suffix := range []string{".parquet", "manifest.avro", "snapshot.avro"} {
		synctest.Test(t, func(t *testing.T) {
			f := withFakeBroker(t)
			w := f.writer(nil)
			f.produce(2)
			visit(w)
			files := f.store.Names("kafka/")
			content := f.store.Object(files[slices.IndexFunc(files, func(name string) bool { return strings.HasSuffix(name, suffix) })])
			content[len(content)/2] ^= 1
			for range mergeCount + 1 {
				time.Sleep(time.Hour)
				f.produce(2)
				visit(w)
			}
			if status := visit(w); !strings.Contains(status.Problem+status.MaintenanceProblem, suffix+" is damaged") {
				t.Errorf("got %+v", status)
			}
			content[len(content)/2] ^= 1
			time.Sleep(cleanupInterval)
			if status := f.expectExact(w); status.MaintenanceProblem != "" {
				t.Errorf("after the repair: %+v", status)
			}
		})
	}
}

func TestAHungStoreMakesTheTableFallBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		resume := make(chan struct{})
		w := f.writer(func(objstoretest.Op, string) objstoretest.Fault {
			<-resume
			return objstoretest.Fault{}
		})
		f.start(w)
		f.produce(2)
		time.Sleep(6 * time.Minute)
		if status := w.Status()[0]; !status.Behind {
			t.Errorf("got %+v", status)
		}
		close(resume)
		time.Sleep(time.Second)
		status := w.Status()[0]
		if status.Behind {
			t.Error("the table is still behind after it resumed")
		}
		if status.State != adminapi.TableCurrent {
			t.Errorf("state is %v, want %v", status.State, adminapi.TableCurrent)
		}
		if status.Rows != 2 {
			t.Errorf("got %d rows, want 2", status.Rows)
		}
	})
}

func TestRetentionDropsOnlyOldRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		const step, kept = cleanupInterval, 60
		f.retention = kept * step
		w := f.writer(nil)
		f.send(&kgo.Record{Partition: 1, Timestamp: time.Now().AddDate(50, 0, 0)})
		for range 100 {
			f.produce(1)
			visit(w)
			time.Sleep(step)
		}
		rows := f.rows(f.table())
		if n := len(rows); n < kept || n > kept*5/4+1 {
			t.Errorf("%d rows remain, want %d to %d", n, kept, kept*5/4+1)
		} else if rows[0].Offset != int64(100-n) {
			t.Errorf("the first of %d rows has offset %d, want %d", n, rows[0].Offset, 100-n)
		} else if rows[n-1].Partition != 0 {
			t.Errorf("the last row's partition is %v, want 0", rows[n-1].Partition)
		}
		if !must(f.warehouse.Describe(t.Context(), orders)).Retention {
			t.Error("the table does not remember that it has dropped rows")
		}
	})
}

func TestWithoutMaintenanceNothingIsMergedOrExpired(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		w := f.writer(nil)
		w.o.Maintenance = false
		for range 12 {
			f.produce(1)
			visit(w)
			time.Sleep(time.Hour)
		}
		if status := f.expectExact(w); status.Files != 12 || status.Snapshots != 12 {
			t.Errorf("got %+v", status)
		}
	})
}

// TestAWeekOfCommits commits every 30 seconds. The sample lasts two hours.
func TestAWeekOfCommits(t *testing.T) {
	t.Parallel()
	hours := 2
	if os.Getenv("BROLGA_TEST_FULL") != "" {
		hours = 7 * 24
	}
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		w := f.writer(nil)
		f.start(w)
		time.Sleep(time.Second)
		var files, snapshots, objects int
		for range hours {
			queried, rows := f.table(), len(f.want)
			for range time.Hour / w.o.Interval {
				f.produce(2)
				time.Sleep(w.o.Interval)
				status := w.Status()[0]
				files, snapshots = max(files, int(status.Files)), max(snapshots, status.Snapshots)
				objects = max(objects, len(f.store.Names("")))
			}
			must(queried.ReadFile(t.Context(), queried.MetadataLocation, iceberg.MaxMetadataBytes))
			if got := len(f.rows(queried)); got != rows {
				t.Fatalf("a query that took an hour has read %d of %d rows", got, rows)
			}
		}
		t.Logf("at most %d live files, %d snapshots and %d objects", files, snapshots, objects)
		if files > 45 {
			t.Errorf("got up to %d live files, want at most 45", files)
		}
		if snapshots > 190 {
			t.Errorf("got up to %d snapshots, want at most 190", snapshots)
		}
		if objects > 800 {
			t.Errorf("got up to %d objects, want at most 800", objects)
		}

		time.Sleep(8 * time.Hour)
		writes := f.store.Stats(objstoretest.Put)
		time.Sleep(3 * time.Hour)
		idle := f.store.Stats(objstoretest.Put) == writes
		status := f.expectExact(f.writer(nil))
		if !idle {
			t.Error("the idle table is still written to")
		}
		if status.Snapshots > 2 {
			t.Errorf("the idle table has %d snapshots, want at most 2", status.Snapshots)
		}
		if got := len(f.store.Names("kafka/orders/data/")); got != int(status.Files) {
			t.Errorf("the store has %d data files, want only the %d live ones", got, status.Files)
		}
	})
}

func TestSlowLookupsEndTheRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		f.onLookup = func() { time.Sleep(time.Second) }
		for id := range byte(20) {
			f.want = append(f.want, string([]byte{0, 0, 0, 1, id}))
			f.send(kgo.StringRecord(f.want[id]))
		}
		w := f.writer(nil)
		status := visit(w)
		if status.Rows == 0 {
			t.Error("the visit wrote no rows")
		}
		if status.Lag == 0 {
			t.Error("the visit left no lag, want it to end early")
		}
		if wait := time.Until(w.jobs[orders].due); wait > 0 {
			t.Errorf("the next visit is due in %v, want at once", wait)
		}
		f.expectExact(w)
	})
}

func TestAPanicOnlyFailsTheRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := withFakeBroker(t)
		f.reach(f.writer(func(objstoretest.Op, string) objstoretest.Fault { panic("in a library") }), adminapi.TableFailing)
	})
}

func TestDeletedFilesAreReported(t *testing.T) {
	for prefix, want := range map[string]string{"data/": "is missing", "metadata/": "no table's metadata"} {
		synctest.Test(t, func(t *testing.T) {
			f := withFakeBroker(t)
			w := f.writer(nil)
			f.produce(2)
			visit(w)
			for _, name := range f.store.Names("kafka/orders/" + prefix) {
				f.check(f.store.Delete(t.Context(), name))
			}
			time.Sleep(cleanupInterval)
			visit(w)
			if status := visit(w); !strings.Contains(status.Problem+status.MaintenanceProblem, want) {
				t.Errorf("got %+v", status)
			}
		})
	}
}
