package adminclient

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// ParseRate parses a number of bytes with an optional binary unit, such as 50M, 50MiB or 50MB/s.
func ParseRate(text string) (int64, error) {
	number := strings.ToUpper(text)
	for _, suffix := range []string{"/S", "B", "I"} {
		number = strings.TrimSuffix(number, suffix)
	}

	unit := 1.0
	if i := strings.LastIndexAny(number, "KMG"); i >= 0 && i == len(number)-1 {
		exponent := 1 + strings.IndexByte("KMG", number[i])
		number, unit = number[:i], math.Pow(1024, float64(exponent))
	}

	n, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	n *= unit
	// The comparison is negated so that it also rejects NaN.
	if err != nil || !(n >= adminapi.MinThrottle && n < 1<<60) {
		return 0, fmt.Errorf("Invalid throttle %q: use at least 1K, in bytes per second, such as 50M or 1G.", text)
	}
	return int64(n), nil
}
