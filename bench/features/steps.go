package features

import (
	"bytes"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// A step prepares, runs or checks a row. It expands the variables in its arguments.
type step func(*trial) error

// all runs the steps that are not nil, until one fails.
func all(steps ...step) step {
	return func(t *trial) error {
		for _, s := range steps {
			if s == nil {
				continue
			}
			if err := s(t); err != nil {
				return err
			}
		}
		return nil
	}
}

// named replaces $NAME until the next row, so that steps can use what a suite's setup has created.
func named(name string) step {
	return func(t *trial) error {
		t.variables["NAME"] = name
		return nil
	}
}

// forEach runs a step $N times, with $I counting from 0.
func forEach(s step) step { return repeat(each, s) }

func repeat(count amount, s step) step {
	return func(t *trial) error {
		for i := range count(t.size) {
			t.variables["I"] = strconv.Itoa(i)
			if err := s(t); err != nil {
				return err
			}
		}
		return nil
	}
}

const pollInterval = 20 * time.Millisecond

// eventually repeats the steps until all succeed.
func eventually(steps ...step) step {
	return func(t *trial) error {
		return waittest.Poll(t.ctx, time.Minute, pollInterval, func() error { return all(discardOutput, all(steps...))(t) })
	}
}

// An amount is a number that depends on the size of the input.
type amount func(size int) int

func each(size int) int      { return size }
func twice(size int) int     { return 2 * size }
func hundredth(size int) int { return (size + 99) / 100 }
func exactly(n int) amount   { return func(int) int { return n } }
func upTo(n int) amount      { return func(size int) int { return min(n, size) } }

// prints checks how often the output so far contains a text, and discards it.
func prints(text string, want amount) step {
	return checkOutput(text, func(got, size int) bool { return got == want(size) })
}

// mentions is like prints, but accepts any number but zero.
func mentions(text string) step {
	return checkOutput(text, func(got, _ int) bool { return got > 0 })
}

func checkOutput(text string, accept func(got, size int) bool) step {
	return func(t *trial) error {
		output, err := os.ReadFile(t.output.Name())
		if err != nil {
			return err
		}
		if got := bytes.Count(output, []byte(t.expand(text))); !accept(got, t.size) {
			return fmt.Errorf("the output has %q %d times, and ends with %q", t.expand(text), got, tail(output))
		}
		return discardOutput(t)
	}
}

func discardOutput(t *trial) error { return t.output.Truncate(0) }

func tail(text []byte) []byte { return text[max(0, len(text)-400):] }

// write creates a file.
func write(name, text string) step {
	return func(t *trial) error { return os.WriteFile(t.path(name), []byte(t.expand(text)), 0o600) }
}

// writeEach creates a file with a first line, and then a line for each $I.
func writeEach(name, first, line string) step {
	return func(t *trial) error {
		text := []byte(first + "\n")
		add := func(t *trial) error {
			text = append(text, t.expand(line)+"\n"...)
			return nil
		}
		if err := forEach(add)(t); err != nil {
			return err
		}
		return os.WriteFile(t.path(name), text, 0o600)
	}
}
