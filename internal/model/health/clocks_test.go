package health

import (
	"strings"
	"testing"
	"time"
)

func TestClocksAreComparedWithTheMedian(t *testing.T) {
	t.Parallel()
	const skew = 20 * time.Minute
	for name, tc := range map[string]struct {
		ahead []time.Duration // of brokers 1, 2 and so on
		want  string          // the start of the only fact
	}{
		"no broker reports its time":  {},
		"only the observer is wrong":  {ahead: []time.Duration{skew, skew, skew}},
		"a single broker":             {ahead: []time.Duration{skew}},
		"within the margin":           {ahead: []time.Duration{-time.Second, 0, 2 * time.Second}},
		"one is ahead":                {[]time.Duration{0, skew, 0}, "The clock of broker 2 is 20 minutes ahead"},
		"the observer's own is ahead": {[]time.Duration{0, -skew, -skew}, "The clock of broker 1 is 20 minutes ahead"},
		"one of two is ahead":         {[]time.Duration{0, skew}, "The clock of broker 2 is 20 minutes ahead"},
		"one of two is behind":        {[]time.Duration{0, -skew}, "The clock of broker 2 is 20 minutes behind"},
	} {
		var clocks []ClockOffset
		for i, ahead := range tc.ahead {
			clocks = append(clocks, ClockOffset{Broker: int32(i + 1), Ahead: ahead})
		}

		got := CompareClocks(clocks)
		if tc.want == "" && len(got) > 0 {
			t.Errorf("%s: got %+v", name, got)
		}
		if tc.want != "" && (len(got) != 1 || !strings.HasPrefix(got[0].Detail, tc.want)) {
			t.Errorf("%s: got %+v, want only %q", name, got, tc.want)
		}
	}
}
