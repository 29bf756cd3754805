package joptsimple

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/java"
)

// OptionError is an error found by the parser. Class is the Java exception, whose name some
// tools log.
type OptionError struct {
	Class string
	Text  string
}

func (e *OptionError) Error() string { return e.Text }

func (e *OptionError) Unwrap() error { return &java.Exception{Class: e.Class, Text: e.Text} }

func unrecognized(name string) error {
	return &OptionError{"joptsimple.UnrecognizedOptionException", name + " is not a recognized option"}
}

// OptionSet holds the parsed options.
type OptionSet struct {
	seen   map[*Option]bool
	values map[*Option][]string
	Order  []*Option // in the order given, with repetitions
}

// Parse follows the rules of jopt-simple. An option is "--name value" or "--name=value", also
// with a single dash, or a cluster of one-letter options. "--" ends the options, and other
// words are ignored. Values are only converted when they are used.
func (p *Parser) Parse(args []string) (*OptionSet, error) {
	set := &OptionSet{seen: map[*Option]bool{}, values: map[*Option][]string{}}
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if arg == "--" {
			break
		}
		if !looksLikeOption(arg) {
			continue
		}

		option, value, hasValue, err := p.lookup(arg, set)
		if err != nil {
			return nil, err
		}
		if option == nil {
			continue
		}

		used, err := p.addOption(set, option, value, hasValue, args[i+1:])
		if err != nil {
			return nil, err
		}
		i += used
	}
	return set, p.checkAvailable(set)
}

func looksLikeOption(arg string) bool { return strings.HasPrefix(arg, "-") && arg != "-" }

// lookup finds the option for a word that starts with a dash. It returns nil without an error for a cluster of
// one-letter options, which it has already stored.
func (p *Parser) lookup(arg string, set *OptionSet) (o *Option, value string, hasValue bool, err error) {
	long := strings.HasPrefix(arg, "--")
	name, value, hasValue := strings.Cut(strings.TrimPrefix(arg[1:], "-"), "=")

	if o := p.byName[name]; o != nil {
		return o, value, hasValue, nil
	}
	if long {
		return nil, "", false, unrecognized(name)
	}

	for _, letter := range arg[1:] {
		o := p.byName[string(letter)]
		if o == nil {
			return nil, "", false, unrecognized(string(letter))
		}
		set.seen[o] = true
	}
	return nil, "", false, nil
}

// addOption stores an option and returns how many of the following words were its value.
func (p *Parser) addOption(set *OptionSet, option *Option, value string, hasValue bool, rest []string) (int, error) {
	set.seen[option] = true
	set.Order = append(set.Order, option)

	if option.argument == noArgument {
		return 0, nil
	}
	if hasValue {
		set.values[option] = append(set.values[option], value)
		return 0, nil
	}

	if option.argument == optionalArgument {
		// A numeric value may start with a dash. If the option takes a number and the next word is not one, that word
		// is not the option's value.
		if len(rest) == 0 || !option.fits(rest[0]) || (!option.isNumber() && looksLikeOption(rest[0])) {
			return 0, nil
		}
	} else if len(rest) == 0 {
		return 0, &OptionError{"joptsimple.OptionMissingRequiredArgumentException", "Option " + option.Name + " requires an argument"}
	}
	set.values[option] = append(set.values[option], rest[0])
	return 1, nil
}

// checkAvailable checks mandatory options and AvailableIf, unless help or version was
// requested.
func (p *Parser) checkAvailable(set *OptionSet) error {
	if set.Has(p.help) || set.Has(p.version) {
		return nil
	}

	var absent, unavailable []string
	for _, o := range p.options {
		if o.mandatory && !set.Has(o) {
			absent = append(absent, o.Name)
		}
		if set.Has(o) && len(o.onlyWith) > 0 && !set.HasAny(o.onlyWith) {
			unavailable = append(unavailable, o.Name)
		}
	}

	if len(absent) > 0 {
		return &OptionError{"joptsimple.MissingRequiredOptionsException", "Missing required option(s) [" + strings.Join(absent, ", ") + "]"}
	}
	if len(unavailable) == 0 {
		return nil
	}
	return &OptionError{"joptsimple.UnavailableOptionException",
		"Option(s) [" + strings.Join(unavailable, ", ") + "] are unavailable given other options on the command line"}
}

// Has reports whether the option is on the command line.
func (s *OptionSet) Has(o *Option) bool { return s.seen[o] }

// HasAny reports whether at least one of the options is on the command line.
func (s *OptionSet) HasAny(options []*Option) bool {
	for _, o := range options {
		if s.seen[o] {
			return true
		}
	}
	return false
}

// All returns all arguments given for the option, in order.
func (s *OptionSet) All(o *Option) []string { return s.values[o] }

// Value returns the option's only value, or its default. More than one value is an error.
func (s *OptionSet) Value(o *Option) (string, error) {
	switch v := s.values[o]; len(v) {
	case 0:
		return o.defaultValue, nil
	case 1:
		return v[0], nil
	}
	return "", &OptionError{"joptsimple.MultipleArgumentsForOptionException",
		"Found multiple arguments for option " + o.Name + ", but you asked for only one"}
}

// Number returns the value of an Integer or Long option.
func (s *OptionSet) Number(o *Option) (int64, error) {
	text, err := s.Value(o)
	if err != nil {
		return 0, err
	}
	n, err := o.parseNumber(text)
	if err != nil {
		return 0, &OptionError{"joptsimple.OptionArgumentConversionException",
			fmt.Sprintf("Cannot parse argument '%s' of option %s", text, o.Name)}
	}
	return n, nil
}

func (o *Option) isNumber() bool { return o.ArgType == "Integer" || o.ArgType == "Long" }

// fits reports whether a word can be the option's value.
func (o *Option) fits(text string) bool {
	if !o.isNumber() {
		return true
	}
	_, err := o.parseNumber(text)
	return err == nil
}

func (o *Option) parseNumber(text string) (int64, error) {
	if o.ArgType == "Integer" {
		return strconv.ParseInt(text, 10, 32)
	}
	return strconv.ParseInt(text, 10, 64)
}

// List splits the option's value at commas.
func (s *OptionSet) List(o *Option) ([]string, error) {
	text, err := s.Value(o)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(strings.Split(text, ","), func(w string) bool { return w == "" }), nil
}
