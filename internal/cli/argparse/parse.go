package argparse

import (
	"slices"
	"strconv"
	"strings"
)

// Parser describes a subcommand, or the tool itself, of tools that use argparse4j.
// Sub-commands and long options may be abbreviated as long as they are unique.
type Parser struct {
	Prog        string // "kafka-storage"
	Command     string // name of the sub-command, empty for the tool itself
	About       string
	Intro       string // printed after a sub-command's usage
	Args        []*Argument
	Exclusive   []*Argument // mutually exclusive options
	NeedsOne    bool        // one of Exclusive is required
	OneAbout    string      // if set, the help lists the exclusive options last, below this text
	Ordered     []*Argument // order of the options in the help, if Exclusive does not come last
	Titled      *Group      // options listed under their own title in the help
	Groups      []*Group    // like Titled, but optional
	Parent      *Parser     // the parent tool, if this subcommand's usage includes its required options
	ShowDefault bool        // print default values in the help
	Subcommands []*Parser

	// CommandsTitle and CommandsMeta replace the list of subcommands in braces in the help.
	CommandsTitle, CommandsMeta string
}

// Group is a titled section at the end of the help.
type Group struct {
	Title, About string
	Args         []*Argument
	NeedsOne     bool
}

// Argument is an option. The usage line shows the first of its names.
type Argument struct {
	Names    []string
	Old      string // name in other Kafka versions, accepted but not shown
	Help     string
	Flag     bool // takes no value
	Required bool
	Many     bool   // takes one or more values
	Meta     string // placeholder for the value in the help; by default the option's name
	JavaType string // Short, Integer, Long or Double: the type that the value must have
	Choices  string // if set, the allowed values: "0,1,-1"
	Def      string // default value
	EmptyDef bool   // the default is the empty string, and the help shows it
}

// metavar returns the placeholder for the value in the help.
func (a *Argument) metavar() string {
	if a.Meta != "" {
		return a.Meta
	}
	return strings.ReplaceAll(strings.ToUpper(strings.TrimLeft(a.Names[0], "-")), "-", "_")
}

func (a *Argument) String() string { return strings.Join(a.Names, "/") }

// all returns the options of p from all its groups, without those of its subcommands.
func (p *Parser) all() []*Argument {
	all := append(append([]*Argument{}, p.Args...), p.Exclusive...)
	if p.Titled != nil {
		all = append(all, p.Titled.Args...)
	}
	for _, g := range p.Groups {
		all = append(all, g.Args...)
	}
	return all
}

// Result holds the parsed options of the tool or of one subcommand.
type Result struct {
	Parser *Parser
	Values map[*Argument][]string
}

// Has reports whether the argument has a value.
func (r *Result) Has(a *Argument) bool { return len(r.Values[a]) > 0 }

// Value returns the last value given, like argparse4j, or the default.
func (r *Result) Value(a *Argument) string {
	v := r.Values[a]
	if len(v) == 0 {
		return a.Def
	}
	return v[len(v)-1]
}

// Number returns the value of an Integer or Long option, or 0 if it has none. The parser has already validated the
// format.
func (r *Result) Number(a *Argument) int64 {
	n, _ := strconv.ParseInt(r.Value(a), 10, 64)
	return n
}

// Error reports an invalid command line. The usage and the message are printed to stderr.
type Error struct {
	parser     *Parser
	Text       string
	didYouMean []string
}

func (e *Error) Error() string { return e.Text }

// HelpRequested is returned by Parse when --help was given.
type HelpRequested struct{ Parser *Parser }

func (e *HelpRequested) Error() string { return "help" }

// Parse parses the tool's options, the name of the subcommand, and the subcommand's options.
func (p *Parser) Parse(args []string) (*Result, error) {
	result := &Result{Parser: p, Values: map[*Argument][]string{}}
	if len(p.Subcommands) == 0 {
		return result, p.parseOptions(result, args)
	}

	for i := 0; i < len(args); i++ {
		if isHelp(args[i]) {
			return nil, &HelpRequested{p}
		}
		if isOption(args[i]) {
			used, err := p.parseOption(result, args[i:])
			if err != nil {
				return nil, err
			}
			i += used
			continue
		}

		sub, err := p.subcommand(args[i])
		if err != nil {
			return nil, err
		}
		result.Parser = sub
		if err := sub.parseOptions(result, args[i+1:]); err != nil {
			return nil, err
		}
		return result, p.checkRequired(result)
	}
	return nil, p.UsageError("too few arguments")
}

// UsageError returns a usage error of this parser with the given message.
func (p *Parser) UsageError(text string) error { return &Error{parser: p, Text: text} }

func isHelp(arg string) bool { return arg == "-h" || arg == "--help" }

// subcommand returns the subcommand with this name, or the only one that starts with it.
func (p *Parser) subcommand(name string) (*Parser, error) {
	var found []*Parser
	for _, sub := range p.Subcommands {
		if sub.Command == name {
			return sub, nil
		}
		if strings.HasPrefix(sub.Command, name) {
			found = append(found, sub)
		}
	}
	switch len(found) {
	case 1:
		return found[0], nil
	case 0:
		return nil, p.invalidCommand(name)
	}
	return nil, p.UsageError("ambiguous command: " + name + " could match " + strings.ReplaceAll(quotedCommands(found), "'", ""))
}

func quotedCommands(subs []*Parser) string {
	names := make([]string, len(subs))
	for i, s := range subs {
		names[i] = "'" + s.Command + "'"
	}
	return strings.Join(names, ", ")
}

func (p *Parser) parseOptions(result *Result, args []string) error {
	for i := 0; i < len(args); i++ {
		if isHelp(args[i]) {
			return &HelpRequested{p}
		}
		if !isOption(args[i]) {
			return p.UsageError("unrecognized arguments: '" + strings.Join(args[i:], " ") + "'")
		}
		used, err := p.parseOption(result, args[i:])
		if err != nil {
			return err
		}
		i += used
	}
	return p.checkRequired(result)
}

// parseOption parses the option at the start of args and returns how many of the following
// words were its values.
func (p *Parser) parseOption(r *Result, args []string) (int, error) {
	a, value, hasValue, err := p.find(args[0])
	if err != nil {
		return 0, err
	}
	if err := p.checkExclusive(r, a); err != nil {
		return 0, err
	}
	return p.addOption(r, a, value, hasValue, args[1:])
}

// isOption reports whether a word is an option and not a negative number.
func isOption(arg string) bool {
	if !strings.HasPrefix(arg, "-") || arg == "-" {
		return false
	}
	return strings.Trim(arg[1:], "0123456789") != ""
}

// addOption stores an option and returns how many of the following words were its values.
func (p *Parser) addOption(result *Result, option *Argument, value string, hasValue bool, rest []string) (int, error) {
	var values []string
	switch {
	case option.Flag && hasValue:
		return 0, p.UsageError("argument " + option.String() + ": ignore implicit argument '" + value + "'")
	case option.Flag || hasValue:
		values = []string{value} // a flag stores "", so that Has reports it
	default:
		for _, word := range rest {
			if isOption(word) || (len(values) == 1 && !option.Many) {
				break
			}
			values = append(values, word)
		}
	}

	if len(values) == 0 {
		count := "one argument"
		if option.Many {
			count = "1 argument(s)"
		}
		return 0, p.UsageError("argument " + option.String() + ": expected " + count)
	}

	for _, v := range values {
		if reason := option.checkType(v); reason != "" {
			return 0, p.UsageError("argument " + option.String() + ": could not convert '" + v + "' to " + option.JavaType + " (" + reason + ")")
		}
		if option.Choices != "" && !slices.Contains(strings.Split(option.Choices, ","), v) {
			return 0, p.UsageError("argument " + option.String() + ": invalid choice: '" + v + "' (choose from {" + option.Choices + "})")
		}
	}

	// A list replaces that of an earlier occurrence. Other values accumulate.
	if option.Many {
		delete(result.Values, option)
	}
	result.Values[option] = append(result.Values[option], values...)

	if option.Flag || hasValue {
		return 0, nil
	}
	return len(values), nil
}

// checkType returns the reason why value is invalid for the option's type, or "" if it is valid.
func (a *Argument) checkType(value string) string {
	var err error
	switch a.JavaType {
	case "Integer":
		_, err = strconv.ParseInt(value, 10, 32)
	case "Long":
		_, err = strconv.ParseInt(value, 10, 64)
	case "Short":
		_, err = strconv.ParseInt(value, 10, 16)
	case "Double":
		_, err = strconv.ParseFloat(strings.TrimSpace(value), 64)
	}

	if err == nil {
		return ""
	}
	if value == "" && a.JavaType == "Double" {
		return "empty String"
	}
	return "For input string: \"" + value + "\""
}

// checkRequired reports the last missing option, as argparse4j does.
func (p *Parser) checkRequired(result *Result) error {
	all := p.all()
	for i := len(all) - 1; i >= 0; i-- {
		if a := all[i]; a.Required && !result.Has(a) {
			return p.UsageError("argument " + a.String() + " is required")
		}
	}

	if p.Titled != nil && p.Titled.NeedsOne {
		if err := p.requireOne(result, p.Titled.Args); err != nil {
			return err
		}
	}
	if !p.NeedsOne {
		return nil
	}
	return p.requireOne(result, p.Exclusive)
}

// requireOne returns a usage error unless at least one of args was given.
func (p *Parser) requireOne(r *Result, args []*Argument) error {
	names := ""
	for _, a := range args {
		if r.Has(a) {
			return nil
		}
		names += a.String() + " "
	}
	return p.UsageError("one of the arguments " + names + "is required")
}

// find returns the option for a word: --name, --name=value, a unique abbreviation of --name,
// -n or -nvalue.
func (p *Parser) find(arg string) (a *Argument, value string, hasValue bool, err error) {
	errUnknown := p.unrecognized(arg)

	if !strings.HasPrefix(arg, "--") {
		for _, a := range p.all() {
			for _, name := range a.Names {
				rest, ok := strings.CutPrefix(arg, name)
				isShort := !strings.HasPrefix(name, "--")
				if ok && isShort && (rest == "" || !a.Flag) {
					return a, strings.TrimPrefix(rest, "="), rest != "", nil
				}
			}
		}
		return nil, "", false, errUnknown
	}

	name, value, hasValue := strings.Cut(arg, "=")
	a, err = p.findLong(name, errUnknown)
	return a, value, hasValue, err
}

// findLong returns the option with this name, or the only one that it abbreviates. If there is none, it returns errUnknown.
func (p *Parser) findLong(name string, errUnknown error) (*Argument, error) {
	var found *Argument
	var matches []string
	for _, option := range p.all() {
		if option.Old == name && name != "" {
			return option, nil
		}
		for _, candidate := range option.Names {
			switch {
			case candidate == name:
				return option, nil
			case strings.HasPrefix(candidate, name) && strings.HasPrefix(candidate, "--"):
				found = option
				matches = append(matches, candidate)
			}
		}
	}

	switch len(matches) {
	case 0:
		return nil, errUnknown
	case 1:
		return found, nil
	}
	slices.Sort(matches)
	return nil, p.UsageError("ambiguous option: " + name + " could match " + strings.Join(matches, ", "))
}

// checkExclusive returns a usage error if a is one of the mutually exclusive options and another of them has been given.
func (p *Parser) checkExclusive(r *Result, a *Argument) error {
	if !slices.Contains(p.Exclusive, a) {
		return nil
	}

	for _, other := range p.Exclusive {
		if other != a && r.Has(other) {
			return p.UsageError("argument " + a.String() + ": not allowed with argument " + other.String())
		}
	}
	return nil
}

// With returns a copy of the option with a different description, for subcommands that share it.
func (a *Argument) With(help string) *Argument {
	b := *a
	b.Help = help
	return &b
}

// Given returns the values of an option that is shared by several subcommands.
func (r *Result) Given(a *Argument) []string {
	for _, own := range r.Parser.all() {
		if own.Names[0] == a.Names[0] {
			return r.Values[own]
		}
	}
	return nil
}
