package cmdline

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestSpellingsAndExitCodes(t *testing.T) {
	for line, want := range map[string]string{
		"sub --bootstrap-server a":    "0 a false",
		"sub --bootstrap a --all":     "0 a true",
		"sub -all -bootstrap a":       "0 a true",
		"sub -bootstrap=a -all=false": "0 a false",
		"sub -bootstrap -all":         "0 -all false",
		"sub -help":                   "0  false",
		"sub -h":                      "0  false",
		"sub -- -all":                 "1  false",
		"sub -unknown":                "1  false",
		"sub -bootstrap":              "1  false",
	} {
		cmd, sub := &cobra.Command{Use: "cmd"}, &cobra.Command{Use: "sub", Args: cobra.NoArgs, Run: func(*cobra.Command, []string) {}}
		cmd.AddCommand(sub)
		servers, all := sub.Flags().String("bootstrap-server", "", ""), sub.Flags().Bool("all", false, "")
		code := Run(cmd, strings.Fields(line), io.Discard, io.Discard)
		if got := fmt.Sprintf("%d %s %t", code, *servers, *all); got != want {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}
