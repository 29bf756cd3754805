package action

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// PatternHelp describes the arguments that a Selector expands.
const PatternHelp = "An argument is a name or a pattern, in which * matches any characters and ? matches one. Quote a pattern, so that " +
	"the shell does not expand it. With --regex, each argument is a regular expression that must match the whole name."

// Selector expands the patterns among a command's arguments.
type Selector struct {
	// List returns all names that a pattern can match. It must fail if it may have missed one.
	List func(Call) ([]string, error)
	// AllowNoMatch accepts a pattern that matches nothing.
	AllowNoMatch bool
	regex        bool
}

// AddFlag adds --regex.
func (s *Selector) AddFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVarP(&s.regex, "regex", "r", false, "treat the arguments as regular expressions")
}

// MatchableTopics is a Selector's List. It leaves out the topics of the brokers and the schema registry.
func MatchableTopics(c Call) (names []string, _ error) {
	topics, err := c.Cluster.Topics()
	for _, t := range topics {
		if !t.IsInternal() {
			names = append(names, t.Name)
		}
	}
	return names, err
}

// Expand is like ExpandInOrder, but sorts the names.
func (s *Selector) Expand(c Call, args []string) ([]string, error) {
	names, err := s.ExpandInOrder(c, args)
	slices.Sort(names)
	return names, err
}

// ExpandInOrder returns the names that args select, in that order and without duplicates. A plain name selects itself, even if it does
// not exist. So does an existing name that looks like a pattern, unless --regex was given.
func (s *Selector) ExpandInOrder(c Call, args []string) ([]string, error) {
	list := sync.OnceValues(func() ([]string, error) { return s.List(c) })
	var selected []string
	for _, arg := range args {
		pattern, err := native.ParsePattern(arg, s.regex)
		if err != nil {
			return nil, err
		}
		if pattern.IsName() {
			selected = append(selected, arg)
			continue
		}

		all, err := list()
		if err != nil {
			return nil, err
		}
		names := pattern.Select(all)
		if !s.regex && slices.Contains(all, arg) {
			names = []string{arg}
		}
		if len(names) == 0 && !s.AllowNoMatch {
			return nil, fmt.Errorf("nothing matches the pattern %s%s", arg, s.RegexHint(arg))
		}
		selected = append(selected, names...)
	}

	seen := map[string]bool{}
	return slices.DeleteFunc(selected, func(name string) bool {
		duplicate := seen[name]
		seen[name] = true
		return duplicate
	}), nil
}

// RegexHint returns advice to append to a message that args matched nothing, if one looks like a regular expression.
func (s *Selector) RegexHint(args ...string) string {
	if s.regex || !strings.ContainsAny(strings.Join(args, ""), `.+^$|([\`) {
		return ""
	}
	return "; only * and ? are special, unless --regex is given"
}

// A Describer prints text about a name, unless the output is JSON, and returns its JSON document, or nil.
type Describer func(name string) (any, error)

// DescribeAll describes each name that args select, even after an error. load first gets all the names, so that it can request what they
// need at once. The documents are printed as an array, unless the only argument is a name.
func (s *Selector) DescribeAll(c Call, args []string, load func(names []string) Describer) error {
	names, err := s.Expand(c, args)
	if err != nil {
		return err
	}

	describe := load(names)
	var failed error
	var documents []any
	for _, name := range names {
		if len(documents) > 0 && !c.JSON {
			c.Env.Outln("")
		}
		document, err := describe(name)
		if document != nil {
			documents = append(documents, document)
		}
		if err != nil && len(names) > 1 {
			err = fmt.Errorf("%s: %w", name, err)
		}
		failed = errors.Join(failed, err)
	}

	switch {
	case len(documents) == 0:
		return failed
	case len(args) == 1 && slices.Equal(names, args) && !s.regex:
		return cmp.Or(failed, c.Result(documents[0]))
	}
	return cmp.Or(failed, c.Result(documents))
}

// invalidTopicHint returns advice for arguments of which one is not a valid topic name.
func (c Call) invalidTopicHint(args []string) string {
	const rule = "A topic name consists of letters, digits, '.', '_' and '-'. "
	switch {
	case c.Cmd.Flag("format") != nil && strings.Contains(strings.Join(args, ""), "%"):
		return "For an output template, use --format. Here, -f stands for --follow."
	case c.Cmd.Flag("regex") != nil:
		return rule + "Separate several names with spaces, and add --regex for a regular expression."
	}
	return rule + "This command does not accept patterns."
}

// suggestTopic adds advice, such as the nearest existing name, to an error that says that an argument is not a topic.
func (c Call) suggestTopic(err error, args []string) error {
	// The errors of several topics have been merged as text by now.
	i := slices.IndexFunc(args, func(arg string) bool { return strings.Contains(err.Error(), "Topic "+arg+" does not exist") })
	invalid := i >= 0 && metadata.InvalidTopicNameReason(args[i]) != ""
	if invalid || strings.Contains(err.Error(), kerr.InvalidTopicException.Description) {
		return fmt.Errorf("%w\n%s", err, c.invalidTopicHint(args))
	}

	if i < 0 {
		return err
	}

	topics, _ := c.Cluster.Topics() // the suggestion is optional
	nearest := ""
	best := 2 + min(1, len(args[i])/6) // allows one edit, or two in a longer name
	for _, t := range topics {
		distance := config.EditDistance(strings.ToLower(args[i]), strings.ToLower(t.Name))
		if distance < best && t.Name != args[i] {
			nearest, best = t.Name, distance
		}
	}

	if nearest == "" {
		return err
	}
	return fmt.Errorf("%w\nDid you mean %s?", err, nearest)
}
