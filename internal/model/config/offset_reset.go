package config

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// The special ListOffsets timestamps for the end and the start of a log.
const (
	latestTimestamp   int64 = -1
	earliestTimestamp int64 = -2
)

// ResetTimestamp returns the ListOffsets timestamp for a valid value of share.auto.offset.reset.
func ResetTimestamp(value string, nowMs int64) int64 {
	switch value {
	case "latest":
		return latestTimestamp
	case "earliest":
		return earliestTimestamp
	}

	units := map[string]time.Duration{"D": 24 * time.Hour, "H": time.Hour, "M": time.Minute, "S": time.Second}
	component := regexp.MustCompile(`(\d+(?:[.,]\d*)?)([DHMS])`) // a number and its unit
	duration := strings.ToUpper(value[len("by_duration:"):])

	ago := time.Duration(0)
	for _, match := range component.FindAllStringSubmatch(duration, -1) {
		amount, err := strconv.ParseFloat(strings.ReplaceAll(match[1], ",", "."), 64)
		if err != nil {
			panic("BUG: " + value + " passed validation but cannot be parsed")
		}

		nanos := amount * float64(units[match[2]])
		if float64(ago)+nanos >= math.MaxInt64 {
			return 0 // the sum would overflow a Duration (292 years), so the time is before the Unix epoch
		}
		ago += time.Duration(nanos)
	}
	return max(nowMs-ago.Milliseconds(), 0)
}
