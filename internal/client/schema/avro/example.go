package avro

import (
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// exampleSteps is the number of values after which an example leaves out everything that is optional.
const exampleSteps = 2000

func exampleTime() time.Time { return time.Date(2025, 1, 1, 12, 0, 0, 0, time.UTC) }

// Example returns a record in the plain notation, or nil if the schema has no value within the limits.
func (s *Schema) Example([]int) []byte {
	g := generator{active: map[*node]bool{}}
	if !g.value(s.root) {
		return nil
	}
	return g.out
}

type generator struct {
	tagger
	out    []byte
	active map[*node]bool // the enclosing records, which must not be entered again
	budget limit.Budget
}

// value appends a value of the given type. If there is none, it appends nothing and returns false.
func (g *generator) value(typ *node) bool {
	if g.active[typ] || len(g.out)+typ.size > limit.ExampleSize || !g.budget.Spend(typ.size/64) || !g.budget.Enter() {
		return false
	}
	defer g.budget.Leave()

	start := len(g.out)
	brief := g.budget.Spent() > exampleSteps
	switch typ.kind {
	case "union":
		return g.union(typ, brief)
	case "record":
		g.active[typ] = true
		defer delete(g.active, typ)
		g.out = append(g.out, '{')
		for _, f := range typ.fields {
			g.out = jsontree.AppendKey(g.out, f.name)
			if !g.value(f.typ) {
				g.out = g.out[:start]
				return false
			}
		}
		g.out = append(g.out, '}')
	case "array":
		g.out = append(g.out, '[')
		if !brief {
			g.value(typ.element) // the array stays empty if there is no value
		}
		g.out = append(g.out, ']')
	case "map":
		g.out = append(g.out, `{"key":`...)
		if brief || !g.value(typ.element) {
			g.out = g.out[:start+1] // keep only the opening brace
		}
		g.out = append(g.out, '}')
	case "enum":
		if len(typ.symbols) == 0 {
			return false
		}
		g.out = jsontree.AppendString(g.out, typ.symbols[0])
	default:
		g.out = append(g.out, exampleScalar(typ)...)
	}
	return true
}

// union prefers a branch other than null, because it shows the structure of the data. If brief is set, it prefers null.
func (g *generator) union(n *node, brief bool) bool {
	g.budget.Spend(len(n.branches) / 8)
	start := len(g.out)
	for _, null := range []bool{brief, !brief} {
		for _, branch := range n.branches {
			if (branch.kind == "null") == null && g.value(branch) {
				g.out = g.tag(g.out, start, n, branch)
				return true
			}
		}
	}
	return false
}

func exampleScalar(typ *node) string {
	if layout, _ := typ.temporal(); layout != "" {
		return `"` + exampleTime().Format(layout) + `"`
	}
	if _, _, ok := typ.decimal(); ok && (typ.kind == "bytes" || typ.size > 0) {
		text, _ := formatLogical(typ, 0, []byte{0})
		return text
	}
	if typ.binaryUUID() || (typ.kind == "string" && typ.logicalType() == "uuid") {
		return `"00000000-0000-4000-8000-000000000000"`
	}
	switch typ.kind {
	case "null":
		return "null"
	case "boolean":
		return "false"
	case "int", "long":
		return "0"
	case "float", "double":
		return "0.0"
	case "fixed":
		return `"` + strings.Repeat("0", typ.size) + `"`
	}
	return `"` + typ.kind + `"`
}
