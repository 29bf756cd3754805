package serde

import (
	"fmt"

	"github.com/tinylib/msgp/msgp"
)

func decodeMessagePack(data []byte) ([]byte, error) {
	w := &jsonWriter{in: data}
	return w.finish(w.msgpackItem(0))
}

// msgpackItem converts the next item.
func (w *jsonWriter) msgpackItem(depth int) (err error) {
	var size uint32
	var value any
	more := func(n uint64) bool { return n < uint64(size) }

	switch msgp.NextType(w.in) {
	case msgp.MapType:
		if size, w.in, err = msgp.ReadMapHeaderBytes(w.in); err != nil {
			return err
		}
		return w.container(true, depth, more, w.msgpackItem)
	case msgp.ArrayType:
		if size, w.in, err = msgp.ReadArrayHeaderBytes(w.in); err != nil {
			return err
		}
		return w.container(false, depth, more, w.msgpackItem)
	case msgp.ExtensionType, msgp.TimeType, msgp.Complex64Type, msgp.Complex128Type:
		return w.msgpackExtension()
	default:
		if value, w.in, err = msgp.ReadIntfBytes(w.in); err != nil {
			return err
		}
		return w.scalar(value)
	}
}

// msgpackExtension writes a timestamp as a string, and any other extension as its type and data.
func (w *jsonWriter) msgpackExtension() error {
	rest, err := msgp.Skip(w.in)
	if err != nil {
		return err
	}
	item := w.in[:len(w.in)-len(rest)]
	w.in = rest

	const ext8, ext32, timestamp = 0xc7, 0xc9, -1
	typeAt := 1 // the position of the type, which follows the length if there is one
	if item[0] >= ext8 && item[0] <= ext32 {
		typeAt += 1 << (item[0] - ext8)
	}
	if int8(item[typeAt]) == timestamp {
		t, _, err := msgp.ReadTimeBytes(item)
		if err != nil {
			return err
		}
		return w.scalar(t)
	}

	w.out = fmt.Appendf(w.out, `{"extension":%d,"data":"%x"}`, int8(item[typeAt]), item[typeAt+1:])
	return nil
}
