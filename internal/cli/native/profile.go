package native

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
)

// ProfileCommand returns `brolga profile`.
func ProfileCommand(env *process.Env) *cobra.Command {
	create := New(env, Spec{
		Use: "create NAME", Short: "Save connection settings under a name", Args: cobra.ExactArgs(1), Run: createProfile,
		Long: "Save the connection flags under a name, without connecting. Passwords and the settings in --command-config are copied " +
			"into the profile. Certificates and keys stay in their files.",
		Example: "brolga profile create staging -b staging.example.com:9092 --use\n" +
			"brolga profile create prod -b kafka.example.com:9093 --tls-ca ca.pem --sasl-user alice\n" +
			"brolga profile create cloud --command-config client.properties",
	})
	create.Flags().Bool("use", false, "also make it the current profile")
	create.Flags().Bool("replace", false, "replace a profile of the same name")
	AddConnectionFlags(env, create, ClusterAndRegistry)
	create.Flag("profile").Usage = "`name` of a profile to start from"

	use := New(env, Spec{
		Use: "use [NAME]", Short: "Select the profile that commands use by default", Args: cobra.MaximumNArgs(1), Complete: []Names{Profiles},
		Example: "brolga profile use prod\n\n# Go back to " + DefaultServer + "\nbrolga profile use --none", Run: useProfile,
	})
	use.Flags().Bool("none", false, "use no profile by default")

	cmd := Family("profile", "Save and switch between connections to clusters", create, use,
		New(env, Spec{Use: "list", Short: "List the profiles", Example: "brolga profile list", Run: listProfiles}),
		New(env, Spec{
			Use: "show [NAME]", Short: "Show a profile's settings, without its secrets", Args: cobra.MaximumNArgs(1), Complete: []Names{Profiles},
			Example: "brolga profile show prod\n\n# The current profile\nbrolga profile show", Run: showProfile,
		}),
		New(env, Spec{
			Use: "delete NAME", Short: "Delete a profile", Args: cobra.ExactArgs(1), Complete: []Names{Profiles}, Effect: Destroys,
			Example: "brolga profile delete staging", Run: deleteProfile,
		}))
	cmd.Long = "A profile holds the addresses and credentials of a cluster. Commands use the one that --profile or $BROLGA_PROFILE " +
		"names, or else the current one. Kafka's tools ignore profiles.\n\n" +
		"Profiles are stored in ~/.config/brolga/profiles.json, which only you can read. $BROLGA_CONFIG_DIR names another directory."
	return cmd
}

func createProfile(c *Call, args []string) error {
	name := args[0]
	if !regexp.MustCompile(`^\w[\w.-]*$`).MatchString(name) {
		return Usagef("invalid profile name %q: use letters, digits and underscores, and after them also dots and hyphens", name)
	}

	props, err := c.newProfile()
	if err != nil {
		return err
	}

	var view profileView
	err = c.updateProfiles(func(file *profileFile) error {
		if file.Profiles[name] != nil && c.flag("replace") != "true" {
			return fmt.Errorf("profile %s already exists; add --replace to replace it", name)
		}
		file.Profiles[name] = props
		if c.flag("use") == "true" {
			c.setCurrent(file, name)
		}
		view = c.viewProfile(file, name)
		return nil
	})
	if err != nil {
		return err
	}

	return c.Print(view, func() {
		c.Env.Outf("Saved profile %s for %s.\n", name, view.Servers)
		if view.Current {
			c.Env.Outln("Commands now use it by default.")
		} else {
			c.Env.Outf("Add --profile %s to a command, or make it the default with: brolga profile use %s\n", name, name)
		}
	})
}

// newProfile returns the validated settings of the flags, in a form that works from any directory.
func (c *Call) newProfile() (connection.Props, error) {
	props, file, err := c.givenProps(func(string) string { return "" }) // the variables for addresses and the properties file are ignored
	if err != nil {
		return nil, err
	}

	if c.flag("profile") != "" {
		base, err := c.selectProfile(props[serversKey])
		if err != nil {
			return nil, err
		}
		inherit(props, base, file != "")
	}

	props.OrDefault(serversKey, DefaultServer)
	if err := c.applyFlags(props); err != nil {
		return nil, err
	}

	dir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	makePathsAbsolute(props, dir)

	// The profile is saved with its references to config providers, except in bootstrap.servers. The rest is expanded only to validate it.
	expanded, err := expand(props)
	if err != nil {
		return nil, err
	}
	props[serversKey] = expanded[serversKey]

	_, securityErr := clientsecurity.Translate(expanded, connection.Host())
	_, registryErr := connection.NewRegistry(expanded, c.Env.Now)
	return props, cmp.Or(securityErr, registryErr)
}

// makePathsAbsolute also rewrites the paths in references to config providers, which have the form ${provider:path:key}.
func makePathsAbsolute(props connection.Props, dir string) {
	reference := regexp.MustCompile(`\$\{[^}:]*:[^}:/][^}:]*:[^}]*}`) // one with a relative path
	for key, value := range props {
		isPath := strings.HasSuffix(key, ".location") || strings.HasSuffix(key, ".file")
		isRelative := value != "" && !filepath.IsAbs(value) && !strings.HasPrefix(value, "${")
		if isPath && isRelative {
			value = filepath.Join(dir, value)
		}

		props[key] = reference.ReplaceAllStringFunc(value, func(text string) string {
			provider, rest, _ := strings.Cut(text[2:], ":")
			if props["config.providers."+provider+".class"] == "" {
				return text
			}
			return "${" + provider + ":" + dir + "/" + rest
		})
	}
}

// setCurrent makes name the current profile, or none if it is empty, and warns about variables that override it.
func (c *Call) setCurrent(f *profileFile, name string) {
	f.Current = name
	for _, variable := range []string{"BROLGA_PROFILE", "BROLGA_BOOTSTRAP_SERVER", "BROLGA_COMMAND_CONFIG", "SCHEMA_REGISTRY_URL"} {
		if c.Getenv(variable) != "" {
			c.Env.Errf("Warning: %s is set, and takes precedence over the current profile.\n", variable)
		}
	}
}

func useProfile(c *Call, args []string) error {
	name := strings.Join(args, "") // empty without an argument
	hasName, none := name != "", c.flag("none") == "true"
	if hasName == none {
		return Usagef("specify either a profile or --none")
	}

	err := c.updateProfiles(func(f *profileFile) error {
		if _, err := f.get(name); err != nil && hasName {
			return err
		}
		c.setCurrent(f, name)
		return nil
	})
	switch {
	case err != nil:
		return err
	case none:
		return c.Print(map[string]any{"current": nil}, func() { c.Env.Outln("Commands now connect to " + DefaultServer + " by default.") })
	}
	return c.Print(map[string]any{"current": name}, func() { c.Env.Outf("Commands now use profile %s by default.\n", name) })
}

func listProfiles(c *Call, _ []string) error {
	file, err := c.readProfiles()
	if err != nil {
		return err
	}

	var views []profileView
	var rows [][]string
	for _, name := range file.names() {
		view := c.viewProfile(file, name)
		mark := ""
		if view.Current {
			mark = "*"
		}
		views = append(views, view)
		rows = append(rows, []string{name, mark, view.Servers, view.Properties.Protocol(), view.User})
	}

	return c.Print(views, func() {
		if len(rows) == 0 {
			c.Env.Errln("There are no profiles. Create one with: brolga profile create NAME -b HOST:PORT")
			return
		}
		c.Table([]string{"NAME", "CURRENT", "BROKERS", "PROTOCOL", "USER"}, rows)
	})
}

func showProfile(c *Call, args []string) error {
	file, err := c.readProfiles()
	if err != nil {
		return err
	}

	name := cmp.Or(strings.Join(args, ""), c.currentProfile(file))
	if name == "" {
		return errors.New("there is no current profile; name one, or select one with brolga profile use")
	}
	if _, err := file.get(name); err != nil {
		return err
	}

	view := c.viewProfile(file, name)
	return c.Print(view, func() {
		rows := [][]string{{"profile", name}}
		if view.User != "" {
			rows = append(rows, []string{"user", view.User})
		}
		for _, key := range slices.Sorted(maps.Keys(view.Properties)) {
			rows = append(rows, []string{key, view.Properties[key]})
		}
		c.Table(nil, rows)
	})
}

func deleteProfile(c *Call, args []string) error {
	name := args[0]
	file, err := c.readProfiles()
	if err != nil {
		return err
	}
	if _, err := file.get(name); err != nil {
		return err
	}

	result := map[string]any{"name": name, "dryRun": c.DryRun}
	proceed, err := c.Confirm("Delete profile " + name + " and the credentials in it?")
	if err != nil {
		return err
	}
	if !proceed { // a dry run
		return c.Print(result, func() { c.Env.Outf("Would delete profile %s.\n", name) })
	}

	err = c.updateProfiles(func(f *profileFile) error {
		delete(f.Profiles, name)
		if f.Current == name {
			f.Current = ""
			c.Env.Errln("This is the current profile, so commands will connect to " + DefaultServer + " by default.")
		}
		return nil
	})
	if err != nil {
		return err
	}
	return c.Print(result, func() { c.Env.Outf("Deleted profile %s.\n", name) })
}

// profileView is a profile without its secrets.
type profileView struct {
	Name       string           `json:"name"`
	Current    bool             `json:"current"`
	Servers    string           `json:"bootstrapServers"`
	User       string           `json:"user,omitempty"`
	Properties connection.Props `json:"properties"`
}

const redacted = "[hidden]"

func (c *Call) viewProfile(file *profileFile, name string) profileView {
	props := file.Profiles[name]
	view := profileView{Name: name, Current: name == c.currentProfile(file), Servers: props[serversKey], Properties: connection.Props{}}
	if login, err := auth.ParseJAAS(props["sasl.jaas.config"]); err == nil {
		view.User = login.Options["username"]
	}

	// A properties file can have any key, so only the kinds that are known to be harmless are shown.
	harmless := []string{".servers", ".protocol", ".protocols", ".mechanism", ".location", ".type", ".ms", ".bytes", ".algorithm", ".class"}
	for key, value := range props {
		switch {
		case key == registryKey:
			value = redactURLs(value)
		case key != "client.id" && !slices.Contains(harmless, filepath.Ext(key)):
			value = redacted
		}
		view.Properties[key] = value
	}
	return view
}

// redactURLs hides the credentials in a list of URLs, by replacing everything from the first scheme to the last @.
func redactURLs(list string) string {
	return regexp.MustCompile(`^(\w+://)?.*@`).ReplaceAllString(list, "${1}"+redacted+"@")
}
