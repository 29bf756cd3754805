package action

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
)

// Change is the plan or the outcome of a command that changes something.
type Change struct {
	DryRun   bool     `json:"dryRun"`
	Changed  bool     `json:"changed"`
	Message  string   `json:"message"`
	Warnings []string `json:"warnings"`
	// Results has an element for each topic, partition, group or ACL.
	Results []any `json:"results"`
	// Errors describes the parts that failed. Any error makes the exit code 1.
	Errors []string `json:"errors"`

	Header   []string `json:"-"` // nil if the message says it all
	rows     [][]string
	hasLines bool     // Message was built by Say, so its line breaks are not those of a name
	risks    []string // the Warnings that only help to decide whether to confirm
	Harmless bool     `json:"-"` // the plan needs no confirmation
}

// ChangeOf starts a Change with the message, warnings and risks of an operation. header names the columns of its table.
func ChangeOf(done jsontype.Done, header ...string) *Change {
	return &Change{Message: done.Message, Warnings: slices.Concat(done.Warnings, done.Risks), risks: done.Risks, Header: header}
}

// Add appends a result for --json and the corresponding table row.
func (ch *Change) Add(result any, cells ...any) {
	ch.Results = append(ch.Results, result)
	ch.rows = append(ch.rows, Row(cells...))
}

// Fail notes the problem of one part, unless it is empty.
func (ch *Change) Fail(part, problem string) {
	if problem != "" {
		ch.Errors = append(ch.Errors, wording.Escape(part+": "+problem))
	}
}

// Say appends one line to the message, even if a name in it has line breaks. It is not for a change that was given a Message.
func (ch *Change) Say(sentence string) {
	ch.Message = strings.TrimSpace(ch.Message + "\n" + wording.Escape(sentence))
	ch.hasLines = true
}

func (ch *Change) err() error { return native.ErrorOf(ch.Errors...) }

// NamedResult is the result for a topic, a group or a user.
type NamedResult struct {
	Name  string `json:"name"`
	Error string `json:"error,omitempty"`
}

// DeleteAll deletes things of a kind, such as "Topic", with their contents. remove is called with the names and ifExists, first for the
// plan and then, if that goes ahead, for the change.
func (c Call) DeleteAll(
	kind, contents string, names []string, ifExists bool, remove func([]string, bool) (manage.BulkResult, error),
) error {
	question := fmt.Sprintf("Permanently delete %s, including all %s?", strings.Join(names, ", "), contents)
	nothing := &Change{Message: "There is nothing to delete.", Harmless: true}
	return c.Execute(question, func(dryRun bool) (*Change, error) {
		if len(names) == 0 {
			return nothing, nil
		}

		result, err := remove(names, ifExists)
		change := &Change{Warnings: slices.Concat(result.Warnings, result.Risks), risks: result.Risks}
		names = nil // anything that is created after the plan has not been confirmed
		for _, r := range result.Results {
			names = append(names, r.Name)
			change.Add(NamedResult{Name: r.Name, Error: r.Problem})
			change.Fail(r.Name, r.Problem)
			if r.OK {
				change.Changed = true
				change.Say(fmt.Sprintf("%s %s %s deleted.", kind, r.Name, Tense(dryRun, "will be", "was")))
			}
		}

		if len(names) == 0 {
			return nothing, err
		}
		return change, err
	})
}

// PartitionName returns a name such as orders-2.
func PartitionName(topic string, partition int32) string {
	return fmt.Sprintf("%s-%d", topic, partition)
}

// Tense selects the wording for a plan or for an outcome.
func Tense(dryRun bool, future, past string) string {
	if dryRun {
		return future
	}
	return past
}

// show prints a change as text.
func (c Call) show(ch *Change) {
	if ch.Header != nil && len(ch.rows) > 0 {
		c.TrimmedTable(ch.Header, ch.rows)
	}
	if ch.hasLines {
		c.Env.Outln(strings.Split(ch.Message, "\n")...)
	} else if ch.Message != "" {
		c.Env.Outln(ch.Message)
	}
	for _, warning := range ch.Warnings {
		c.Warn(warning)
	}
}

// Report prints the result of a command and returns its errors.
func (c Call) Report(ch *Change) error {
	ch.DryRun = c.DryRun
	ch.Changed = ch.Changed && !c.DryRun
	err := c.Print(ch, func() { c.show(ch) })
	if c.DryRun {
		c.Env.Errln("Dry run: nothing was changed.")
	}
	return cmp.Or(ch.err(), err)
}

// Execute calls step in a dry run and then, if the plan has no errors and is confirmed, again to make the change.
func (c Call) Execute(question string, step func(dryRun bool) (*Change, error)) error {
	c.Cluster.DryRun = true
	plan, err := step(true)
	switch {
	case err != nil:
		return err
	case c.DryRun:
		return c.Report(plan)
	case plan.err() != nil:
		return fmt.Errorf("%w\nNothing was changed.", plan.err())
	}

	needsConfirmation := !plan.Harmless && !c.Yes
	if needsConfirmation {
		c.show(plan)
		if proceed, err := c.Confirm(question); !proceed {
			return err
		}
	}

	c.Cluster.DryRun = false
	outcome, err := step(false)
	if err != nil {
		return err
	}

	// A warning that both the plan and the outcome have is not repeated.
	outcome.Warnings = slices.DeleteFunc(outcome.Warnings, func(w string) bool { return slices.Contains(plan.Warnings, w) })
	if needsConfirmation && !c.JSON {
		outcome.Header = nil // the user has just seen the table and the warnings
	} else {
		outcome.Warnings = append(plan.Warnings, outcome.Warnings...)
	}
	if !c.JSON {
		outcome.Warnings = slices.DeleteFunc(outcome.Warnings, func(w string) bool { return slices.Contains(plan.risks, w) })
	}
	return c.Report(outcome)
}
