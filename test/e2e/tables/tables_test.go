//go:build integration

package tables

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// startAll starts a broker that writes tables, and the readers. The release check adds Spark.
func startAll(t *testing.T) (c *cluster, catalog, direct []reader) {
	c = newCluster(t)
	c.startBroker(c.tableSettings()...)
	catalog, direct = c.startPython()
	if harness.Full() {
		_, spark := c.startSpark()
		catalog = append(catalog, spark)
	}
	return c, catalog, direct
}

func TestGeneratedSchemas(t *testing.T) {
	t.Parallel()
	c, catalog, direct := startAll(t)
	languages := []language{&avro{}, &protobuf{}, jsonSchema{}}
	count := len(languages)
	if harness.Full() {
		count *= 4
	}
	var topics []*topic
	for i := range count {
		p := c.createTopic(fmt.Sprint("generated", i))
		p.evolve(languages[i%len(languages)])
		p.produceMixed() // these records exist before the table
		p.enableTable()
		topics = append(topics, p)
	}
	for i, p := range topics {
		p.await()
		p.evolve(languages[i%len(languages)])
		p.produceMixed()
	}
	produceUntilMerged(topics...)
	for _, p := range topics {
		p.produceMixed()
	}
	for _, p := range topics {
		p.verify(catalog, direct)
	}
	topics[0].verifyFilters(catalog, "kafka_partition", "kafka_offset", "kafka_timestamp", "kafka_value")
	for i, l := range languages {
		for leaf := range l.leaves() {
			if i == 0 || harness.Full() { // Avro has every type of column
				topics[i].verifyFilters(catalog, fmt.Sprint("p", leaf))
			}
		}
	}
}

func (p *topic) enableTable() {
	change := []kadm.AlterConfig{{Name: "table.enable", Value: new("true")}}
	results, err := kadm.NewClient(p.plain).AlterTopicConfigs(p.t.Context(), change, p.name)
	check(p.t, err)
	check(p.t, results[0].Err)
}

func TestEvolution(t *testing.T) {
	t.Parallel()
	c, catalog, direct := startAll(t)
	p, a := c.createTopic("evolving", enable), &avro{}
	small, large := avroInteger("int", 32), avroInteger("long", 64)
	same := func(name string, s shape) field { return field{name, name, s} }
	for _, fields := range [][]field{
		{
			same("amount", small), same("ratio", shape{`"float"`, nextFloat}), same("price", avroDecimal(9, 2)), same("code", small),
			same("lines", a.list(a.record(same("n", small)))), same("counts", a.mapOf(small)), same("dropped", large),
			same("owner", a.optional(a.record(same("id", small)))),
		},
		{ // wider types and new fields, in another order
			same("added", large), same("price", avroDecimal(18, 2)), same("ratio", shape{`"double"`, nextDouble}), same("amount", large),
			same("lines", a.list(a.record(same("sku", avroString()), same("n", large)))), same("counts", a.mapOf(large)),
			same("owner", a.record(same("tags", a.list(avroString())))),
		},
		{ // siblings
			{"code", "code_string", avroString()}, {"Amount", "Amount_long", large}, {"kafka_offset", "kafka_offset_long", large},
			same("price", avroDecimal(25, 2)), same("owner", a.record(field{"id", "id_string", avroString()})),
		},
		{{"price", "price_decimal", avroDecimal(9, 3)}, {"code_string", "code_string_string", avroString()}, {"lines", "lines_int", small}},
	} {
		p.register(a, a.record(fields...))
		p.produceMixed()
		p.verify(catalog, direct)
	}
	p.verifyFilters(catalog, "amount", "ratio", "added", "dropped", "code_string")
	// pyiceberg converts a literal to the type that each file has, and fails if that has too few digits.
	p.verifyFilters(slices.DeleteFunc(slices.Clone(catalog), isPyiceberg), "price")

	var odd []field
	for _, name := range []string{
		"with space", "1st", "größe😀", "select", "a-b", "a,b", `"quoted"`, "back`tick", "element", "list", "key_value",
	} {
		odd = append(odd, same(name, jsonInteger()))
	}
	odd = append(odd, field{"a.b", "a_b", jsonInteger()}, field{"a\nb", "a_b_long", jsonInteger()}, field{"", "_", jsonInteger()})
	j := jsonSchema{}
	p.register(j, j.record(append([]field{same("nested", j.list(j.record(odd...))), {"_file", "_file_long", jsonInteger()}}, odd...)...))
	p.produceMixed()
	p.verify(catalog, direct)
}

func TestEmptyTableAndOpenTransaction(t *testing.T) {
	t.Parallel()
	c, catalog, direct := startAll(t)
	p, other := c.createTopic("orders", enable), c.createTopic("other", enable)
	p.evolve(&avro{})
	other.evolve(&avro{})
	awaitRounds := func() { // the tables take turns
		for range 3 {
			other.produce(1)
			other.await()
		}
	}
	abort := p.begin(kgo.TryAbort)
	awaitRounds()
	p.expect(slices.Concat(catalog, direct), "*", "true", nil)
	abort()
	p.verify(catalog, direct)
}

func TestLargeFiles(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	c, catalog, _ := startAll(t)
	p, a := c.createTopic("large"), &avro{}
	fields := []field{{"id", "id", avroInteger("long", 64)}, {"tags", "tags", a.list(a.optional(avroString()))}}
	for i := range 200 { // nulls fill several pages and row groups at little cost
		fields = append(fields, field{fmt.Sprint("unused", i), "", shape{`"null"`, func(random) ([]byte, any) { return nil, nil }}})
	}
	p.register(a, a.record(fields...))
	p.produce(30_000)
	p.enableTable()
	p.verify(catalog)
	p.verifyFilters(catalog, "id", "kafka_offset", "kafka_timestamp")
}

func TestApacheKafka(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	c := newCluster(t)
	c.Fleet = fleet.External(harness.StartKafka(t, "transaction.state.log.num.partitions=1").Address)
	awaitListener(t, c.startService("schema-registry", "listeners="+c.registry), c.registry)
	p := c.createTopic("orders")
	for range 3 {
		p.evolve(&protobuf{})
		p.produceMixed()
		writer := c.startWriter(p.name)
		p.await()
		p.produceMixed()
		writer.Kill()
	}
	awaitListener(t, c.startWriter(p.name), c.catalog)
	p.produceMixed()
	p.verify(c.startPython())
}

func TestExternalCatalog(t *testing.T) {
	harness.FullOnly(t)
	t.Parallel()
	c := newCluster(t)
	awaitListener(t, startJava(t, "catalog", "Catalog", strings.TrimPrefix(c.catalog, "http://127.0.0.1:"), c.store), c.catalog)
	c.startBroker("tables.url="+c.store, "tables.catalog.url="+c.catalog, "tables.interval.ms=1000")
	readers, _ := c.startPython()
	spark, sparkReader := c.startSpark()
	readers = append(readers, sparkReader)
	p := c.createTopic("orders", enable)
	p.evolve(&avro{})
	p.produceMixed()
	produceUntilMerged(p)
	p.verify(readers)

	// run executes statements while new records are being copied. Spark's commit may conflict with those.
	run := func(statements ...string) {
		t.Helper()
		for _, statement := range statements {
			p.produceMixed()
			waittest.WithinEvery(t, patience, time.Second, func() error {
				_, err := spark.ask(statement)
				return err
			})
		}
		p.produceMixed()
		p.verify(readers)
	}
	const alter = "ALTER TABLE lake.kafka.orders "
	p.deleted = func(r *kgo.Record) bool { return r.Offset == 0 }
	run("DELETE FROM lake.kafka.orders WHERE kafka_offset = 0")

	// A merge of the file that a delete file refers to would bring its rows back.
	last := p.ends[0] - 1
	p.deleted = func(r *kgo.Record) bool { return r.Offset == 0 || (r.Partition == 0 && r.Offset == last) }
	run(alter+"SET TBLPROPERTIES ('write.delete.mode' = 'merge-on-read')",
		fmt.Sprint("DELETE FROM lake.kafka.orders WHERE kafka_partition = 0 AND kafka_offset = ", last))
	for range 22 {
		p.produceMixed()
		p.await()
	}
	run(alter+"ADD PARTITION FIELD kafka_partition", alter+"ADD COLUMN note string FIRST")
	p.evolve(&avro{})
	run("CALL lake.system.rewrite_data_files(table => 'kafka.orders', options => map('rewrite-all', 'true'))",
		"CALL lake.system.rewrite_position_delete_files(table => 'kafka.orders', options => map('rewrite-all', 'true'))",
		"CALL lake.system.rewrite_manifests('kafka.orders')",
		"CALL lake.system.expire_snapshots(table => 'kafka.orders', older_than => TIMESTAMP '9999-01-01 00:00:00')")

	// A second writer competes with the broker, and starts by collecting garbage.
	second := c.startService("table-writer", "topics=orders", "schema.registry.url="+c.registry,
		"tables.url="+c.store, "tables.catalog.url="+c.catalog, "tables.interval.ms=1000")
	produceUntilMerged(p)
	p.verify(readers)
	p.verifyFilters(readers, "kafka_partition", "kafka_offset")
	if log := second.Stdout.String(); strings.Contains(log, "invalid file") {
		t.Errorf("the writer cannot read Spark's manifests:\n%s", log)
	}
}
