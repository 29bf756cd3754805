package httpproxy

import (
	"bytes"
	"errors"
	"net/http"
	"strconv"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// unmarshal decodes a request. It rejects unknown fields, so that a misspelled one is not ignored.
func unmarshal(text []byte, into any) error {
	// Records may have duplicate names, and looking for them would be slow.
	err := json.Unmarshal(text, into, json.RejectUnknownMembers(true), jsontext.AllowDuplicateNames(true))
	if err == nil {
		return nil
	}
	if own, ok := errors.AsType[*apiError](err); ok {
		return own
	}
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		return fail(http.StatusBadRequest, "The request is not valid JSON in UTF-8: %v at byte %d.", syntax.Err, syntax.ByteOffset)
	}
	mismatch, ok := errors.AsType[*json.SemanticError](err)
	switch {
	case !ok:
		return fail(http.StatusBadRequest, "The request is not valid JSON: %v.", err)
	case errors.Is(err, json.ErrUnknownName):
		return invalid("Invalid request: unknown field %.100q.", mismatch.JSONPointer.LastToken())
	case mismatch.JSONPointer == "":
		return invalid("Invalid request: the body must be a JSON object.")
	}
	return invalid("Invalid request: the value at %.100s has the wrong type or is out of range.", mismatch.JSONPointer)
}

// jsonValue is any JSON without whitespace. It is nil for null.
type jsonValue []byte

// UnmarshalJSON implements json.Unmarshaler.
func (v *jsonValue) UnmarshalJSON(text []byte) error {
	*v = nil
	if text[0] == 'n' {
		return nil
	}
	*v = bytes.Clone(text)
	if bytes.ContainsAny(text, " \t\r\n") {
		return (*jsontext.Value)(v).Compact()
	}
	return nil
}

// unquoted returns the text of a number or a Boolean, which Confluent's proxy also accepts in quotes, or of a simple string.
func (v jsonValue) unquoted() string { return string(bytes.Trim(v, `"`)) }

// number is an integer that is not negative, with or without quotes. It is 0 for null.
type number int32

// UnmarshalJSON implements json.Unmarshaler.
func (n *number) UnmarshalJSON(text []byte) error {
	if text[0] == 'n' {
		return nil
	}
	parsed, err := strconv.ParseUint(jsonValue(text).unquoted(), 10, 31)
	*n = number(parsed)
	return err
}

// or returns fallback if n is nil.
func (n *number) or(fallback int32) int32 {
	if n == nil {
		return fallback
	}
	return int32(*n)
}

// objects is an array of at most maxRecords objects. A plain slice would be decoded before its length could be checked.
type objects[T any] []T

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (list *objects[T]) UnmarshalJSONFrom(in *jsontext.Decoder) error {
	errShape := errors.New("expected an array of objects")
	start, err := in.ReadToken()
	switch {
	case err != nil || start.Kind() == 'n':
		return err
	case start.Kind() != '[':
		return errShape
	}
	for in.PeekKind() == '{' {
		if len(*list) == maxRecords {
			return fail(http.StatusRequestEntityTooLarge, "The request has more than %d records or headers.", maxRecords)
		}
		*list = append(*list, *new(T))
		if err := json.UnmarshalDecode(in, &(*list)[len(*list)-1]); err != nil {
			return err
		}
	}
	end, err := in.ReadToken()
	if err == nil && end.Kind() != ']' {
		return errShape
	}
	return err
}
