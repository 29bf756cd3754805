package serde

import (
	"fmt"
	"sync"

	"github.com/fxamacker/cbor/v2"
)

// Major types and markers of CBOR (RFC 8949).
const (
	cborArray      = 4
	cborMap        = 5
	cborTag        = 6
	cborIndefinite = 31
	cborBreak      = 0xff
	// Tags 0 to 3 are timestamps and big integers, which the library decodes.
	cborLastScalarTag = 3
	// cborMagic is the encoding of cborSelfDescribed, a tag that only identifies the format.
	cborMagic         = "\xd9\xd9\xf7"
	cborSelfDescribed = 55799
)

var cborMode = sync.OnceValue(func() cbor.DecMode {
	mode, err := cbor.DecOptions{MaxNestedLevels: MaxDepth, MaxArrayElements: MaxInputBytes, MaxMapPairs: MaxInputBytes}.DecMode()
	if err != nil {
		panic("BUG: invalid CBOR options: " + err.Error())
	}
	return mode
})

func decodeCBOR(data []byte) ([]byte, error) {
	if err := cborMode().Wellformed(data); err != nil {
		return nil, err
	}
	w := &jsonWriter{in: data}
	return w.finish(w.cborItem(0))
}

// cborItem converts the next item. The input must be well-formed. Containers are not unmarshaled by
// the library, which would allocate about 50 bytes for each byte of an array of empty maps.
func (w *jsonWriter) cborItem(depth int) (err error) {
	major := w.in[0] >> 5
	indefinite := w.in[0]&0x1f == cborIndefinite
	argument, content := cborHead(w.in)
	switch {
	case major == cborArray || major == cborMap:
		w.in = content
		return w.container(major == cborMap, depth, func(n uint64) bool {
			if indefinite && w.in[0] == cborBreak {
				w.in = w.in[1:]
				return false
			}
			return indefinite || n < argument
		}, w.cborItem)
	case major == cborTag && argument > cborLastScalarTag:
		if depth >= MaxDepth {
			return errTooDeep
		}
		w.in = content
		if argument == cborSelfDescribed {
			return w.cborItem(depth + 1)
		}
		w.out = fmt.Appendf(w.out, `{"tag":%d,"value":`, argument)
		err = w.cborItem(depth + 1)
		w.out = append(w.out, '}')
		return err
	}

	var value any
	if w.in, err = cborMode().UnmarshalFirst(w.in, &value); err != nil {
		return err
	}
	return w.scalar(value)
}

// cborHead returns the argument of a well-formed item and the bytes that follow it.
func cborHead(item []byte) (argument uint64, rest []byte) {
	const oneByte, eightBytes = 24, 27
	info := item[0] & 0x1f
	if info < oneByte || info > eightBytes {
		return uint64(info), item[1:]
	}
	end := 1 + 1<<(info-oneByte)
	for _, b := range item[1:end] {
		argument = argument<<8 | uint64(b)
	}
	return argument, item[end:]
}
