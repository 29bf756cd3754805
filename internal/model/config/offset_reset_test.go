package config

import "testing"

func TestResetTimestamp(t *testing.T) {
	const now = 200_000_000
	for value, want := range map[string]int64{
		"latest": -1, "earliest": -2, "by_duration:PT1H": now - 3_600_000, "by_duration:p1dt1m0.5s": now - 86_460_500, "by_duration:P9999D": 0,
		"by_duration:P365000D": 0, "by_duration:P100000DT2000000H": 0,
	} {
		if err := checkAutoOffsetReset("share.auto.offset.reset", value); err != nil {
			t.Error(err)
		}
		if got := ResetTimestamp(value, now); got != want {
			t.Errorf("%s: %d, not %d", value, got, want)
		}
	}
}
