package records

import (
	"encoding/base64"
	"encoding/json"

	"github.com/brolga-io/brolga/internal/failure"
)

// Cursor is the position at which a query resumes. For each partition, it holds the next offset and the offset to stop
// at. When reading forward, At is inclusive and Stop is exclusive; when reading backward, At is exclusive and Stop is
// inclusive.
type Cursor struct {
	Forward bool              `json:"f,omitempty"`
	At      map[int32]int64   `json:"a"`
	Stop    map[int32]int64   `json:"s"`
	Back    []map[int32]int64 `json:"b,omitempty"` // values of At for the previous pages, most recent last
}

// MaxBack is the maximum number of previous pages that a cursor records.
const MaxBack = 50

func (c Cursor) Encode() string {
	b, err := json.Marshal(c)
	if err != nil {
		panic("BUG: " + err.Error()) // a cursor always encodes successfully
	}
	return base64.RawURLEncoding.EncodeToString(b)
}

func decodeCursor(text string) (Cursor, error) {
	wrong := failure.Invalid("cursor", "Invalid cursor.")
	const longest = 1 << 20
	var c Cursor
	if len(text) > longest {
		return c, wrong
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return c, wrong
	}
	if json.Unmarshal(b, &c) != nil || len(c.At) == 0 || len(c.Back) > MaxBack {
		return c, wrong
	}
	for p, at := range c.At {
		if stop, ok := c.Stop[p]; !ok || at < 0 || stop < 0 || p < 0 {
			return c, wrong
		}
	}
	return c, nil
}
