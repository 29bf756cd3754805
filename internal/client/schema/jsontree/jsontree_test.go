package jsontree

import (
	"encoding/json"
	"testing"
)

// The canonical text of a registered schema depends on how its strings are read.
func FuzzStringsMatchEncodingJSON(f *testing.F) {
	for _, text := range []string{
		`"a\n\/\u00e9"`, `"\ud83d\ude00"`, `"a\ud83d"`, `"\ud83db"`, `"\ud83d\n"`, `"\ude00\ud83d\ude00"`, `"\ud83d\u0041b"`, `"\ude00"`,
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var want string
		got, err := Parse(text)
		if err != nil || json.Unmarshal([]byte(text), &want) != nil {
			return
		}
		if got.Str() != want {
			t.Errorf("got %q, want %q", got.Str(), want)
		}
	})
}
