package records

import (
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/text/encoding/unicode"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
)

const (
	mark          = "\ufeff"
	exported      = `{"topic":"t","partition":0,"offset":7,"timestamp":1795395723045,"key":"é","value":"v","headers":[]}` + "\n"
	unknownExport = `{"partition":0,"offset":"2","timestamp":"1700000000000","key":"k","value":"v","valueDeserializer":"cbor","headers":[]}`
)

func withCRLF(text string) string { return strings.ReplaceAll(text, "\n", "\r\n") }

func inUTF16(t *testing.T, order unicode.Endianness, text string) string {
	t.Helper()
	encoded, err := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

// loads checks the records that an input adds to topic t, which want has as key=value; pairs. It returns the summary.
func (c cluster) loads(flags, input, want string) string {
	c.Helper()
	before := strings.Count(c.run("consume t --raw --format %o;", "", 0, ""), ";")
	summary := c.run("produce t "+flags, input, 0, "")
	if got := c.run("consume t --raw --format %k=%v; --offset "+fmt.Sprint(before), "", 0, ""); got != want {
		c.Errorf("produce %s < %q: got %q, want %q", flags, input, got, want)
	}
	return summary
}

func TestProduceReadsFilesAsPeopleSaveThem(t *testing.T) {
	t.Parallel()
	c := cluster{T: t, broker: embedded.New(t, embedded.WithConfiguredTopic("t", 1, map[string]string{"retention.ms": "-1"}))}
	const array = "[\n  {\n    \"id\": \"é\"\n  },\n  {\"id\": 2}\n]\n"
	for _, kind := range []struct{ flags, text, want string }{
		{"", "é\n😀\n", "null=é;null=😀;"},
		{"--input lines", "[\n]\n", "null=[;null=];"},
		{"--key-separator :", "é:1\nb:2\n", "é=1;b=2;"},
		{"--tombstone", "é\nb\n", "é=null;b=null;"},
		{"--key-field id", "{\"id\":\"é\"}\n{\"id\":2}\n", `é={"id":"é"};2={"id":2};`},
		{"--key-field id --raw", "{\"id\":\"é\"}\n", `é={"id":"é"};`},
		{"--input json", `{"key":"é","value":"v"}` + "\n", "é=v;"},
		{"", exported + exported, "é=v;é=v;"},
		{"--raw", exported + exported, "é=v;é=v;"},
		{"--raw --input json", exported, "é=v;"},
		{"", `{"topic":"t","partition":0,"offset":9,"ts":1795395723045,"key":"é","payload":"v"}` + "\n", "é=v;"},
		{"--input array", array, `null={"id":"é"};null={"id":2};`},
		{"--input array --raw --key-field id", array, `é={"id":"é"};2={"id":2};`},
	} {
		blank := "\n \t\n" + strings.ReplaceAll(kind.text, "\n", "\n\n")
		for _, saved := range []string{
			kind.text, mark + kind.text, withCRLF(kind.text), blank, mark + withCRLF(blank),
			inUTF16(t, unicode.LittleEndian, withCRLF(blank)), inUTF16(t, unicode.BigEndian, kind.text),
		} {
			c.loads(kind.flags, saved, kind.want)
		}
	}
}

func TestMarksOfJoinedFilesAreRemoved(t *testing.T) {
	t.Parallel()
	c := cluster{T: t, broker: embedded.New(t, embedded.WithConfiguredTopic("t", 1, map[string]string{"retention.ms": "-1"}))}
	c.loads("--key-separator :", mark+"a:1\n"+mark+"b:2\n", "a=1;b=2;")
	c.loads("--key-separator :", inUTF16(t, unicode.LittleEndian, "a:1\n")+inUTF16(t, unicode.LittleEndian, "b:2\n"), "a=1;b=2;")
	c.loads("--key-separator :", "\n"+mark+"\n"+mark+mark+"a:"+mark+"1\n", "a="+mark+"1;")
	c.loads("--raw", "\n"+mark+exported+mark+exported, "é=v;é=v;")
	c.loads("--raw", "a\n"+mark+"b\n", "null=a;null="+mark+"b;")
}

func TestSummaryCountsBlankLines(t *testing.T) {
	t.Parallel()
	c := start(t, "t")
	for input, want := range map[string]string{
		"a\nb\n":        "2 records written to t.\n",
		"\na\n \nb\n\n": "2 records written to t; 3 blank lines skipped.\n",
		"\n":            "0 records written to t; 1 blank line skipped.\n",
	} {
		if got := c.run("produce t", input, 0, silent); got != want {
			t.Errorf("%q: got %q, want %q", input, got, want)
		}
	}
}

func TestRawLinesAndValueFilesStayBytes(t *testing.T) {
	t.Parallel()
	c := start(t, "t")
	c.loads("--raw", "\n\na\n \n", "null=;null=;null=a;null= ;")
	c.loads("--raw", "\n", "null=;")
	c.loads("--raw", mark+"a\n", "null="+mark+"a;")
	c.loads("--raw", "\xff\xfea\nb\n", "null=\xff\xfea;null=b;")
	c.loads("--raw --input lines", mark+exported, "null="+mark+strings.TrimSpace(exported)+";")
	c.loads("--value-file -", "\xff\xfea\x00\r\n\n", "null=\xff\xfea\x00\r\n\n;")
	c.loads("", "caf\xe9\n", "null=caf\xe9;")

	c.terminal = true
	c.run("produce t", mark+"typed\n", 0, "")
	c.terminal = false
	c.prints("consume t --raw --tail 1", mark+"typed\n")
}

func TestArrays(t *testing.T) {
	t.Parallel()
	c := start(t, "t")
	c.loads("--input array", `[9007199254740993, 1.50, "a  \u00e9<", [1, 2], {"a": 1, "a": 2}]`,
		`null=9007199254740993;null=1.50;null="a  \u00e9<";null=[1,2];null={"a":1,"a":2};`)
	c.loads("", "[1, 2]\n[3]\n", "null=[1, 2];null=[3];")
	c.loads("", "[INFO] started\n", "null=[INFO] started;")
	c.loads("", "[2024-01-01 10:00] started\n", "null=[2024-01-01 10:00] started;")
	if got := c.run("produce t --input array", "[ ]", 0, silent); got != "0 records written to t.\n" {
		t.Errorf("an empty array: got %q", got)
	}
}

func TestKeyField(t *testing.T) {
	t.Parallel()
	c := start(t, "t", "pay")
	c.loads("--key-field id", `{"id":9007199254740993}`+"\n"+`{"id":""}`, `9007199254740993={"id":9007199254740993};={"id":""};`)
	c.loads(`--key-field id --value {"id":"a\u0062"}`, "", `ab={"id":"a\u0062"};`)
	c.loads("--key-field id --input json", `{"key":"old","value":{"id":1}}`, `1={"id":1};`)
	c.loads("--key-field id", `{"id":1,"key":"a","value":"b"}`, `1={"id":1,"key":"a","value":"b"};`)

	c.register("pay-key", `"string"`)
	c.register("pay-value", `{"type":"record","name":"P","fields":[{"name":"id","type":"string"}]}`)
	c.run("produce pay --key-field id --input array", `[{"id": "a"}]`, 0, "pay-key")
	c.prints("consume pay --raw --format %k=%v", "\x00\x00\x00\x00\x01\x02a=\x00\x00\x00\x00\x02\x02a")
}

func TestRefusedInputNamesTheCause(t *testing.T) {
	t.Parallel()
	c := start(t, "t")
	for _, test := range []struct {
		flags, input string
		code         int
		stderr       string
	}{
		{"", "[\n  1\n]", 2, "--input array"},
		{"", mark + "\r\n[ {\r\n", 2, "--input array"},
		{"", "[{\"id\":1},\n{\"id\":2}]", 2, "--input array"},
		{"--raw", mark + "\n[\n", 2, "--input array"},
		{"--input json", "[\n", 2, "--input array"},
		{"", mark + "\n{\n", 2, "jq -c"},
		{"", mark + "\n" + `{"key":"k","value":"v"}`, 2, "--input json"},
		{"", unknownExport, 2, "looks like a whole record"},
		{"--input json", unknownExport, 1, "expected a record such as"},
		{"--input array", "", 1, "not a JSON array"},
		{"--input array", `{"id":1}`, 1, "not a JSON array"},
		{"--input array", "[1,\n2,\n", 1, "invalid JSON: unexpected EOF"},
		{"--input array", "[1,\n2\n3]", 1, "line 3: invalid JSON"},
		{"--input array", "[1,\n{\n\"a\":\"\xe9\"}]", 1, "line 3: invalid JSON: invalid UTF-8"},
		{"--input array", "[1\n]\n[2]", 1, "more text after the array, which ends on line 2"},
		{"--input array --key-separator :", "[]", 2, "cannot be combined"},
		{"--input array --repartition", "[]", 2, "requires --input json"},
		{"--key-field id", "{\"id\":1}\n\n{\"ID\":2}", 1, `line 3: the field "id" is missing`},
		{"--key-field id", `{"id":null}`, 1, `line 1: the field "id" is missing or null`},
		{"--key-field id", "id,name", 1, "line 1: invalid character 'i'.*expected a JSON object"},
		{"--key-field id", `[{"id":1}]`, 1, "(?s)line 1: .*--input array"},
		{"--key-field id --input array", "[[1]]", 1, "line 1: this is a JSON array; expected a JSON object"},
		{"", `["` + incompressible(2<<20) + `"]`, 1, "(?s)maximum size.*--input array"},
		{"", "[" + strings.Repeat("1", maxLineBytes), 1, "line 1 is longer.*--input array"},
		{"--key-field id", "{\"id\":\"Zo\xeb\"}", 1, "line 1: .*save the file as UTF-8"},
		{"--key-field id --input array", "[\n" + strings.Repeat("{\n\"id\":1\n},\n", 2000) + "{\n}]", 1, `line 6002: the field "id"`},
		{"--key-field id --key k", "", 2, "cannot be combined"},
		{"--key-field id --tombstone", "", 2, "cannot be combined"},
	} {
		c.run("produce t "+test.flags, test.input, test.code, test.stderr)
	}
}

// TestInputIsNotKeptInMemory is not parallel, because it measures the heap.
func TestInputIsNotKeptInMemory(t *testing.T) {
	block := strings.Repeat(`{"id":"`+strings.Repeat("x", 1000)+"\"},\n", 1000)
	// heapAtEnd returns the live heap when the last record has been read from an input of about that many megabytes.
	heapAtEnd := func(input string, megabytes int) int64 {
		parts := []io.Reader{strings.NewReader(mark)}
		if input == inputArray {
			parts = append(parts, strings.NewReader("["))
		}
		for range megabytes {
			parts = append(parts, strings.NewReader(block))
		}
		env, _, _ := clitest.Env("")
		env.Stdin = io.MultiReader(append(parts, strings.NewReader("0]"))...)

		p := &producer{input: input, Call: action.Call{Call: &native.Call{Env: env}}}
		var stats runtime.MemStats
		err := p.readInput(func(_ int, text []byte) error {
			if text[0] == '0' {
				runtime.GC()
				runtime.ReadMemStats(&stats)
			}
			return nil
		})
		if err != nil || stats.HeapAlloc == 0 {
			t.Fatalf("%s: the last record was not reached: %v", input, err)
		}
		return int64(stats.HeapAlloc)
	}

	for _, input := range []string{inputLines, inputArray} {
		if growth := heapAtEnd(input, 30) - heapAtEnd(input, 3); growth > 8<<20 {
			t.Errorf("%s: ten times the input keeps %d MiB more", input, growth>>20)
		}
	}
}

func TestOnlyLinesInQuickSuccessionWaitForEachOther(t *testing.T) {
	t.Parallel()
	const lines = 1000
	for gap, want := range map[time.Duration]struct {
		writes int
		delay  time.Duration
	}{
		10 * time.Microsecond: {3, writeInterval},
		time.Second:           {lines, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			queue := make(chan inputRecord, lines)
			go func() {
				defer close(queue)
				for line := range lines {
					queue <- inputRecord{Record: &kgo.Record{Timestamp: time.Now()}, line: line}
					time.Sleep(gap)
				}
			}()

			writes := 0
			var written []int
			err := drain(t.Context(), queue, func(batch []*kgo.Record, numbers []int, _ int64) error {
				writes++
				written = append(written, numbers...)
				if delay := time.Since(batch[0].Timestamp); delay > want.delay {
					t.Errorf("gap %v: line %d waited for %v", gap, numbers[0], delay)
				}
				return nil
			})
			if err != nil {
				t.Fatal(err)
			}
			if len(written) != lines || !slices.IsSorted(written) {
				t.Errorf("gap %v: got the lines %v", gap, written)
			}
			if writes > want.writes {
				t.Errorf("gap %v: got %d writes, want at most %d", gap, writes, want.writes)
			}
		})
	}
}
