package config

import (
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

	ago := time.Duration(0)
	for _, m := range regexp.MustCompile(`(\d+(?:[.,]\d*)?)([DHMS])`).FindAllStringSubmatch(strings.ToUpper(value[len("by_duration:"):]), -1) {
		n, err := strconv.ParseFloat(strings.ReplaceAll(m[1], ",", "."), 64)
		if err != nil {
			panic("BUG: " + value + " passed validation but cannot be parsed")
		}
		ago += time.Duration(n * float64(map[string]time.Duration{"D": 24 * time.Hour, "H": time.Hour, "M": time.Minute, "S": time.Second}[m[2]]))
	}
	return max(nowMs-ago.Milliseconds(), 0)
}
