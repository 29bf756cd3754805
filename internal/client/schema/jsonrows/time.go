package jsonrows

import (
	"regexp"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

// isoTime matches a calendar date and a time in ISO 8601's extended or basic format. It captures the extended format's seconds, which
// Java omits on a full minute, and the offset. On its own, time.Parse would also accept an hour of one digit, and an offset such as +24:60.
var isoTime = regexp.MustCompile(
	`^\d{4}(?:-\d\d-\d\d[Tt]\d\d:\d\d(:\d\d(?:[.,]\d+)?)?|\d{4}[Tt]\d{6}(?:[.,]\d+)?)([Zz]|[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)?$`)

// offsetLayouts is indexed by the length of an offset.
var offsetLayouts = [...]string{1: "Z07:00", 3: "Z07", 5: "Z0700", 6: "Z07:00"}

// inferTime converts a string to a timestamp if it is a time in SQL's years 1 to 9999, and otherwise returns it unchanged.
func inferTime(text column.Value) (column.Kind, column.Value) {
	match := isoTime.FindSubmatch(text.Bytes)
	if match == nil || len(text.Bytes) > limit.NumberLength { // parsing copies the text several times
		return column.String, text
	}

	layout, offset := "2006-01-02T15:04:05", match[2]
	if text.Bytes[len("2006")] != '-' {
		layout = "20060102T150405"
	} else if match[1] == nil {
		layout = "2006-01-02T15:04"
	}
	t, err := time.Parse(layout+offsetLayouts[len(offset)], strings.ToUpper(string(text.Bytes)))

	switch year := t.UTC().Year(); {
	case err != nil, year < 1, year > 9999:
		return column.String, text
	case offset == nil:
		return column.Timestamp, rows.Instant(t)
	}
	return column.TimestampTZ, rows.Instant(t)
}
