package httpproxy

import (
	"net/http"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/tidwall/gjson"
)

// maxDepth limits the nesting of JSON, because the parser is recursive.
const maxDepth = 500

var errNotJSON = fail(http.StatusBadRequest, "The request is not valid JSON.")

// parseJSON validates a JSON text and removes its whitespace. It is several times as fast as package json, which would take more CPU
// time than everything else that producing a record needs.
func parseJSON(text []byte) (gjson.Result, error) {
	var out strings.Builder
	out.Grow(len(text))
	depth, copied := 0, 0
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case '{', '[':
			if depth++; depth > maxDepth {
				return gjson.Result{}, fail(http.StatusBadRequest, "The JSON has more than %d levels of nesting.", maxDepth)
			}
		case '}', ']':
			depth--
		case ' ', '\t', '\r', '\n':
			out.Write(text[copied:i])
			copied = i + 1
		}
	}
	out.Write(text[copied:])
	if !gjson.ValidBytes(text) || !utf8.Valid(text) {
		return gjson.Result{}, errNotJSON
	}
	return gjson.Parse(out.String()), nil
}

// eachField calls f for the members of an object that are not null, until it returns an error.
func eachField(v gjson.Result, what string, f func(name string, value gjson.Result) error) (err error) {
	if !v.IsObject() {
		return invalid("Invalid request: %s must be a JSON object.", what)
	}
	v.ForEach(func(name, value gjson.Result) bool {
		if value.Type != gjson.Null {
			err = f(name.Str, value)
		}
		return err == nil
	})
	return err
}

// eachElement calls f for the elements of an array, until it returns an error.
func eachElement(v gjson.Result, what string, limit int, f func(gjson.Result) error) (err error) {
	if !v.IsArray() {
		return invalid("Invalid request: %s must be a JSON array.", what)
	}
	count := 0
	v.ForEach(func(_, value gjson.Result) bool {
		if count++; count > limit {
			err = fail(http.StatusRequestEntityTooLarge, "The request has more than %d %s.", limit, what)
		} else {
			err = f(value)
		}
		return err == nil
	})
	return err
}

func unknownField(name string) error { return invalid("Invalid request: unknown field %.100q.", name) }

// stringField returns a copy of a string, which therefore does not keep the request in memory.
func stringField(name string, v gjson.Result) (string, error) {
	if v.Type != gjson.String {
		return "", invalid("Invalid request: %s must be a string.", name)
	}
	return strings.Clone(v.Str), nil
}

// numberField returns a number that is not negative. Like Confluent's proxy, it accepts one in quotes.
func numberField(name string, v gjson.Result) (int32, error) {
	n, err := strconv.ParseUint(strings.Trim(v.Raw, `"`), 10, 31)
	if err != nil {
		return 0, invalid("Invalid request: %s must be an integer that is not negative.", name)
	}
	return int32(n), nil
}
