package process

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/brolga-io/brolga/internal/cli/java"
)

// ExitError makes a tool exit with Code without printing anything further.
type ExitError struct{ Code int }

func (e *ExitError) Error() string { return fmt.Sprintf("exit %d", e.Code) }

// TerseError is an error for which Kafka's tools print only the message.
type TerseError struct{ text string }

func (e *TerseError) Error() string { return e.text }

// Terse returns a TerseError with the given message.
func Terse(text string) error { return &TerseError{text} }

// Fail prints a message and the result of Throwable.toString, and returns the exit code. Most
// of Kafka's tools do that for any exception in main, and then print the stack trace, which is
// omitted here.
func (e *Env) Fail(err error) int {
	e.Errln(err.Error())
	e.Errln(java.ExceptionLine(err))
	return 1
}

// FailCaused is like Fail but also prints the cause.
func (e *Env) FailCaused(err error) int {
	code := e.Fail(err)
	e.Errf("%s", java.CauseLine(err))
	return code
}

// ExitCode returns the exit code of the ExitError in err's chain, or 1 if there is none.
func ExitCode(err error) int {
	var exit *ExitError
	if errors.As(err, &exit) {
		return exit.Code
	}
	return 1
}

// SignalExit returns the exit code of a JVM that was terminated by the signal s.
func SignalExit(s os.Signal) int {
	if n, ok := s.(syscall.Signal); ok {
		return 128 + int(n)
	}
	return 1
}
