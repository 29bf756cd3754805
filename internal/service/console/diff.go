package console

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/brolga-io/brolga/internal/service/console/view"
)

// decodeAny decodes JSON, preserving numbers as json.Number.
func decodeAny(b []byte) (any, error) {
	var v any
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	return v, d.Decode(&v)
}

// diff returns the operations that transform before into now. An array whose length has changed is replaced as a whole.
func diff(before, now any, path []any) []view.Op {
	switch current := now.(type) {
	case map[string]any:
		previous, ok := before.(map[string]any)
		if !ok {
			break
		}

		var ops []view.Op
		for _, name := range slices.Sorted(maps.Keys(current)) {
			if before, ok := previous[name]; ok {
				ops = append(ops, diff(before, current[name], appendStep(path, name))...)
			} else {
				ops = append(ops, setOp(appendStep(path, name), current[name]))
			}
		}
		for _, name := range slices.Sorted(maps.Keys(previous)) {
			if _, ok := current[name]; !ok {
				ops = append(ops, view.Op{Path: appendStep(path, name), Remove: true})
			}
		}
		return ops
	case []any:
		previous, ok := before.([]any)
		if !ok || len(previous) != len(current) {
			break
		}

		var ops []view.Op
		for i := range current {
			ops = append(ops, diff(previous[i], current[i], appendStep(path, i))...)
		}
		return ops
	}

	// What remains are scalars, and values whose type or length has changed.
	if reflect.DeepEqual(before, now) {
		return nil
	}
	return []view.Op{setOp(path, now)}
}

// appendStep appends a step to a copy of the path.
func appendStep(path []any, step any) []any {
	return append(path[:len(path):len(path)], step)
}

func setOp(path []any, value any) view.Op {
	b, err := json.Marshal(value)
	if err != nil {
		panic("BUG: " + err.Error()) // the value was decoded from JSON
	}
	return view.Op{Path: path, Value: b}
}
