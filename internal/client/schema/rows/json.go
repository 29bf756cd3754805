package rows

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/brolga-io/brolga/internal/client/schema/column"
)

// The limits of Spark's JSON parser. Beyond them, get_json_object silently returns null, even for the other members of a text.
const (
	maxJSONDepth       = 1000
	maxJSONNumberBytes = 1000
	maxJSONNameBytes   = 50_000
)

var errJSONLimits = Unfit(fmt.Errorf("the JSON has more than %d levels, a number of more than %d bytes or a name of more than %d",
	maxJSONDepth, maxJSONNumberBytes, maxJSONNameBytes))

// JSON returns the value for well-formed JSON text, or an Unfit error if some engine cannot read it. JSON's null is the column's null.
func JSON(text []byte) (column.Value, error) {
	if string(text) == "null" {
		return column.Value{}, nil
	}

	// Most texts need no second parse: they are too short to reach a limit, and have no escape that could be a surrogate.
	if len(text) <= maxJSONNumberBytes && !bytes.Contains(text, []byte(`\ud`)) && !bytes.Contains(text, []byte(`\uD`)) {
		return Text(text)
	}

	decoder := jsontext.NewDecoder(bytes.NewBuffer(slices.Clip(text)), jsontext.AllowDuplicateNames(true))
	for {
		start := decoder.InputOffset()
		token, err := decoder.ReadToken()
		if errors.Is(err, io.EOF) {
			return Bytes(text), nil
		} else if err != nil { // that includes half of a surrogate pair, for which DuckDB fails the whole query
			return column.Value{}, ErrUTF8
		}

		depth := decoder.StackDepth()
		container, count := decoder.StackIndex(depth)
		longerThan := func(n int) bool {
			literal := text[start:decoder.InputOffset()]
			return len(literal) > n && len(bytes.TrimLeft(literal, ",: \t\r\n")) > n
		}
		longNumber := token.Kind() == '0' && longerThan(maxJSONNumberBytes)                    // '0' is the kind of every number
		longName := container == '{' && count%2 == 1 && longerThan(maxJSONNameBytes+len(`""`)) // the count includes both names and values
		if depth > maxJSONDepth || longNumber || longName {
			return column.Value{}, errJSONLimits
		}
	}
}
