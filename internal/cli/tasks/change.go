package tasks

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/console/view"
)

// change is the plan or the outcome of a command that changes something.
type change struct {
	DryRun   bool     `json:"dryRun"`
	Changed  bool     `json:"changed"`
	Message  string   `json:"message"`
	Warnings []string `json:"warnings"`
	// Results has an element for each topic, partition, group or ACL.
	Results []any `json:"results"`
	// Errors describes the parts that failed. Any error makes the exit code 1.
	Errors []string `json:"errors"`

	header   []string // nil if the message says it all
	rows     [][]string
	harmless bool // the plan needs no confirmation
}

func changeOf(done view.Done, header ...string) *change {
	return &change{Message: done.Message, Warnings: done.Warnings, header: header}
}

func (ch *change) add(result any, cells ...any) {
	ch.Results = append(ch.Results, result)
	ch.rows = append(ch.rows, row(cells...))
}

// fail notes the problem of one part, unless it is empty.
func (ch *change) fail(part, problem string) {
	if problem != "" {
		ch.Errors = append(ch.Errors, part+": "+problem)
	}
}

func (ch *change) say(sentence string) { ch.Message = strings.TrimSpace(ch.Message + "\n" + sentence) }

func (ch *change) err() error {
	if len(ch.Errors) == 0 {
		return nil
	}
	return errors.New(strings.Join(ch.Errors, "\n"))
}

// namedResult is the result for a topic, a group or a user.
type namedResult struct {
	Name  string `json:"name"`
	Error string `json:"error,omitempty"`
}

// deleteAll deletes things of a kind, such as "Topic", with their contents.
func (c call) deleteAll(kind, contents string, names []string, ifExists bool, remove func([]string, bool) (view.BulkResult, error)) error {
	question := fmt.Sprintf("Permanently delete %s, including all %s?", strings.Join(names, ", "), contents)
	nothing := &change{Message: "There is nothing to delete.", harmless: true}
	return c.confirm(question, func(dryRun bool) (*change, error) {
		if len(names) == 0 {
			return nothing, nil
		}
		result, err := remove(names, ifExists)
		ch := &change{Warnings: result.Warnings}
		names = nil // anything that is created after the plan has not been confirmed
		for _, r := range result.Results {
			names = append(names, r.Name)
			ch.add(namedResult{r.Name, r.Problem})
			ch.fail(r.Name, r.Problem)
			if r.OK {
				ch.Changed = true
				ch.say(fmt.Sprintf("%s %s %s deleted.", kind, r.Name, tense(dryRun, "will be", "was")))
			}
		}
		if len(names) == 0 {
			return nothing, err
		}
		return ch, err
	})
}

func tense(dryRun bool, future, past string) string {
	if dryRun {
		return future
	}
	return past
}

// show prints a change as text.
func (c call) show(ch *change) {
	if ch.header != nil && len(ch.rows) > 0 {
		c.table(ch.header, ch.rows)
	}
	for line := range strings.Lines(ch.Message) {
		c.Env.Outln(native.Escape(strings.TrimSuffix(line, "\n")))
	}
	for _, warning := range ch.Warnings {
		c.warn(warning)
	}
}

// report prints the result of a command and returns its errors.
func (c call) report(ch *change) error {
	ch.DryRun, ch.Changed = c.DryRun, ch.Changed && !c.DryRun
	err := c.Print(ch, func() { c.show(ch) })
	if c.DryRun {
		c.Env.Errln("Dry run: nothing was changed.")
	}
	return cmp.Or(ch.err(), err)
}

// confirm calls step in a dry run and then, if the plan has no errors and is confirmed, again to make the change.
func (c call) confirm(question string, step func(dryRun bool) (*change, error)) error {
	c.cluster.DryRun = true
	plan, err := step(true)
	switch {
	case err != nil:
		return err
	case c.DryRun:
		return c.report(plan)
	case plan.err() != nil:
		return fmt.Errorf("%w\nNothing was changed.", plan.err())
	}
	asks := !plan.harmless && !c.Yes
	if asks {
		c.show(plan)
		if proceed, err := c.Confirm(question); !proceed {
			return err
		}
	}
	c.cluster.DryRun = false
	outcome, err := step(false)
	if err != nil {
		return err
	}
	outcome.Warnings = slices.DeleteFunc(outcome.Warnings, func(w string) bool { return slices.Contains(plan.Warnings, w) })
	if asks && !c.JSON {
		outcome.header = nil // the user has just seen the table and the warnings
	} else {
		outcome.Warnings = append(plan.Warnings, outcome.Warnings...)
	}
	return c.report(outcome)
}
