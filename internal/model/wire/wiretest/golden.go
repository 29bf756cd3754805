// Package wiretest compares the encodings of the private protocol with golden files.
package wiretest

import (
	"encoding"
	"encoding/json"
	"maps"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// Golden checks that a file has exactly one line "name: encoding" for each entry of got. There is deliberately no flag that
// rewrites the file: its lines are what other builds send and have stored.
func Golden(t *testing.T, file string, got map[string]string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	missing := maps.Clone(got)
	for line := range strings.Lines(string(text)) {
		name, want, _ := strings.Cut(strings.TrimSpace(line), ": ")
		if got[name] != want {
			t.Errorf("%s: the encoding of %s has changed:\n got %s\nwant %s", file, name, got[name], want)
		}
		delete(missing, name)
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		t.Errorf("%s lacks this line:\n%s: %s", file, name, got[name])
	}
}

// Documents returns two JSON documents of a type: its zero value, and a value in which every field is set.
func Documents(t *testing.T, typ reflect.Type) string {
	t.Helper()
	full := reflect.New(typ).Elem()
	fill(t, full, new(0))
	text, err := json.Marshal([]any{reflect.Zero(typ).Interface(), full.Interface()})
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// fill sets everything in v to values derived from a counter.
func fill(t *testing.T, v reflect.Value, counter *int) {
	switch v.Kind() {
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[time.Time]() {
			*counter++
			v.Set(reflect.ValueOf(time.Unix(int64(*counter), 0).UTC()))
			return
		}
		if text, ok := v.Addr().Interface().(encoding.TextUnmarshaler); ok { // it is a string in JSON
			*counter++
			if err := text.UnmarshalText([]byte(strconv.Itoa(*counter))); err != nil {
				t.Fatal(err)
			}
			return
		}
		for i := range v.NumField() {
			field := v.Type().Field(i)
			tag := field.Tag.Get("json")
			if !field.Anonymous && tag == "" {
				t.Errorf("%v.%s has no JSON tag, so renaming it would change the protocol", v.Type(), field.Name)
			}
			if tag != "-" {
				fill(t, v.Field(i), counter)
			}
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(t, v.Elem(), counter)
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(t, v.Index(0), counter)
	case reflect.Array:
		fill(t, v.Index(0), counter)
	case reflect.Map:
		key := reflect.New(v.Type().Key()).Elem()
		value := reflect.New(v.Type().Elem()).Elem()
		fill(t, key, counter)
		fill(t, value, counter)
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(key, value)
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		*counter++
		v.SetString(strconv.Itoa(*counter))
	default: // a number; only floating-point types keep the fraction
		*counter++
		v.Set(reflect.ValueOf(float64(*counter%100) + 0.5).Convert(v.Type()))
	}
}
