package avro

import (
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
	"github.com/brolga-io/brolga/internal/client/schema/rows"
)

// The size in bytes and the scale of the largest decimal that is converted to and from a number.
const maxDecimalSize, maxScale = 80, limit.NumberLength / 2

func (n *node) logicalType() string { return n.source.Get("logicalType").Str() }

// decimal returns the parameters of a valid decimal type. The specification says to ignore an invalid one.
func (n *node) decimal() (precision, scale int, ok bool) {
	if n.logicalType() != "decimal" || (n.kind != "bytes" && n.kind != "fixed") || n.size > maxDecimalSize {
		return 0, 0, false
	}

	// Describe returns the literal of a number, and nothing that Atoi accepts for other values. An invalid precision is rejected below.
	precision, _ = strconv.Atoi(n.source.Get("precision").Describe())
	if given := n.source.Get("scale"); given != nil {
		var err error
		if scale, err = strconv.Atoi(given.Describe()); err != nil {
			return 0, 0, false
		}
	}

	// A fixed must be able to hold all the digits, and one of its bits is the sign.
	if precision > math.MaxInt32 || (n.kind == "fixed" && float64(precision) > math.Log10(2)*float64(8*n.size-1)) {
		return 0, 0, false
	}
	return precision, scale, precision > 0 && scale >= 0 && scale <= min(precision, maxScale)
}

// variableScale reports whether n is the record in which Debezium writes a decimal whose column declares no scale.
func (n *node) variableScale() bool {
	return n.name == rows.VariableScaleDecimal && len(n.fields) == 2 && n.fields[0].typ.kind == "int" && n.fields[1].typ.kind == "bytes"
}

func (n *node) binaryUUID() bool { return n.size == 16 && n.logicalType() == "uuid" }

const (
	timeLayout  = "15:04:05.999999999"
	localLayout = "2006-01-02T" + timeLayout
)

// temporal returns the text layout of a date or time type, and the duration of one unit of its value.
func (n *node) temporal() (layout string, unit time.Duration) {
	logical := n.logicalType()
	if n.kind == "int" && logical == "date" {
		return time.DateOnly, 24 * time.Hour
	}

	i := strings.LastIndexByte(logical, '-') + 1
	switch logical[i:] {
	case "millis":
		unit = time.Millisecond
	case "micros":
		unit = time.Microsecond
	case "nanos":
		unit = time.Nanosecond
	default:
		return "", 0
	}

	switch {
	case n.kind == "int" && logical == "time-millis", n.kind == "long" && logical == "time-micros":
		return timeLayout, unit
	case n.kind == "long" && logical[:i] == "timestamp-":
		return time.RFC3339Nano, unit
	case n.kind == "long" && logical[:i] == "local-timestamp-":
		return localLayout, unit
	}
	return "", 0
}

func formatUUID(b []byte) string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// formatLogical returns the JSON for a value of a logical type, or false if only the underlying type can represent it.
func formatLogical(typ *node, number int64, b []byte) (string, bool) {
	if _, scale, ok := typ.decimal(); ok && len(b) > 0 && len(b) <= maxDecimalSize {
		return rows.FormatDecimal(b, scale), true
	}
	if typ.binaryUUID() {
		return `"` + formatUUID(b) + `"`, true
	}

	layout, unit := typ.temporal()
	if layout == "" || (layout == timeLayout && (number < 0 || number >= int64(24*time.Hour/unit))) {
		return "", false
	}

	// A unit is either a whole number of seconds, as a day is, or a fraction of a second.
	t := time.Unix(number*int64(unit/time.Second), 0)
	if perSecond := int64(time.Second / unit); perSecond > 0 {
		t = time.Unix(number/perSecond, number%perSecond*int64(unit))
	}
	t = t.UTC()
	return `"` + t.Format(layout) + `"`, t.Year() >= 0 && t.Year() <= 9999
}

// parseTemporal converts a date or time in the notation of formatLogical to its underlying number.
func parseTemporal(text, layout string, unit time.Duration) (int64, bool) {
	t, err := time.Parse(layout, text)
	if err != nil {
		return 0, false
	}

	if layout == timeLayout {
		t = t.AddDate(1970, 0, 0) // a time without a date is parsed in the year 0
	}
	if unit > time.Second {
		return t.Unix() / int64(unit/time.Second), true
	}

	// A time that is far from 1970 overflows in nanoseconds.
	number := big.NewInt(t.Unix())
	number.Mul(number, big.NewInt(int64(time.Second/unit))).Add(number, big.NewInt(int64(t.Nanosecond())/int64(unit)))
	return number.Int64(), number.IsInt64()
}

// parseDecimal converts a number to a big-endian two's complement integer of the type's size.
func parseDecimal(n *node, v *jsontree.Value) ([]byte, error) {
	precision, scale, _ := n.decimal()
	b, ok := rows.Decimal{Precision: precision, Scale: scale}.Unscaled(v.Text, n.size)
	if !ok || (n.kind == "fixed" && len(b) > n.size) {
		return nil, fmt.Errorf("%s does not fit a decimal with precision %d and scale %d", v.Describe(), precision, scale)
	}
	return b, nil
}

func parseUUID(text string) ([]byte, bool) {
	if len(text) != 36 {
		return nil, false
	}
	b, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	return b, err == nil && len(b) == 16
}
