//go:build integration && linux

package resourcelimits

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// shape says which parts of an input are inflated. A site is the path of a string, a list or a number in the input.
type shape struct {
	text, list string // sites, or ""
	variant    int    // the version of an API, or the language of a schema
	seed       uint64
}

// generator supplies the values of one input, and records its sites.
type generator struct {
	shape
	*rand.Rand
	known        map[string]any
	texts, lists []string
	// index is the position in the inflated list. Only the first element can have the inflated string, so the input stays small.
	index int
	// distinct says whether the elements of the inflated list differ.
	distinct bool
	// length is that of the inflated list, or 0 for a few thousand.
	length int
}

func newGenerator(s shape, known map[string]any) *generator {
	return &generator{shape: s, Rand: rand.New(rand.NewPCG(s.seed, 0)), known: known, distinct: s.text != "" || s.seed%2 == 0}
}

func pick[T any](g *generator, choices ...T) T { return choices[g.IntN(len(choices))] }

func note(sites *[]string, site string) {
	if !slices.Contains(*sites, site) {
		*sites = append(*sites, site)
	}
}

// inflates reports whether something at or below a site is inflated, or the sites are only being collected.
func (g *generator) inflates(site string) bool {
	return g.text == survey || (g.index == 0 && strings.HasPrefix(g.text, site)) || strings.HasPrefix(g.list, site)
}

// survey is the text site of a shape that inflates nothing, but includes all optional parts.
const survey = "?"

// each calls element for each element of the list at a site.
func (g *generator) each(site string, element func()) {
	note(&g.lists, site)
	if site != g.list {
		element()
		return
	}
	for g.index = range cmp.Or(g.length, pick(g, 2000, 4000)) {
		element()
	}
	g.index = 0
}

// join is like each, for a list in a text.
func (g *generator) join(site, separator string, element func() string) string {
	var all []string
	g.each(site, func() { all = append(all, element()) })
	return strings.Join(all, separator)
}

// number returns the integer at a site. It can be inflated like a list, because it may be a count.
func (g *generator) number(site string, usual int64) int64 {
	note(&g.lists, site+"#")
	if g.list == site+"#" {
		return pick[int64](g, 1<<20, 1<<31-1)
	}
	if g.distinct && usual == 0 {
		return int64(g.index)
	}
	return usual
}

var patternSite = regexp.MustCompile(`(?i)(pattern|regex|match)[a-z]*$`)

// str returns the string at a site.
func (g *generator) str(site, usual string) string {
	note(&g.texts, site)
	if g.index > 0 {
		usual = usual[:min(len(usual), 20)]
	}
	switch {
	case g.index > 0 && g.distinct:
		return usual + strconv.Itoa(g.index)
	case g.index > 0 || site != g.text:
		return usual
	case patternSite.MatchString(site):
		return g.pattern()
	case g.list != "":
		return usual + strings.Repeat("z", 30_000)
	}
	return usual + strings.Repeat(pick(g, "z", "\x01", "<", "z.", "[", "9"), pick(g, 120, 2000, 15_000))
}

// pattern returns a regular expression of up to 30 KB: a sequence of repeated atoms, with sizes of any order of magnitude.
func (g *generator) pattern() string {
	next := pick[rune](g, 0x100, 0x3000)
	item := pick(g, "%c", "%c", "%c", "A-%c", `\pL%c`, `\W%c`, "%c-\U0001e000")
	width := pick(g, 1, 30, 1000, 9000)
	var items strings.Builder
	for i := 0; i < width && items.Len() < 29_000; i++ {
		fmt.Fprintf(&items, item, next)
		next += 1 + g.Int32N(4)
	}
	atom := fmt.Sprintf(pick(g, "[%s]", "[%s]", "[^%s]", "(%s)", "(?:%s|.)", "(?=[%s])"), items.String())
	count := pick(g, 30, 500+g.IntN(500), 500+g.IntN(500))
	atom += pick(g, "", "?", "*", fmt.Sprintf("{%d}", count), fmt.Sprintf("{%d}", count), fmt.Sprintf("{0,%d}", count))
	expr := pick(g, "", "^", "(?i)") + strings.Repeat(atom, min(pick(g, 1, 15, 5000), 30_000/len(atom))) + pick(g, "", "$")
	if len(expr) < 1000 {
		depth := pick(g, 0, 20, 40, 400)
		expr += strings.Repeat(pick(g, "(a", "(?:a|b"), depth) + strings.Repeat(pick(g, ")", ")*", "{99999999})"), depth)
	}
	return expr
}

func quote(s string) string { return string(must(json.Marshal(s))) }

var languages = []string{"AVRO", "PROTOBUF", "JSON"}

// schema returns a schema in the language of the shape's variant.
func (g *generator) schema(site string) string {
	name := func(part string) string { return g.str(site+"."+part, part) }
	list := func(part, separator string, element func() string) string {
		return g.join(site+"."+part, separator, element)
	}
	switch languages[g.variant] {
	case "AVRO":
		return fmt.Sprintf(`{"type":"record","name":%s,"namespace":%s,"aliases":[%s],"fields":[%s,%s]}`,
			quote(name("record")), quote(name("namespace")), list("aliases", ",", func() string { return quote(name("alias")) }),
			list("types", ",", func() string {
				return fmt.Sprintf(`{"name":%s,"type":{"type":"enum","name":%s,"symbols":[%s]}}`, quote(name("field")), quote(name("enum")),
					list("symbols", ",", func() string { return quote(name("symbol")) }))
			}),
			list("uses", ",", func() string { return fmt.Sprintf(`{"name":"use%d","type":"enum"}`, g.index) }))
	case "PROTOBUF":
		return fmt.Sprintf(`syntax="proto3";package %s;message %s{%s %s enum E{%s}}`, name("pkg"), name("Outer"),
			list("fields", "", func() string { return fmt.Sprintf("E %s=%d;", name("field"), g.index+1) }),
			list("messages", "", func() string { return "message " + name("Inner") + "{}" }),
			list("values", "", func() string { return fmt.Sprintf("%s=%d;", name("VALUE"), g.index) }))
	}
	return fmt.Sprintf(`{"$id":%s,"definitions":{"d":{"type":"string","pattern":%s},"e":{"enum":[%s]}},"properties":{%s:{"properties":{%s}}}}`,
		quote(name("id")), quote(name("pattern")), list("enum", ",", func() string { return quote(name("value")) }), quote(name("outer")),
		list("properties", ",", func() string { return quote(name("inner")) + `:{"$ref":"#/definitions/d"}` }))
}

// filter returns an expression of the console's filter language.
func (g *generator) filter(site string) string {
	return g.join(site+".terms", " or ", func() string {
		return "value matches " + quote(g.str(site+".pattern", "a"))
	})
}

// payload returns the value of a record.
func (g *generator) payload(site string) string {
	return fmt.Sprintf(`{%s:{%s}}`, quote(g.str(site+".outer", "a")), g.join(site+".members", ",", func() string {
		return quote(g.str(site+".inner", "b")) + ":0"
	}))
}
