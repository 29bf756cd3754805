// Package limit bounds the time and memory that untrusted schemas and records can consume. Work is counted in steps
// rather than measured with a clock, so every node reaches the same result for the same input. The exception is
// backtracking in JSON Schema patterns, whose time is converted to steps.
package limit

import (
	"errors"
	"fmt"
)

// The limits. Package schema exports and documents them.
const (
	SchemaSize   = 2 << 20
	TotalSize    = 4 << 20
	Dependencies = 1000
	RecordSize   = 16 << 20
	Values       = 500_000
	Depth        = 500
	Steps        = 2_000_000
	NumberLength = 400
	Reasons      = 100
	Subschemas   = 10_000
)

// ExampleSize limits a generated record, which can repeat a long name for every field.
const ExampleSize = 1 << 20

// ErrExceeded is wrapped by every error that reports an exceeded limit.
var ErrExceeded = errors.New("limit exceeded")

// Errorf returns an error that wraps ErrExceeded.
func Errorf(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrExceeded, fmt.Sprintf(format, args...))
}

// Budget tracks the steps and the recursion depth of one operation. The zero value is a full budget. Once a limit is
// exceeded, every later call fails, so code that backtracks cannot continue by accident.
type Budget struct {
	steps, depth int
	err          error
}

// Spend charges n steps and reports whether the operation may continue.
func (b *Budget) Spend(n int) bool {
	if b.steps += n; b.steps > Steps && b.err == nil {
		b.err = Errorf("too large or complex to process in %d steps", Steps)
	}
	return b.err == nil
}

// Enter charges one step and one level of nesting. If it returns true, the caller must call Leave.
func (b *Budget) Enter() bool {
	if b.depth >= Depth && b.err == nil {
		b.err = Errorf("nested more than %d levels deep", Depth)
	}
	if !b.Spend(1) {
		return false
	}
	b.depth++
	return true
}

// Stop ends the operation with err, unless it has already exceeded a limit.
func (b *Budget) Stop(err error) {
	if b.err == nil {
		b.err = err
	}
}

// Leave ends the level that Enter began.
func (b *Budget) Leave() { b.depth-- }

// Spent returns the number of steps charged so far.
func (b *Budget) Spent() int { return b.steps }

// Err returns the error for the first limit that was exceeded, or nil.
func (b *Budget) Err() error { return b.err }
