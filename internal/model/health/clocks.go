package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
)

const (
	// MaxClockError is the largest error with which an observer may report a ClockOffset.
	MaxClockError = 500 * time.Millisecond
	// maxClockSkew is how far a broker's clock may be from that of the others. It is well above the errors of two measurements.
	maxClockSkew = 2 * time.Second
)

// ClockOffset is how far a broker's clock is ahead of the observer's.
type ClockOffset struct {
	Broker int32
	Ahead  time.Duration
}

// CompareClocks returns a ClockSkew for each broker whose clock differs from the median of all. The observer's own clock may be the wrong
// one, so it only decides between two medians.
func CompareClocks(clocks []ClockOffset) (facts Facts) {
	if len(clocks) == 0 {
		return nil
	}

	slices.SortStableFunc(clocks, func(a, b ClockOffset) int { return cmp.Compare(a.Ahead, b.Ahead) })
	median := clocks[len(clocks)/2]
	if lower := clocks[(len(clocks)-1)/2]; lower.Ahead.Abs() < median.Ahead.Abs() {
		median = lower
	}

	for _, clock := range clocks {
		skew := (clock.Ahead - median.Ahead).Round(time.Second)
		effect := "ahead of that of broker %d. It delivers delayed jobs early, and deletes records before their retention time has passed."
		if skew < 0 {
			effect = "behind that of broker %d. It delivers delayed jobs late, and may reject records for their timestamps."
		}
		if skew.Abs() > maxClockSkew {
			facts.Add(ClockSkew, clock.Broker, "The clock of broker %d is %s "+effect,
				clock.Broker, wording.FormatDuration(skew.Abs()), median.Broker)
		}
	}
	return facts
}
