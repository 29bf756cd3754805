package filter_test

import (
	"encoding/json"
	"errors"
	"flag"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/client/records/filter"
)

const document = `{"user":{"id":9007199254740993,"name":"Ada \"L\"","tags":["a","b"]},"items":[{"price":5},{"price":12.50}],
 "ok":true,"none":null,"amount":"42","big":123456789012345678901234567890,"exp":1e3,"a b":1,"error":"Disk FULL"}`

func record() *filter.Record {
	return &filter.Record{Topic: "t", Partition: 3, Offset: 100, Timestamp: 1_795_392_000_000, // 2026-11-23T00:00:00Z
		Key: []byte("my key"), Value: []byte(document),
		Headers: []filter.Header{
			{Name: "trace", Value: []byte("x")}, {Name: "trace", Value: []byte("abc")}, {Name: "h-2", Value: []byte(`{"n":1}`)}, {Name: "nil"},
		}}
}

func TestMatch(t *testing.T) {
	for expression, want := range map[string]bool{
		`key == "my key"`:                             true,
		`key == 'my key'`:                             true,
		`key != "my key"`:                             false,
		`value.user.id == 9007199254740993`:           true,
		`value.user.id == 9007199254740992`:           false,
		`value.user.id > 9007199254740992`:            true,
		`value.big == 123456789012345678901234567890`: true,
		`value.big == 123456789012345678901234567891`: false,
		`value.exp == 1000`:                           true,
		`value.exp == 1_000.0`:                        true,
		`value.user.name == "Ada \"L\""`:              true,
		`value.amount == 42`:                          true,
		`value.amount == "42"`:                        true,
		`value["a b"] == 1`:                           true,
		`value.items[1].price > 12`:                   true,
		`value.items[7].price > 12`:                   false,
		`value.items[*].price > 12`:                   true,
		`value.items[*].price < 5`:                    false,
		`value.user.tags[*] == "b"`:                   true,
		`size(value.user.tags) == 2`:                  true,
		`size(key) == 6`:                              true,
		`value.ok`:                                    true,
		`!value.ok`:                                   false,
		`value.none == null`:                          true,
		`value.missing == null`:                       true,
		`value.missing != 1`:                          true,
		`value.missing < 1`:                           false,
		`has(value.none)`:                             true,
		`has(value.missing)`:                          false,
		`headers.trace == "abc"`:                      true,
		`headers["h-2"].n == 1`:                       true,
		`has(headers.nil)`:                            true,
		`headers.nil == null`:                         true,
		`has(headers.nothing)`:                        false,
		`partition in [1, 2, 3]`:                      true,
		`partition in [1, 2] || offset >= 100`:        true,
		`offset > 99 and partition == 3`:              true,
		`not (offset > 99 and partition == 3)`:        false,
		`timestamp >= "2026-11-23"`:                   true,
		`timestamp < "2026-11-23T00:00:00.001Z"`:      true,
		`"2026-11-24" <= timestamp`:                   false,
		`value.error contains "disk"`:                 false,
		`lower(value.error) contains "disk"`:          true,
		`"disk full"`:                                 true,
		`"MY KEY"`:                                    true,
		`"nowhere"`:                                   false,
		`value.user.name startsWith "Ada"`:            true,
		`value.user.name endsWith "x"`:                false,
		`value.error matches "^D.*L$"`:                true,
		`value.error matches "\d"`:                    false,
		`topic == "t"`:                                true,
		`key < "n"`:                                   true,
		`value.user == "{}"`:                          false,
		`a == 1 or key == "my key"`[10:]:              true,
	} {
		p, err := filter.Compile(expression)
		if err != nil {
			t.Errorf("%s: %v", expression, err)
			continue
		}
		got, err := p.Match(record())
		if err != nil || got != want {
			t.Errorf("%s (%s): %v, %v", expression, p, got, err)
		}
		again, err := filter.Compile(strings.ReplaceAll(p.String(), "anywhere contains ", ""))
		if err != nil {
			t.Errorf("%s was parsed as %s, which is invalid: %v", expression, p, err)
			continue
		}
		if got, err := again.Match(record()); err != nil || got != want {
			t.Errorf("%s and its parsed form %s differ", expression, p)
		}
	}
}

func matches(t *testing.T, expression string, r *filter.Record) bool {
	t.Helper()
	program, err := filter.Compile(expression)
	if err != nil {
		t.Fatalf("%s: %v", expression, err)
	}
	hit, err := program.Match(r)
	if err != nil {
		t.Fatalf("%s: %v", expression, err)
	}
	return hit
}

func TestTimesCompareAsTimes(t *testing.T) {
	t.Parallel()
	r := record()
	r.Value = []byte(`{"at":"2026-05-04T12:00:00.5Z","java":"2026-05-04T14:00:00.500+0200","clock":"12:00:00.5Z","id":"2026-05-x"}`)
	for expression, want := range map[string]bool{
		`value.at > "2026-05-04T12:00:00Z"`:           true,
		`value.at < "2026-05-04T12:00:00Z"`:           false,
		`value.at < "2026-05-04T12:00:00.500000001Z"`: true,
		`value.at == "2026-05-04T12:00:00.500Z"`:      true,
		`value.at != "2026-05-04T12:00:00.500Z"`:      false,
		`value.at in ["2026-05-04 14:00:00.5+02"]`:    true,
		`value.at >= "2026-05-04T13:00+02:00"`:        true,
		`value.at < "2026-05-04 13:00:00"`:            true,
		`"2026-05-04" < value.at`:                     true,
		`value.at == value.java`:                      true,
		`value.at < timestamp`:                        true,
		`value.clock > "12:00:00Z"`:                   true,
		`value.at > "2026-05"`:                        true,
		`value.at startsWith "2026-05-04"`:            true,
		`value.id > "2026-05-04"`:                     true,
		`value.at > "12:00:00Z"`:                      false,
		`value.at <= "12:00:00Z"`:                     false,
		`value.clock < timestamp`:                     false,
		`timestamp < "2026-11-23T00:00:00.0005Z"`:     true,
		`timestamp == "2026-11-23T00:00:00.0005Z"`:    false,
		`value.at > 5`:                                false,
	} {
		if got := matches(t, expression, r); got != want {
			t.Errorf("%s: got %t", expression, got)
		}
	}
}

func TestFormsOfOneInstantAreEqual(t *testing.T) {
	t.Parallel()
	for _, form := range []string{
		"2026-01-01T14:00:00+02:00[Europe/Athens]", "2026-01-01T12:00Z[UTC]", "2026-01-01T14:00+0200", "2026-01-01T14:00+02",
		"2026-01-01 12:00:00 UTC", "2026-01-01 12:00:00.000 +0000 UTC", "2026-01-01 14:00:00 +0200", "2026-01-01 14:00:00 +02:00",
	} {
		if !matches(t, `value == "2026-01-01T12:00:00Z"`, &filter.Record{Value: []byte(form)}) {
			t.Errorf("%s is another time", form)
		}
	}
	for _, text := range []string{"2026-01-01 12:00:00 [main]", "2026-01-01 12:00:00[INFO]", "2026-01-01T12:00:00Z[ERROR] disk [sda]"} {
		if matches(t, `value == "2026-01-01T12:00:00Z"`, &filter.Record{Value: []byte(text)}) {
			t.Errorf("the log line %s is a time", text)
		}
	}
}

func TestCommonNamesNeedNoBrackets(t *testing.T) {
	t.Parallel()
	r := &filter.Record{
		Value: []byte(`{"order-id":7,"@type":"order","größe":2,"2fa":true,"नाम":1,"dc:title":{"#text":"x"}}`),
		Headers: []filter.Header{
			{Name: "trace-id", Value: []byte("abc")}, {Name: "__connect.errors.topic", Value: []byte("t")}, {Name: "a.b", Value: []byte(`{"c":1}`)},
		},
	}
	for _, expression := range []string{
		`headers.trace-id == "abc"`, `value.order-id>-1`, `value.@type == "order"`, `value.größe == 2`, `value.2fa`, `value.नाम == 1`,
		`value.dc:title.#text == "x"`, `headers.__connect.errors.topic == "t"`, `headers.a.b.c == 1`, `not has(headers.a.c)`,
	} {
		if !matches(t, expression, r) {
			t.Errorf("%s does not match", expression)
		}
	}
}

func TestExpressionsAreToldFromText(t *testing.T) {
	t.Parallel()
	for _, input := range []string{
		`key == "a"`, `headers.trace-id == "abc"`, `value.@type == "order"`, `value.größe == 2`, `headers["x y"] == "1"`, `!value.paid`,
		`!(partition in [1,2])`, `has(value.error)`, `"some text" && partition == 1`, `not "text"`, `100 < value.total`, `"a" == key`,
		// Mistakes.
		`key ==`, `key = "a"`, `value.a/b == 1`, `value.first name == "Ada"`, `value contains error`, `value.a startswith "x"`, `total > 290`,
		`vaule.total>5`, `Value.total = 5`, `status == paid`, `keys == 1`, `name contains "x"`, `partition in (1, 2)`, `100 < value.`,
		`"a" && `, `size(value`, `partition not in [1]`, `key == “a”`,
		// Other languages.
		`NOT has(value.a)`, `NOT value.a == 1`, `"a" in value.tags`, `'a' NOT IN value`, `value not contains "x"`, `value is null`,
		`key IS NOT NULL`, `key like "a%"`, `offset between 1 and 5`, `len(value) > 5`, `upper(key) == "A"`, `contains(value, "x")`,
		`exists(value.a)`, `status = "ok"`, `amount = 5`, `status==ok`, `user.id in [1,2]`, `name LIKE 'a%'`, `.amount > 100`, `$.a == 1`,
	} {
		if !filter.IsExpression(input) {
			t.Errorf("%s is taken for text", input)
		}
	}
	for _, input := range []string{
		"", "order-4711", "key", "the key is lost", "value", "value in use", "has it", `{"id":5}`, `"id":5`, `"city": "Köln"`, `"quoted"`,
		"topic of the day", "5 > 3", "42", "true", "not null", "(null)", "a=b", "dGVhcw==", `dGVhcw==","id"`, "<item>", "List<String>",
		"Home > Garden", "ada@example.com", "keyboard.layout", "00 ff", "it's", "2026-05-04T12:00:00Z", "https://example.com/?key=1",
		"value.serializer", "key.converter.schemas.enable", "level=error", `level=error msg="no key"`, `msg="lost"`, "retries=5", "a = b",
		`<a href="x">`, `class="key"`, "user is null", "key is missing", "value is not valid", `topic "orders" not found`, "Not found",
		"failed in 5 ms", "error in [main]", "timeout(5)", "get(keys)", `"paid" in full`, "https://example.com/?a=dGVhcw==&b=1",
	} {
		if filter.IsExpression(input) {
			t.Errorf("%s is taken for an expression", input)
		}
	}
}

func TestSyntaxErrors(t *testing.T) {
	for expression, want := range map[string]struct {
		pos  int
		text string
	}{
		``:                          {0, "empty"},
		`key = "x"`:                 {4, "Use =="},
		`key == `:                   {7, "Unexpected end"},
		`key == "x`:                 {7, "Missing closing quote"},
		`foo == 1`:                  {0, `Unknown field "foo"`},
		`value.`:                    {6, "Expected a name"},
		`value.a.0 == 1`:            {8, "as in [0]"},
		`timestamp > "12:00:00"`:    {12, "Invalid time"},
		`value["x"`:                 {9, "Expected ]"},
		`headers == 1`:              {0, "Specify a header name"},
		`key`:                       {0, "is not a condition"},
		`5`:                         {0, "is not a condition"},
		`key == 1 key == 2`:         {9, "Expected &&"},
		`key matches "("`:           {12, "Invalid regular expression"},
		`key matches 1`:             {12, "quoted regular expression"},
		`timestamp > "tomorrow"`:    {12, "Invalid time"},
		`partition in 1`:            {13, "Expected ["},
		`partition in []`:           {14, "not allowed here"},
		`(key == 1`:                 {9, "Expected )"},
		`key == 1 & key == 2`:       {9, "single &"},
		`key == 01`:                 {7, "Invalid number"},
		`value[-1] == 1`:            {6, "non-negative integer"},
		`ключ == 1`:                 {0, "Unknown field"},
		`"é" && foo`:                {7, "Unknown field"},
		`key == 1 ; drop table`:     {9, "Unexpected character"},
		`value.a[*] == value.b[*]`:  {14, "Only one side"},
		`key in [value.a]`:          {8, "strings and numbers"},
		strings.Repeat("(", 100):    {50, "nested too deeply"},
		strings.Repeat("a", 5000):   {0, "longer than"},
		strings.Repeat("!", 3) + ``: {3, "Unexpected end"},
	} {
		_, err := filter.Compile(expression)
		var e *filter.Error
		if !errors.As(err, &e) {
			t.Errorf("%q: %v", expression, err)
			continue
		}
		if e.Pos != want.pos || !strings.Contains(e.Text, want.text) {
			t.Errorf("%.30q: %d %q, want %d %q", expression, e.Pos, e.Text, want.pos, want.text)
		}
	}
}

// TestNotJSON verifies that a path into a value that is not JSON yields an error rather than a mismatch.
func TestNotJSON(t *testing.T) {
	p, err := filter.Compile(`value.a == 1`)
	if err != nil {
		t.Fatal(err)
	}
	for _, broken := range []string{"hello", `{"a":`, `{"a" 1}`, `{a:1}`, `{"b":1,}`, "", strings.Repeat("[", 10_000)} {
		r := record()
		r.Value = []byte(broken)
		if hit, err := p.Match(r); hit || err == nil {
			t.Errorf("%.20q: %v, %v", broken, hit, err)
		}
	}
	or, err := filter.Compile(`value.a == 1 || key == "my key"`)
	if err != nil {
		t.Fatal(err)
	}
	r := record()
	r.Value = []byte("hello")
	if hit, err := or.Match(r); !hit || err != nil {
		t.Errorf("the other operand of or was ignored: %v, %v", hit, err)
	}
}

// FuzzCompile verifies that any input either compiles or is rejected, and that the printed form of a program is
// equivalent to it.
func FuzzCompile(f *testing.F) {
	for _, s := range []string{
		`key == "x" && value.a[0]["b"] > 1e5 or not has(headers.h)`, `"text"`, `timestamp in ["2026-01-01", 5]`,
		`size(lower(value.x[*])) <= 3`, `!!(value.ok)`,
	} {
		f.Add(s, document)
	}
	fuzzing := flag.Lookup("test.fuzz").Value.String() != "" // a seed-only run must not depend on machine load
	f.Fuzz(func(t *testing.T, expression, value string) {
		p, err := filter.Compile(expression)
		if err != nil {
			var e *filter.Error
			if !errors.As(err, &e) {
				t.Fatalf("%q: got %T (%v), want a *filter.Error", expression, err, err)
			}
			if e.Pos < 0 {
				t.Fatalf("%q: the error %q has the negative position %d", expression, err, e.Pos)
			}
			if e.Text == "" {
				t.Fatalf("%q: the error %q has no text", expression, err)
			}
			return
		}
		r := record()
		r.Value = []byte(value)
		begun := time.Now()
		_, _ = p.Match(r)
		_ = p.String()
		if took := time.Since(begun); fuzzing && took > 2*time.Second && len(value) < 10_000 {
			t.Fatalf("%q took %v on %q", expression, took, value)
		}
	})
}

// FuzzLooksLikeJSON verifies that the scanner accepts everything that encoding/json accepts. It is more lenient only
// inside strings.
func FuzzLooksLikeJSON(f *testing.F) {
	for _, s := range []string{document, `[]`, `{"a":[1,2,{"b":null}]}`, `{"a":1e}`, `[1,]`, `{"a":"\u00"}`} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		ours := filter.LooksLikeJSON([]byte(s))
		trimmed := strings.TrimLeft(s, " \t\r\n")
		theirs := json.Valid([]byte(s)) && trimmed != "" && (trimmed[0] == '{' || trimmed[0] == '[')
		if theirs && !ours && strings.Count(s, "[")+strings.Count(s, "{") < 400 && json.Valid([]byte(s)) && strings.ToValidUTF8(s, "") == s {
			t.Fatalf("%q is JSON", s)
		}
		if ours && !theirs && !strings.Contains(s, `\`) {
			t.Fatalf("%q is not valid JSON", s)
		}
	})
}

func BenchmarkMatch(b *testing.B) {
	p, err := filter.Compile(`value.items[*].price > 100 && headers.trace == "abc"`)
	if err != nil {
		b.Fatal(err)
	}
	r := record()
	b.ReportAllocs()
	for b.Loop() {
		if _, err := p.Match(r); err != nil {
			b.Fatal(err)
		}
	}
}

func TestFields(t *testing.T) {
	r := &filter.Record{
		Key: []byte("k"), Value: []byte(`{"a":{"b":9007199254740993},"l":[{"x":"one"},{"x":"two"}],"n":null}`),
		Headers: []filter.Header{{Name: "trace", Value: []byte("t")}},
	}
	for src, want := range map[string]string{
		"value.a.b": "9007199254740993", "value.l[1].x": "two", "value.l[*].x": "one", "value.n": "null", "value.a": `{"b":9007199254740993}`,
		"headers.trace": "t", "key": "k", "value.none": "-", "headers.none": "-", "key.a": "-",
	} {
		f, err := filter.CompileField(src)
		if err != nil {
			t.Fatal(err)
		}
		got, ok := f.Text(r)
		if !ok {
			got = "-"
		}
		if got != want {
			t.Errorf("%s is %q, not %q", src, got, want)
		}
	}
	for _, src := range []string{"", "value.a == 1", "nothing", "value."} {
		if _, err := filter.CompileField(src); err == nil {
			t.Errorf("%q was accepted as a field", src)
		}
	}
}

func TestUndecodedValueMattersOnlyIfTheResultDependsOnIt(t *testing.T) {
	for text, decided := range map[string]bool{
		`offset == 1`: true, `key == "x"`: true, `value.a == 1 && offset == 1`: true, `value.a == 1 || offset == 0`: true, `"raw"`: true,
		`not value contains "x"`: false, `not has(value.a)`: false, `value.a in [1]`: false, `value matches "x"`: false, `"other"`: false,
		`key.a == 1 || value.a == 1`: false, `key == value`: false, `size(value) > 1`: false,
	} {
		p, err := filter.Compile(text)
		if err != nil {
			t.Fatal(text, err)
		}
		_, err = p.Match(&filter.Record{Key: []byte("k"), Value: []byte("raw"), ValueUndecoded: true})
		if errors.Is(err, filter.ErrUndecoded) == decided {
			t.Errorf("%s: got %v", text, err)
		}
	}
}

func TestMissingHeaderIsUndecidedIfHeadersAreIncomplete(t *testing.T) {
	for text, decided := range map[string]bool{
		`headers.known == "x"`: true, `value == "x"`: true, `headers.other == "x" && offset == 1`: true,
		`headers.other == "x"`: false, `not has(headers.other)`: false, `"text"`: false,
	} {
		p, err := filter.Compile(text)
		if err != nil {
			t.Fatal(text, err)
		}
		_, err = p.Match(&filter.Record{Headers: []filter.Header{{Name: "known"}}, HeadersIncomplete: true})
		if errors.Is(err, filter.ErrUndecoded) == decided {
			t.Errorf("%s: got %v", text, err)
		}
	}
}
