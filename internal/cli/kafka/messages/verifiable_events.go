package messages

import (
	"math"
	"sync"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// eventWriter prints the events of a verifiable tool, one JSON object per line. Several
// goroutines may use it.
type eventWriter struct {
	env *process.Env
	mu  sync.Mutex
}

// write prints an event: the timestamp and name, followed by the fields of a struct if fields is not nil. The struct must have at
// least one field in JSON.
func (w *eventWriter) write(name string, fields any) {
	w.mu.Lock()
	defer w.mu.Unlock()

	line := `{"timestamp":` + adminclient.JSON(w.env.Now().UnixMilli()) + `,"name":` + adminclient.JSON(name)
	if fields != nil {
		line += "," + adminclient.JSON(fields)[1:] // without the opening brace
	} else {
		line += "}"
	}

	w.env.Outln(line)
	_ = w.env.Flush()
}

// jsonText is a string, or null if bytes is nil.
type jsonText struct{ bytes []byte }

func (t jsonText) MarshalJSON() ([]byte, error) {
	if t.bytes == nil {
		return []byte("null"), nil
	}
	return []byte(adminclient.JSON(string(t.bytes))), nil
}

// jsonDouble is formatted like Java's Double.toString. As in Jackson, NaN and infinity are
// quoted.
type jsonDouble float64

func (d jsonDouble) MarshalJSON() ([]byte, error) {
	text := java.Double(float64(d), 64)
	if math.IsNaN(float64(d)) || math.IsInf(float64(d), 0) {
		text = adminclient.JSON(text)
	}
	return []byte(text), nil
}
