package api

import (
	"reflect"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// errorFields are the fields of a response type, including nested ones, that hold error codes.
// They are determined once per type.
type errorFields struct {
	codes  []int // indexes of the error code fields
	nested []nestedErrors
}

type nestedErrors struct {
	field int // a struct or a slice of structs
	slice bool
	errorFields
}

// errorFieldsOf finds the error codes in a struct type.
func errorFieldsOf(structType reflect.Type) errorFields {
	var fields errorFields
	for i := range structType.NumField() {
		field := structType.Field(i).Type
		switch {
		case structType.Field(i).Name == "TopicConfigErrorCode": // it would count every failed CreateTopics entry as a success too
		case field == reflect.TypeFor[wire.ErrorCode]():
			fields.codes = append(fields.codes, i)
		case field.Kind() == reflect.Struct:
			fields.nest(i, false, field)
		case field.Kind() == reflect.Slice && field.Elem().Kind() == reflect.Struct:
			fields.nest(i, true, field.Elem())
		}
	}
	return fields
}

// nest adds a field unless it contains no error codes.
func (e *errorFields) nest(field int, slice bool, t reflect.Type) {
	inner := errorFieldsOf(t)
	if len(inner.codes)+len(inner.nested) > 0 {
		e.nested = append(e.nested, nestedErrors{field, slice, inner})
	}
}

// errorCounts counts the error codes of a response like Kafka's RequestMetrics, which counts every error code in a
// response separately.
type errorCounts struct {
	none   int64
	others map[wire.ErrorCode]int64 // nil while there are no errors
}

func (t *errorCounts) add(code wire.ErrorCode) {
	if code == wire.None {
		t.none++
		return
	}
	if t.others == nil {
		t.others = make(map[wire.ErrorCode]int64)
	}
	t.others[code]++
}

// each calls fn with every error code of a response, which must be addressable.
func (e *errorFields) each(value reflect.Value, fn func(code *wire.ErrorCode)) {
	for _, i := range e.codes {
		fn(value.Field(i).Addr().Interface().(*wire.ErrorCode))
	}
	for i := range e.nested {
		nested := &e.nested[i]
		field := value.Field(nested.field)
		if !nested.slice {
			nested.each(field, fn)
			continue
		}
		for j := range field.Len() {
			nested.each(field.Index(j), fn)
		}
	}
}

// countErrors adds a tally to the metrics of an API. A response without error codes counts as
// NONE.
func (s *served) countErrors(t *errorCounts) {
	if t.none == 0 && len(t.others) == 0 {
		t.none = 1
	}
	s.addErrors(t)
}

// addErrors is like countErrors, but counts nothing for an empty tally.
func (s *served) addErrors(t *errorCounts) {
	if t.none > 0 {
		s.noErrors.Add(t.none)
	}
	for code, n := range t.others {
		s.metrics.Error(code.Name()).Add(n)
	}
}

// countError counts one error code.
func (s *served) countError(code wire.ErrorCode) {
	if code == wire.None {
		s.noErrors.Inc()
	} else {
		s.metrics.Error(code.Name()).Inc()
	}
}

// countEncoded counts the error codes of an encoded response with its header. It returns the response and the position of its
// body, or nil if it is invalid.
func (c *Call) countEncoded(encoded []byte) (resp wire.Message, bodyAt int) {
	resp = wire.NewResponse(c.Header.APIKey)
	reader := wire.NewReader(encoded)
	if _, err := wire.DecodeResponseHeader(reader, c.Header.APIKey, c.Version); err != nil || resp == nil {
		return nil, 0
	}
	bodyAt = len(encoded) - reader.Remaining()

	resp.Decode(reader, c.Version)
	if reader.Err() != nil {
		return nil, 0
	}

	var tally errorCounts
	value := reflect.ValueOf(resp).Elem()
	fields := errorFieldsOf(value.Type())
	fields.each(value, func(code *wire.ErrorCode) { tally.add(*code) })
	c.row.countErrors(&tally)
	return resp, bodyAt
}
