package java

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
)

// JSONValue is a value from a user's JSON file. The errors of its accessors have the same text
// as in the Java tools and quote the value.
type JSONValue struct{ Raw json.RawMessage }

// ParseJSON parses the first JSON value and ignores any text after it.
func ParseJSON(text string) (JSONValue, bool) {
	d := json.NewDecoder(strings.NewReader(text))
	var v JSONValue
	err := d.Decode(&v.Raw)
	return v, err == nil
}

func (v JSONValue) String() string {
	var b bytes.Buffer
	if json.Compact(&b, v.Raw) != nil {
		return string(v.Raw)
	}
	return b.String()
}

// Object returns the fields of a JSON object, or an error if v has another type.
func (v JSONValue) Object() (JSONFields, error) {
	var fields map[string]json.RawMessage
	if v.Raw[0] != '{' || json.Unmarshal(v.Raw, &fields) != nil {
		return nil, jsonMapping("Expected JSON object, received " + v.String())
	}
	return fields, nil
}

// Array returns the elements of a JSON array, or an error if v has another type.
func (v JSONValue) Array() ([]JSONValue, error) {
	var items []json.RawMessage
	if v.Raw[0] != '[' || json.Unmarshal(v.Raw, &items) != nil {
		return nil, jsonMapping("Expected JSON array, received " + v.String())
	}
	values := make([]JSONValue, len(items))
	for i, item := range items {
		values[i] = JSONValue{item}
	}
	return values, nil
}

// Text returns a JSON string, or an error if v has another type.
func (v JSONValue) Text() (string, error) {
	var s string
	if v.Raw[0] != '"' || json.Unmarshal(v.Raw, &s) != nil {
		return "", jsonMapping("Expected `String` value, received " + v.String())
	}
	return s, nil
}

// Int32 returns a JSON number, or an error if v is not an integer that fits in 32 bits.
func (v JSONValue) Int32() (int32, error) {
	n, err := strconv.ParseInt(string(v.Raw), 10, 32)
	if err != nil {
		return 0, jsonMapping("Expected `Integer` value, received " + v.String())
	}
	return int32(n), nil
}

// Int64 returns a JSON number, or an error if v is not an integer that fits in 64 bits.
func (v JSONValue) Int64() (int64, error) {
	n, err := strconv.ParseInt(string(v.Raw), 10, 64)
	if err != nil {
		return 0, jsonMapping("Expected `Long` value, received " + v.String())
	}
	return n, nil
}

// JSONFields holds the undecoded fields of a JSON object by name.
type JSONFields map[string]json.RawMessage

// Field returns a required field.
func (o JSONFields) Field(name string) (JSONValue, error) {
	raw, ok := o[name]
	if !ok {
		return JSONValue{}, jsonMapping("No such field exists: `" + name + "`")
	}
	return JSONValue{raw}, nil
}

func jsonMapping(text string) error {
	return &Exception{Class: "com.fasterxml.jackson.databind.JsonMappingException", Text: text}
}

// Int32s returns a JSON array whose elements are all valid for Int32.
func (v JSONValue) Int32s() ([]int32, error) {
	items, err := v.Array()
	if err != nil {
		return nil, err
	}

	list := make([]int32, len(items))
	for i, item := range items {
		if list[i], err = item.Int32(); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// Texts returns a JSON array whose elements are all strings.
func (v JSONValue) Texts() ([]string, error) {
	items, err := v.Array()
	if err != nil {
		return nil, err
	}

	list := make([]string, len(items))
	for i, item := range items {
		if list[i], err = item.Text(); err != nil {
			return nil, err
		}
	}
	return list, nil
}
