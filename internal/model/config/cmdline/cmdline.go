package cmdline

import (
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/model/config"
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

// ReadSecurity returns the Security and the bootstrap.servers of a --command-config file, with config providers resolved.
func ReadSecurity(path string) (security config.Properties, servers string, _ error) {
	props, err := config.ParseFile(path)
	if err != nil {
		return nil, "", err
	}
	if props, err = props.Resolve(config.Sources{Env: os.LookupEnv, File: textfile.Read}); err != nil {
		return nil, "", fmt.Errorf("failed to read %s: %w", path, err)
	}
	return Security(props), props["bootstrap.servers"], nil
}

// Security returns the client properties that configure TLS and SASL. It omits the others, such as timeouts, so that a service accepts
// the file of any other client. It logs a warning for those that may be misspelled security settings.
func Security(props map[string]string) config.Properties {
	security := config.Properties{}
	for key, value := range props {
		switch family, _, _ := strings.Cut(key, "."); {
		case slices.Contains(config.ClientSecurityKeys, key):
			security[key] = strings.TrimSpace(value)
		case family == "ssl", family == "sasl", family == "security":
			slog.Warn("Ignoring an unknown client property", "key", key)
		}
	}
	return security
}
