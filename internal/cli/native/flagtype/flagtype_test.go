package flagtype

import (
	"testing"
	"time"
)

func TestParseTime(t *testing.T) {
	t.Parallel()
	want := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	for _, text := range []string{"2d", "47h60m", "2026-11-23", "2026-11-23 00:00", "2026-11-23T01:00:00+01:00", "1795392000000"} {
		if got, err := parseTime(text, want.Add(48*time.Hour)); err != nil || !got.Equal(want) {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
}
