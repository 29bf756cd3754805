package argparse

import (
	"errors"

	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// Run runs a tool and returns its exit code. plan converts the parsed command line to a Plan, which run then executes.
// Without arguments, Run prints the help.
func Run[Plan any](
	parser *Parser, env *process.Env, args []string, plan func(*process.Env, *Result) (Plan, error), run func(*process.Env, Plan) error,
) int {
	if len(args) == 0 {
		parser.PrintHelp(env.Stdout)
		return 0
	}

	given, err := parser.Parse(args)
	if err != nil {
		return parser.ToolExitCode(env, err)
	}
	request, err := plan(env, given)
	if err != nil {
		return parser.ToolExitCode(env, err)
	}
	return parser.ToolExitCode(env, run(env, request))
}

// ToolExitCode prints an error and returns the exit code, for tools whose Java version catches only parser errors.
func (p *Parser) ToolExitCode(env *process.Env, err error) int {
	var usageErr *Error
	var help *HelpRequested
	var exit *process.ExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &exit):
		return exit.Code
	case errors.As(err, &usageErr), errors.As(err, &help):
		p.Stop(env, err)
	default:
		env.Errln(err.Error())
		env.Errf("%s", java.CauseLine(err))
	}
	return 1
}

// ArgumentParser returns a command-line error that a tool detects after parsing. It is reported like any other failure.
func ArgumentParser(text string) error {
	return &java.Exception{Class: "net.sourceforge.argparse4j.inf.ArgumentParserException", Text: text}
}

// ArgsExitCode prints an error and returns the exit code, for tools whose Java version catches every exception.
func ArgsExitCode(env *process.Env, err error) int {
	var t *process.TerseError
	if errors.As(err, &t) {
		env.Errln(err.Error())
		return 1
	}
	return env.Fail(err)
}
