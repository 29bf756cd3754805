package native

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const helpWidth = 100

// Help returns the help of a command.
func Help(cmd *cobra.Command) string {
	cmd.InitDefaultHelpFlag() // affects the usage line

	var b strings.Builder
	section := func(title, text string) {
		if text != "" {
			fmt.Fprintf(&b, "\n%s:\n%s\n", title, strings.TrimRight(text, "\n"))
		}
	}

	b.WriteString(Description(cmd) + "\n")
	section("Usage", indent(usageLine(cmd)))
	section("Aliases", indent(strings.Join(cmd.Aliases, ", ")))
	section("Commands", commandList(cmd, ""))
	for _, group := range cmd.Groups() {
		section(group.Title, commandList(cmd, group.ID))
	}
	section("Examples", indent(cmd.Example))
	own, connection := FlagHelp(cmd)
	section("Flags", own)
	section("Connection flags", connection)

	if cmd.HasAvailableSubCommands() {
		fmt.Fprintf(&b, "\nRun '%s COMMAND --help' for more about a command.\n", cmd.CommandPath())
	}
	return b.String()
}

// Description returns the text at the top of a command's help. Paragraphs are rewrapped, unless they have indented lines.
func Description(cmd *cobra.Command) string {
	paragraphs := strings.Split(strings.TrimSpace(cmp.Or(cmd.Long, cmd.Short+".")), "\n\n")
	for i, paragraph := range paragraphs {
		if !strings.Contains("\n"+paragraph, "\n ") && !strings.Contains(paragraph, "\n- ") {
			paragraphs[i] = wrap(paragraph)
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

// wrap fills lines of up to helpWidth bytes with the words of text.
func wrap(text string) string {
	var lines []string
	for word := range strings.FieldsSeq(text) {
		if last := len(lines) - 1; last >= 0 && len(lines[last])+len(word) < helpWidth {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return strings.Join(lines, "\n")
}

// FlagHelp returns the descriptions of a command's own flags and of its connection flags.
func FlagHelp(cmd *cobra.Command) (own, connection string) {
	var specific, shared, connecting pflag.FlagSet
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		switch {
		case f.Name == "help": // the help does not list itself
		case f.Annotations[connectionFlag] != nil:
			connecting.AddFlag(f)
		case slices.Contains([]string{"dry-run", "yes", "json"}, f.Name):
			shared.AddFlag(f)
		default:
			specific.AddFlag(f)
		}
	})

	specific.AddFlagSet(&shared) // the shared flags come last
	return specific.FlagUsagesWrapped(helpWidth), connecting.FlagUsagesWrapped(helpWidth)
}

func usageLine(cmd *cobra.Command) string {
	if cmd.HasSubCommands() && cmd.DisableFlagParsing {
		return cmd.CommandPath() + " COMMAND [flags]"
	}
	return cmd.UseLine()
}

// commandList returns the lines of the help that list the visible subcommands in a group.
func commandList(parent *cobra.Command, group string) string {
	var listed []*cobra.Command
	width := 0
	for _, cmd := range parent.Commands() {
		if cmd.GroupID == group && !cmd.Hidden {
			listed = append(listed, cmd)
			width = max(width, len(listedName(cmd)))
		}
	}
	slices.SortFunc(listed, func(a, b *cobra.Command) int { return strings.Compare(listedName(a), listedName(b)) })

	var b strings.Builder
	for _, cmd := range listed {
		fmt.Fprintf(&b, "  %-*s  %s\n", max(width, 15), listedName(cmd), cmd.Short)
	}
	return b.String()
}

func listedName(cmd *cobra.Command) string { return cmp.Or(cmd.Annotations[toolKey], cmd.Name()) }

func indent(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if line != "\n" {
			b.WriteString("  ")
		}
		b.WriteString(line)
	}
	return b.String()
}
