package native

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// The exit codes other than 0. A command that a signal ends exits with 128 plus the number of the signal.
const (
	// ExitFailure means that the command failed, was not confirmed, or found a problem that it checks for.
	ExitFailure = 1
	// ExitUsage means that the command line is invalid.
	ExitUsage = 2
	// ExitDifferences means that a comparison was completed and found differences.
	ExitDifferences = 3
	// ExitDenied means that `brolga role explain` found that the operation is denied.
	ExitDenied = 3
)

// Exit returns an error that ends the command with this code, without a message. It returns nil for 0.
func Exit(code int) error {
	if code == 0 {
		return nil
	}
	return &process.ExitError{Code: code}
}

type usageError struct{ error }

// Usagef returns an error in the command line. The command prints it with its usage, and exits with ExitUsage.
func Usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// ErrorOf returns an error whose message has these lines, or nil if there are none. Report would escape the line breaks of a single text.
func ErrorOf(lines ...string) error {
	var all []error
	for _, line := range lines {
		all = append(all, errors.New(line))
	}
	return errors.Join(all...)
}

// Report prints err, unless it is nil or an exit code, and returns the exit code.
func (c *Call) Report(err error) int {
	if err == nil {
		return 0
	}

	stopped := c.Env.Stopped()
	_, silent := errors.AsType[*process.ExitError](err)
	if silent || (stopped != nil && isOnlyCancellation(err)) {
		return process.ExitCode(cmp.Or(stopped, err))
	}

	// Package adminclient words its timeouts like Java's client.
	timeout := regexp.MustCompile(`context deadline exceeded|Call\(callName=.* attempt\(s\)|` +
		`Timed out waiting for a node assignment\. Call: \S+`)
	text := timeout.ReplaceAllString(wording.EscapeError(err), "timed out waiting for a response")
	fmt.Fprintln(c.Env.Stderr, "Error:", text) // Errln would escape the remaining line breaks
	if hasStatus(err, http.StatusUnauthorized) {
		c.Env.Errln("To log in to the schema registry without a properties file, use --registry-user.")
	}

	if _, ok := errors.AsType[usageError](err); ok {
		c.Env.Errf("\nUsage: %s\nRun '%s --help' for details and examples.\n", usageLine(c.Cmd), c.Cmd.CommandPath())
		return ExitUsage
	}
	return process.ExitCode(cmp.Or(stopped, Exit(c.failureCode), err))
}

// isOnlyCancellation is false for wrapped errors, which may say how far an interrupted command got.
func isOnlyCancellation(err error) bool {
	_, signaled := errors.AsType[*process.SignalError](err)
	return errors.Unwrap(err) == nil && (signaled || errors.Is(err, context.Canceled))
}
