package topics

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/java"
)

// FuzzOptionValues checks that no option value makes a parser panic.
func FuzzOptionValues(f *testing.F) {
	for _, s := range []string{"1:2,2:3", "t:0-5,u:3-", "", "=", "[", ":"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if a, err := parseAssignment(text); err == nil && len(a) == 0 {
			t.Fatal("got no partition and no error, want one of them")
		}
		if filter, err := parsePartitionRules(text); err == nil {
			filter("t", 0)
		}
		_, _ = parseOffsetTime(text)
	})
}

// FuzzRecordsFile verifies that the parser for the kafka-delete-records input file never panics.
func FuzzRecordsFile(f *testing.F) {
	for _, s := range []string{`{"version":1,"partitions":[{"topic":"t","partition":0,"offset":5}]}`, `{"partitions":[]}`,
		`[]`, `{"a":{}}`, "a\nb\n", "\x00", ""} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if v, ok := java.ParseJSON(text); ok {
			_ = v.String()
			_, _ = v.Text()
			_, _ = v.Int32()
			_, _ = v.Array()
			_, _ = v.Object()
			_, _ = parseRecords(v)
		}
		path := filepath.Join(t.TempDir(), "records.json")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		_, _ = readRecordsFile(path)
	})
}
