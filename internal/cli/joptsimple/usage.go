package joptsimple

import (
	"errors"
	"fmt"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/process"
)

// UsageError makes the tool print the text and the table of options to stderr and exit with code 1.
type UsageError struct{ text string }

func (e *UsageError) Error() string { return e.text }

// Usage returns a UsageError. Without args, format is used literally.
func Usage(format string, args ...any) error {
	if len(args) == 0 {
		return &UsageError{format}
	}
	return &UsageError{fmt.Sprintf(format, args...)}
}

// Stop prints a command-line error and returns the exit code.
func (p *Parser) Stop(env *process.Env, err error) int {
	var exit *process.ExitError
	if errors.As(err, &exit) {
		return exit.Code
	}

	env.Errln(err.Error())
	var usageErr *UsageError
	var optionErr *OptionError
	if errors.As(err, &usageErr) || errors.As(err, &optionErr) {
		p.printHelp(env.Stderr)
	}
	return 1
}

// Read parses a command line and handles --help and --version as HelpOrVersion does.
func (p *Parser) Read(env *process.Env, args []string, about string) (*OptionSet, error) {
	set, err := p.Parse(args)
	if err != nil {
		return nil, err
	}
	return set, p.HelpOrVersion(env, args, set, about)
}

// HelpOrVersion handles --help and --version. It also prints the help if there are no options. As in Kafka up to 4.4,
// --help exits with 1.
func (p *Parser) HelpOrVersion(env *process.Env, args []string, set *OptionSet, about string) error {
	if len(args) == 0 || set.Has(p.help) {
		return Usage("%s", about)
	}
	if set.Has(p.version) {
		env.Outln(process.Version)
		return &process.ExitError{Code: 0}
	}
	return nil
}

// RequireOptions returns a UsageError for the first required option that is missing.
func RequireOptions(set *OptionSet, required ...*Option) error {
	for _, o := range required {
		if !set.Has(o) {
			return Usage("Missing required argument \"%s\"", o)
		}
	}
	return nil
}

// RejectOptions returns an error if the option was given together with one of the others.
func RejectOptions(set *OptionSet, used *Option, others ...*Option) error {
	if !set.Has(used) {
		return nil
	}
	for _, o := range others {
		if o != used && set.Has(o) {
			return Usage("Option \"%s\" can't be used with option \"%s\"", used, o)
		}
	}
	return nil
}

// RequireOneOf returns a UsageError unless exactly one of the options is given.
func RequireOneOf(set *OptionSet, options ...*Option) error {
	if CountGiven(set, options...) == 1 {
		return nil
	}
	return Usage("Exactly one of the following arguments is required: %s", JoinOptions(options))
}

// CountGiven returns how many of the options are on the command line.
func CountGiven(set *OptionSet, options ...*Option) int {
	n := 0
	for _, o := range options {
		if set.Has(o) {
			n++
		}
	}
	return n
}

// JoinOptions returns the options as a comma-separated list for messages.
func JoinOptions(options []*Option) string {
	names := make([]string, len(options))
	for i, o := range options {
		names[i] = o.String()
	}
	return strings.Join(names, ", ")
}

// ParseKeyValues parses "key=value" arguments. The value may be missing.
func ParseKeyValues(args []string) map[string]string {
	m := map[string]string{}
	for _, a := range args {
		k, v, _ := strings.Cut(a, "=")
		m[k] = v
	}
	return m
}

// End is like Stop, for tools that report errors of the option parser like any other failure.
func (p *Parser) End(env *process.Env, err error) int {
	var exit *process.ExitError
	var usageErr *UsageError
	var terseErr *process.TerseError
	if errors.As(err, &exit) || errors.As(err, &usageErr) || errors.As(err, &terseErr) {
		return p.Stop(env, err)
	}
	return env.Fail(err)
}
