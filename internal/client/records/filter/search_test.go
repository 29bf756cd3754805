package filter_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/brolga-io/brolga/internal/client/records/filter"
)

// spellings are the ways in which a JSON string is written and shown.
type spellings struct{ stored, plain, displayed string }

// randomString returns a JSON string in which each character is escaped or not, in any of the ways that JSON allows.
func randomString(random *rand.Rand) spellings {
	alphabet := []rune("abnuZ09 &<+=/:\\\"\n\t\x01öÖßİ\u212a東\u2028😀")
	required := map[rune]string{'"': `\"`, '\\': `\\`, '\n': `\n`, '\t': `\t`, 1: `\u0001`}

	var stored, plain, displayed strings.Builder
	for range random.IntN(10) {
		c := alphabet[random.IntN(len(alphabet))]
		minimal, ok := required[c]
		if !ok {
			minimal = string(c)
		}
		plain.WriteRune(c)
		displayed.WriteString(minimal)

		switch style := random.IntN(4); {
		case style < 2:
			for _, unit := range utf16.AppendRune(nil, c) {
				fmt.Fprintf(&stored, []string{`\u%04x`, `\u%04X`}[style], unit)
			}
		case style == 2 && c == '/':
			stored.WriteString(`\/`)
		default:
			stored.WriteString(minimal)
		}
	}
	return spellings{`"` + stored.String() + `"`, `"` + plain.String() + `"`, `"` + displayed.String() + `"`}
}

func TestSearchFindsAnySubstringOfWhatIsDisplayed(t *testing.T) {
	t.Parallel()
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		name, text := randomString(random), randomString(random)
		const layout = `{%s:%s,"n":[1.50,null]}`
		stored := fmt.Appendf(nil, layout, name.stored, text.stored)
		r := []*filter.Record{{Key: stored}, {Value: stored}, {Headers: []filter.Header{{Name: "h", Value: stored}}}}[seed%3]

		for _, form := range []string{
			string(stored), fmt.Sprintf(layout, name.plain, text.plain), fmt.Sprintf(layout, name.displayed, text.displayed),
		} {
			runes := []rune(form)
			for range 30 {
				from := random.IntN(len(runes))
				part := string(runes[from : from+1+random.IntN(len(runes)-from)])
				if hit, err := filter.Anywhere(part).Match(r); !hit || err != nil {
					t.Fatalf("seed %d: %q is not found in %s: %v", seed, part, stored, err)
				}
				if hit, _ := filter.Anywhere(part + "~").Match(r); hit {
					t.Fatalf("seed %d: %q is found in %s", seed, part+"~", stored)
				}
			}
		}
	}
}

func TestSearchIgnoresEscapes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		expression, value string
		want              bool
	}{
		{`"KÖLN"`, `{"city":"K\u00f6ln"}`, true},
		{`'"city": "Köln"'`, `{"city":"K\u00f6ln"}`, true},
		{`'"city": "Köln"'`, `{"city": "K\u00f6ln"}`, true},
		{`"Köln"`, `{"price": NaN, "city": "K\u00f6ln"}`, true},
		{`"Köln"`, `INFO sent {"city":"K\u00f6ln"} and "\`, true},
		{`"Köln"`, `{"city":"K\u00f6ln \ud83d"}`, true},
		{`"Köln"`, `{"city":"\ud83d K\u00f6ln"}`, true},
		{`'"city": "Bonn"'`, `{"city" : "Bonn"}`, true},
		{`'"city": "Köln"'`, `{"city" : "K\u00f6ln"}`, true},
		{`"İzmir"`, `İzmir`, true},
		{`value contains "Köln"`, `{"city":"K\u00f6ln"}`, true},
		{`value.address contains "Köln"`, `{"address":{"city":"K\u00f6ln"}}`, true},
		{`value contains "köln"`, `{"city":"K\u00f6ln"}`, false},
		{`"Köln"`, `{"city":"K\\u00f6ln"}`, false},
		{`"Köln"`, `K\u00f6ln`, false},
	} {
		if got := matches(t, c.expression, &filter.Record{Value: []byte(c.value)}); got != c.want {
			t.Errorf("%s on %s: got %t", c.expression, c.value, got)
		}
	}
}

func BenchmarkSearch(b *testing.B) {
	plain := strings.Repeat(`{"id":4711,"customer":"Ada Lovelace","city":"Bonn","total":12.5},`, 8)
	for _, c := range []struct{ name, expression, value string }{
		{"ascii", `"Kettle"`, plain},
		{"accented", `"Köln"`, plain},
		{"field", `'"city": "Lisbon"'`, plain},
		{"contains", `value contains "kettle"`, plain},
		{"equal", `value.city == "Lisbon"`, plain},
		{"escapes", `"Kettle"`, strings.ReplaceAll(plain, "Bonn", `K\u00f6ln`)},
	} {
		b.Run(c.name, func(b *testing.B) {
			program, err := filter.Compile(c.expression)
			if err != nil {
				b.Fatal(err)
			}
			r := record()
			r.Value = []byte(c.value)
			b.ReportAllocs()
			for b.Loop() {
				if hit, err := program.Match(r); hit || err != nil {
					b.Fatal(hit, err)
				}
			}
		})
	}
}
