package admin

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"

	"github.com/brolga-io/brolga/internal/cli/process"
)

// Confirm asks a question on the terminal unless yes is set. It returns an error if the user does not agree.
func Confirm(ctx context.Context, env *process.Env, yes bool, question string) error {
	switch {
	case yes:
		return nil
	case !env.Console:
		return errors.New("Nothing was changed. To proceed without a terminal, add --yes.")
	}
	_, _ = io.WriteString(env.UnbufferedStdout(), "\n"+question+" [y/N] ") // without a terminal, the answer is no
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(env.Stdin).ReadString('\n') // the end of the input also means no
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case line := <-answer:
		if line == "y" || line == "yes" {
			return nil
		}
	case <-ctx.Done():
	}
	return errors.New("Nothing was changed.")
}

// BrolgaCommand returns the command for a brolga subcommand, using the path of the running binary.
func BrolgaCommand(name string) string {
	if self := os.Args[0]; filepath.Base(self) == "brolga" {
		return self + " " + name
	}
	return "brolga " + name
}

// PrintJSON prints v as indented JSON.
func PrintJSON(env *process.Env, v any) error {
	out := json.NewEncoder(env.Stdout)
	out.SetEscapeHTML(false)
	out.SetIndent("", "  ")
	return out.Encode(v)
}

// PrintTable aligns rows whose cells are separated by tabs.
func PrintTable(env *process.Env, rows []string) {
	w := tabwriter.NewWriter(env.Stdout, 0, 0, 3, ' ', 0)
	fmt.Fprintln(w, strings.Join(rows, "\n"))
	_ = w.Flush() // like the rest of the output, the table is dropped if stdout is closed
}
