//go:build integration

package compat

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/client/schema"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// avroGenerator builds random Avro schemas. Generators with the same seed make the same choices, except for the few
// that their mutations change, so they produce two versions of one schema.
type avroGenerator struct {
	mutations *rand.Rand
	rate      float64
	defined   map[string]bool
	open      []string // the enclosing records
}

// avroType is a schema with the name of its union branch, a value in the JSON encoding, and a valid default or "".
type avroType struct{ text, label, value, fallback string }

func (g *avroGenerator) pick(r *rand.Rand, n int) int {
	choice := r.IntN(n)
	if g.mutations.Float64() < g.rate {
		return g.mutations.IntN(n)
	}
	return choice
}

func (g *avroGenerator) one(r *rand.Rand, choices ...string) string {
	return choices[g.pick(r, len(choices))]
}

func (g *avroGenerator) schema(seed uint64, depth int, inUnion bool) avroType {
	r := rand.New(rand.NewPCG(seed, 0))
	children := r.Uint64()
	kind := g.pick(r, 10)
	switch {
	case depth >= 4 || (kind < 3 && depth > 0) || (kind == 3 && inUnion):
		return g.primitive(r)
	case kind == 3 || (kind == 4 && !inUnion):
		return g.union(r, children, depth)
	case kind == 5:
		item := g.schema(children, depth+1, false)
		if g.pick(r, 2) == 0 {
			return avroType{`{"items":` + item.text + `,"type":"array"}`, "array", g.one(r, "[]", "["+item.value+"]"), "[]"}
		}
		return avroType{`{"type":"map","values":` + item.text + `}`, "map", g.one(r, "{}", `{"k":`+item.value+"}"), "{}"}
	}
	short := fmt.Sprintf("T%d", seed%100_000)
	name := g.one(r, "a.", "a.", "a.", "b.c.") + short + g.one(r, "", "", "", "x")
	if g.defined[name] {
		return g.primitive(r)
	}
	g.defined[name] = true
	head := fmt.Sprintf(`{%s"name":%q,`, g.one(r, "", `"doc":"d\n\u00e9",`, `"aliases":["a.`+short+`y","a.`+short+`"],`,
		`"x":[1.50,1e3],`), name)
	switch kind {
	case 6:
		symbols := []string{`"A"`, `"A","B"`, `"B","A","C"`, `"C","A"`}[g.pick(r, 4)]
		text := head + `"type":"enum","symbols":[` + symbols + `]` + g.one(r, "", "", `,"default":"A"`) + "}"
		return avroType{text, name, symbols[len(symbols)-3:], `"A"`}
	case 7:
		size := 1 + g.pick(r, 2)
		value := `"` + strings.Repeat(`\u00ff`, size) + `"`
		return avroType{fmt.Sprintf(`%s"type":"fixed","size":%d}`, head, size), name, value, value}
	}
	return g.record(r, children, depth, head, name)
}

func (g *avroGenerator) primitive(r *rand.Rand) avroType {
	all := []avroType{
		{`"null"`, "null", "null", "null"}, {`"boolean"`, "boolean", "true", "false"},
		{`"int"`, "int", "-7", "1"}, {`{"type":"int"}`, "int", "2147483647", "0"},
		{`"long"`, "long", "-9007199254740993", "2"}, {`{"logicalType":"timestamp-millis","type":"long"}`, "long", "5", "3"},
		{`"float"`, "float", "0.125", "1"}, {`"double"`, "double", "1.25e-9", "1e7"},
		{`"string"`, "string", `"\u0001\"é"`, `""`}, {`"bytes"`, "bytes", `"ab"`, `"\u00ff"`},
	}
	return all[g.pick(r, len(all))]
}

func (g *avroGenerator) union(r *rand.Rand, children uint64, depth int) avroType {
	var branches []avroType
	for i := range uint64(1 + g.pick(r, 3)) {
		// A discarded branch could have defined a name, but nothing refers to a type other than an enclosing record.
		branch := g.schema(children+i, depth+1, true)
		if !slices.ContainsFunc(branches, func(b avroType) bool { return b.label == branch.label }) {
			branches = append(branches, branch)
		}
	}
	chosen := branches[r.IntN(6)%len(branches)]
	if chosen.label != "null" {
		chosen.value = fmt.Sprintf("{%q:%s}", chosen.label, chosen.value)
	}
	var texts []string
	for _, branch := range branches {
		texts = append(texts, branch.text)
	}
	if recursive := g.pick(r, 3); recursive == 0 && len(g.open) > 0 {
		texts = append(texts, `"`+g.open[g.pick(r, 12)%len(g.open)]+`"`)
	}
	return avroType{"[" + strings.Join(texts, ",") + "]", "union", chosen.value, branches[0].fallback}
}

func (g *avroGenerator) record(r *rand.Rand, children uint64, depth int, head, name string) avroType {
	g.open = append(g.open, name)
	defer func() { g.open = g.open[:len(g.open)-1] }()
	var fields, values []string
	for i := range uint64(4) {
		present, field, fallback := g.pick(r, 3) > 0, fmt.Sprint("f", i, g.one(r, "", "", "", "x")), g.pick(r, 2) == 0
		extra := g.one(r, "", "", `"order":"descending",`, `"order":"ascending","p":{"z":1,"a":null},`, fmt.Sprintf(`"aliases":["f%dx"],`, i))
		if strings.HasSuffix(field, "x") && strings.Contains(extra, "aliases") {
			extra = fmt.Sprintf(`"aliases":["f%d"],`, i)
		}
		if !present {
			continue
		}
		typ := g.schema(children+i, depth+1, false)
		if fallback && typ.fallback != "" {
			extra += `"default":` + typ.fallback + ","
		}
		fields = append(fields, fmt.Sprintf(`{%s "type": %s, "name": %q}`, extra, typ.text, field))
		values = append(values, fmt.Sprintf("%q:%s", field, typ.value))
	}
	return avroType{head + `"fields":[` + strings.Join(fields, ",") + `],"type":"record"}`, name, "{" + strings.Join(values, ",") + "}", ""}
}

func sameJSON(a, b string) bool {
	var values [2]any
	for i, text := range []string{a, b} {
		decoder := json.NewDecoder(strings.NewReader(text))
		decoder.UseNumber()
		if decoder.Decode(&values[i]) != nil {
			return false
		}
	}
	return reflect.DeepEqual(values[0], values[1])
}

// TestAvroAgreesWithJava compares compatibility decisions, canonical text and the JSON encoding with Apache Avro's.
func TestAvroAgreesWithJava(t *testing.T) {
	t.Parallel()
	const pairs = 10_000
	type result struct {
		reader, writer, readerText, writerText, json string
		reasons                                      []string
		readErr                                      error
	}
	var results []result
	var in bytes.Buffer
	for seed := uint64(0); len(results) < pairs; seed++ {
		var types [2]avroType
		var schemas [2]*schema.Schema
		for i := range types {
			g := avroGenerator{mutations: rand.New(rand.NewPCG(seed, uint64(i+1))), rate: 0.01 * float64(1+seed%8), defined: map[string]bool{}}
			types[i] = g.schema(seed, 0, false)
			var err error
			if schemas[i], err = schema.Parse(schema.Source{Text: types[i].text}); err != nil {
				t.Fatalf("%s: %v", types[i].text, err)
			}
		}
		reader, writer := schemas[0], schemas[1]
		if reader.Canonical() == writer.Canonical() || writer.Canonical() == `"bytes"` { // Confluent frames bytes differently
			continue
		}
		record, err := writer.Encode([]byte(types[1].value), nil)
		if err != nil {
			t.Fatalf("%s with %s: %v", types[1].value, types[1].text, err)
		}
		decoded, err := writer.Decode(record, nil)
		if err != nil {
			t.Fatal(err)
		}
		results = append(results, result{types[0].text, types[1].text, reader.Canonical(), writer.Canonical(), string(decoded),
			schema.Incompatibilities(reader, writer), reader.CanRead(writer, record, nil)})
		fmt.Fprintf(&in, "%s\t%s\t%s\n", types[0].text, types[1].text, base64.StdEncoding.EncodeToString(record))
	}

	oracle := harness.JavaProgram(t, "avro", "AvroOracle")
	_, writeErr := in.WriteTo(oracle.Stdin)
	oracle.Stdin.Close()
	if code := oracle.Wait(t, 4*time.Minute); code != 0 || writeErr != nil {
		t.Fatalf("the oracle exited with %d (%v): %s", code, writeErr, oracle.Stderr)
	}
	lines := strings.Split(strings.TrimSuffix(oracle.Stdout.String(), "\n"), "\n")
	if len(lines) != pairs {
		t.Fatalf("got %d results for %d pairs", len(lines), pairs)
	}
	errorType := regexp.MustCompile(`^\{errorType:'(\w+)'`)
	counts, failures := map[string]int{}, 0
	for i, line := range lines {
		ours, java := results[i], strings.Split(line, "\t")
		var kinds []string
		for _, reason := range ours.reasons {
			kinds = append(kinds, errorType.FindStringSubmatch(reason)[1])
			counts[kinds[len(kinds)-1]]++
		}
		if len(kinds) == 0 {
			counts["compatible"]++
		} else if ours.readErr == nil {
			counts["incompatible, but the record is readable"]++
		}
		var problem string
		switch {
		case (len(kinds) == 0) != (java[0] == ""):
			problem = fmt.Sprintf("our reasons are %q, Java's are %q", ours.reasons, java[0])
		case ours.readerText != java[1] || ours.writerText != java[2]:
			problem = fmt.Sprintf("canonical text:\n%s\n%s\n%s\n%s", ours.readerText, java[1], ours.writerText, java[2])
		case java[3] != "" && !sameJSON(ours.json, java[3]): // Java prints nothing for a record that has no scalar values
			problem = fmt.Sprintf("our JSON is %s, Java's is %s", ours.json, java[3])
		case ours.readErr == nil && java[4] != "":
			problem = "we call the record readable, but Java fails with " + java[4]
		case len(kinds) == 0 && ours.readErr != nil && java[4] == "" &&
			!strings.Contains(ours.readErr.Error(), "alias has no effect"): // Java replaces the value with the default
			problem = fmt.Sprintf("compatible, but the record is not readable: %v", ours.readErr)
		}
		if problem != "" {
			if failures++; failures <= 5 {
				t.Errorf("reader %s\nwriter %s\n%s", ours.reader, ours.writer, problem)
			}
		}
	}
	t.Log(counts)
	if failures > 0 {
		t.Errorf("%d of %d pairs differ", failures, pairs)
	}
	for _, outcome := range []string{"compatible", "incompatible, but the record is readable", "NAME_MISMATCH", "FIXED_SIZE_MISMATCH",
		"TYPE_MISMATCH", "MISSING_ENUM_SYMBOLS", "MISSING_UNION_BRANCH", "READER_FIELD_MISSING_DEFAULT_VALUE"} {
		if counts[outcome] < 50 {
			t.Errorf("the generator produced the outcome %q only %d times", outcome, counts[outcome])
		}
	}
}
