package native

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/clientsecurity"
	"github.com/brolga-io/brolga/internal/model/config"
)

// DefaultServer is the address of the cluster if nothing selects another, except in some broker containers.
const DefaultServer = "localhost:9092"

const (
	defaultTimeout = 30 * time.Second
	serversUsage   = "comma-separated `host:port` list of brokers"
	connectionFlag = "connection" // the annotation of connection flags
)

// Every source of connection settings is converted to client properties.
const (
	serversKey       = "bootstrap.servers"
	timeoutKey       = "default.api.timeout.ms"
	registryKey      = "schema.registry.url"
	registryLoginKey = "schema.registry.basic.auth.user.info"
)

var passwordMechanisms = []string{auth.ScramSHA512, auth.ScramSHA256, auth.Plain}

// AddConnectionFlags adds the flags that Resolve reads. Commands that New builds do not need it.
func AddConnectionFlags(env *process.Env, cmd *cobra.Command, to Connect) {
	var flags pflag.FlagSet
	flags.StringP("bootstrap-server", "b", "", serversUsage+" (default "+DefaultServer+")")
	flags.String("profile", "", "`name` of the saved connection to use; see brolga profile")
	flags.String("command-config", "", "client properties `file`, as for Kafka's tools")
	flags.Bool("tls", false, "connect with TLS; implied by the other --tls flags")
	flags.String("tls-ca", "", "PEM `file` with the certificate authorities to trust")
	flags.String("tls-cert", "", "PEM `file` with the client certificate")
	flags.String("tls-key", "", "PEM `file` with the key of the client certificate")
	flags.String("sasl-user", "", "user `name` for SASL authentication")
	flags.String("sasl-password-file", "", "`file` with the password (default: $BROLGA_SASL_PASSWORD, or a prompt)")
	flags.String("sasl-mechanism", "", "SASL `mechanism`: SCRAM-SHA-512 (default), SCRAM-SHA-256 or PLAIN")
	flags.Duration("request-timeout", 0, "how long to wait for a response, such as 10s")
	if to == ClusterAndRegistry {
		flags.String("registry", "", "`URL` of the schema registry (default: the cluster's own)")
		flags.String("registry-user", "", "user `name` for the registry (default: the SASL user)")
		flags.String("registry-password-file", "", "`file` with the password (default: $BROLGA_REGISTRY_PASSWORD, or a prompt)")
	}

	flags.VisitAll(func(f *pflag.Flag) { f.Annotations = map[string][]string{connectionFlag: {}} })
	cmd.Flags().AddFlagSet(&flags)
	CompleteFlag(env, cmd, "profile", Profiles)
	CompleteFlag(env, cmd, "sasl-mechanism", OneOf(passwordMechanisms...))
}

// Resolve sets Target from the flags, the environment, the profile and the default, in that order of precedence. If local is
// set, only a flag can select a cluster.
func (c *Call) Resolve(local bool) error {
	hasProfileFlag := c.flag("profile") != ""
	localWithoutServers := local && c.flag("bootstrap-server") == ""
	getenv := c.Getenv
	if hasProfileFlag || localWithoutServers { // --profile is a flag, so it overrides the environment
		getenv = func(string) string { return "" }
	}

	props, configPath, err := c.givenProps(getenv)
	if err != nil {
		return err
	}
	if localWithoutServers {
		delete(props, serversKey)
	}

	// A local command uses a profile only if a flag has selected a cluster.
	var saved connection.Props
	if hasProfileFlag || !local || props[serversKey] != "" {
		if saved, err = c.selectProfile(props[serversKey]); err != nil {
			return err
		}
	}

	otherRegistry := props[registryKey] != "" && props[registryKey] != saved[registryKey]
	usesImplicitProfile := saved != nil && configPath == "" && !hasProfileFlag // the credentials are the current profile's
	if props[serversKey] == "" && otherRegistry && c.flag("registry") == "" {
		c.verifyRegistry = true // the brokers are the profile's or the default, but the registry is not
	}

	inherit(props, saved, configPath != "")
	if err := c.applyFlags(props); err != nil {
		return err
	}
	if props, err = expand(props); err != nil {
		return err
	}

	if props[serversKey] == "" && !local {
		props[serversKey] = c.defaultServer(props.Protocol())
		c.Defaulted = true
	}

	c.Target = nodeinfo.ConnectionArgs{Servers: props[serversKey], CommandConfig: configPath, Props: props}
	c.registryProps = maps.Clone(props)
	// The credentials of a profile that was not named with --profile must not be sent to another registry.
	if usesImplicitProfile && otherRegistry {
		maps.DeleteFunc(c.registryProps, func(key, _ string) bool { return !c.allowedForAnyRegistry(key) })
	}

	c.Timeout, err = props.Millis(timeoutKey, defaultTimeout)
	return err
}

// inherit adds the settings of a profile that props lacks. A properties file is complete, so it gets only the addresses.
func inherit(props, saved connection.Props, hasFile bool) {
	otherRegistry := saved[registryKey] != "" && cmp.Or(props[registryKey], saved[registryKey]) != saved[registryKey]
	for key, value := range saved {
		// The profile's login for its own registry must not be sent to another one.
		if otherRegistry && strings.Contains(key, ".auth.") {
			continue
		}
		if !hasFile || key == serversKey || key == registryKey {
			props.OrDefault(key, value)
		}
	}
}

// isForeign reports whether servers has an address that is not in own.
func isForeign(servers, own string) bool {
	addresses := func(list string) []string {
		normalized, _ := normalizeServers(list) // expand reports an invalid address
		return config.SplitList(cmp.Or(normalized, list))
	}
	return slices.ContainsFunc(addresses(servers), func(address string) bool { return !slices.Contains(addresses(own), address) })
}

// ConnectionFlags returns the flags that select the same cluster, for a command that the output suggests.
func (c *Call) ConnectionFlags() string {
	flags := "--bootstrap-server " + c.Target.Servers
	if c.profile != "" {
		flags += " --profile " + c.profile
	}
	if c.Target.CommandConfig != "" {
		flags += " --command-config " + wording.ShellQuote(c.Target.CommandConfig)
	}

	c.Cmd.Flags().Visit(func(f *pflag.Flag) {
		switch {
		case f.Annotations[connectionFlag] == nil, strings.HasPrefix(f.Name, "registry"): // not about the brokers
		case f.Name == "bootstrap-server", f.Name == "profile", f.Name == "command-config": // added above
		case f.Name == "tls":
			flags += " --tls=" + f.Value.String()
		default:
			flags += " --" + f.Name + " " + wording.ShellQuote(f.Value.String())
		}
	})
	return flags
}

// allowedForAnyRegistry reports whether a property may be used with a registry that is not the profile's.
func (c *Call) allowedForAnyRegistry(key string) bool {
	switch {
	case key == registryLoginKey:
		return c.flag("registry-user") != ""
	case strings.HasPrefix(key, "sasl."):
		return c.flag("sasl-user") != ""
	case strings.HasPrefix(key, "ssl.keystore."):
		return c.flag("tls-cert") != ""
	}
	return key == registryKey || strings.Contains(key, "ssl.truststore.")
}

// givenProps returns the properties file and the addresses that the flags and the variables name. getenv looks up an environment
// variable, and path is that of the file, or "" if none applies. It also sets verifyRegistry.
func (c *Call) givenProps(getenv func(string) string) (props connection.Props, path string, err error) {
	var flags []string
	c.Cmd.Flags().Visit(func(f *pflag.Flag) {
		flags = append(flags, "--"+f.Name)
		if f.Annotations[connectionFlag] != nil && f.Value.String() == "" { // an unset shell variable must not select the default
			err = Usagef("--%s is empty", f.Name)
		}
	})
	if err != nil {
		return nil, "", err
	}

	props = connection.Props{}
	if path = cmp.Or(c.flag("command-config"), getenv("BROLGA_COMMAND_CONFIG")); path != "" {
		if props, err = connection.ReadProps(path); err == nil {
			err = clientsecurity.AdoptFile(props, flags...)
		}
		if err != nil {
			return nil, "", fmt.Errorf("failed to read %s: %s", path, connection.RootCause(err))
		}
	}

	servers := cmp.Or(c.flag("bootstrap-server"), getenv("BROLGA_BOOTSTRAP_SERVER"))
	if c.flag("command-config") == "" && props[serversKey] != "" && isForeign(servers, props[serversKey]) {
		props, path = connection.Props{}, "" // the variable names the file of another cluster
	}

	// An address's own flag takes precedence. Its variable overrides the file, unless the file was named by a flag.
	fromFile := maps.Clone(props)
	for _, address := range []struct{ key, flag, variable string }{
		{serversKey, "bootstrap-server", "BROLGA_BOOTSTRAP_SERVER"}, {registryKey, "registry", "SCHEMA_REGISTRY_URL"},
	} {
		value := cmp.Or(getenv(address.variable), props[address.key])
		if c.flag("command-config") != "" {
			value = cmp.Or(props[address.key], value)
		}
		delete(props, address.key)
		if value = cmp.Or(c.flag(address.flag), value); value != "" {
			props[address.key] = value
		}
	}

	// A registry from the variable or the file is verified if the brokers are not those that its source names, unless the file was
	// named by a flag and has no brokers. If no brokers are given so far, Resolve decides.
	switch {
	case c.flag("registry") != "", props[serversKey] == "", props[registryKey] == "":
	case props[registryKey] != fromFile[registryKey]: // it comes from the variable
		c.verifyRegistry = isForeign(props[serversKey], getenv("BROLGA_BOOTSTRAP_SERVER"))
	case fromFile[serversKey] != "" || c.flag("command-config") == "":
		c.verifyRegistry = isForeign(props[serversKey], fromFile[serversKey])
	}
	return props, path, nil
}

// selectProfile returns the properties of the profile that applies, or nil, and records its name in c.profile. servers are those that
// override the profile's.
func (c *Call) selectProfile(servers string) (connection.Props, error) {
	file, err := c.readProfiles()
	if err != nil {
		return nil, err
	}

	name := cmp.Or(c.flag("profile"), c.currentProfile(file))
	if name == "" {
		return nil, nil
	}
	saved, err := file.get(name)
	if err != nil {
		return nil, err
	}

	foreign := isForeign(servers, saved[serversKey])
	switch {
	case foreign && c.flag("profile") == "": // the profile was not asked for, and its credentials are for other brokers
		return nil, nil
	case foreign && c.flag("bootstrap-server") == "":
		return nil, Usagef("profile %s and --command-config name different brokers; choose with --bootstrap-server", name)
	case foreign: // another cluster's schema IDs would decode to the wrong schemas
		maps.DeleteFunc(saved, func(key, _ string) bool { return key == registryKey || strings.Contains(key, ".auth.") })
	}

	c.profile = name
	return saved, nil
}

// applyFlags overrides props with the flags for security and the timeout.
func (c *Call) applyFlags(props connection.Props) error {
	for _, pair := range []struct{ flag, requires string }{
		{"tls-cert", "tls-key"}, {"tls-key", "tls-cert"}, {"sasl-password-file", "sasl-user"}, {"sasl-mechanism", "sasl-user"},
		{"registry-password-file", "registry-user"},
	} {
		if c.flag(pair.flag) != "" && c.flag(pair.requires) == "" {
			return Usagef("--%s requires --%s", pair.flag, pair.requires)
		}
	}

	if text := c.flag("request-timeout"); text != "" {
		timeout, err := time.ParseDuration(text)
		if err != nil || timeout < time.Millisecond {
			return Usagef("--request-timeout must be at least 1ms")
		}
		props[timeoutKey] = strconv.FormatInt(timeout.Milliseconds(), 10)
	}

	if err := cmp.Or(c.applyTLS(props), c.applySASL(props)); err != nil {
		return err
	}

	if user := c.flag("registry-user"); user != "" {
		password, err := c.Secret(c.flag("registry-password-file"), "BROLGA_REGISTRY_PASSWORD", "Registry password for "+user)
		if err != nil {
			return err
		}
		maps.DeleteFunc(props, func(key, _ string) bool { return strings.Contains(key, ".auth.") })
		props[registryLoginKey] = user + ":" + password
	}
	return nil
}

// applyTLS overrides props with the --tls flags. It changes only the encryption in security.protocol, not the use of SASL.
func (c *Call) applyTLS(props connection.Props) error {
	replace := func(prefix string, with connection.Props) {
		maps.DeleteFunc(props, func(key, _ string) bool { return strings.HasPrefix(key, prefix) })
		props.Merge(with)
	}

	ca, certificate := c.flag("tls-ca"), c.flag("tls-cert")
	if ca != "" {
		replace("ssl.truststore.", connection.Props{"ssl.truststore.type": "PEM", "ssl.truststore.location": ca})
	}
	if certificate != "" {
		replace("ssl.keystore.", connection.Props{
			"ssl.keystore.type": "PEM", clientsecurity.CertificateKey: certificate, clientsecurity.PrivateKeyKey: c.flag("tls-key"),
		})
	}

	hasFiles := ca != "" || certificate != ""
	switch {
	case c.flag("tls") == "false" && hasFiles:
		return Usagef("--tls=false contradicts the other --tls flags")
	case c.flag("tls") == "false":
		props["security.protocol"] = strings.Replace(props.Protocol(), "SSL", "PLAINTEXT", 1)
	case c.flag("tls") != "" || hasFiles:
		props["security.protocol"] = strings.Replace(props.Protocol(), "PLAINTEXT", "SSL", 1)
	}
	return nil
}

// applySASL overrides props with the --sasl flags, if there is a user. It may prompt for the password.
func (c *Call) applySASL(props connection.Props) error {
	user := c.flag("sasl-user")
	if user == "" {
		return nil
	}

	mechanism := strings.ToUpper(cmp.Or(c.flag("sasl-mechanism"), props["sasl.mechanism"], auth.ScramSHA512))
	if !slices.Contains(passwordMechanisms, mechanism) {
		return Usagef("--sasl-mechanism must be one of %s; for %s, use --command-config",
			strings.Join(passwordMechanisms, ", "), auth.OAuthBearer)
	}

	password, err := c.Secret(c.flag("sasl-password-file"), "BROLGA_SASL_PASSWORD", "Password for "+user)
	if err != nil {
		return err
	}

	props["sasl.mechanism"] = mechanism
	props["sasl.jaas.config"] = clientsecurity.PasswordJAAS(mechanism, user, password)
	props["security.protocol"] = "SASL_" + strings.TrimPrefix(props.Protocol(), "SASL_")
	return nil
}

// expand returns a copy of props for a client: with config providers resolved, the client certificate read and the addresses
// checked.
func expand(props connection.Props) (connection.Props, error) {
	resolved, err := config.Properties(maps.Clone(props)).Resolve(connection.System)
	if err != nil {
		return nil, err
	}

	if err := clientsecurity.ReadCertificate(resolved); err != nil {
		return nil, err
	}

	if servers, given := resolved[serversKey]; given {
		resolved[serversKey], err = normalizeServers(servers)
	}
	return connection.Props(resolved), err
}

// normalizeServers accepts addresses in the forms that Java's clients do, and returns them as host:port.
func normalizeServers(list string) (string, error) {
	addresses := strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
	if len(addresses) == 0 {
		return "", Usagef("the list of brokers is empty")
	}

	for i, address := range addresses {
		if _, rest, hasProtocol := strings.Cut(address, "://"); hasProtocol {
			address = rest
		}
		host, port, splitErr := net.SplitHostPort(address)
		_, portErr := strconv.ParseUint(port, 10, 16)
		if errors.Join(splitErr, portErr) != nil {
			return "", Usagef("%s is not a valid host:port address, such as %s", addresses[i], DefaultServer)
		}
		addresses[i] = net.JoinHostPort(cmp.Or(host, "localhost"), port)
	}
	return strings.Join(addresses, ","), nil
}
