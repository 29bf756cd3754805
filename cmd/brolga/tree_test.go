package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brolga-io/brolga/internal/cli"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

func TestMain(m *testing.M) { proctest.Main(m) }

// exemptions maps an expression for command paths to the reason why a convention does not apply to them.
type exemptions map[string]string

const servers = "server|lab|console|schema-registry|http-proxy|table-writer|container .*|kubernetes .*"

var (
	withoutJSON = exemptions{
		servers:                                 "it runs a server or a part of one, and prints a log",
		"help|completion|console hash-password": "its output is text by definition",
	}
	withoutConnection = exemptions{
		servers: "a server's configuration must not depend on the current profile",
		"help|completion|version|console hash-password|profile (list|show|use|delete)": "it contacts nothing",
		"log accept-loss|quorum recover|restore cluster":                               "it works on the files of a stopped node",
		"health|lab .*": "it contacts a local process, not over the Kafka protocol",
	}
	// destructive matches the names of the commands that must have --dry-run and --yes. cluster cancel and schema import
	// discard no records, so they have only --dry-run.
	destructive = regexp.MustCompile(`delete|remove|reset|purge|loss|recover|decommission|failover|promote|finish|claim|adopt|take-over|apply`)
)

func (e exemptions) cover(path string) bool {
	for pattern := range e {
		if regexp.MustCompile("^(" + pattern + ")$").MatchString(path) {
			return true
		}
	}
	return false
}

func newRoot() *cobra.Command {
	env, _, _ := clitest.Env("")
	return cli.Root(env, launchers(env)...)
}

// nativeCommands returns cmd and all commands below it, except for Kafka's tools.
func nativeCommands(cmd *cobra.Command) []*cobra.Command {
	if native.IsKafkaTool(cmd) {
		return nil
	}
	all := []*cobra.Command{cmd}
	for _, sub := range cmd.Commands() {
		all = append(all, nativeCommands(sub)...)
	}
	return all
}

func pathOf(cmd *cobra.Command) string {
	return strings.TrimSpace(strings.TrimPrefix(cmd.CommandPath(), "brolga"))
}

func hasFlag(cmd *cobra.Command, name string) bool {
	return cmd.Flag(name) != nil && !cmd.Flag(name).Hidden
}

type result struct {
	code           int
	stdout, stderr string
}

// run runs a command line in this process, without the user's environment.
func run(line string) result {
	env, stdout, stderr := clitest.Env("record\n")
	env.Now = time.Now
	env.Getenv = func(name string) string {
		if name == "BROLGA_CONFIG_DIR" { // set by TestMain
			return os.Getenv(name)
		}
		return ""
	}
	code := cli.Run(env, "brolga", words(line), launchers(env)...)
	return result{code, stdout.String(), stderr.String()}
}

// words splits the first command of a shell line.
func words(line string) (args []string) {
	for _, word := range regexp.MustCompile(`(?:'[^']*'|"[^"]*"|[^\s'")])+`).FindAllString(line, -1) {
		if strings.ContainsAny(word[:1], "|<>&#") {
			break
		}
		args = append(args, strings.Trim(word, `'"`))
	}
	return args
}

func TestEveryCommandHasTheSameHelp(t *testing.T) {
	for _, cmd := range nativeCommands(newRoot()) {
		path := pathOf(cmd)
		help := run(path + " --help")
		style := regexp.MustCompile(`(?s)\n\nUsage:\n  ` + cmd.CommandPath() + `.*\nExamples:\n.*` + cmd.CommandPath())
		if help.code != 0 {
			t.Errorf("brolga %s --help exited with %d, want 0", path, help.code)
		}
		if help.stderr != "" {
			t.Errorf("brolga %s --help printed %q to stderr, want nothing", path, help.stderr)
		}
		if !style.MatchString(help.stdout) {
			t.Errorf("brolga %s --help must print usage and examples:\n%s", path, help.stdout)
		}
		for _, line := range []string{path + " -h", "help " + path} {
			if got := run(line); got != help {
				t.Errorf("brolga %s: got %+v, want the same as with --help: %+v", line, got, help)
			}
		}
		if cmd.HasParent() && !regexp.MustCompile(`^[A-Z].{1,80}[^.]$`).MatchString(cmd.Short) {
			t.Errorf("brolga %s: %q must be one capitalized line without a period", path, cmd.Short)
		}
	}
}

// setUnlessProfile sets a flag. Servers would look up their --profile at once.
func setUnlessProfile(f *pflag.Flag, value string) error {
	f.Changed = true
	if f.Name == "profile" {
		return nil
	}
	return f.Value.Set(value)
}

func TestExamplesParse(t *testing.T) {
	for _, owner := range nativeCommands(newRoot()) {
		for line := range strings.Lines(strings.ReplaceAll(owner.Example, "\\\n", "")) {
			if strings.HasPrefix(line, "#") {
				continue
			}
			for _, example := range regexp.MustCompile(`(^|[ (])brolga `).Split(line, -1)[1:] {
				cmd, args, err := newRoot().Find(words(example))
				if err == nil && cmd.HasFlags() {
					err = errors.Join(cmd.Flags().ParseAll(args, setUnlessProfile), cmd.ValidateRequiredFlags(), cmd.ValidateFlagGroups())
					args = cmd.Flags().Args()
				}
				if err = errors.Join(err, cmd.ValidateArgs(args)); err != nil {
					t.Errorf("%s: the example %q is invalid: %v", owner.CommandPath(), line, err)
				} else if cmd.HasSubCommands() && len(args) > 0 && !strings.Contains(cmd.Use, "["+args[0]+"]") {
					t.Errorf("%s: the example %q has the unknown subcommand %q", owner.CommandPath(), line, args[0])
				}
			}
		}
	}
}

func TestMistakesAreUsageErrors(t *testing.T) {
	for _, cmd := range nativeCommands(newRoot()) {
		path := pathOf(cmd)
		if strings.HasPrefix(path, "container ") { // they have the arguments of the scripts that they replace
			continue
		}
		mistakes := map[string]string{"--no-such-flag": "--no-such-flag"}
		if cmd.HasSubCommands() {
			mistakes[cmd.Commands()[0].Name()+"x"] = "Did you mean"
		}
		for mistake, want := range mistakes {
			r := run(path + " " + mistake)
			if r.code != native.ExitUsage {
				t.Errorf("brolga %s %s exited with %d, want %d", path, mistake, r.code, native.ExitUsage)
			}
			if r.stdout != "" {
				t.Errorf("brolga %s %s printed %q to stdout, want nothing", path, mistake, r.stdout)
			}
			if !strings.Contains(r.stderr, want) {
				t.Errorf("brolga %s %s printed %q to stderr, want it to contain %q", path, mistake, r.stderr, want)
			}
		}
	}
}

func TestEveryCommandHasTheSharedFlags(t *testing.T) {
	for _, cmd := range nativeCommands(newRoot()) {
		if cmd.HasSubCommands() && cmd.DisableFlagParsing { // only a family
			continue
		}
		path := pathOf(cmd)
		if hasFlag(cmd, "json") == withoutJSON.cover(path) {
			t.Errorf("brolga %s needs either --json or an exemption", path)
		}
		if _, connection := native.FlagHelp(cmd); (connection != "") == withoutConnection.cover(path) {
			t.Errorf("brolga %s needs either the connection flags or an exemption", path)
		}
		if (destructive.MatchString(cmd.Name()) || hasFlag(cmd, "yes")) && (!hasFlag(cmd, "yes") || !hasFlag(cmd, "dry-run")) {
			t.Errorf("brolga %s needs --dry-run and --yes", path)
		}
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			_, completed := cmd.GetFlagCompletionFunc(f.Name)
			if slices.Contains([]string{"topic", "group", "broker", "profile"}, f.Name) && !completed && !withoutConnection.cover(path) {
				t.Errorf("brolga %s does not complete --%s", path, f.Name)
			}
			if strings.HasSuffix(f.Name, "password") && f.NoOptDefVal == "" {
				t.Errorf("brolga %s --%s would show a password to other users", path, f.Name)
			}
		})
	}
}

var update = flag.Bool("update", false, "rewrite docs/reference/cli.md")

const referenceHeader = `# Command reference

<!-- Generated by: make test PKG=cmd/brolga RUN=TestReference ARGS=-update -->

This page has the help of each of brolga's own commands. [Connecting and scripting](../use/cli-connect.md) explains profiles, JSON output
and exit codes. For the kafka-* tools, see [Tools](../use/cli.md#kafkas-tools).

| Command | Purpose |
|---|---|
`

func TestReference(t *testing.T) {
	var b strings.Builder
	block := func(language, text string) {
		if text != "" {
			fmt.Fprintf(&b, "\n```%s\n%s\n```\n", language, strings.TrimRight(text, "\n"))
		}
	}
	root := newRoot()
	commands := nativeCommands(root)[1:]
	b.WriteString(referenceHeader)
	for _, cmd := range commands {
		if cmd.Parent() == root {
			fmt.Fprintf(&b, "| [`%s`](#brolga-%[1]s) | %s |\n", cmd.Name(), cmd.Short)
		}
	}
	b.WriteString("\n## Connection flags\n\nOnly the commands that use schemas have the `--registry` flags.\n")
	withRegistry, _, _ := root.Find([]string{"schema", "list"})
	_, connection := native.FlagHelp(withRegistry)
	block("text", connection)
	markdown := strings.NewReplacer("*", `\*`, "<", `\<`, "__", `\_\_`)
	for _, cmd := range commands {
		fmt.Fprintf(&b, "\n#%s %s\n", strings.Repeat("#", len(words(pathOf(cmd)))), cmd.CommandPath())
		for paragraph := range strings.SplitSeq(native.Description(cmd), "\n\n") {
			if strings.HasPrefix(paragraph, " ") {
				block("text", paragraph)
			} else {
				b.WriteString("\n" + markdown.Replace(paragraph) + "\n")
			}
		}
		if cmd.HasSubCommands() && cmd.DisableFlagParsing {
			continue
		}
		own, connection := native.FlagHelp(cmd)
		block("text", cmd.UseLine()+"\n\n"+own)
		if connection != "" {
			b.WriteString("\nIt also has the [connection flags](#connection-flags).\n")
		}
		block("sh", cmd.Example)
	}
	const path = "../../docs/reference/cli.md"
	if *update {
		if err := os.WriteFile(path, []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != b.String() {
		t.Errorf("%s is out of date (%v); run: make test PKG=cmd/brolga RUN=TestReference ARGS=-update", path, err)
	}
}
