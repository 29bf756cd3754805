package action

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/service/registry/subjectcheck"
)

// Call is an invocation with its connection.
type Call struct {
	*native.Call
	Cluster *manage.Client
}

// Connected returns a Run function that validates the flags with checks before it connects.
func Connected(run func(c Call, args []string) error, checks ...func(*native.Call) error) func(*native.Call, []string) error {
	return func(c *native.Call, args []string) error {
		for _, check := range append([]func(*native.Call) error{rejectEmptyFlags}, checks...) {
			if err := check(c); err != nil {
				return err
			}
		}

		options, err := c.KafkaOptions()
		if err != nil {
			return err
		}

		cluster, err := manage.NewClient(c.Context(), manage.ClientOptions{
			Kafka: options, Registry: c.Registry, Timeout: c.Timeout, Now: c.Env.Now,
		})
		if err != nil {
			return err
		}
		defer cluster.Close()

		cluster.DryRun = c.DryRun
		call := Call{c, cluster}
		if err := run(call, args); err != nil {
			return call.suggestTopic(err, args)
		}
		return nil
	}
}

// rejectEmptyFlags keeps an unset shell variable from widening a selection to everything. --key and --value may be empty.
func rejectEmptyFlags(c *native.Call) (err error) {
	c.Cmd.Flags().Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		isEmpty := len(values) == 0 || slices.Contains(values, "")
		if isEmpty && f.Name != "key" && f.Name != "value" {
			err = native.Usagef("--%s is empty", f.Name)
		}
	})
	return err
}

// Given returns those of the flags that are in effect.
func Given(c *native.Call, flags ...string) []string {
	return slices.DeleteFunc(slices.Clone(flags), func(name string) bool {
		f := c.Cmd.Flag(name)
		return !f.Changed || (f.Value.Type() == "bool" && f.Value.String() == "false")
	})
}

// AtLeastOne requires one or more of the flags.
func AtLeastOne(flags ...string) func(*native.Call) error {
	return func(c *native.Call) error {
		switch {
		case len(Given(c, flags...)) > 0:
			return nil
		case len(flags) == 1:
			return native.Usagef("--%s is required", flags[0])
		}
		return native.Usagef("one of --%s is required", strings.Join(flags, ", --"))
	}
}

// AtMostOne rejects any two of the flags together.
func AtMostOne(flags ...string) func(*native.Call) error {
	return func(c *native.Call) error {
		if set := Given(c, flags...); len(set) > 1 {
			return native.Usagef("--%s cannot be combined with --%s", set[0], set[1])
		}
		return nil
	}
}

// ExactlyOne requires one of the flags and rejects a second.
func ExactlyOne(flags ...string) func(*native.Call) error {
	return func(c *native.Call) error { return cmp.Or(AtLeastOne(flags...)(c), AtMostOne(flags...)(c)) }
}

// Excludes rejects flag together with any of the others.
func Excludes(flag string, others ...string) func(*native.Call) error {
	return func(c *native.Call) (err error) {
		for _, other := range others {
			err = cmp.Or(err, AtMostOne(flag, other)(c))
		}
		return err
	}
}

// Subjects asks the brokers whether the cluster has a subject for the keys or values of a topic. It returns "" if a registry was named,
// or if the brokers are Apache Kafka. Unlike Registry, it needs no login to the registry.
func (c Call) Subjects(topic string) adminapi.Subjects {
	if c.HasRegistry() {
		return ""
	}

	ctx, cancel := c.RequestContext()
	defer cancel()
	found, err := subjectcheck.Ask(ctx, c.Cluster.Kafka(), topic)
	if err != nil {
		return adminapi.UnknownSubjects
	}
	return found.Subjects
}

// Warn prints a warning on standard error.
func (c Call) Warn(text string) { c.Env.Errln("Warning: " + text) }

// List prints a table, or a note on standard error if it has no rows.
func (c Call) List(header []string, rows [][]string, ifEmpty string) {
	if len(rows) == 0 {
		c.Env.Errln(ifEmpty)
		return
	}
	c.TrimmedTable(header, rows)
}

// TrimmedTable prints a table, and omits the last columns if they are empty in all rows.
func (c Call) TrimmedTable(header []string, rows [][]string) {
	for len(header) > 1 && !slices.ContainsFunc(rows, func(row []string) bool { return row[len(header)-1] != "" }) {
		header = header[:len(header)-1]
	}
	c.Table(header, rows)
}

// Row formats the cells of a table. A nil number is shown as a hyphen.
func Row(cells ...any) []string {
	texts := make([]string, len(cells))
	for i, cell := range cells {
		switch v := cell.(type) {
		case *int64:
			texts[i] = "-"
			if v != nil {
				texts[i] = strconv.FormatInt(*v, 10)
			}
		case []int32:
			texts[i] = strings.ReplaceAll(wording.IDs(v), " ", "")
		default:
			texts[i] = fmt.Sprint(v)
		}
	}
	return texts
}

// Known returns nil for the console's -1.
func Known(n jsontype.Int64) *int64 {
	if n < 0 {
		return nil
	}
	return new(int64(n))
}

// HasCode reports whether a broker rejected an operation with this error code.
func HasCode(err error, code *kerr.Error) bool {
	e, ok := errors.AsType[*manage.CommandError](err)
	return ok && e.Code == code.Message
}
