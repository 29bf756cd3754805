package serde

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"unicode/utf8"
)

// cases lists inputs in hex. An empty format means that deserialization must fail.
var cases = []struct{ deserializer, input, format, text string }{
	{Auto, "34373131", String, "4711"},
	{Auto, "0000000000001267", Long, "4711"},
	{Auto, "fffffffffffffffe", Long, "-2"},
	{Auto, "00001267", Int, "4711"},
	{Auto, "0123456789abcdef0123456789abcdef", UUID, "01234567-89ab-cdef-0123-456789abcdef"},
	{Auto, "81a16101", MessagePack, `{"a":1}`},
	{Auto, "82a17a01a161a43c22c3a9", MessagePack, `{"z":1,"a":"<\"é"}`},
	{Auto, "8101a161", MessagePack, `{"1":"a"}`},
	{Auto, "96cfffffffffffffffffd080cb3ff8000000000000c0c401ffd40501", MessagePack,
		`[18446744073709551615,-128,1.5,null,"ff",{"extension":5,"data":"01"}]`},
	{Auto, "91d6ff00000001", MessagePack, `["1970-01-01T00:00:01Z"]`},
	{Auto, "a26161016162820203", CBOR, `{"a":1,"b":[2,3]}`},
	{Auto, "83616161626163", CBOR, `["a","b","c"]`},
	{Auto, "bf6346756ef563416d7421ff", CBOR, `{"Fun":true,"Amt":-2}`},
	{Auto, "d9d9f7a10102", CBOR, `{"1":2}`},
	{Auto, "00ff", "", ""},
	{Auto, "81a16101ff", "", ""},
	{CBOR, "84f97e00c249010000000000000000c101d8206161", CBOR, `["NaN",18446744073709551616,"1970-01-01T00:00:01Z",{"tag":32,"value":"a"}]`},
	{CBOR, "7f616161" + "62ff", CBOR, `"ab"`},
	{CBOR, "9bffffffffffffffff", "", ""},
	{CBOR, strings.Repeat("81", 5000) + "01", "", ""},
	{CBOR, strings.Repeat("d820", 5000) + "01", "", ""},
	{CBOR, "a18001", "", ""},
	{MessagePack, "cd1267", MessagePack, "4711"},
	{MessagePack, "ddffffffff", "", ""},
	{MessagePack, "c6ffffffff", "", ""},
	{MessagePack, strings.Repeat("91", 5000) + "01", "", ""},
	{Short, "fffe", Short, "-2"},
	{Int, "34373131", Int, "876032305"},
	{Long, "00001267", "", ""},
	{Float, "3dcccccd", Float, "0.1"},
	{Double, "40b2678000000000", Double, "4711.5"},
	{String, "0061", String, "\x00a"},
	{String, "ff", "", ""},
	{Hex, "6100ff", Hex, "61 00 ff"},
}

func unhex(t testing.TB, s string) []byte {
	t.Helper()
	b, err := hex.DecodeString(s)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestDeserialize(t *testing.T) {
	for _, c := range cases {
		d, _ := Lookup(c.deserializer)
		got, err := d.Deserialize(unhex(t, c.input))
		if wantErr := c.format == ""; (err != nil) != wantErr {
			t.Errorf("%s(%.40s): got error %v, want an error: %t", c.deserializer, c.input, err, wantErr)
		}
		if got.Format != c.format {
			t.Errorf("%s(%.40s): got format %q, want %q", c.deserializer, c.input, got.Format, c.format)
		}
		if string(got.Text) != c.text {
			t.Errorf("%s(%.40s): got text %q, want %q", c.deserializer, c.input, got.Text, c.text)
		}
	}
	if _, ok := Lookup("avro"); ok {
		t.Error("Lookup accepted an unknown name")
	}
}

func TestSizeLimits(t *testing.T) {
	array := func(head string, n int, element byte) []byte {
		return append(append([]byte(head), byte(n>>24), byte(n>>16), byte(n>>8), byte(n)), bytes.Repeat([]byte{element}, n)...)
	}
	if _, err := builtin(MessagePack).Deserialize(array("\xdd", MaxInputBytes, 1)); err != errTooLarge {
		t.Errorf("oversized input: got %v, want %v", err, errTooLarge)
	}
	if _, err := builtin(MessagePack).Deserialize(array("\xdb", MaxInputBytes-5, 0)); err != errTooLarge {
		t.Errorf("oversized output: got %v, want %v", err, errTooLarge)
	}
	const n = 100_000
	for name, data := range map[builtin][]byte{MessagePack: array("\xdd", n, 0x80), CBOR: array("\x9a", n, 0xa0)} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := name.Deserialize(data)
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; err != nil || allocated > 40*n {
			t.Errorf("%s: %d empty maps allocated %d bytes, error %v", name, n, allocated, err)
		}
	}
}

// FuzzDeserialize checks that every deserializer returns UTF-8, and valid JSON for structured formats.
func FuzzDeserialize(f *testing.F) {
	for _, c := range cases {
		f.Add(unhex(f, c.input))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, name := range Names() {
			d, _ := Lookup(name)
			v, err := d.Deserialize(data)
			structured := v.Format == MessagePack || v.Format == CBOR
			if err == nil && (!utf8.Valid(v.Text) || (structured && !json.Valid(v.Text))) {
				t.Errorf("%s(%x) = %q", name, data, v.Text)
			}
		}
	})
}

func TestConversionsOfSmallInputsAreLimited(t *testing.T) {
	var running atomic.Int32
	var callers sync.WaitGroup
	for range 10 * cap(smallSlots) {
		callers.Go(func() {
			Convert([]byte{1}, func([]byte) ([]byte, error) {
				defer running.Add(-1)
				if n := int(running.Add(1)); n > cap(smallSlots) {
					t.Errorf("%d conversions run at once", n)
				}
				for range 100 {
					runtime.Gosched()
				}
				return nil, nil
			})
		})
	}
	callers.Wait()
}
