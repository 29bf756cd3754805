package workload

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// RecordBytes is the size of each record's value.
const RecordBytes = 1024

// Each value starts with a fixed-width decimal ID, so that a consumer can identify it without parsing the JSON.
const (
	idPrefix = `{"id":"`
	idDigits = 19
)

const (
	templateCount = 4096      // distinct documents; more than fit in a compression window
	keyCount      = 1_000_000 // distinct keys
)

// payloads generates records. It is not safe for concurrent use.
type payloads struct {
	random    *rand.Rand
	templates [][]byte
}

func newPayloads() *payloads {
	p := &payloads{random: rand.New(rand.NewPCG(1, 2))}
	for range templateCount {
		p.templates = append(p.templates, p.order())
	}
	return p
}

// Documents returns the distinct JSON documents from which the workload draws its values. Each is a single line of RecordBytes.
func Documents() [][]byte { return newPayloads().templates }

// order returns a JSON document of RecordBytes with a zero ID. Like real events, it mixes repeated field names with
// random values.
func (p *payloads) order() []byte {
	r := p.random
	pick := func(words ...string) string { return words[r.IntN(len(words))] }
	b := fmt.Appendf(nil, `%s%0*d","type":"order.%s","session":"%016x%016x","country":"%s","items":[`, idPrefix, idDigits, 0,
		pick("created", "paid", "shipped", "cancelled"), r.Uint64(), r.Uint64(), pick("AU", "BR", "DE", "IN", "JP", "US"))
	for len(b) < RecordBytes-200 {
		b = fmt.Appendf(b, `{"sku":"%010x","category":"%s","quantity":%d,"price":%d.%02d,"warehouse":"%s-%d"},`, r.Uint64()>>24,
			pick("books", "clothing", "electronics", "garden", "groceries", "toys"), 1+r.IntN(9), r.IntN(500), r.IntN(100),
			pick("north", "south", "east", "west"), r.IntN(40))
	}
	b = append(b[:len(b)-1], `],"signature":"`...)
	for len(b) < RecordBytes-len(`"}`) {
		b = append(b, "0123456789abcdef"[r.IntN(16)])
	}
	return append(b, `"}`...)
}

// value returns a new document with the given non-negative ID.
func (p *payloads) value(id int64) []byte {
	v := slices.Clone(p.templates[p.random.IntN(templateCount)])
	for i := len(idPrefix) + idDigits - 1; id > 0; i, id = i-1, id/10 {
		v[i] = byte('0' + id%10)
	}
	return v
}

// idOf returns the ID of a value, or -1 if it has none.
func idOf(value []byte) int64 {
	digits, ok := strings.CutPrefix(string(value[:min(len(value), len(idPrefix)+idDigits)]), idPrefix)
	id, err := strconv.ParseInt(digits, 10, 64)
	if !ok || err != nil {
		return -1
	}
	return id
}

func key(n int) []byte { return strconv.AppendInt([]byte("customer-"), int64(n), 10) }

func (p *payloads) randomKey() []byte { return key(p.random.IntN(keyCount)) }

// keyPerPartition returns, for each partition, a key that Kafka's default partitioner maps to it.
func keyPerPartition(partitions int) [][]byte {
	partitioner := kgo.StickyKeyPartitioner(nil).ForTopic("")
	keys := make([][]byte, partitions)
	for n, found := 0, 0; found < partitions; n++ {
		k := key(n)
		if p := partitioner.Partition(&kgo.Record{Key: k}, partitions); keys[p] == nil {
			keys[p] = k
			found++
		}
	}
	return keys
}
