package flagtype

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/model/config"
)

// ParsedFlag is a flag without a default whose values go to a function.
type ParsedFlag struct {
	text  string
	Parse func(string) error
}

func (f *ParsedFlag) String() string { return f.text }

// Type implements pflag.Value.
func (*ParsedFlag) Type() string { return "value" }

// Set implements pflag.Value.
func (f *ParsedFlag) Set(text string) error {
	f.text = text
	return f.Parse(text)
}

// Number accepts a decimal number within limits. *into stays nil unless the flag is given.
func Number(into **int64, least, most int64) pflag.Value {
	return &ParsedFlag{Parse: func(text string) error {
		n, err := strconv.ParseInt(text, 10, 64)
		switch {
		case err != nil:
			return errors.New("expected a whole number")
		case n < least:
			return fmt.Errorf("the minimum is %d", least)
		case n > most:
			return fmt.Errorf("the maximum is %d", most)
		}
		*into = &n
		return nil
	}}
}

// Offset accepts a number that is not negative.
func Offset(into **int64) pflag.Value { return Number(into, 0, math.MaxInt64) }

// ValueOr returns the value of a Number flag, or otherwise if the flag was not given.
func ValueOr(n *int64, otherwise int64) int64 { return *cmp.Or(n, &otherwise) }

// Configs accepts topic configs as name=value repeatedly. A value may contain commas and equals signs. Values with units, such as 7d,
// are converted to the numbers that brokers expect.
func Configs(into map[string]string) pflag.Value {
	return &ParsedFlag{Parse: func(text string) (err error) {
		name, value, ok := strings.Cut(text, "=")
		if !ok || name == "" {
			return errors.New("expected name=value")
		}
		into[name], err = config.ExpandUnits(name, value)
		return err
	}}
}

// UnitsHelp describes the units of a Configs flag.
const UnitsHelp = "A config that is a time can have the units d, h, min, s and ms, as in 7d. A size can have KiB, MiB, GiB and TiB."

// Choose returns the value that text stands for, ignoring case, hyphens and underscores.
func Choose(text string, values []string) (string, error) {
	plain := strings.NewReplacer("-", "", "_", "").Replace
	i := slices.IndexFunc(values, func(v string) bool { return strings.EqualFold(plain(v), plain(text)) })
	if i < 0 {
		return "", fmt.Errorf("expected one of %s", strings.Join(values, ", "))
	}
	return values[i], nil
}

// ChoiceFlag adds a flag that takes one of values.
func ChoiceFlag[T ~string](env *process.Env, cmd *cobra.Command, into *T, name, usage string, values ...string) {
	parse := func(text string) error {
		value, err := Choose(text, values)
		*into = T(value)
		return err
	}
	cmd.Flags().Var(&ParsedFlag{text: string(*into), Parse: parse}, name, usage+": "+strings.Join(values, ", "))
	native.CompleteFlag(env, cmd, name, native.OneOf(values...))
}

// TimeHelp describes the values of an Instant flag.
const TimeHelp = "A time is an age such as 90s, 15m, 2h or 7d, a date such as 2026-11-23, a time such as 2026-11-23T10:00:00+01:00, " +
	"or Unix time in milliseconds. Dates and times without a zone are in UTC."

// Instant accepts the times that TimeHelp describes, as Unix time in milliseconds.
func Instant(env *process.Env, into **jsontype.Int64) pflag.Value {
	return &ParsedFlag{Parse: func(text string) error {
		at, err := parseTime(text, env.Now())
		*into = new(jsontype.Int64(max(0, at.UnixMilli())))
		return err
	}}
}

// parseTime parses the forms that TimeHelp describes. An age is relative to now.
func parseTime(text string, now time.Time) (time.Time, error) {
	if millis, err := strconv.ParseInt(text, 10, 64); err == nil {
		// Seconds, microseconds, a year or an offset would otherwise select all records or none.
		if millis < 1e11 || millis >= 1e13 {
			return time.Time{}, errors.New("a number must be Unix time in milliseconds, which has 13 digits")
		}
		return time.UnixMilli(millis), nil
	}

	// time.ParseDuration has no unit for days.
	count, inDays := strings.CutSuffix(text, "d")
	if days, err := strconv.ParseUint(count, 10, 16); err == nil && inDays {
		return now.Add(-time.Duration(days) * 24 * time.Hour), nil
	}

	if age, err := time.ParseDuration(text); err == nil && age >= 0 {
		return now.Add(-age), nil
	}

	for _, layout := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly} {
		if at, err := time.Parse(layout, strings.Replace(text, " ", "T", 1)); err == nil {
			return at, nil
		}
	}
	return time.Time{}, errors.New("expected an age such as 2h or 7d, or a time such as 2026-11-23T10:00:00Z")
}

// PartitionList accepts comma-separated partition numbers repeatedly.
func PartitionList(into *[]int32) pflag.Value {
	return &ParsedFlag{Parse: func(text string) error {
		for one := range strings.SplitSeq(text, ",") {
			n, err := strconv.ParseUint(one, 10, 31)
			if err != nil {
				return errors.New("expected partition numbers such as 0,2")
			}
			*into = append(*into, int32(n))
		}
		return nil
	}}
}

// TopicScope accepts topic or topic:0,2 repeatedly.
func TopicScope(into *[]manage.TopicPartitions) pflag.Value {
	return &ParsedFlag{Parse: func(text string) (err error) {
		topic, list, hasPartitions := strings.Cut(text, ":")
		scope := manage.TopicPartitions{Topic: topic}
		if hasPartitions {
			err = PartitionList(&scope.Partitions).Set(list)
		}
		*into = append(*into, scope)
		return err
	}}
}
