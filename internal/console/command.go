package console

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
)

// command is a shell command line under construction. Every command that the console offers is built with it.
type command struct {
	words      []string
	names      []string // see on
	connection []string
	impossible bool // the command could not work, so none is offered
}

// brolgaCommand starts the command line of one of brolga's own commands.
func (k *managed) brolgaCommand(words ...string) *command {
	return (&command{words: []string{"brolga"}, connection: k.connectionFlags("-b")}).add(words...)
}

// registryCommand is brolgaCommand for a command that also uses the schema registry.
func (k *managed) registryCommand(words ...string) *command {
	line := k.brolgaCommand(words...)
	line.impossible = words[0] == "schema" && k.Records.Registry != nil && len(k.Records.Registry.URLs) == 0           // it is not listening
	if r := k.Records.Registry; r != nil && r.BuiltIn == nil && len(r.URLs) > 0 && k.Source != sampler.SourceBuiltIn { // else brolga finds it
		line.connection = append(line.connection, "--registry", strings.Join(r.ClientURLs(), ","))
		if r.User != "" {
			line.connection = append(line.connection, "--registry-user", r.User)
		}
	}
	return line
}

// command starts the command line of a Kafka tool, for a task that has no native command. It does not need a link to the tool.
func (k *managed) command(tool string, words ...string) *command {
	return new(command).add("brolga", tool).add(k.connectionFlags("--bootstrap-server")...).add(words...)
}

// connectionFlags returns the options with which a user connects. The Connect card explains client.properties.
func (k *managed) connectionFlags(bootstrapFlag string) []string {
	flags := []string{bootstrapFlag, k.userBootstrap()}
	if k.Login != nil || !strings.EqualFold(cmp.Or(k.Protocol, k.Properties["security.protocol"], "PLAINTEXT"), "PLAINTEXT") {
		flags = append(flags, "--command-config", "client.properties")
	}
	return flags
}

// userBootstrap returns addresses that work on the user's machine, where the container names that the console uses do not.
func (k *managed) userBootstrap() string {
	if published := k.published(); len(published) > 0 {
		return published[slices.Min(slices.Collect(maps.Keys(published)))]
	}
	return strings.Join(k.Bootstrap, ",")
}

func (k *managed) published() sampler.Published {
	if p := k.Published.Newest.Load(); p != nil {
		return *p
	}
	return nil
}

// on adds positional arguments that users have chosen, and that could therefore look like options.
func (c *command) on(names ...string) *command {
	if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "-") }) {
		c.names = append([]string{"--"}, names...)
		return c
	}
	return c.add(names...)
}

// addIf adds words if the condition holds.
func (c *command) addIf(condition bool, words ...string) *command {
	if condition {
		c.add(words...)
	}
	return c
}

// reading returns the command line with lines as its standard input.
func (c *command) reading(lines ...string) string {
	if c.impossible {
		return ""
	}
	return `printf '%s\n' ` + CommandLine(lines...) + " | " + c.String()
}

// commaList formats partitions as in 0,2.
func commaList(partitions []int32) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(partitions), "[]"), " ", ",")
}

// topicScope formats a topic and its partitions, if any, as in orders:0,2.
func topicScope(topic string, partitions []int32) string {
	return strings.TrimSuffix(topic+":"+commaList(partitions), ":")
}

// timeFlag formats milliseconds since 1970.
func timeFlag(ms jsontype.Int64) string {
	return time.UnixMilli(int64(ms)).UTC().Format(time.RFC3339Nano)
}

func (c *command) add(words ...string) *command {
	c.words = append(c.words, words...)
	return c
}

// addMap adds an option for each pair, sorted by key.
func (c *command) addMap(option string, pairs map[string]string) *command {
	for _, name := range slices.Sorted(maps.Keys(pairs)) {
		c.add(option, name+"="+pairs[name])
	}
	return c
}

func (c *command) String() string {
	if c.impossible {
		return ""
	}
	return CommandLine(slices.Concat(c.words, c.connection, c.names)...)
}

// CommandLine joins words into a command for a POSIX shell, and quotes those that need it.
func CommandLine(words ...string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = shellQuote(w)
	}
	return strings.Join(quoted, " ")
}

// shellQuote quotes s as a single word for a POSIX shell.
func shellQuote(s string) string {
	plain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("_-.,:=/@%+", r)
	}
	if s != "" && strings.IndexFunc(s, func(r rune) bool { return !plain(r) }) < 0 {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
