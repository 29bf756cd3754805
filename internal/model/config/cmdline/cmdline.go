package cmdline

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/brolga-io/brolga/internal/model/config"
)

// Normalize rewrites -name as --name, and --bootstrap as --bootstrap-server, except in the value of another option.
func Normalize(flags *pflag.FlagSet, args []string) []string {
	args = slices.Clone(args)
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		name, isOption := strings.CutPrefix(args[i], "-")
		if !isOption || len(name) < 2 || name[1] == '=' {
			continue
		}
		name = strings.TrimPrefix(name, "-")
		if name == "bootstrap" || strings.HasPrefix(name, "bootstrap=") {
			name = strings.Replace(name, "bootstrap", "bootstrap-server", 1)
		}
		args[i] = "--" + name
		if f := flags.Lookup(name); f != nil && f.NoOptDefVal == "" {
			i++
		}
	}
	return args
}

// ReadSecurity returns the security.protocol, ssl.* and sasl.* properties of a --command-config file, with config providers
// resolved. It omits the others, such as timeouts, so that the file of the other tools can be used unchanged.
func ReadSecurity(path string) (config.Properties, error) {
	props, err := config.ParseFile(path)
	if err != nil {
		return nil, err
	}
	if props, err = props.Resolve(config.Sources{Env: os.LookupEnv, File: os.ReadFile}); err != nil {
		return nil, fmt.Errorf("failed to read %s: %w", path, err)
	}
	maps.DeleteFunc(props, func(key, _ string) bool { return !IsSecurity(key) })
	return props, nil
}

// IsSecurity reports whether a client property configures TLS or SASL.
func IsSecurity(key string) bool {
	return key == "security.protocol" || strings.HasPrefix(key, "ssl.") || strings.HasPrefix(key, "sasl.")
}
