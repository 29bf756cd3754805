package httpproxy

import (
	"bytes"
	"cmp"
	"errors"
	"net/http"
	"regexp"
	"strconv"
	"sync"
	"unicode/utf8"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/tidwall/pretty"

	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
)

var requestOptions = json.JoinOptions(
	json.RejectUnknownMembers(true),    // so that a misspelled field is not ignored
	jsontext.AllowDuplicateNames(true), // records may have them, and looking for them would be slow
	jsontext.AllowInvalidUTF8(true),    // records may have lone surrogates
	json.WithUnmarshalers(json.JoinUnmarshalers(
		json.UnmarshalFunc(unmarshalString), json.UnmarshalFunc(unmarshalInt32), json.UnmarshalFunc(unmarshalInt64))),
)

// unmarshal decodes a request.
func unmarshal(text []byte, into any) error {
	if !utf8.Valid(text) {
		return fail(http.StatusBadRequest, "The request is not in UTF-8.")
	}

	err := json.Unmarshal(bytes.TrimPrefix(text, []byte(byteOrderMark)), into, requestOptions)
	if err == nil {
		return nil
	}

	if own, ok := errors.AsType[*apiError](err); ok {
		return own
	}
	if syntax, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		return fail(http.StatusBadRequest, "The request is not valid JSON: %v at byte %d.", syntax.Err, syntax.ByteOffset)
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

// unmarshalString rejects a lone surrogate, which requestOptions would otherwise let through.
func unmarshalString(text []byte, s *string) error {
	return cmp.Or(checkSurrogates(text), json.Unmarshal(text, s))
}

// unmarshalInt64 accepts an integer with or without quotes.
func unmarshalInt64(text []byte, n *int64) error {
	return json.Unmarshal(text, n, json.StringifyNumbers(text[0] == '"'))
}

// unmarshalInt32 is like unmarshalInt64, but rejects a negative number, which is neither a partition nor an ID.
func unmarshalInt32(text []byte, n *int32) error {
	if text[0] == 'n' { // null
		return nil
	}
	parsed, err := strconv.ParseUint(jsonValue(text).unquoted(), 10, 31)
	*n = int32(parsed)
	return err
}

// escape matches a surrogate pair, or any other escape sequence of JSON.
var escape = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\\u[dD][89abAB]..\\u[dD][c-fC-F]..|\\u....|\\.`) })

// normalizeEscapes gives the strings in valid JSON one spelling, and changes nothing else. Like Confluent's proxy, it escapes only what
// it must, with digits in upper case. That includes lone surrogates, which UTF-8 cannot represent.
func normalizeEscapes(text []byte) []byte {
	return escape().ReplaceAllFunc(text, func(sequence []byte) []byte {
		character, err := jsontext.AppendUnquote(nil, `"`+string(sequence)+`"`)
		if err != nil {
			return append([]byte(`\u`), bytes.ToUpper(sequence[2:])...)
		}
		quoted := jsontree.AppendString(nil, string(character))
		return quoted[1 : len(quoted)-1]
	})
}

// checkSurrogates rejects valid JSON that has a lone surrogate, which decoding would replace with U+FFFD.
func checkSurrogates(text jsontext.Value) error {
	if bytes.Contains(text, []byte(`\u`)) && !text.IsValid(jsontext.AllowDuplicateNames(true)) && isJSON(text) {
		return fail(http.StatusBadRequest, "A string has a lone surrogate, such as half of an emoji. Only the format JSON can store that.")
	}
	return nil
}

// jsonValue is any JSON without whitespace. It is nil for null.
type jsonValue []byte

// UnmarshalJSON implements json.Unmarshaler.
func (v *jsonValue) UnmarshalJSON(text []byte) error {
	*v = nil
	if text[0] != 'n' { // null
		*v = pretty.Ugly(text) // unlike Compact, it does not validate the text again
	}
	return nil
}

// unquoted returns the text of a number or a Boolean, which Confluent's proxy also accepts in quotes, or of a simple string.
func (v jsonValue) unquoted() string { return string(bytes.Trim(v, `"`)) }

// objects is an array of at most maxRecords objects. A plain slice would be decoded before its length could be checked.
type objects[T any] []T

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (list *objects[T]) UnmarshalJSONFrom(decoder *jsontext.Decoder) error {
	errShape := errors.New("expected an array of objects")
	start, err := decoder.ReadToken()
	switch {
	case err != nil || start.Kind() == 'n':
		return err
	case start.Kind() != '[':
		return errShape
	}

	for decoder.PeekKind() == '{' {
		if len(*list) == maxRecords {
			return fail(http.StatusRequestEntityTooLarge, "The request has more than %d records or headers.", maxRecords)
		}
		*list = append(*list, *new(T))
		if err := json.UnmarshalDecode(decoder, &(*list)[len(*list)-1]); err != nil {
			return err
		}
	}

	end, err := decoder.ReadToken()
	if err == nil && end.Kind() != ']' {
		return errShape
	}
	return err
}
