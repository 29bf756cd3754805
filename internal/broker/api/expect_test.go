package api

import (
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// expectEqual reports whether got equals want, and fails the test if not. The format and its arguments name the value.
func expectEqual[T comparable](t testing.TB, got, want T, format string, args ...any) bool {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", fmt.Sprintf(format, args...), readable(got), readable(want))
	}
	return got == want
}

// requireEqual is like expectEqual, but a difference ends the test.
func requireEqual[T comparable](t testing.TB, got, want T, format string, args ...any) {
	t.Helper()
	if !expectEqual(t, got, want, format, args...) {
		t.FailNow()
	}
}

// readable replaces an error code, which would print as its default message, with its name.
func readable(v any) any {
	if code, ok := v.(wire.ErrorCode); ok {
		return code.Name()
	}
	return v
}
