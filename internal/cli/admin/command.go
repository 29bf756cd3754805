package admin

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/process"
)

// RunCommand runs one of brolga's own commands and returns its exit code. It prints any error other than a
// process.ExitError to standard error.
func RunCommand(env *process.Env, cmd *cobra.Command, args []string) int {
	root := &cobra.Command{Use: "brolga", SilenceUsage: true, SilenceErrors: true}
	root.AddCommand(cmd)
	root.CompletionOptions.DisableDefaultCmd = true
	root.SetHelpCommand(&cobra.Command{Hidden: true})
	cmd.Flags().SortFlags = false
	cmd.DisableFlagsInUseLine = true
	root.SetArgs(append([]string{cmd.Name()}, args...))
	root.SetOut(env.Stdout)
	root.SetErr(env.Stderr)
	err := root.Execute()
	var end *process.ExitError
	switch {
	case errors.As(err, &end):
		return end.Code
	case err != nil:
		env.Errln(err.Error())
		return 1
	}
	return 0
}
