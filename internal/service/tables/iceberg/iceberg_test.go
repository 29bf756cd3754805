package iceberg

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/avro"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func field(name string, kind column.Kind, parts ...column.Field) column.Field {
	return column.Field{Name: name, Type: column.Type{Kind: kind, Fields: parts}}
}

func decimal(precision, scale int) column.Field {
	return column.Field{Name: "a", Type: column.Type{Kind: column.Decimal, Precision: precision, Scale: scale}}
}

func TestUnion(t *testing.T) {
	list := func(parts ...column.Field) column.Field {
		return field("a", column.List, field("element", column.Struct, parts...))
	}
	mapOf := func(key, value column.Kind) column.Field {
		return field("a", column.Map, field("key", key), field("value", value))
	}
	for want, versions := range map[string][]column.Field{
		"a: long":                     {field("a", column.Int), field("a", column.Long), field("a", column.Int)},
		"a: double":                   {field("a", column.Float), field("a", column.Double)},
		"a: int, A_int: int":          {field("a", column.Int), field("A", column.Int)},
		"a_b: int, a_b_int: int":      {field("a.b", column.Int), field("a_b", column.Int)},
		"a: string, a_json: string":   {field("a", column.String), field("a", column.JSON)},
		"_: int, _deleted_long: long": {field("", column.Int), field("_deleted", column.Long)},

		"a: decimal(20, 2), a_decimal: decimal(9, 3)": {decimal(9, 2), decimal(20, 2), decimal(5, 2), decimal(9, 3)},
		"a: int, a_date: date, a_date_date: date":     {field("a", column.Int), field("a", column.Date), field("a_date", column.Date)},
		"a: list<struct<x: long, y: int>>":            {list(field("x", column.Int)), list(field("y", column.Int), field("x", column.Long))},
		"a: map<int, long>, a_map: map<long, int>": {
			mapOf(column.Int, column.Int), mapOf(column.Int, column.Long), mapOf(column.Long, column.Int),
		},
	} {
		var s Schema
		for pass := range 2 {
			for _, f := range versions {
				before := must(json.Marshal(s))
				next, _, err := s.Union([]column.Field{f}, s.ID+1)
				if err != nil {
					t.Errorf("%s: union: %v", want, err)
				} else if pass == 1 && next.ID != s.ID {
					t.Errorf("%s: a known field has changed the schema ID from %d to %d", want, s.ID, next.ID)
				}
				if after := must(json.Marshal(s)); !slices.Equal(before, after) {
					t.Errorf("%s: the union has changed its receiver from %s to %s", want, before, after)
				}
				s = Schema{Split: next.Split, Suffixed: next.Suffixed, lastColumnID: next.lastColumnID}
				if err := json.Unmarshal(must(json.Marshal(next)), &s); err != nil || !reflect.DeepEqual(s, next) {
					t.Errorf("%s: the schema does not survive JSON: %v", want, err)
				}
			}
		}
		if got := (Type{Kind: column.Struct, Fields: s.Fields}).String(); got != "struct<"+want+">" {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestUnionLimitsTheColumns(t *testing.T) {
	var fields []column.Field
	for i := range column.MaxColumns {
		fields = append(fields, field(fmt.Sprint("f", i), column.Int))
	}
	s, _, err := Schema{}.Union([]column.Field{field("wide", column.Struct, fields...)}, 0)
	if _, _, tooMany := s.Union(fields[:1], 1); err != nil || tooMany == nil {
		t.Errorf("got %v and %v", err, tooMany)
	}
}

func TestExpiryKeepsTagsBranchesAndStagedSnapshots(t *testing.T) {
	table := Table{Metadata: Metadata{CurrentSnapshotID: 7, Refs: map[string]ref{"audit": {2, "branch"}, "v1": {4, "tag"}}}}
	for id := int64(1); id <= 7; id++ {
		table.Snapshots = append(table.Snapshots, Snapshot{ID: id, ParentID: id - 1})
		table.SnapshotLog = append(table.SnapshotLog, logEntry{SnapshotID: id, TimestampMs: id * time.Hour.Milliseconds()})
	}
	table.Snapshots = append(table.Snapshots, Snapshot{ID: 8})
	if got := table.expired(time.UnixMilli(0).Add(8 * time.Hour)); !slices.Equal(got, []int64{3, 5}) {
		t.Errorf("got %v", got)
	}
}

func newTable(t testing.TB) (*Table, *objstoretest.Client) {
	store := objstoretest.New()
	schema, _, _ := Schema{}.Union([]column.Field{decimal(9, 2), field("b", column.List, field("element", column.Int))}, 0)
	change := must(must(NewBuiltIn(store, "kafka").Create(t.Context(), "orders", schema, nil)).Begin(t.Context()))
	if err := change.Rewrite(t.Context(), nil, []Entry{must(change.WriteData(t.Context(), "live", DataFile{Rows: 1}, nil))}, nil); err != nil {
		t.Fatal(err)
	}
	return must(change.Commit(t.Context(), Append)), store
}

func TestCollectionFencesARivalAndSparesForeignFiles(t *testing.T) {
	table, store := newTable(t)
	store.Put(t.Context(), "kafka/orders/data/00000-0-spark.parquet", nil)
	store.Put(t.Context(), "kafka/orders/data/brolga-another-table-a-b-c.parquet", nil)
	want := store.Names("kafka/orders/data/")
	rival := must(table.Begin(t.Context()))
	must(rival.WriteData(t.Context(), "pending", DataFile{}, nil))
	must(table.Collect(t.Context()))
	if _, err := rival.Commit(t.Context(), Append); !errors.Is(err, ErrConflict) || !slices.Equal(store.Names("kafka/orders/data/"), want) {
		t.Errorf("got %v and the files %v", err, store.Names(""))
	}
	if err := table.catalog.Drop(t.Context(), "orders", "owner"); !errors.Is(err, ErrForeign) {
		t.Errorf("dropping a foreign table: %v", err)
	}
}

func TestLocationsStayInTheStore(t *testing.T) {
	table, store := newTable(t)
	for _, location := range []string{"/etc/passwd", "mem://bucket2/a", "mem://bucket/../a", "mem://bucket/", "mem://bucket//a"} {
		if name, err := table.objectName(location); err == nil {
			t.Errorf("%s is the object %q", location, name)
		}
	}
	store.Put(t.Context(), "kafka/copy/metadata/v2.metadata.json", table.JSON)
	if _, err := table.catalog.Load(t.Context(), "copy"); err == nil || !strings.Contains(err.Error(), "moved or copied") {
		t.Errorf("loading a copy: %v", err)
	}
}

func TestRESTCatalog(t *testing.T) {
	table, store := newTable(t)
	var tokens, commits, status atomic.Int32
	mux := http.NewServeMux()
	mux.HandleFunc("POST /v1/oauth/tokens", func(w http.ResponseWriter, r *http.Request) {
		if secret := r.FormValue("client_secret"); secret != "right" {
			http.Error(w, "wrong secret "+secret, http.StatusUnauthorized)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token":"%d"}`, tokens.Add(1))
	})
	mux.HandleFunc("/v1/config", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"overrides":{"prefix":%q}}`, r.FormValue("warehouse"))
	})
	mux.HandleFunc("/v1/lake/namespaces/kafka/tables/orders", func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Header.Get("Authorization") != fmt.Sprint("Bearer ", tokens.Load()):
			w.WriteHeader(int(status.Load()))
		case r.Method == http.MethodPost:
			commits.Add(1)
			http.Redirect(w, r, r.URL.Path, int(status.Load()))
		default:
			fmt.Fprintf(w, `{"metadata":%s}`, table.JSON)
		}
	})
	server := httptest.NewServer(mux)
	defer server.Close()
	o := RESTOptions{URL: server.URL, Warehouse: "lake", ClientID: "brolga", ClientSecret: "right"}
	catalog := must(NewREST(store, "kafka", o))
	loaded := must(catalog.Load(t.Context(), "orders"))

	for _, code := range []int32{http.StatusUnauthorized, statusTokenExpired} {
		status.Store(code)
		tokens.Add(1)
		if _, err := catalog.Load(t.Context(), "orders"); err != nil {
			t.Errorf("no new login after status %d: %v", code, err)
		}
	}
	for _, code := range []int32{http.StatusFound, http.StatusConflict, http.StatusBadGateway} {
		status.Store(code)
		_, err := must(loaded.Begin(t.Context())).Commit(t.Context(), Append)
		if sent := commits.Swap(0); sent != 1 {
			t.Errorf("status %d: got %d attempts, want 1", code, sent)
		}
		if err == nil {
			t.Errorf("status %d: the commit succeeded", code)
		} else if conflict := code == http.StatusConflict; errors.Is(err, ErrConflict) != conflict {
			t.Errorf("status %d: got %v, want a conflict: %v", code, err, conflict)
		}
	}
	if _, err := catalog.Load(t.Context(), "other"); err == nil || errors.Is(err, ErrNoTable) {
		t.Errorf("a plain 404: got %v", err)
	}
	o.ClientSecret = "hunter2"
	if _, err := must(NewREST(store, "kafka", o)).Load(t.Context(), "orders"); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("a wrong secret: got %v", err)
	}
}

func TestManifestsMayHaveOtherFields(t *testing.T) {
	schema := avro.MustParse(`{"type": "record", "name": "entry", "fields": [{"name": "data_file", "type":
		{"type": "record", "name": "file", "fields": [{"name": "other", "type": "int"}, {"name": "file_path", "type": "string"}]}}]}`)
	entries, err := decodeAvro[Entry](must(encodeAvro(schema, nil, []object{{"data_file": object{"other": 1, "file_path": "a"}}})))
	if err != nil {
		t.Fatal(err)
	}
	if len(entries) != 1 || entries[0].File.Path != "a" {
		t.Errorf("got %+v, want one entry with the path a", entries)
	}
}

func FuzzMetadata(f *testing.F) {
	table, _ := newTable(f)
	f.Add([]byte(table.JSON))
	f.Fuzz(func(_ *testing.T, text []byte) {
		if m, err := parseMetadata(text); err == nil {
			base := &Table{Metadata: m}
			schema, _, _ := m.Schema().Union([]column.Field{field("b", column.List, field("element", column.Long))}, m.NextSchemaID())
			must(json.Marshal((&Change{base: base, Schema: schema, expired: base.expired(time.Now())}).apply()))
		}
	})
}

func FuzzManifests(f *testing.F) {
	_, store := newTable(f)
	for _, name := range store.Names("kafka/orders/metadata/brolga-") {
		f.Add(store.Object(name))
	}
	f.Fuzz(func(_ *testing.T, data []byte) {
		decodeAvro[Manifest](data)
		decodeAvro[Entry](data)
	})
}
