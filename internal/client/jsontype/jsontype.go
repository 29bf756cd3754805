package jsontype

import (
	"encoding/json"
	"fmt"
	"strconv"
)

// Done is the response to a change. With ?dryRun=true it only describes the effect.
type Done struct {
	Message  string   `json:"message" doc:"Summary of the change."`
	Command  string   `json:"command" doc:"Equivalent command line."`
	DryRun   bool     `json:"dryRun" doc:"Whether the request was only validated and nothing was changed."`
	Warnings []string `json:"warnings"`
	Risks    []string `json:"risks,omitempty" doc:"How the change can destroy records or change access. Only a dry run has them."`
}

// Int64 is a 64-bit integer that is encoded as a JSON string. It can be decoded from either a string or a number.
type Int64 int64

// MarshalJSON encodes the integer as a string.
func (i Int64) MarshalJSON() ([]byte, error) {
	return strconv.AppendQuote(nil, strconv.FormatInt(int64(i), 10)), nil
}

// UnmarshalJSON accepts both "12" and 12.
func (i *Int64) UnmarshalJSON(b []byte) error {
	text := string(b)
	if len(b) > 0 && b[0] == '"' {
		if err := json.Unmarshal(b, &text); err != nil {
			return err
		}
	}
	return i.UnmarshalText([]byte(text))
}

// UnmarshalText parses a decimal integer, as used in query parameters.
func (i *Int64) UnmarshalText(b []byte) error {
	n, err := strconv.ParseInt(string(b), 10, 64)
	if err != nil {
		return fmt.Errorf("invalid value %q: must be a 64-bit integer", b)
	}
	*i = Int64(n)
	return nil
}

// Millis is a time or duration in milliseconds. It is small enough for a JavaScript number.
type Millis int64

// Enum is a string type with a fixed set of values.
type Enum interface{ Values() []string }

// OrZero returns the value of an optional field, or the zero value if it is nil.
func OrZero[T any](p *T) (value T) {
	if p != nil {
		value = *p
	}
	return value
}
