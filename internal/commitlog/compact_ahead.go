package commitlog

import "github.com/brolga-io/brolga/internal/batch"

// lookahead is how many records of a batch are processed together.
const lookahead = 64

// ahead returns the records of a batch in groups, and first touches the map slots of all their
// keys. The processor then waits for that memory once instead of once per record, which is
// most of the work with a large map.
type ahead struct {
	records [lookahead]batch.Brief
	keys    [lookahead]keyHash // of the records with a key
	touched int64
}

// next returns the next records of the walker, none at the end of the batch. They
// are valid until the next call.
func (a *ahead) next(w *batch.Walker, h *batch.Header, keys *keyMap) []batch.Brief {
	most := lookahead
	if h.Codec() != batch.None {
		most = 1 // the next one may overwrite it
	}
	n := 0
	for n < most && w.Next(&a.records[n]) {
		if key := a.records[n].Key; key != nil {
			a.keys[n] = keys.hash(key)
		}
		n++
	}
	if n > 1 {
		a.touched += keys.touch(a.keys[:n])
	}
	return a.records[:n]
}
