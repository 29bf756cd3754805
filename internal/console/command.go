package console

import (
	"maps"
	"slices"
	"strings"
)

// command is a shell command line under construction.
type command struct{ words []string }

// command starts a command line that runs a Kafka tool against the cluster, such as kafka-topics --bootstrap-server
// host:9092.
func (k *cluster) command(tool string, words ...string) *command {
	c := &command{}
	c.add(tool, "--bootstrap-server", strings.Join(k.Bootstrap, ","))
	if k.Login != nil {
		c.add("--command-config", "client.properties")
	}
	return c.add(words...)
}

// brolgaCommand starts the command line of one of brolga's own commands. The connection options follow the words.
func (k *cluster) brolgaCommand(words ...string) *command {
	line := k.command("")
	line.words = slices.Concat([]string{"brolga"}, words, line.words[1:])
	return line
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

func (c *command) String() string { return CommandLine(c.words...) }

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
