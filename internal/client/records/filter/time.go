package filter

import (
	"strings"
	"time"
)

// timeLayouts are the forms of a time. Parsing also accepts a fraction after the seconds.
var timeLayouts = []string{
	time.RFC3339, "2006-01-02T15:04:05", time.DateOnly, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07",
	"2006-01-02T15:04Z07:00", "2006-01-02T15:04", "15:04:05Z07:00", time.TimeOnly,
}

// asTime returns v as a time. One without a zone is in UTC, and one without a date is in the year 0.
func asTime(v *value) (time.Time, bool) {
	if v.isTimestamp {
		return time.UnixMilli(v.num.whole), true
	}

	// Most strings are not times, and a failed attempt to parse one is expensive.
	if len(v.text) < len(time.TimeOnly) || (v.text[7] != '-' && v.text[2] != ':') {
		return time.Time{}, false
	}
	for _, layout := range timeLayouts {
		if t, err := time.Parse(layout, strings.Replace(v.text, " ", "T", 1)); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// compareTimes orders two values by their instants. It returns false unless both are times.
func compareTimes(v, w *value) (int, bool) {
	b, ok := asTime(w) // usually the literal
	if !ok {
		return 0, false
	}
	a, ok := asTime(v)
	return a.Compare(b), ok
}
