package codec

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func namedOrderType(t testing.TB) *Encoder {
	e, err := ReadNamedType([]string{"testdata/proto"}, "shop.Order")
	if err != nil {
		t.Fatal(err)
	}
	return e
}

func TestNamedTypeMisrepresentsNothing(t *testing.T) {
	d := NewDecoder(nil, "orders")
	d.ValueType = namedOrderType(t)
	for _, c := range []struct{ data, text, problem string }{
		{data: "", text: `{"id":0}`},
		{data: "\x08\x07\x12\x02\x08\x05\x1a\x02\x08\x01", text: `{"id":7,"price":{"cents":5},"at":"1970-01-01T00:00:01Z"}`},
		{data: "\x12\x02\x48\x01", text: `{"@unknownFields":["common.Price.9"],"id":0,"price":{"cents":0}}`},
		{data: "hi", problem: "does not declare"},
		{data: "\x0a\x01a", problem: "wire type 2"},
		{data: "\x08\x80\x80\x80\x80\x10", problem: "out of range"},
		{data: `{"id":7}`, problem: "Failed to decode as shop.Order"},
		{data: "\x00\x00\x00\x00\x01\x00\x08\x07\x12\x00", problem: "schema 1"},
	} {
		p := d.Part(&kgo.Record{Value: []byte(c.data)}, false, "")
		if c.problem != "" {
			c.text = c.data
		}
		if string(p.Text) != c.text || !strings.Contains(p.Problem, c.problem) {
			t.Errorf("%q: got %q and %q, want %q and %q", c.data, p.Text, p.Problem, c.text, c.problem)
		}
	}
	tombstone := &kgo.Record{Key: []byte("\x08\x07")}
	if d.Part(tombstone, false, "").Text != nil || d.Part(tombstone, true, "").Schema() != nil {
		t.Error("the type was applied to a key or to null")
	}
}

func TestReadNamedTypeExplainsMistakes(t *testing.T) {
	other := filepath.Join(t.TempDir(), "other.proto")
	if err := os.WriteFile(other, []byte(`package shop; message Order {}`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ paths, message, want string }{
		{"testdata/proto/shop/order.proto,testdata/proto", "shop.Order.Line", ""},
		{"testdata/proto", "Order", "it has [shop.Order, shop.Order.Line]"},
		{"testdata/proto", "shop.Absent", "no .proto file"},
		{"testdata/absent", "shop.Order", "no such file"},
		{"testdata/proto/shop/order.proto", "shop.Order", "common/price.proto"},
		{"testdata/proto," + other, "shop.Order", "name only one"},
	} {
		_, err := ReadNamedType(strings.Split(c.paths, ","), c.message)
		if (err == nil) != (c.want == "") || (err != nil && !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s in %s: got %v, want %q", c.message, c.paths, err, c.want)
		}
	}
}

func TestUnsupportedEditionDoesNotBreakADirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"a.proto": `edition = "2024"; package a; export message Order {}`,
		"b.proto": `edition = "2023"; package b; message Order {}`,
		"c.proto": `edition = "2024"; package c; message Order {}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	if _, err := ReadNamedType([]string{dir}, "b.Order"); err != nil {
		t.Error(err)
	}
	if _, err := ReadNamedType([]string{dir}, "c.Order"); err == nil || !strings.Contains(err.Error(), "edition 2024 is unsupported") {
		t.Errorf("got %v, want an unsupported edition", err)
	}
}

func FuzzNamedType(f *testing.F) {
	e := namedOrderType(f)
	f.Add([]byte("\x08\x07\x12\x02\x48\x05\x1a\x02\x08\x01"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if d := e.Decode(data); json.Valid(d.Text) != (d.Problem == "") || strings.Contains(d.Problem, "Internal error") {
			t.Errorf("got %q and %q", d.Text, d.Problem)
		}
	})
}
