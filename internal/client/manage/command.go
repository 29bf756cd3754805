package manage

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/model/auth"
)

// AddResource adds the options that select an ACL's resource pattern.
func (c *Command) AddResource(kind auth.ResourceType, name string) *Command {
	return c.Add(aclResources[kind].option).AddIf(kind != auth.Cluster, name)
}

// Command is a shell command line under construction. Every command that the console offers is built with it.
type Command struct {
	Words []string
	// trailingArgs are positional arguments that follow "--", and must therefore come last (see On).
	trailingArgs []string
	Connection   []string
	impossible   bool // the command could not work, so none is offered
}

// BrolgaCommand starts the command line of one of brolga's own commands.
func (m *Manager) BrolgaCommand(words ...string) *Command {
	return (&Command{Words: []string{"brolga"}, Connection: m.ConnectionFlags("-b")}).Add(words...)
}

// RegistryCommand is BrolgaCommand for a command that also uses the schema registry.
func (m *Manager) RegistryCommand(words ...string) *Command {
	line := m.BrolgaCommand(words...)
	registry := m.Records.Registry
	if registry == nil {
		return line
	}

	listening := len(registry.URLs) > 0
	line.impossible = words[0] == "schema" && !listening

	foundByCommand := registry.BuiltIn != nil || m.Source == sampler.SourceBuiltIn
	if listening && !foundByCommand {
		line.Connection = append(line.Connection, "--registry", strings.Join(registry.ClientURLs(), ","))
		if registry.User != "" {
			line.Connection = append(line.Connection, "--registry-user", registry.User)
		}
	}
	return line
}

// ToolCommand starts the command line of a Kafka tool, for a task that has no native command. It does not need a link to the tool.
func (m *Manager) ToolCommand(tool string, words ...string) *Command {
	return new(Command).Add("brolga", tool).Add(m.ConnectionFlags("--bootstrap-server")...).Add(words...)
}

// ConnectionFlags returns the options with which a user connects. The Connect card explains client.properties.
func (m *Manager) ConnectionFlags(bootstrapFlag string) []string {
	flags := []string{bootstrapFlag, m.UserBootstrap()}
	protocol := cmp.Or(m.Protocol, m.Properties["security.protocol"], "PLAINTEXT")
	if m.Login != nil || !strings.EqualFold(protocol, "PLAINTEXT") {
		flags = append(flags, "--command-config", "client.properties")
	}
	return flags
}

// UserBootstrap returns addresses that work on the user's machine, where the container names that the console uses do not.
func (m *Manager) UserBootstrap() string {
	if published := m.PublishedAddresses(); len(published) > 0 {
		return published[slices.Min(slices.Collect(maps.Keys(published)))]
	}
	return strings.Join(m.Bootstrap, ",")
}

// PublishedAddresses returns the brokers' addresses outside their containers' network, if any are known.
func (m *Manager) PublishedAddresses() sampler.Published {
	if p := m.Published.Newest.Load(); p != nil {
		return *p
	}
	return nil
}

// On adds positional arguments that users have chosen, and that could therefore look like options.
func (c *Command) On(names ...string) *Command {
	if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, "-") }) {
		c.trailingArgs = append([]string{"--"}, names...)
		return c
	}
	return c.Add(names...)
}

// AddIf adds words if the condition holds.
func (c *Command) AddIf(condition bool, words ...string) *Command {
	if condition {
		c.Add(words...)
	}
	return c
}

// Reading returns the command line with lines as its standard input.
func (c *Command) Reading(lines ...string) string {
	if c.impossible {
		return ""
	}

	// A word with line breaks, such as a schema, would be quoted as one unreadable run of escapes.
	lines = strings.Split(strings.Join(lines, "\n"), "\n")
	return `printf '%s\n' ` + CommandLine(lines...) + " | " + c.String()
}

// CommaList formats partitions as in 0,2.
func CommaList(partitions []int32) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(partitions), "[]"), " ", ",")
}

// topicScope formats a topic and its partitions, if any, as in orders:0,2.
func topicScope(topic string, partitions []int32) string {
	return strings.TrimSuffix(topic+":"+CommaList(partitions), ":")
}

// TimeFlag formats milliseconds since 1970.
func TimeFlag(ms jsontype.Int64) string {
	return time.UnixMilli(int64(ms)).UTC().Format(time.RFC3339Nano)
}

// Add adds words.
func (c *Command) Add(words ...string) *Command {
	c.Words = append(c.Words, words...)
	return c
}

// addMap adds an option for each pair, sorted by key.
func (c *Command) addMap(option string, pairs map[string]string) *Command {
	for _, name := range slices.Sorted(maps.Keys(pairs)) {
		c.Add(option, name+"="+pairs[name])
	}
	return c
}

// String returns the command line, or "" if the command could not work.
func (c *Command) String() string {
	if c.impossible {
		return ""
	}
	return CommandLine(slices.Concat(c.Words, c.Connection, c.trailingArgs)...)
}

// CommandLine joins words into a command for a POSIX shell, and quotes those that need it.
func CommandLine(words ...string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = wording.ShellQuote(w)
	}
	return strings.Join(quoted, " ")
}

// AddSearch adds the options that filter and decode records, unless they are empty.
func (c *Command) AddSearch(filter, search string, d records.Deserializers) *Command {
	c.AddIf(filter != "", "--filter", filter).AddIf(search != "", "--search", search)
	c.AddIf(d.KeyDeserializer != "", "--key-deserializer", string(d.KeyDeserializer))
	c.AddIf(d.ProtoSubject != "", "--proto-subject", d.ProtoSubject, "--value-message", d.ValueMessage)
	return c.AddIf(d.ValueDeserializer != "", "--value-deserializer", string(d.ValueDeserializer))
}
