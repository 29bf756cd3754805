//go:build integration

package tables

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sr"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// heavyLoad is a topic whose records are expensive to copy.
type heavyLoad struct {
	name    string
	schema  sr.Schema // empty for plain bytes
	payload []byte
	count   int // records in each commit
}

func heavyLoads() []heavyLoad {
	record := func(name string, fields int, typ string) string {
		var all []string
		for i := range fields {
			all = append(all, fmt.Sprintf(`{"name":"f%d","type":%s}`, i, typ))
		}
		return fmt.Sprintf(`{"type":"record","name":%q,"fields":[%s]}`, name, strings.Join(all, ","))
	}
	deep := record("Leaf", 200, `"long"`)
	for depth := range 6 {
		deep = record(fmt.Sprint("Level", depth), 1, `{"type":"array","items":`+deep+`}`)
	}
	const items = 400_000
	defaults := `syntax = "proto2"; message M { repeated Icon icons = 1; } message Icon { optional string image = 1 [default = "` +
		strings.Repeat("pixel", 20_000) + `"]; }`
	return []heavyLoad{
		{"documents", sr.Schema{}, bytes.Repeat([]byte("compressible text "), 50_000), 70},
		{"large", sr.Schema{}, bytes.Repeat([]byte("x"), 15<<20), 2},
		{"wide", sr.Schema{Schema: record("Wide", 600, `["null","long"]`)}, make([]byte, 600), 3000},
		{"deep", sr.Schema{Schema: deep}, append(bytes.Repeat([]byte{2}, 6), make([]byte, 206)...), 1000},
		{"array", sr.Schema{Schema: `{"type":"array","items":"long"}`}, append(zigzag(items), make([]byte, items+1)...), 2},
		{"json", sr.Schema{Type: sr.TypeJSON, Schema: `{"type":"array","items":{"type":"integer"}}`},
			[]byte("[" + strings.Repeat("1,", items) + "1]"), 1},
		{"defaults", sr.Schema{Type: sr.TypeProtobuf, Schema: defaults}, append([]byte{0}, bytes.Repeat([]byte{10, 0}, 10)...), 100},
	}
}

// value registers the load's schema, and returns a value for its records.
func (l heavyLoad) value(c *cluster) []byte {
	if l.schema.Schema == "" {
		return l.payload
	}
	client, err := sr.NewClient(sr.URLs(c.registry))
	check(c.t, err)
	var registered sr.SubjectSchema
	waittest.Until(c.t, "the schema is registered", func() bool {
		registered, err = client.CreateSchema(c.t.Context(), l.name+"-value", l.schema)
		return err == nil
	})
	return slices.Concat(binary.BigEndian.AppendUint32([]byte{0}, uint32(registered.ID)), l.payload)
}

// peakMiB returns the peak of a process's resident memory, without the mapped files, which the kernel can reclaim.
func peakMiB(t testing.TB, pid int) int {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	check(t, err)
	kib := func(name string) (n int) {
		_, rest, _ := strings.Cut(string(status), name)
		_, err := fmt.Sscan(rest, &n)
		check(t, err)
		return n
	}
	return (kib("VmHWM:") - kib("RssFile:")) >> 10
}

// TestHeavyTablesFitASmallBroker copies and merges all heavy loads side by side, and logs how long a small table waits for them.
func TestHeavyTablesFitASmallBroker(t *testing.T) {
	harness.FullOnly(t)
	const limitMiB = 256
	t.Setenv("GOMEMLIMIT", fmt.Sprint(limitMiB*2/3, "MiB")) // as in a container with that limit
	c := newCluster(t)
	b := harness.Start(t, append(c.tableSettings(), "schema.registry.listener="+c.registry)...)
	c.Fleet = fleet.External(b.Address)
	producer := c.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1), kgo.ProducerBatchMaxBytes(16<<20),
		kgo.ProducerBatchCompression(kgo.ZstdCompression()))
	send := func(p *topic, value []byte, count int) {
		records := make([]*kgo.Record, count)
		for i := range records {
			records[i] = &kgo.Record{Topic: p.name, Value: value}
		}
		check(t, producer.ProduceSync(t.Context(), records...).FirstErr())
		p.ends[0] += int64(count)
	}
	loads, small := heavyLoads(), c.createTopic("small", enable)
	var topics []*topic
	for _, l := range loads {
		topics = append(topics, c.createTopic(l.name, enable))
	}
	var longest time.Duration
	for round, merged := 0, false; !merged; round++ {
		if round == 50 {
			t.Fatal("some files were not merged")
		}
		for i, l := range loads {
			send(topics[i], l.value(c), l.count)
		}
		merged = true
		for _, p := range topics {
			began := time.Now()
			send(small, nil, 1)
			small.await()
			longest = max(longest, time.Since(began))
			p.await()
			merged = merged && p.merges() > 0
		}
	}
	peak := peakMiB(t, b.Pid())
	t.Logf("the peak was %d MiB, and the small table was up to %v behind", peak, longest)
	if peak > limitMiB {
		t.Errorf("the broker has used more than %d MiB", limitMiB)
	}
	_, direct := c.startPython()
	for _, p := range topics {
		var want []row
		for offset := range p.ends[0] {
			want = append(want, row{"kafka_partition": integer(0), "kafka_offset": integer(offset)})
		}
		p.expect(direct, "kafka_partition,kafka_offset", "kafka_error IS NULL", want)
	}
}

// TestCraftedEnvelopesFitASmallBroker copies oversized schemas beside a record whose tree is far larger than its text.
func TestCraftedEnvelopesFitASmallBroker(t *testing.T) {
	harness.FullOnly(t)
	const limitMiB = 256
	t.Setenv("GOMEMLIMIT", fmt.Sprint(limitMiB*2/3, "MiB"))
	c := newCluster(t)
	b := harness.Start(t, c.tableSettings()...)
	c.Fleet = fleet.External(b.Address)
	p := c.createTopic("crafted")

	list := func(format string, n int) string {
		items := make([]string, n)
		for i := range items {
			items[i] = strings.ReplaceAll(format, "#", fmt.Sprint(i))
		}
		return strings.Join(items, ",")
	}
	deep := strings.Repeat(`"type":"struct","fields":[{"field":"n",`, 11) + `"type":"string"` + strings.Repeat("}]", 11)
	start := `{"schema":{"type":"struct","fields":[{"field":"l","type":"array","items":{"type":"struct","fields":[` +
		list(`{"field":"c#",`+deep+"}", 900) + `]}}]},`
	undeclared := list("{"+list(`"\n#":1000000000000000000000e999`, 17)+"}", 27_700)
	records := []*kgo.Record{
		kgo.StringRecord(start + `"payload":{}}`),
		kgo.StringRecord(start + `"payload":{"l":[` + list("{}", 380) + `],"z":[` + undeclared + `]}}`),
	}
	oversized := func(size int) []byte {
		return []byte(`{"schema":{"doc":"` + strings.Repeat("x", size) + `"},"payload":1}`)
	}
	key, value := oversized(8<<20), oversized(16<<20-100)
	for range 12 {
		records = append(records, &kgo.Record{Partition: 1, Key: key}, &kgo.Record{Partition: 2, Value: value})
	}

	producer := c.Client(t, kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.UnknownTopicRetries(-1), kgo.ProducerBatchMaxBytes(17<<20),
		kgo.ProducerBatchCompression(kgo.ZstdCompression()), kgo.DefaultProduceTopic(p.name))
	for _, record := range records {
		check(t, producer.ProduceSync(t.Context(), record).FirstErr())
	}
	(&student{cluster: c}).run("sh", "brolga topic alter crafted --yes --set "+enable)
	p.ends = [partitions]int64{1, 12, 12} // the large tree pauses its partition
	p.await()

	peak := peakMiB(t, b.Pid())
	t.Logf("the peak was %d MiB", peak)
	if peak > limitMiB {
		t.Errorf("the broker has used more than %d MiB", limitMiB)
	}
}
