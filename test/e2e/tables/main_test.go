//go:build integration

package tables

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestMain(m *testing.M) { proctest.Main(m) }

const (
	partitions = 3
	enable     = "table.enable=true"
	// patience allows for a JVM that starts on a busy machine.
	patience = 5 * time.Minute
	// anyError stands for any kafka_error that is not empty.
	anyError = "an error"
)

func check(t testing.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func freeURL(t testing.TB) string { return fmt.Sprint("http://127.0.0.1:", harness.FreePort(t)) }

func awaitListener(t testing.TB, p *harness.Process, url string) {
	t.Helper()
	connect := func(context.Context) error { return proctest.Connect(strings.TrimPrefix(url, "http://")) }
	if err := p.AwaitReady(t.Context(), connect); err != nil {
		t.Fatalf("%s: %v\n%s%s", url, err, p.Stdout, p.Stderr)
	}
}

// cluster is a Kafka cluster with the URLs of its schema registry, its catalog and its tables.
type cluster struct {
	*fleet.Fleet
	t                        testing.TB
	registry, catalog, store string
}

func newCluster(t testing.TB) *cluster {
	return &cluster{t: t, registry: freeURL(t), catalog: freeURL(t), store: "file://" + t.TempDir()}
}

func (c *cluster) tableSettings() []string {
	return []string{"tables.url=" + c.store, "tables.listener=" + c.catalog, "tables.interval.ms=1000"}
}

func (c *cluster) startBroker(settings ...string) {
	b := harness.Start(c.t, append(settings, "schema.registry.listener="+c.registry, "transaction.state.log.num.partitions=1")...)
	c.Fleet = fleet.External(b.Address)
}

// startService runs a standalone service for the cluster.
func (c *cluster) startService(command string, settings ...string) *harness.Process {
	args := []string{command, "--bootstrap-server", c.Bootstrap()}
	for _, setting := range settings {
		args = append(args, "--override", setting)
	}
	p := harness.BrolgaTools().Start(c.t, "brolga", args...)
	c.t.Cleanup(func() {
		if c.t.Failed() {
			c.t.Logf("%s:\n%s%s", command, p.Stdout, p.Stderr)
		}
	})
	return p
}

func (c *cluster) startWriter(topic string, settings ...string) *harness.Process {
	own := []string{"topics=" + topic, "schema.registry.url=" + c.registry}
	return c.startService("table-writer", slices.Concat(c.tableSettings(), own, settings)...)
}

type position struct {
	partition int32
	offset    int64
}

// version is a registered schema.
type version struct {
	shape
	typ    sr.SchemaType
	header []byte
	name   string // of the root
}

// topic generates records, and remembers which columns their values must fill.
type topic struct {
	*cluster
	name                 string
	random               random
	plain, transactional *kgo.Client
	versions             []version
	committed            map[position]row
	ends                 [partitions]int64      // after the last committed records
	deleted              func(*kgo.Record) bool // if set, selects the rows that another engine has deleted
}

func (c *cluster) createTopic(name string, configs ...string) *topic {
	settings := map[string]*string{"retention.ms": new("-1")}
	for _, config := range configs {
		key, value, _ := strings.Cut(config, "=")
		settings[key] = &value
	}
	_, err := c.Admin(c.t).CreateTopic(c.t.Context(), partitions, int16(len(c.Nodes)), settings, name)
	check(c.t, err)
	options := []kgo.Opt{kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1), kgo.ProducerLinger(0)}
	return &topic{
		cluster: c, name: name, random: seeded(name), committed: map[position]row{}, plain: c.Client(c.t, options...),
		transactional: c.Client(c.t, append(options, kgo.TransactionalID(name), kgo.TransactionTimeout(10*time.Minute))...),
	}
}

// registerDocument adds a schema under a subject of its own, so that it need not be compatible.
func (p *topic) registerDocument(document sr.Schema) (id int) {
	client, err := sr.NewClient(sr.URLs(p.registry))
	check(p.t, err)
	var registered sr.SubjectSchema
	waittest.Eventually(p.t, func() error {
		registered, err = client.CreateSchema(p.t.Context(), fmt.Sprint(p.name, "-", len(p.versions)), document)
		return err
	})
	return registered.ID
}

func (p *topic) register(l language, root shape) {
	id := p.registerDocument(l.document(root))
	v := version{root, l.document(root).Type, binary.BigEndian.AppendUint32([]byte{0}, uint32(id)), root.schema}
	if v.typ != sr.TypeProtobuf {
		var named struct{ Name string }
		check(p.t, json.Unmarshal([]byte(root.schema), &named))
		v.name = named.Name
	}
	p.versions = append(p.versions, v)
}

// evolve registers the next version of the topic's generated schema.
func (p *topic) evolve(l language) { p.register(l, generate(l, p.name, len(p.versions))) }

func (v version) encode(r random) ([]byte, row) {
	payload, want := v.next(r)
	if v.name != "" {
		want.(row)["kafka_type"] = text(v.name)
	}
	if v.typ == sr.TypeProtobuf {
		message, _ := protowire.ConsumeBytes(payload[1:])
		payload = append([]byte{0}, message...) // the index of the first message
	}
	return slices.Concat(v.header, payload), want.(row)
}

// nextValue returns a value in any of the schemas, or one of those that have no columns.
func (p *topic) nextValue() ([]byte, row) {
	v := pick(p.random, p.versions[len(p.versions)-1], pick(p.random, p.versions...))
	value, want := v.encode(p.random)
	switch choice := p.random.IntN(25); {
	case choice == 0:
		return nil, row{}
	case choice == 1:
		value, want = []byte(pick(p.random, "", `[false]`, `{"schema":null}`)), row{}
	case choice == 2:
		value, want = append(value, 0xff), row{"kafka_error": anyError}
	case choice == 3:
		value, want = []byte("\x00\x00\x10\x00\x00an unknown schema"), row{"kafka_error": anyError}
	case choice == 4 && v.typ == sr.TypeProtobuf:
		value = append(value, renumber(999, varint(1))...)
	case choice == 4 && v.typ == sr.TypeJSON:
		value = append(value[:len(value)-1], `,"undeclared":1}`...)
	default:
		return value, want
	}
	want["kafka_value"] = blob(value)
	return value, want
}

func (p *topic) send(client *kgo.Client, count int, outcome kgo.TransactionEndTry) {
	r := p.random
	records, wants := make([]*kgo.Record, count), make([]row, count)
	for i := range records {
		record := &kgo.Record{Topic: p.name, Partition: int32(i % partitions), Key: pick(r, nil, []byte{}, []byte("é"), append(r.bytes(2), 0xff))}
		record.Timestamp = time.UnixMilli(1_700_000_000_000 + int64(len(p.committed))*1000 + r.Int64N(20_000))
		for range r.IntN(3) {
			record.Headers = append(record.Headers, kgo.RecordHeader{Key: pick(r, "", "trace"), Value: pick(r, nil, r.bytes(r.IntN(3)))})
		}
		record.Value, wants[i] = p.nextValue()
		records[i] = record
	}
	ctx, cancel := context.WithTimeout(p.t.Context(), patience)
	defer cancel()
	check(p.t, client.ProduceSync(ctx, records...).FirstErr())
	if outcome == kgo.TryAbort {
		return
	}
	for i, record := range records {
		p.committed[position{record.Partition, record.Offset}] = wants[i]
		p.ends[record.Partition] = record.Offset + 1
	}
}

func (p *topic) produce(count int) { p.send(p.plain, count, kgo.TryCommit) }

// begin writes a transaction, followed by other records in every partition. The result ends the transaction.
func (p *topic) begin(outcome kgo.TransactionEndTry) (end func()) {
	check(p.t, p.transactional.BeginTransaction())
	p.send(p.transactional, 2*partitions, outcome)
	p.produce(2 * partitions)
	return func() { check(p.t, p.transactional.EndTransaction(p.t.Context(), outcome)) }
}

// produceMixed writes committed, aborted and non-transactional records.
func (p *topic) produceMixed() {
	p.begin(kgo.TryCommit)()
	p.begin(kgo.TryAbort)()
}

// await waits until a writer claims to have copied all committed records.
func (p *topic) await() {
	p.t.Helper()
	waittest.WithinEvery(p.t, patience, 50*time.Millisecond, func() error {
		offsets, err := kadm.NewClient(p.plain).FetchOffsets(p.t.Context(), "brolga-tables")
		for partition, end := range p.ends {
			if at := offsets[p.name][int32(partition)].At; at < end {
				return errors.Join(err, fmt.Errorf("the table has %s-%d up to offset %d, want %d", p.name, partition, at, end))
			}
		}
		return nil
	})
}

// merges returns the number of the table's snapshots that have replaced data files with fewer.
func (p *topic) merges() (count int) {
	response, err := http.Get(p.catalog + "/v1/namespaces/kafka/tables/" + p.name)
	check(p.t, err)
	defer response.Body.Close()
	var table struct {
		Metadata struct {
			Snapshots []struct{ Summary map[string]string }
		}
	}
	check(p.t, json.NewDecoder(response.Body).Decode(&table))
	previous := 0
	for _, s := range table.Metadata.Snapshots {
		files, _ := strconv.Atoi(s.Summary["total-data-files"])
		if s.Summary["operation"] == "replace" && files < previous {
			count++
		}
		previous = files
	}
	return count
}

// produceUntilMerged adds files to the tables until each has had another merge.
func produceUntilMerged(topics ...*topic) {
	pending := map[*topic]int{}
	for _, p := range topics {
		p.await()
		pending[p] = p.merges()
	}
	for round := 0; len(pending) > 0; round++ {
		for p := range pending {
			p.produceMixed()
		}
		for p, before := range pending {
			p.await()
			if p.merges() > before {
				delete(pending, p)
			} else if round == 50 {
				p.t.Fatalf("the files of %s were not merged", p.name)
			}
		}
	}
}

// consume returns the expected row for each record that a read_committed consumer receives.
func (p *topic) consume() (rows []row) {
	consumer := p.Client(p.t, kgo.ConsumeTopics(p.name), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(100*time.Millisecond))
	defer consumer.Close()
	ctx, cancel := context.WithTimeout(p.t.Context(), patience)
	defer cancel()
	for unread := maps.Clone(p.committed); len(unread) > 0; {
		fetches := consumer.PollFetches(ctx)
		check(p.t, fetches.Err())
		for _, record := range fetches.Records() {
			at := position{record.Partition, record.Offset}
			if unread[at] == nil {
				p.t.Fatalf("%s has a record at %+v that was not committed", p.name, at)
			}
			if p.deleted == nil || !p.deleted(record) {
				rows = append(rows, rowOf(record, unread[at]))
			}
			delete(unread, at)
		}
	}
	return rows
}

func rowOf(record *kgo.Record, value row) row {
	headers := []any{}
	for _, h := range record.Headers {
		header := row{"key": text(h.Key)}
		if h.Value != nil {
			header["value"] = blob(h.Value)
		}
		headers = append(headers, header)
	}
	r := row{
		"kafka_partition": integer(int64(record.Partition)), "kafka_offset": integer(record.Offset),
		"kafka_timestamp": instant(record.Timestamp), "kafka_headers": headers, "kafka_tombstone": boolean(record.Value == nil),
	}
	if record.Key != nil {
		r["kafka_key"] = blob(record.Key)
		r["kafka_key_text"] = text(string(record.Key))
	}
	if !utf8.Valid(record.Key) {
		r["kafka_key_text"] = text(fmt.Sprintf("bytes:%x", record.Key))
	}
	maps.Copy(r, value)
	return r
}
