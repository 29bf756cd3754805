package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
)

// testTimeout limits one run of a test, because a mutant may make it hang.
const testTimeout = "5m"

// pattern returns the argument of -run that selects only this test.
func (t target) pattern() string {
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(t.name), "/", "$/^") + "$"
}

// goTest runs one test in the module at root, with the overlay file if it is not empty. It
// returns an error if the run shows neither that the test passes nor that it fails.
func goTest(ctx context.Context, root string, t target, overlay string) (passed bool, output string, err error) {
	args := []string{"test", "-json", "-count=1", "-vet=off", "-failfast", "-timeout", testTimeout, "-run", t.pattern()}
	if t.tags != "" {
		args = append(args, "-tags", t.tags)
	}
	cmd := exec.CommandContext(ctx, "go", append(args, t.pkg)...)
	cmd.Dir = root
	// Make property tests repeatable, and disable shrinking and saving failures in the checkout.
	cmd.Env = append(cmd.Environ(), "BROLGA_TEST_FULL=1", "RAPID_SEED=1", "RAPID_SHRINKTIME=0s", "RAPID_NOFAILFILE=true")
	cmd.Env = append(cmd.Env, "BROLGA=") // a binary that was built earlier would not have the bug
	if overlay != "" {
		flags, err := exec.CommandContext(ctx, "go", "env", "GOFLAGS").Output()
		if err != nil {
			return false, "", fmt.Errorf("go env GOFLAGS: %w", err)
		}
		cmd.Env = append(cmd.Env, fmt.Sprintf("GOFLAGS=%s '-overlay=%s'", bytes.TrimSpace(flags), overlay))
	}
	events, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil || !cmd.ProcessState.Exited() {
		return false, "", fmt.Errorf("go test: %w", err)
	}
	return classify(t.name, events, cmd.ProcessState.Success())
}

var (
	// go test prints "signal: NAME" when the test binary is killed.
	killed   = regexp.MustCompile(`(?m)^(signal: |\*\*\* Test killed|SIGQUIT: )`)
	timedOut = regexp.MustCompile(`(?m)^panic: test timed out`)
	panicked = regexp.MustCompile(`(?m)^panic: `)
)

// classify interprets the output of go test -json for the named test. success reports whether
// the command exited with status 0.
func classify(name string, events []byte, success bool) (passed bool, output string, err error) {
	var text strings.Builder
	actions := map[string]bool{}
	for line := range bytes.Lines(events) {
		var e struct{ Action, Test, Output string }
		if json.Unmarshal(line, &e) != nil {
			text.Write(line) // a message from the go command
			continue
		}
		text.WriteString(e.Output)
		if e.Test == name || e.Action == "build-fail" {
			actions[e.Action] = true
		}
	}
	output = text.String()
	switch {
	case actions["build-fail"]:
		err = errors.New("the build failed")
	case timedOut.MatchString(output):
		err = errors.New("the test timed out")
	case killed.MatchString(output):
		err = errors.New("the test was killed")
	case !actions["run"]:
		err = errors.New("the test did not run")
	case actions["skip"]:
		err = errors.New("the test was skipped")
	case actions["pass"] && success:
		passed = true
	case actions["fail"], !actions["pass"] && panicked.MatchString(output):
		// A panic in another goroutine ends the binary before the test is reported as failed.
	default:
		err = errors.New("the run ended abnormally without a failure of the test")
	}
	return passed, output, err
}
