package tables

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/internal/client/schema/schemaclient"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/tables/iceberg"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

const orders = "orders"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// fixture has a topic with two partitions, a store, and a registry of Avro schemas.
type fixture struct {
	*testing.T
	options   []kgo.Opt
	client    *kgo.Client
	admin     *kadm.Client
	store     *objstoretest.Client
	warehouse *Warehouse
	retention time.Duration
	rawJSON   bool
	schemas   map[string]string // by path
	statuses  map[string]int    // the registry's errors, by a prefix of the path
	onLookup  func()            // if set, runs during each request to the registry
	want      []string          // the values that the table should have
}

func newFixture(t *testing.T, options ...kgo.Opt) *fixture {
	options = append(options, kgo.DefaultProduceTopic(orders), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
		kgo.DisableClientMetrics(), kgo.MetadataMinAge(10*time.Millisecond))
	f := &fixture{T: t, options: slices.Clip(options), store: objstoretest.New(), schemas: map[string]string{}}
	f.client = f.connect()
	f.admin = kadm.NewClient(f.client)
	f.warehouse = must(Open(f.store, "kafka", iceberg.RESTOptions{}))
	return f
}

func withBroker(t *testing.T) *fixture {
	t.Parallel()
	return newFixture(t, kgo.SeedBrokers(embedded.New(t, embedded.WithTopic(orders, 2)).Addrs()...))
}

// withFakeBroker is for a synctest bubble, and for batches that brolga rejects.
func withFakeBroker(t *testing.T) *fixture {
	f, _ := withFakeCluster(t)
	return f
}

func withFakeCluster(t *testing.T) (*fixture, *kfake.Cluster) {
	var network kfake.VirtualNetwork
	cluster := must(kfake.NewCluster(kfake.NumBrokers(1), kfake.Ports(9092), kfake.SeedTopics(2, orders), kfake.ListenFn(network.Listen)))
	t.Cleanup(cluster.Close)
	return newFixture(t, kgo.SeedBrokers(cluster.ListenAddrs()...), kgo.Dialer(network.DialContext)), cluster
}

func (f *fixture) connect(options ...kgo.Opt) *kgo.Client {
	client := must(kgo.NewClient(append(f.options, options...)...))
	f.Cleanup(client.Close)
	return client
}

func (f *fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// RoundTrip is the registry.
func (f *fixture) RoundTrip(r *http.Request) (*http.Response, error) {
	if f.onLookup != nil {
		f.onLookup()
	}
	w := httptest.NewRecorder()
	status := http.StatusOK
	if f.schemas[r.URL.Path] == "" {
		status = http.StatusNotFound
	}
	for prefix, failure := range f.statuses {
		if strings.HasPrefix(r.URL.Path, prefix) {
			status = failure
		}
	}
	w.WriteHeader(status)
	json.NewEncoder(w).Encode(map[string]any{"schema": f.schemas[r.URL.Path], "error_code": status*100 + 3, "message": "rejected"})
	return w.Result(), nil
}

// avro registers a record schema, and returns a value in it.
func (f *fixture) avro(fields, value string) []byte {
	id := schema.ID{Number: int32(len(f.schemas) + 1)}
	text := `{"type":"record","name":"Order","fields":[` + fields + `]}`
	f.schemas["/schemas/ids/"+id.String()] = text
	return append(schema.Avro.AppendID(nil, id, nil), must(must(schema.Parse(schema.Source{Text: text})).Encode([]byte(value), nil))...)
}

// writer returns a writer with its own connection to the store. inject may be nil.
func (f *fixture) writer(inject func(objstoretest.Op, string) objstoretest.Fault) *Writer {
	w := NewWriter(WriterOptions{
		Warehouse: must(Open(&objstoretest.Client{Bucket: f.store.Bucket, Inject: inject}, "kafka", iceberg.RESTOptions{})),
		Registry: func() (*schemaclient.Client, error) {
			return schemaclient.New(schemaclient.Options{URLs: []string{"http://registry"}, Transport: f, Now: time.Now})
		},
		Secured: func(context.Context, *kgo.Client) (bool, error) { return false, nil },
		Topics:  func() []Topic { return []Topic{{Name: orders, Retention: f.retention, RawJSON: f.rawJSON}} },
		Client:  f.options, Interval: 30 * time.Second, Maintenance: true, Log: slog.New(slog.DiscardHandler),
	})
	f.Cleanup(w.disconnect)
	return w
}

// start runs a writer until the test ends.
func (f *fixture) start(w *Writer) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		w.Run(f.Context())
	}()
	f.Cleanup(func() { <-done })
}

func visit(w *Writer) adminapi.Table {
	j, topic := w.next()
	w.visit(context.Background(), j, topic)
	return w.Status()[0]
}

// reach visits the table until it is no longer being copied, and expects a state.
func (f *fixture) reach(w *Writer, want adminapi.TableState) adminapi.Table {
	f.Helper()
	status := visit(w)
	for i := 0; i < 100 && status.State == adminapi.TableCopying; i++ {
		status = visit(w)
	}
	if status.State != want {
		f.Fatalf("got %+v, want the state %s", status, want)
	}
	return status
}

func (f *fixture) send(records ...*kgo.Record) {
	f.Helper()
	f.check(f.client.ProduceSync(f.Context(), records...).FirstErr())
}

// produce writes n distinct values to the partitions in turn.
func (f *fixture) produce(n int) {
	f.Helper()
	var records []*kgo.Record
	for i := range n {
		value := fmt.Sprint("value ", len(f.want))
		records = append(records, &kgo.Record{Partition: int32(i % 2), Value: []byte(value)})
		f.want = append(f.want, value)
	}
	f.send(records...)
}

func (f *fixture) table() *iceberg.Table { return must(f.warehouse.Load(f.Context(), orders)) }

type row struct {
	Partition int32   `parquet:"kafka_partition,optional"`
	Offset    int64   `parquet:"kafka_offset,optional"`
	Value     *string `parquet:"kafka_value,optional"`
	Error     string  `parquet:"kafka_error,optional"`
	Code      int64   `parquet:"code,optional"`
	Sibling   string  `parquet:"code_string,optional"`
}

// rows reads a version of the table, in the order of the log.
func (f *fixture) rows(t *iceberg.Table) []row {
	return slices.SortedFunc(slices.Values(readRows[row](f, t)), func(a, b row) int {
		return cmp.Or(cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
	})
}

func readRows[T any](f *fixture, t *iceberg.Table) (all []T) {
	snapshot, ok := t.Current()
	if !ok {
		return nil
	}
	for _, m := range must(t.Manifests(f.Context(), snapshot)) {
		for _, e := range must(t.Entries(f.Context(), m)) {
			data := must(t.ReadFile(f.Context(), e.File.Path, e.File.Bytes))
			all = append(all, must(parquet.Read[T](bytes.NewReader(data), e.File.Bytes))...)
		}
	}
	return all
}

// expectExact lets a writer catch up, and compares the table with f.want.
func (f *fixture) expectExact(w *Writer) adminapi.Table {
	f.Helper()
	status := f.reach(w, adminapi.TableCurrent)
	var got []string
	for _, r := range f.rows(f.table()) {
		got = append(got, *r.Value)
	}
	slices.Sort(got)
	if want := slices.Sorted(slices.Values(f.want)); !slices.Equal(got, want) || status.Rows != int64(len(want)) {
		f.Fatalf("the table has %d rows and reports %d, want %d: %q", len(got), status.Rows, len(want), got[:min(len(got), 30)])
	}
	return status
}

func (f *fixture) reset(to ResetTarget) *Reset {
	f.Helper()
	plan := must(f.warehouse.PlanReset(f.Context(), f.client, orders, to, nil))
	f.check(plan.Apply(f.Context()))
	return plan
}
