package java

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

// datetime matches yyyy-MM-dd'T'HH:mm:ss.SSS and a time zone as SimpleDateFormat parses it:
// with any number of digits, and milliseconds as an integer.
var datetime = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(\d+)-(\d+)-(\d+)T(\d+):(\d+):(\d+)\.(\d+)(Z|[+-]\d\d(?::?\d\d)?)$`)
})

// ParseDatetime parses the value of --to-datetime. The default time zone is UTC.
func ParseDatetime(text string) (time.Time, error) {
	_, clock, ok := strings.Cut(text, "T")
	if !ok || clock == "" {
		return time.Time{}, parseException("Error parsing timestamp. It does not contain a 'T' according to ISO8601 format")
	}

	if !strings.ContainsAny(clock, "+-Z") {
		text += "Z"
	}
	match := datetime().FindStringSubmatch(text)
	if match == nil {
		return time.Time{}, parseException("Unparseable date: \"" + text + "\"")
	}

	number := func(submatch int) int {
		n, _ := strconv.Atoi(match[submatch]) // it consists of digits
		return n
	}
	year, month, day := number(1), time.Month(number(2)), number(3)
	hour, minute, second := number(4), number(5), number(6)
	millis := number(7)
	parsed := time.Date(year, month, day, hour, minute, second, millis*int(time.Millisecond), zone(match[8]))

	// time.Date normalizes values that are out of range, which must be rejected instead.
	validDate := parsed.Month() == month && parsed.Day() == day
	validClock := parsed.Hour() == hour && parsed.Minute() == minute && parsed.Second() == second && millis <= 999
	if !validDate || !validClock {
		return time.Time{}, parseException("Unparseable date: \"" + text + "\"")
	}
	return parsed, nil
}

func parseException(text string) error {
	return &Exception{Class: "java.text.ParseException", Text: text}
}

// zone returns the time zone for Z, or for an offset that datetime has matched, such as +01, +0100 or +01:00.
func zone(text string) *time.Location {
	if text == "Z" {
		return time.UTC
	}
	digits := strings.ReplaceAll(text[1:], ":", "")
	hours, _ := strconv.Atoi(digits[:2])
	minutes, _ := strconv.Atoi("0" + digits[2:])
	seconds := hours*3600 + minutes*60
	if text[0] == '-' {
		seconds = -seconds
	}
	return time.FixedZone(text, seconds)
}

// isoDuration matches an ISO 8601 duration as java.time.Duration parses it: days to seconds,
// each with its own sign. The submatches are the overall sign (1), the days (2), the whole time part (3), the hours (4), the
// minutes (5), the seconds (6) and their fraction (7).
var isoDuration = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)^([-+]?)P(?:([-+]?\d+)D)?(T(?:([-+]?\d+)H)?(?:([-+]?\d+)M)?(?:([-+]?\d+)(?:[.,](\d{0,9}))?S)?)?$`)
})

// ParseDuration parses the value of --by-duration. Durations above 292 years do not fit in
// Go's type and are rejected too.
func ParseDuration(text string) (time.Duration, error) {
	match := isoDuration().FindStringSubmatch(text)
	if match == nil || strings.EqualFold(match[3], "T") || match[2]+match[4]+match[5]+match[6] == "" {
		return 0, durationException()
	}

	var seconds int64
	for i, unit := range map[int]time.Duration{2: 24 * time.Hour, 4: time.Hour, 5: time.Minute, 6: time.Second} {
		if match[i] == "" {
			continue
		}
		n, err := strconv.ParseInt(match[i], 10, 64)
		part := time.Duration(n) * unit
		if err != nil || part/unit != time.Duration(n) { // the division detects overflow
			return 0, durationException()
		}
		seconds += int64(part / time.Second)
	}

	// The sum can be too large even if each part fits. The limit leaves room for the fraction.
	if max(seconds, -seconds) >= math.MaxInt64/int64(time.Second) {
		return 0, durationException()
	}

	total := time.Duration(seconds) * time.Second
	if match[7] != "" {
		nanos, _ := strconv.Atoi((match[7] + "000000000")[:9])
		if strings.HasPrefix(match[6], "-") {
			nanos = -nanos
		}
		total += time.Duration(nanos)
	}
	if match[1] == "-" {
		total = -total
	}
	return total, nil
}

func durationException() error {
	return &Exception{Class: "java.time.format.DateTimeParseException", Text: "Text cannot be parsed to a Duration"}
}
