package adminclient

import (
	"testing"
)

func TestParseRate(t *testing.T) {
	for text, want := range map[string]int64{
		"1024": 1024, "50M": 50 << 20, "50MiB": 50 << 20, "50mb/s": 50 << 20, "1.5G": 3 << 29, "64 KiB/s": 64 << 10,
		"50": 0, "0": 0, "-1M": 0, "M": 0, "": 0, "NaN": 0, "Inf": 0, "1e30": 0, "fast": 0,
	} {
		if got, err := ParseRate(text); got != want || (err == nil) != (want > 0) {
			t.Errorf("ParseRate(%q) = %d, %v, want %d", text, got, err, want)
		}
	}
}
