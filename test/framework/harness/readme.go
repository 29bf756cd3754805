package harness

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// DocumentedCommand is a command in a document with the output shown below it.
type DocumentedCommand struct {
	Words []string
	Typed string // lines entered after a prompt
	Text  string // expected output
	CtrlC bool   // the command is stopped with Ctrl-C
}

// Readme returns the commands below a heading of the README.
func Readme(t testing.TB, heading string) []DocumentedCommand {
	t.Helper()
	return DocumentedCommands(t, "README.md", heading)
}

// Tutorial returns the commands below a heading of the tutorial.
func Tutorial(t testing.TB, heading string) []DocumentedCommand {
	t.Helper()
	return DocumentedCommands(t, "docs/tutorials/first-steps.md", heading)
}

// ClassroomLab returns the commands of the page for students of a Kafka course.
func ClassroomLab(t testing.TB) []DocumentedCommand {
	t.Helper()
	return DocumentedCommands(t, "docs/tutorials/classroom-lab.md", "Produce and consume")
}

// FirstSteps returns the commands of the README and those of the tutorial that need only one broker, in the order in which a reader
// runs them. They show the output on a terminal.
func FirstSteps(t testing.TB) []DocumentedCommand {
	t.Helper()
	commands := slices.Concat(Readme(t, "Produce and consume"), Tutorial(t, "Produce and consume"),
		Tutorial(t, "Track progress with consumer groups"))
	for _, c := range commands {
		for i, word := range c.Words {
			c.Words[i] = strings.Trim(word, "'") // they run without a shell
		}
	}
	return commands
}

// NormalizeTerminalOutput is NormalizeOutput for the output of brolga's own commands on a terminal. It also removes timestamps.
func NormalizeTerminalOutput(text string) string {
	text = strings.ReplaceAll(text, "\r", "")
	return NormalizeOutput(regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+Z`).ReplaceAllString(text, "TIME"))
}

// DocumentedCommands parses the indented lines that start with "$ " in one section of a document.
func DocumentedCommands(t testing.TB, file, heading string) []DocumentedCommand {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(Root(t), file))
	if err != nil {
		t.Fatal(err)
	}
	_, part, ok := strings.Cut(string(text), "\n## "+heading+"\n")
	if !ok {
		t.Fatalf("%s has no section %q", file, heading)
	}
	part, _, _ = strings.Cut(part, "\n## ")
	var commands []DocumentedCommand
	inside := false // within the code block of a command
	blank := ""     // blank lines that may belong to the code block
	for line := range strings.Lines(part) {
		shown, code := strings.CutPrefix(line, "    ")
		if strings.TrimSpace(line) == "" {
			blank += "\n"
			continue
		}
		if rest, ok := strings.CutPrefix(shown, "$ "); code && ok {
			commands = append(commands, DocumentedCommand{Words: strings.Fields(rest)})
			inside, blank = true, ""
			continue
		}
		if !code || !inside {
			inside, blank = false, ""
			continue
		}
		c := &commands[len(commands)-1]
		if typed, ok := strings.CutPrefix(shown, ">"); ok {
			c.Typed += typed
			continue
		}
		if rest, ok := strings.CutPrefix(shown, "^C"); ok {
			c.CtrlC, shown = true, rest
		}
		c.Text += blank + shown
		blank = ""
	}
	const minCommands = 4
	if len(commands) < minCommands {
		t.Fatalf("%s, section %q: found %d commands, want at least %d", file, heading, len(commands), minCommands)
	}
	return commands
}

// NormalizeOutput normalizes output for comparison with a document. It removes trailing spaces and blank lines, and moves stderr
// notices to the end.
func NormalizeOutput(text string) string {
	text = regexp.MustCompile(`(?m)[ \t]+$`).ReplaceAllString(text, "")
	notice := regexp.MustCompile(`(?m)^Consumer group '.*' has no active members\.\n`)
	notices := strings.Join(notice.FindAllString(text, -1), "")
	return strings.TrimSpace(regexp.MustCompile(`\n+`).ReplaceAllString(notice.ReplaceAllString(text, "")+notices, "\n"))
}

// CodeBlock is a fenced block of a document.
type CodeBlock struct {
	Language, Text string
	Heading        string // the nearest heading above the block
}

// CodeBlocks returns the fenced blocks of a document in their order.
func CodeBlocks(t testing.TB, file string) (blocks []CodeBlock) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(Root(t), file))
	if err != nil {
		t.Fatal(err)
	}
	heading := ""
	for _, match := range regexp.MustCompile("(?ms)^```(\\w+)\n(.*?)^```$|^#+ ([^\n]+)").FindAllStringSubmatch(string(text), -1) {
		if match[3] != "" {
			heading = match[3]
			continue
		}
		blocks = append(blocks, CodeBlock{match[1], match[2], heading})
	}
	return blocks
}
