package ops

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/config"
)

// localArgs are the arguments of `brolga server`: a file and overrides.
type localArgs struct {
	file      string
	overrides []string
}

func (a *localArgs) flags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&a.overrides, "override", nil, "`key=value` that overrides the file, as in brolga server; may be repeated")
}

func (a *localArgs) parse(args []string) error {
	if len(args) > 1 {
		return fmt.Errorf("Expected at most one configuration file, got %d: %s", len(args), strings.Join(args, " "))
	}
	if len(args) == 1 {
		a.file = args[0]
	}
	return nil
}

func (a *localArgs) server() []string {
	var args []string
	if a.file != "" {
		args = append(args, a.file)
	}
	for _, o := range a.overrides {
		args = append(args, "--override", o)
	}
	return args
}

// localConfig is the configuration that a server on this host would start with.
type localConfig struct {
	*config.Static
	about string // the file name, or a description of the source if there is no file
	given bool   // false if only defaults apply: no file, container environment or overrides
	// source and from record where each key is set.
	source, from map[string]string
	raw          config.Properties // before config.providers are resolved
	unknown      []string
}

// loadLocal reads the file, or a container's environment variables, and applies the overrides.
func loadLocal(env *process.Env, a *localArgs) (*localConfig, error) {
	c := &localConfig{given: true, source: map[string]string{}, from: map[string]string{}}
	props, args, err := c.properties(env, a)
	if err != nil {
		return nil, err
	}
	c.raw = maps.Clone(props)
	for _, o := range a.overrides {
		key, _, _ := strings.Cut(o, "=")
		c.source[key], c.from[key] = fromCommandLine, ""
	}
	if env.ServerConfig != nil && args != nil {
		c.Static, err = env.ServerConfig(args)
	} else {
		c.Static, err = config.LoadFrom(props, a.overrides, config.Sources{Env: os.LookupEnv, File: os.ReadFile})
	}
	if err != nil {
		return nil, fmt.Errorf("Invalid configuration in %s: %w", c.about, err)
	}
	c.unknown = c.Unknown()
	for key, other := range map[string]string{"node.id": "broker.id", "broker.id": "node.id"} { // the two keys are synonyms
		if c.source[key] == "" {
			c.source[key], c.from[key] = c.source[other], c.from[other]
		}
	}
	return c, nil
}

// properties returns the configuration before overrides are applied, and the equivalent server arguments. The arguments
// are nil if the configuration comes from the container environment.
func (c *localConfig) properties(env *process.Env, a *localArgs) (config.Properties, []string, error) {
	if a.file != "" {
		props, err := readPropertiesFile(a.file)
		c.about = a.file
		for key := range props {
			c.source[key], c.from[key] = fromFile, a.file
		}
		return props, a.server(), err
	}
	if env.ContainerConfig != nil {
		props, variables, err := env.ContainerConfig()
		if err != nil {
			return nil, nil, fmt.Errorf("Invalid container environment: %w", err)
		}
		if props != nil {
			c.about = "the container environment"
			for key, variable := range variables {
				c.source[key], c.from[key] = fromEnvironment, variable
			}
			return props, nil, nil
		}
	}
	c.about, c.given = "the built-in defaults", len(a.overrides) > 0
	return config.Standalone(), a.server(), nil
}

func readPropertiesFile(name string) (config.Properties, error) {
	f, err := os.Open(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("File not found: %s", name)
	}
	if err != nil {
		return nil, fmt.Errorf("Failed to read the configuration: %w", err)
	}
	defer f.Close()
	props, err := config.Parse(f)
	if err != nil {
		return nil, fmt.Errorf("Failed to read %s: %w", name, err)
	}
	return props, nil
}

// settings returns all keys, including those with a listener prefix.
func (c *localConfig) settings() []setting {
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
	var all []setting
	for _, name := range slices.Compact(names) {
		all = append(all, c.setting(name))
	}
	return all
}

func (c *localConfig) setting(name string) setting {
	s := setting{Name: name, Source: fromDefault}
	if slices.Contains(c.unknown, name) {
		// An unknown key may be a plug-in's password.
		s.Source, s.From, s.Sensitive, s.Note = c.source[name], c.from[name], true, "unknown, ignored"
		return s
	}
	s.describe()
	_, _, base := config.SplitListenerPrefix(name)
	d, _ := config.Broker(base)
	s.Sensitive = d.Sensitive()
	if v, _, ok := c.Get(name); ok && !s.Sensitive {
		s.Value = &v
	}
	if !c.IsSet(name) {
		return s
	}
	s.Source, s.From = c.source[name], c.from[name]
	if w := c.raw[name]; s.Source == fromFile && strings.Contains(w, "${") {
		s.Note = "resolved from " + w
	}
	if s.Source == "" { // set by brolga for a node without a file, or by the container image
		s.Source, s.Note = fromDefault, "standalone mode"
		if c.given {
			s.Note = "container image"
		}
	}
	return s
}

// addSources adds the file or variable to a running broker's static settings where they match
// this configuration.
func (c *localConfig) addSources(running []setting) {
	for i := range running {
		s := &running[i]
		if s.Source != fromStatic || c.source[s.Name] == "" {
			continue
		}
		if v, _, ok := c.Get(s.Name); s.Sensitive || ok && s.Value != nil && v == *s.Value {
			s.Source, s.From = c.source[s.Name], c.from[s.Name]
		} else if ok {
			s.Note = c.about + " sets " + v + ", which takes effect after a restart"
		}
	}
}
