package nodeinfo

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/config"
)

// LocalArgs are the arguments of `brolga server`: a file and overrides.
type LocalArgs struct {
	File      string
	Overrides []string
}

// Register adds --override to cmd.
func (a *LocalArgs) Register(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&a.Overrides, "override", nil, "`key=value` that overrides the file, as in brolga server; may be repeated")
}

// Args validates the positional arguments of a command, and takes the file, if any, from them.
func (a *LocalArgs) Args(_ *cobra.Command, args []string) error {
	if len(args) > 1 {
		return fmt.Errorf("Expected at most one configuration file, got %d: %s", len(args), strings.Join(args, " "))
	}
	if len(args) == 1 {
		a.File = args[0]
	}
	return nil
}

// ServerArgs returns the equivalent arguments of `brolga server`.
func (a *LocalArgs) ServerArgs() []string {
	var args []string
	if a.File != "" {
		args = append(args, a.File)
	}
	for _, o := range a.Overrides {
		args = append(args, "--override", o)
	}
	return args
}

// LocalConfig is the configuration that a server on this host would start with.
type LocalConfig struct {
	*config.Static
	About string // the file name, or a description of the source if there is no file
	Given bool   // false if only defaults apply: no file, container environment or overrides
	// source and From record where each key is set, as the fields of Setting do.
	source, From map[string]string
	raw          config.Properties // before config.providers are resolved
	unknown      []string
}

// LoadLocal reads the file, or a container's environment variables, and applies the overrides.
func LoadLocal(env *process.Env, args *LocalArgs) (*LocalConfig, error) {
	local := &LocalConfig{Given: true, source: map[string]string{}, From: map[string]string{}}
	props, fromContainer, err := local.properties(env, args)
	if err != nil {
		return nil, err
	}
	local.raw = maps.Clone(props)

	for _, o := range args.Overrides {
		key, _, _ := strings.Cut(o, "=")
		local.source[key], local.From[key] = FromCommandLine, ""
	}

	if env.ServerConfig != nil && !fromContainer {
		local.Static, err = env.ServerConfig(args.ServerArgs())
	} else {
		local.Static, err = config.LoadFrom(props, args.Overrides, config.Sources{Env: os.LookupEnv, File: textfile.Read})
	}
	if err != nil {
		return nil, fmt.Errorf("Invalid configuration in %s: %w", local.About, err)
	}
	if env.ForMachine != nil {
		local.Static = env.ForMachine(local.Static)
	}

	local.unknown = local.Unknown()
	for key, other := range map[string]string{"node.id": "broker.id", "broker.id": "node.id"} { // the two keys are synonyms
		if local.source[key] == "" {
			local.source[key], local.From[key] = local.source[other], local.From[other]
		}
	}
	return local, nil
}

// properties returns the configuration before overrides are applied, and whether it comes from the container environment.
func (c *LocalConfig) properties(env *process.Env, args *LocalArgs) (config.Properties, bool, error) {
	if args.File != "" {
		props, err := readPropertiesFile(args.File)
		c.About = args.File
		for key := range props {
			c.source[key], c.From[key] = FromFile, args.File
		}
		return props, false, err
	}

	if env.ContainerConfig != nil {
		props, variables, err := env.ContainerConfig()
		if err != nil {
			return nil, false, fmt.Errorf("Invalid container environment: %w", err)
		}
		if props != nil {
			c.About = "the container environment"
			for key, variable := range variables {
				c.source[key], c.From[key] = FromEnvironment, variable
			}
			return props, true, nil
		}
	}

	c.About, c.Given = "the built-in defaults", len(args.Overrides) > 0
	return config.Standalone(), false, nil
}

func readPropertiesFile(name string) (config.Properties, error) {
	props, err := config.ParseFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("File not found: %s", name)
	}
	if err != nil {
		return nil, fmt.Errorf("Failed to read the configuration: %w", err)
	}
	return props, nil
}

// Settings returns all keys, including those with a listener prefix.
func (c *LocalConfig) Settings() []Setting {
	var names []string
	for _, d := range config.BrokerDefs() {
		if !d.DynamicOnly {
			names = append(names, d.Name)
		}
	}
	for key := range c.Set() {
		names = append(names, key)
	}
	names = append(names, c.unknown...)
	slices.Sort(names)

	var all []Setting
	for _, name := range slices.Compact(names) {
		all = append(all, c.setting(name))
	}
	return all
}

// setting describes one key: its value, unless that is sensitive, and where it is set.
func (c *LocalConfig) setting(name string) Setting {
	setting := Setting{Name: name, Source: FromDefault}
	if slices.Contains(c.unknown, name) {
		// An unknown key may be a plug-in's password.
		setting.Source = c.source[name]
		setting.From = c.From[name]
		setting.Sensitive = true
		setting.Note = "unknown, ignored"
		return setting
	}

	setting.addDefinition()
	_, _, base := config.SplitListenerPrefix(name)
	def, _ := config.Broker(base)
	value, _, ok := c.Get(name)
	setting.Sensitive = def.Sensitive() || hasPassword(value)
	if ok && !setting.Sensitive {
		setting.Value = &value
	}

	if !c.IsSet(name) {
		return setting
	}

	setting.Source, setting.From = c.source[name], c.From[name]
	// The text of a sensitive key is not shown, because it may have a literal password besides the reference.
	if raw := c.raw[name]; setting.Source == FromFile && strings.Contains(raw, "${") && !setting.Sensitive {
		setting.Note = "resolved from " + raw
	}
	if setting.Source == "" { // set by brolga for a node without a file, or by the container image
		setting.Source, setting.Note = FromDefault, "standalone mode"
		if c.Given {
			setting.Note = "container image"
		}
	}
	return setting
}

// hasPassword reports whether a value contains a URL of the form scheme://user:password@host.
func hasPassword(value string) bool {
	_, rest, _ := strings.Cut(value, "://")
	_, rest, _ = strings.Cut(rest, ":")
	return strings.Contains(rest, "@")
}

// AddSources adds the file or variable to a running broker's static settings where they match
// this configuration.
func (c *LocalConfig) AddSources(running []Setting) {
	for i := range running {
		s := &running[i]
		if s.Source != fromStatic || c.source[s.Name] == "" {
			continue
		}

		v, _, ok := c.Get(s.Name)
		sameValue := ok && s.Value != nil && v == *s.Value
		if s.Sensitive || sameValue { // a hidden value cannot be compared
			s.Source, s.From = c.source[s.Name], c.From[s.Name]
		} else if ok {
			s.Note = c.About + " sets " + v + ", which takes effect after a restart"
		}
	}
}
