package native

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/brolga-io/brolga/internal/base/textfile"
)

// Confirm reports whether to make a destructive change. With --dry-run, it returns false and no error. Otherwise it needs
// --yes or the user's consent on a terminal, and returns an error without them.
func (c *Call) Confirm(question string) (proceed bool, err error) {
	return c.ConfirmAt(c.clusterName(), question)
}

// ConfirmAt is Confirm for a change to something other than the cluster. place may be empty.
func (c *Call) ConfirmAt(place, question string) (proceed bool, err error) {
	switch {
	case c.DryRun:
		c.Env.Errln("Dry run: nothing was changed.")
		return false, nil
	case c.Yes:
		return true, nil
	case place != "":
		c.Env.Errf("This changes %s.\n", place)
	}
	if !c.canAsk() {
		return false, ErrorOf("confirmation is required: "+question, "Nothing was changed. To proceed without a terminal, add --yes.")
	}

	answer, _ := c.Ask(question + " [y/N] ") // the end of the input means no
	if !strings.EqualFold(answer, "y") && !strings.EqualFold(answer, "yes") {
		return false, errors.New("not confirmed. Nothing was changed.")
	}
	return true, nil
}

// canAsk reports whether the user can see the plan and answer. With --json, the plan is on standard error.
func (c *Call) canAsk() bool {
	if c.Env.Console {
		return true
	}
	if !c.JSON || c.Env.Stdin != os.Stdin {
		return false
	}
	return term.IsTerminal(int(os.Stdin.Fd())) && term.IsTerminal(int(os.Stderr.Fd()))
}

// clusterName describes the selected cluster for a message. It returns "" if there is none.
func (c *Call) clusterName() string {
	switch {
	case !c.Target.Given():
		return ""
	case c.profile != "":
		return fmt.Sprintf("the cluster at %s (profile %s)", c.Target.Servers, c.profile)
	}
	return "the cluster at " + c.Target.Servers
}

// Ask prints a prompt and returns the next line of the input, without surrounding space.
func (c *Call) Ask(prompt string) (string, error) {
	c.Env.Errf("%s", prompt)
	line, err := c.await(func() ([]byte, error) { return bufio.NewReader(c.Env.Stdin).ReadBytes('\n') })
	return strings.TrimSpace(line), err
}

// await returns the result of read, unless a signal arrives first.
func (c *Call) await(read func() ([]byte, error)) (string, error) {
	var text []byte
	done := make(chan error, 1)
	go func() {
		var err error
		text, err = read()
		done <- err
	}()

	select {
	case err := <-done:
		return string(text), err
	case <-c.Context().Done():
		return "", c.Env.Stopped()
	}
}

// Secret returns a password from a file, which is "-" for standard input. If file is empty, it reads an environment variable,
// or else asks on the terminal.
func (c *Call) Secret(file, variable, prompt string) (secret string, err error) {
	terminal, isFile := c.Env.Stdin.(*os.File)
	switch {
	case c.rereading && !IsRegularFile(file):
		return c.secrets[variable], nil
	case file == "-":
		secret, err = c.await(func() ([]byte, error) { return io.ReadAll(textfile.NewReader(c.Env.Stdin)) })
	case file != "":
		secret, err = c.await(func() ([]byte, error) { return textfile.Read(file) })
	case c.Getenv(variable) != "":
		return c.remember(variable, c.Getenv(variable)), nil
	case isFile && term.IsTerminal(int(terminal.Fd())):
		secret, err = c.askHidden(int(terminal.Fd()), prompt)
	default:
		return "", Usagef("%s is missing: set %s, or name a password file", prompt, variable)
	}
	if err != nil {
		return "", fmt.Errorf("failed to read the password: %w", err)
	}
	if secret = strings.Trim(secret, "\r\n"); secret == "" {
		return "", fmt.Errorf("%s is empty", prompt)
	}
	return c.remember(variable, secret), nil
}

// askHidden reads a line from the terminal with this file descriptor, without echoing it.
func (c *Call) askHidden(terminal int, prompt string) (string, error) {
	state, err := term.GetState(terminal)
	if err != nil {
		return "", err
	}

	defer func() {
		_ = term.Restore(terminal, state) // a signal would otherwise leave the echo off
		c.Env.Errln("")
	}()

	c.Env.Errf("%s: ", prompt)
	return c.await(func() ([]byte, error) { return term.ReadPassword(terminal) })
}
