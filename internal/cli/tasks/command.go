package tasks

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/console"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/console/wording"
)

// call is an invocation with its connection.
type call struct {
	*native.Call
	cluster *console.Client
}

// connected returns a Run function that validates the flags with checks before it connects.
func connected(run func(c call, args []string) error, checks ...func(*native.Call) error) func(*native.Call, []string) error {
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
		cluster, err := console.NewClient(c.Context(), console.ClientOptions{
			Kafka: options, Registry: c.Registry, Timeout: c.Timeout, Now: c.Env.Now,
		})
		if err != nil {
			return err
		}
		defer cluster.Close()
		cluster.DryRun = c.DryRun
		return run(call{c, cluster}, args)
	}
}

// rejectEmptyFlags keeps an unset shell variable from widening a selection to everything.
func rejectEmptyFlags(c *native.Call) (err error) {
	c.Cmd.Flags().Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		if (len(values) == 0 || slices.Contains(values, "")) && f.Name != "key" && f.Name != "value" {
			err = native.Usagef("--%s is empty", f.Name)
		}
	})
	return err
}

// given returns those of the flags that are in effect.
func given(c *native.Call, flags ...string) []string {
	return slices.DeleteFunc(slices.Clone(flags), func(name string) bool {
		f := c.Cmd.Flag(name)
		return !f.Changed || f.Value.Type() == "bool" && f.Value.String() == "false"
	})
}

func atLeastOne(flags ...string) func(*native.Call) error {
	return func(c *native.Call) error {
		switch {
		case len(given(c, flags...)) > 0:
			return nil
		case len(flags) == 1:
			return native.Usagef("--%s is required", flags[0])
		}
		return native.Usagef("one of --%s is required", strings.Join(flags, ", --"))
	}
}

func atMostOne(flags ...string) func(*native.Call) error {
	return func(c *native.Call) error {
		if set := given(c, flags...); len(set) > 1 {
			return native.Usagef("--%s cannot be combined with --%s", set[0], set[1])
		}
		return nil
	}
}

func exactlyOne(flags ...string) func(*native.Call) error {
	return func(c *native.Call) error { return cmp.Or(atLeastOne(flags...)(c), atMostOne(flags...)(c)) }
}

// excludes rejects flag together with any of the others.
func excludes(flag string, others ...string) func(*native.Call) error {
	return func(c *native.Call) (err error) {
		for _, other := range others {
			err = cmp.Or(err, atMostOne(flag, other)(c))
		}
		return err
	}
}

func (c call) warn(text string) { c.Env.Errln("Warning: " + native.Escape(text)) }

// list prints a table, or a note on standard error if it has no rows.
func (c call) list(header []string, rows [][]string, ifEmpty string) {
	if len(rows) == 0 {
		c.Env.Errln(ifEmpty)
		return
	}
	c.table(header, rows)
}

// table omits a last column that is empty in all rows.
func (c call) table(header []string, rows [][]string) {
	last := len(header) - 1
	if !slices.ContainsFunc(rows, func(row []string) bool { return row[last] != "" }) {
		header = header[:last]
	}
	c.Table(header, rows)
}

// row formats the cells of a table. A nil number is shown as a hyphen.
func row(cells ...any) []string {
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

// known returns nil for the console's -1.
func known(n view.Int64) *int64 {
	if n < 0 {
		return nil
	}
	return new(int64(n))
}

func hasCode(err error, code *kerr.Error) bool {
	e, ok := errors.AsType[*console.CommandError](err)
	return ok && e.Code == code.Message
}
