package rows

import (
	"fmt"
	"math"
	"math/big"
	"strconv"

	"github.com/brolga-io/brolga/internal/client/schema/column"
	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// ConnectDecimal is the name of Kafka Connect's decimal type.
const ConnectDecimal = connect + "Decimal"

// VariableScaleDecimal is the name of Debezium's type for a decimal that has its scale in each value.
const VariableScaleDecimal = "io.debezium.data.VariableScaleDecimal"

// Decimal is a declared decimal type. A precision of zero is unknown.
type Decimal struct{ Precision, Scale int }

// ParseDecimal returns the type with the given parameters. ok is false, and the precision unknown, if there is no valid scale.
func ParseDecimal(precision, scale string) (d Decimal, ok bool) {
	var err error
	if d.Scale, err = strconv.Atoi(scale); err != nil {
		return Decimal{}, false
	}
	d.Precision, _ = strconv.Atoi(precision) // optional
	return d, true
}

// ConnectParameters is like ParseDecimal for the parameters of a ConnectDecimal, which are a JSON object.
func ConnectParameters(parameters *jsontree.Value) (Decimal, bool) {
	return ParseDecimal(parameters.Get("connect.decimal.precision").Str(), parameters.Get("scale").Str())
}

// Type returns a decimal type if a column can have these parameters, and otherwise the string type.
func (d Decimal) Type() column.Type {
	if d.Precision < 1 || d.Precision > column.MaxPrecision || d.Scale < 0 || d.Scale > d.Precision {
		return column.Type{Kind: column.String, Numeric: true}
	}
	return column.Type{Kind: column.Decimal, Precision: d.Precision, Scale: d.Scale}
}

// FromBytes converts an unscaled value in big-endian two's complement. It fails instead of rounding.
func (d Decimal) FromBytes(unscaled []byte, scale int64) (column.Value, error) {
	if len(unscaled) == 0 || len(unscaled) > limit.NumberLength || scale > limit.NumberLength || scale < -limit.NumberLength {
		return column.Value{}, fmt.Errorf("a decimal of %d bytes with scale %d is out of range", len(unscaled), scale)
	}
	if d.Type().Kind == column.Decimal && scale == int64(d.Scale) && d.clearlyFits(unscaled) {
		return Bytes(unscaled), nil
	}
	return d.FromText(FormatDecimal(unscaled, int(scale)))
}

// clearlyFits spares most values the cost of exact arithmetic. Its margin is far larger than its rounding error.
func (d Decimal) clearlyFits(unscaled []byte) bool {
	estimate := float64(int8(unscaled[0]))
	for _, b := range unscaled[1:] {
		estimate = estimate*256 + float64(b)
	}
	return len(unscaled) <= 16 && math.Abs(estimate) < 0.999*math.Pow10(d.Precision)
}

// FromText converts a valid JSON number of bounded size. It fails instead of rounding.
func (d Decimal) FromText(number string) (column.Value, error) {
	if d.Type().Kind == column.String {
		return Bytes([]byte(number)), nil
	}
	unscaled, ok := d.Unscaled(number, 0)
	if !ok {
		return column.Value{}, fmt.Errorf("%s does not fit a decimal with precision %d and scale %d",
			limit.Abbreviate(number), d.Precision, d.Scale)
	}
	return Bytes(unscaled), nil
}

// Unscaled converts a valid JSON number to big-endian two's complement of at least size bytes, if it fits d exactly.
func (d Decimal) Unscaled(number string, size int) ([]byte, bool) {
	value, _ := new(big.Rat).SetString(number)
	unscaled := value.Mul(value, new(big.Rat).SetInt(pow10(d.Scale))).Num()
	if !value.IsInt() || len(new(big.Int).Abs(unscaled).String()) > d.Precision {
		return nil, false
	}

	// A negative number is the complement of the bytes of -unscaled-1. The extra bit is for the sign.
	magnitude := unscaled
	if unscaled.Sign() < 0 {
		magnitude = new(big.Int).Not(unscaled)
	}
	b := magnitude.FillBytes(make([]byte, max(size, magnitude.BitLen()/8+1)))
	if unscaled.Sign() < 0 {
		for i := range b {
			b[i] = ^b[i]
		}
	}
	return b, true
}

// FormatDecimal returns the digits for an unscaled value of at least one byte, in big-endian two's complement.
func FormatDecimal(b []byte, scale int) string {
	unscaled := new(big.Int).SetBytes(b)
	if b[0] >= 0x80 {
		unscaled.Sub(unscaled, new(big.Int).Lsh(big.NewInt(1), uint(8*len(b))))
	}
	if scale < 0 {
		return unscaled.Mul(unscaled, pow10(-scale)).String()
	}
	return new(big.Rat).SetFrac(unscaled, pow10(scale)).FloatString(scale)
}

func pow10(n int) *big.Int { return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(n)), nil) }
