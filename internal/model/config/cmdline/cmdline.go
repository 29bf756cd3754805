package cmdline

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// Normalize rewrites -name as --name, and --bootstrap as --bootstrap-server, except in the value of another option.
func Normalize(flags *pflag.FlagSet, args []string) []string {
	args = slices.Clone(args)
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		name, isOption := strings.CutPrefix(args[i], "-")
		if !isOption || len(name) < 2 || name[1] == '=' {
			continue // not an option, or a one-letter option such as -h or -x=value
		}

		name = strings.TrimPrefix(name, "-")
		if name == "bootstrap" || strings.HasPrefix(name, "bootstrap=") {
			name = strings.Replace(name, "bootstrap", "bootstrap-server", 1)
		}
		args[i] = "--" + name

		if f := flags.Lookup(name); f != nil && f.NoOptDefVal == "" {
			i++ // the next argument is this option's value
		}
	}
	return args
}
