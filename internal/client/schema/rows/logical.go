package rows

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

const (
	connect       = "org.apache.kafka.connect.data."
	debezium      = "io.debezium.time."
	secondsPerDay = 24 * 60 * 60
	// Debezium sends PostgreSQL's infinities as numbers beyond these, which engines misread or fail on. Both are 273,000 years.
	maxDays, maxMicros = 100_000_000, 8_640_000_000_000_000_000
)

// Convert returns a primitive column whose values are computed from those of c. Null stays null, and convert's errors are Unfit.
func (c Column[S]) Convert(typ column.Type, convert func(column.Value) (column.Value, error)) Column[S] {
	return Column[S]{width: 1, Type: typ, Read: func(source S) (column.Value, error) {
		v, err := c.Read(source)
		if err != nil || !v.Valid {
			return v, err
		}
		v, err = convert(v)
		return v, Unfit(err)
	}}
}

// Has reports whether c is a struct with exactly these fields, each given as in "seconds long".
func (c Column[S]) Has(fields ...string) bool {
	return c.Type.Kind == column.Struct && slices.EqualFunc(c.Type.Fields, fields, func(f column.Field, want string) bool {
		return f.Name+" "+string(f.Type.Kind) == want
	})
}

// Connect applies the name of a logical type of Kafka Connect or Debezium, other than ConnectDecimal. It returns c if the
// name is unknown or is not meant for c's type.
func (c Column[S]) Connect(name string) Column[S] {
	switch {
	case name == debezium+"ZonedTimestamp" && c.Type.Kind == column.String:
		return c.ParsedTimestamp()
	case name == VariableScaleDecimal && (c.Has("scale int", "value binary") || c.Has("scale long", "value binary")):
		return c.Convert(Decimal{}.Type(), func(v column.Value) (column.Value, error) {
			if !v.Items[0].Valid {
				return v, errors.New("the decimal has no scale")
			}
			return Decimal{}.FromBytes(v.Items[1].Bytes, v.Items[0].Int)
		})
	case c.Type.Kind != column.Int && c.Type.Kind != column.Long:
		return c
	}

	switch name {
	case connect + "Date", debezium + "Date":
		return c.Date()
	case connect + "Timestamp":
		return c.Timestamp(column.TimestampTZ, time.Millisecond)
	case debezium + "Timestamp":
		return c.Timestamp(column.Timestamp, time.Millisecond)
	case debezium + "MicroTimestamp":
		return c.Timestamp(column.Timestamp, time.Microsecond)
	case debezium + "NanoTimestamp":
		return c.Timestamp(column.Timestamp, time.Nanosecond)
	case connect + "Time", debezium + "Time":
		return c.Time(time.Millisecond)
	case debezium + "MicroTime":
		return c.Time(time.Microsecond)
	case debezium + "NanoTime":
		return c.Time(time.Nanosecond)
	}
	return c
}

// Date converts a column that counts days.
func (c Column[S]) Date() Column[S] {
	return c.Convert(column.Type{Kind: column.Date}, func(v column.Value) (column.Value, error) {
		if v.Int > maxDays || v.Int < -maxDays {
			return v, fmt.Errorf("%d is out of range for a date", v.Int)
		}
		return v, nil
	})
}

// Timestamp converts a column that counts milliseconds, microseconds or nanoseconds. It rounds toward the past.
func (c Column[S]) Timestamp(kind column.Kind, unit time.Duration) Column[S] {
	return c.Convert(column.Type{Kind: kind}, func(v column.Value) (column.Value, error) {
		if unit == time.Nanosecond {
			return Instant(time.Unix(0, v.Int)), nil
		}
		factor := unit.Microseconds()
		if v.Int > maxMicros/factor || v.Int < -maxMicros/factor {
			return v, fmt.Errorf("%d is out of range for a timestamp", v.Int)
		}
		return Int(v.Int * factor), nil
	})
}

// Time converts a column that counts units since midnight. Like MySQL's TIME, a value may be negative or exceed a day.
func (c Column[S]) Time(unit time.Duration) Column[S] {
	return c.Convert(column.Type{Kind: column.String}, func(v column.Value) (column.Value, error) {
		if most := int64(math.MaxInt64 / unit); v.Int > most || v.Int < -most {
			return v, fmt.Errorf("%d is out of range for a time", v.Int)
		}

		var text []byte
		if v.Int < 0 {
			text = append(text, '-')
		}
		elapsed := (time.Duration(v.Int) * unit).Abs()
		text = fmt.Appendf(text, "%02d", int64(elapsed/time.Hour))
		return Bytes(time.Time{}.Add(elapsed).AppendFormat(text, ":04:05.999999999")), nil
	})
}

// ParsedTimestamp converts a column of strings in the notation of RFC 3339, or without seconds, as Java prints a full minute.
func (c Column[S]) ParsedTimestamp() Column[S] {
	return c.Convert(column.Type{Kind: column.TimestampTZ}, func(v column.Value) (column.Value, error) {
		text := strings.ToUpper(string(v.Bytes))
		t, err := time.Parse(time.RFC3339, text)
		if err != nil {
			t, err = time.Parse("2006-01-02T15:04Z07:00", text)
		}
		if err != nil {
			return v, fmt.Errorf("%q is not a timestamp such as 2024-05-31T12:00:00Z", limit.Abbreviate(string(v.Bytes)))
		}
		return Instant(t), nil
	})
}

// ParseDate converts a string such as 2024-05-31 to a date.
func ParseDate(v column.Value) (column.Value, error) {
	t, err := time.Parse(time.DateOnly, string(v.Bytes))
	if err != nil {
		return v, fmt.Errorf("%q is not a date such as 2024-05-31", limit.Abbreviate(string(v.Bytes)))
	}
	return Int(t.Unix() / secondsPerDay), nil
}
