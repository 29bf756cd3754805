//go:build integration

package tables

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/sr"
)

// scalar is a primitive value as the readers report it: a kind, a colon and the value.
type scalar string

// row is a row or a struct without its null fields, or a map. Its values are scalars, rows, slices and nil.
type row = map[string]any

func integer(n int64) scalar  { return scalar(fmt.Sprint("integer:", n)) }
func boolean(b bool) scalar   { return scalar(fmt.Sprint("boolean:", b)) }
func text(s string) scalar    { return scalar("string:" + s) }
func blob(b []byte) scalar    { return scalar(fmt.Sprintf("binary:%x", b)) }
func date(t time.Time) scalar { return scalar("date:" + t.UTC().Format(time.DateOnly)) }
func localTime(t time.Time) scalar {
	return scalar("timestamp:" + t.UTC().Format("2006-01-02T15:04:05.000000"))
}
func instant(t time.Time) scalar { return localTime(t) + "+00:00" }

func float(f float64) scalar {
	if math.IsNaN(f) {
		return "float:NaN"
	}
	return scalar(fmt.Sprintf("float:%016x", math.Float64bits(f)))
}

func (s scalar) split() (kind, value string) {
	kind, value, _ = strings.Cut(string(s), ":")
	return kind, value
}

// literal returns the value in SQL, or "" if the engines have no common notation for it.
func (s scalar) literal() string {
	switch kind, value := s.split(); kind {
	case "integer", "decimal":
		return value
	case "date", "timestamp", "string":
		if !strings.ContainsAny(value, "\x00\t\n\\'") {
			return "'" + value + "'"
		}
	}
	return ""
}

// compare orders two values of a kind that has literals.
func (s scalar) compare(other scalar) int {
	if kind, _ := s.split(); kind != "integer" && kind != "decimal" {
		return cmp.Compare(s, other)
	}
	a, _ := new(big.Rat).SetString(s.literal())
	b, _ := new(big.Rat).SetString(other.literal())
	return a.Cmp(b)
}

// random generates values, of which many are at the edges of their types.
type random struct{ *rand.Rand }

func seeded(seed string) random {
	return random{rand.New(rand.NewChaCha8(sha256.Sum256([]byte(seed))))}
}

func pick[T any](r random, choices ...T) T { return choices[r.IntN(len(choices))] }

func (r random) integer(bits int) int64 {
	if r.IntN(10) == 0 {
		return pick[int64](r, 0, -1, math.MinInt64, math.MaxInt64) >> (64 - bits)
	}
	return int64(r.Uint64()) >> (63 - r.IntN(bits))
}

func (r random) finite() float64 {
	return pick(r, r.NormFloat64(), r.NormFloat64()*1e20, 0, math.Copysign(0, -1), math.SmallestNonzeroFloat64, math.MaxFloat32)
}

func (r random) float() float64 {
	return pick(r, r.finite(), r.finite(), r.finite(), math.NaN(), math.Inf(r.IntN(2)-1))
}

func (r random) text() string {
	return pick(r, "", "null", "a\x00\"\\\n", fmt.Sprint("é😀", r.IntN(100)), fmt.Sprint(strings.Repeat("long", 20), r.IntN(100)))
}

func (r random) bytes(n int) []byte {
	b := make([]byte, n)
	for i := range b {
		b[i] = byte(r.integer(8))
	}
	return b
}

func (r random) time() time.Time {
	return pick(r, time.Unix(0, r.integer(63)), time.Date(2+r.IntN(9997), 1, r.IntN(365), 0, 0, 0, r.IntN(1e9), time.UTC)).UTC()
}

// decimal returns a number as 24 bytes of two's complement or fewer, and as text.
func (r random) decimal(precision, scale int) ([]byte, string) {
	power := func(n int) *big.Int { return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil) }
	n := pick(r, big.NewInt(-1), big.NewInt(r.Int64N(300)), new(big.Int).SetBytes(r.bytes(24)))
	n.Mod(n, power(precision)).Mul(n, big.NewInt(pick[int64](r, 1, -1)))
	size := pick(r, n.BitLen()/8+1, 24)
	complement := new(big.Int).Mod(n, new(big.Int).Lsh(big.NewInt(1), uint(8*size)))
	return complement.FillBytes(make([]byte, size)), new(big.Rat).SetFrac(n, power(scale)).FloatString(scale)
}

// shape is a type in some schema language.
type shape struct {
	schema string
	// next returns an encoded value, and what its column must hold.
	next func(random) ([]byte, any)
}

// field is a field of a record, and the name that its column must have.
type field struct {
	name, column string
	shape
}

// language builds the shapes of one schema.
type language interface {
	leaves() []shape
	optional(shape) shape
	list(shape) shape
	mapOf(shape) shape
	record(...field) shape
	document(root shape) sr.Schema
}

// generate returns a record with every primitive type and some random nested ones. Each version adds a field to every struct.
func generate(l language, seed string, version int) shape {
	var fields []field
	for i, leaf := range l.leaves() {
		name := fmt.Sprint("p", i)
		fields = append(fields, field{name, name, pick(seeded(seed+name), leaf, l.optional(leaf))})
	}
	return l.record(append(fields, generateFields(l, seed, 5+version, version, 3)...)...)
}

func generateFields(l language, seed string, count, version, depth int) (fields []field) {
	for i := range count {
		name := fmt.Sprint("n", i)
		fields = append(fields, field{name, name, generateShape(l, seed+name, version, depth)})
	}
	return fields
}

func generateShape(l language, seed string, version, depth int) (s shape) {
	r := seeded(seed)
	switch choice := r.IntN(7); {
	case depth == 0 || choice == 0:
		s = pick(r, l.leaves()...)
	case choice <= 2:
		s = l.list(generateShape(l, seed+"[]", version, depth-1))
	case choice <= 4:
		s = l.mapOf(generateShape(l, seed+"{}", version, depth-1))
	default:
		s = l.record(generateFields(l, seed, 1+version, version, depth-1)...)
	}
	return pick(r, s, l.optional(s))
}

// nextItems generates the elements of a list.
func nextItems(r random, element shape) (parts [][]byte, want []any) {
	want = []any{}
	for range r.IntN(4) {
		b, v := element.next(r)
		parts, want = append(parts, b), append(want, v)
	}
	return parts, want
}

// nextEntries generates the entries of a map.
func nextEntries(r random, value shape, encode func(key string, value []byte) []byte) ([][]byte, row) {
	parts, values := nextItems(r, value)
	want := row{}
	for i, v := range values {
		key := strings.Repeat("ü", i)
		parts[i] = encode(key, parts[i])
		want[string(text(key))] = v
	}
	return parts, want
}

// nextFields generates the fields of a record.
func nextFields(r random, fields []field) (parts [][]byte, want row) {
	want = row{}
	for _, f := range fields {
		b, v := f.next(r)
		parts = append(parts, b)
		if v != nil {
			want[f.column] = v
		}
	}
	return parts, want
}

// orNull returns a generator that sometimes yields the given encoding of null, and otherwise a value after a prefix.
func orNull(s shape, null, prefix string) func(random) ([]byte, any) {
	return func(r random) ([]byte, any) {
		if r.IntN(4) == 0 {
			return []byte(null), nil
		}
		b, v := s.next(r)
		return append([]byte(prefix), b...), v
	}
}
