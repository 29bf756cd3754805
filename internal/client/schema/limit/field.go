package limit

import (
	"errors"
	"slices"
	"strconv"
	"strings"
)

// Abbreviate shortens untrusted text for use in a message.
func Abbreviate(s string) string { return Truncate(s, 200) }

// Truncate cuts s to about n bytes and marks the omission.
func Truncate(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return strings.ToValidUTF8(s[:n], "") + "..."
}

// fieldError is an error at a position in a record.
type fieldError struct {
	path []string // innermost first
	err  error
}

func (e *fieldError) Unwrap() error { return e.err }

func (e *fieldError) Error() string {
	var path strings.Builder
	for _, step := range slices.Backward(e.path) {
		path.WriteString(step)
	}
	return "field " + Abbreviate(strings.TrimPrefix(path.String(), ".")) + ": " + e.err.Error()
}

// InField prefixes the path of err with a field name or map key, as in "field order.lines[2].price: ...". The path is
// built as the error is returned, so it costs nothing on success, and its length in the message is bounded.
func InField(name string, err error) error { return prefix("."+Abbreviate(name), err) }

// InItem is like InField for an array index.
func InItem(index int, err error) error { return prefix("["+strconv.Itoa(index)+"]", err) }

// prefix adds a step to the start of the path of err. If err already has a path, it is modified in place.
func prefix(step string, err error) error {
	if e, ok := errors.AsType[*fieldError](err); ok {
		e.path = append(e.path, step)
		return e
	}
	return &fieldError{[]string{step}, err}
}
