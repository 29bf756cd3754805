package wire

import (
	"reflect"
	"runtime"
	"testing"
)

// amplification is the maximum number of bytes allocated per byte of input. TestElementAmplification verifies it.
const amplification = 48

// budget returns the maximum memory for a message's fields after decoding inputBytes bytes. If decoding fails, each
// open array may have preallocated firstArrayBytes. Arrays are nested up to four levels.
func budget(inputBytes int) int {
	return amplification*inputBytes + 4*firstArrayBytes
}

// heldBytes adds up the memory that v refers to. Byte slices share memory with the input and
// do not count.
func heldBytes(v reflect.Value) int {
	total := 0
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			total += heldBytes(v.Field(i))
		}
	case reflect.Pointer:
		if !v.IsNil() {
			total += int(v.Type().Elem().Size()) + heldBytes(v.Elem())
		}
	case reflect.String:
		total += v.Len()
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return 0
		}
		total += v.Cap() * int(v.Type().Elem().Size())
		for i := range v.Len() {
			total += heldBytes(v.Index(i))
		}
	}
	return total
}

// hostileBodies returns inputs that maximize memory use: their counts fit the remaining bytes, and are followed by
// elements of every small size.
func hostileBodies(size int) [][]byte {
	var bodies [][]byte
	for _, fill := range []byte{0x00, 0x01, 0x02, 0x7f, 0x80, 0xff} {
		for _, counts := range [][]byte{
			nil,
			{0x00, 0x00, 0x40, 0x00},
			{0x7f, 0xff, 0xff, 0xff},
			{0x80, 0x80, 0x01},
			{0xff, 0xff, 0xff, 0xff, 0x0f},
		} {
			for offset := range 8 {
				body := make([]byte, size)
				for i := range body {
					body[i] = fill
				}
				copy(body[offset:], counts)
				bodies = append(bodies, body)
			}
		}
	}
	return bodies
}

// TestNestedCountsDoNotMultiplyAllocations verifies that total allocations, including garbage, are bounded by a
// multiple of the input size, even with nested arrays.
func TestNestedCountsDoNotMultiplyAllocations(t *testing.T) {
	bodies := hostileBodies(1 << 15)
	limit := 2 * budget(1<<15)
	forEachVersion(t, func(t *testing.T, info messageInfo, version int16) {
		all := func() {
			for _, body := range bodies {
				info.new().Decode(NewReader(body), version)
			}
		}
		if allocatedBytes(all) <= limit { // most messages allocate very little
			return
		}
		for _, body := range bodies {
			if n := allocatedBytes(func() { info.new().Decode(NewReader(body), version) }); n > limit {
				t.Errorf("version %d: %d bytes % x… allocate %d", version, len(body), body[:16], n)
			}
		}
	})
}

// TestElementAmplification verifies the constant amplification: it compares the size of the Go
// struct for an array's element with its minimum size in encoded form, for all versions.
func TestElementAmplification(t *testing.T) {
	forEachVersion(t, func(t *testing.T, info messageInfo, version int16) {
		checkElements(t, reflect.TypeOf(info.new()).Elem(), version)
	})
}

func checkElements(t *testing.T, structType reflect.Type, version int16) {
	for i := range structType.NumField() {
		f := structType.Field(i)
		info, special := fieldVersions[structType.Name()+"."+f.Name]
		if special && !info.present.has(version) {
			continue
		}
		element := f.Type
		for element.Kind() == reflect.Pointer || element.Kind() == reflect.Slice {
			element = element.Elem()
		}
		if element.Kind() != reflect.Struct {
			continue
		}
		checkElements(t, element, version)
		if f.Type.Kind() != reflect.Slice {
			continue
		}
		// The capacity is at most twice the number of elements read.
		if least := minEncodedBytes(element, version); 2*int(element.Size()) > amplification*least {
			t.Errorf("version %d: %s takes %d bytes of memory for %d", version, element.Name(), element.Size(), least)
		}
	}
}

// minEncodedBytes returns the minimum encoded size of a struct.
func minEncodedBytes(structType reflect.Type, version int16) int {
	type nested interface {
		SetDefaults()
		append(dst []byte, version int16) []byte
	}
	m := reflect.New(structType).Interface().(nested)
	zero := len(m.append(nil, version)) // nullable strings and arrays are null
	m.SetDefaults()                     // tagged fields are omitted
	return min(zero, len(m.append(nil, version)))
}

// allocatedBytes returns how many bytes f allocates, including garbage.
func allocatedBytes(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}
