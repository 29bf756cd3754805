package filter

import (
	"regexp"
	"strings"
	"time"
)

// timeLayouts are the forms of a time. Parsing also accepts a fraction after the seconds.
var timeLayouts = []string{
	time.RFC3339, "2006-01-02T15:04:05", time.DateOnly, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07",
	"2006-01-02T15:04Z07:00", "2006-01-02T15:04", "15:04:05Z07:00", time.TimeOnly,
	"2006-01-02T15:04Z0700", "2006-01-02T15:04Z07", "2006-01-02T15:04:05 Z0700", "2006-01-02T15:04:05 Z07:00",
}

// namedZone matches an offset and the name of its zone, as Java writes them.
var namedZone = regexp.MustCompile(`(Z|[+-]\d\d:\d\d)\[[\w/+:-]+\]$`)

// asTime returns v as a time. One without a zone is in UTC, and one without a date is in the year 0.
func asTime(v *value) (time.Time, bool) {
	if v.isTimestamp {
		return time.UnixMilli(v.num.whole), true
	}

	// Most strings are not times, and a failed attempt to parse one is expensive.
	if len(v.text) < len(time.TimeOnly) || (v.text[7] != '-' && v.text[2] != ':') {
		return time.Time{}, false
	}

	text := strings.Replace(strings.TrimSuffix(v.text, " UTC"), " ", "T", 1)
	if strings.HasSuffix(text, "]") {
		text = namedZone.ReplaceAllString(text, "$1")
	}
	for _, layout := range timeLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// asTimes returns two values as times. ok is false unless both are times.
func asTimes(v, w *value) (a, b time.Time, ok bool) {
	if b, ok = asTime(w); ok { // usually the literal
		a, ok = asTime(v)
	}
	return a, b, ok
}
