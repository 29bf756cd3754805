package container

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/config/kafkaui"
)

// The prefixes of the variables of Confluent's images.
const (
	registryPrefix = "SCHEMA_REGISTRY_"
	proxyPrefix    = "KAFKA_REST_"
)

// matching returns the sorted names of the variables that have a value, and start with a match of a regular expression.
func (e Environ) matching(pattern string) []string {
	re := regexp.MustCompile("^(" + pattern + ")")
	return slices.DeleteFunc(e.names(), func(name string) bool { return !e.has(name) || !re.MatchString(name) })
}

// kafkaUI returns Kafka UI's settings. If a source is unreadable, it returns the other settings together with the error.
func (e Environ) kafkaUI() (kafkaui.Settings, error) {
	var environ []string
	for name, value := range e {
		environ = append(environ, name+"="+value)
	}
	return kafkaui.Load(environ)
}

// checkServices warns about the variables of consoles, registries and proxies that this container ignores. It fails if they ask for a
// protection of a service that would run without it.
func (c *container) checkServices() error {
	ui, unreadable := c.env.kafkaUI()
	broker := c.kind == Single || c.kind == ZooKeeperBroker || (c.kind == KRaft && isBroker(c.env))
	brokerWithConsole := broker && c.env["KAFKA_CONSOLE_LISTENER"] != "none"
	warnings := ui.Unused()
	if c.kind == ConsoleOnly || (brokerWithConsole && ui.NamesClusters()) {
		if _, err := ui.Check(); unreadable != nil || err != nil {
			return cmp.Or(unreadable, err)
		}
		warnings = nil // the console logs its own
	}

	for _, warning := range warnings {
		c.log("WARN", warning)
	}

	opens := func(listener string) bool { return broker && c.env.or(listener, "none") != "none" }
	const protections = `(AUTHENTICATION_METHOD|SSL_CLIENT_AUTH|USERS_FILE|API_ENDPOINTS|\w*(EXTENSION|INITIALIZOR)_CLASS|SSL_KEYSTORE_LOC)\w*`
	kindReason := "this container is a " + string(c.kind)
	registry, proxy := c.kind == RegistryOnly, c.kind == ProxyOnly
	return c.enforce([]unappliedRule{
		{opens("KAFKA_SCHEMA_REGISTRY_LISTENER"), reject, kindReason + ", whose logins its registry uses",
			[]string{registryPrefix + protections}},
		{opens("KAFKA_HTTP_PROXY_LISTENER"), reject, kindReason + ", whose logins its proxy uses",
			[]string{"(KAFKA_)+REST_" + protections}},
		{c.kind == ConsoleOnly, reject, kindReason + ". Use a TLS proxy, or brolga console --certificate",
			[]string{`KAFKA_LISTENER_NAME_CONSOLE_\w+`}},
		{registry, reject, kindReason + ". Use SCHEMA_REGISTRY_SSL_*", []string{`KAFKA_LISTENER_NAME_SCHEMA\w+`}},
		{proxy, reject, kindReason + ". Use KAFKA_REST_SSL_*", []string{`KAFKA_LISTENER_NAME_HTTP\w+`}},
		{registry || proxy, reject, "templates are not rendered. Use variables", []string{"[^=]+-(registry|rest).properties.template"}},
		{!registry, warn, kindReason, []string{registryPrefix + `(KAFKASTORE_\w+|LISTENERS)`, registryPrefix + protections}},
		{!proxy, warn, kindReason, []string{proxyPrefix + "(BOOTSTRAP_SERVERS|LISTENERS)", proxyPrefix + protections}},
		{registry || proxy, warn, kindReason, []string{`KAFKA_(CONSOLE|HTTP_PROXY)_\w+`}},
		{c.kind.isClient(), warn, kindReason,
			[]string{`KAFKA_(SSL|SASL|SECURITY|ZOOKEEPER|SUPER|LISTENER)_\w+`, "KAFKA_CONSOLE_ALLOW_ANONYMOUS"}},
	})
}

// serviceProperties returns the properties of a container that only runs the schema registry or the HTTP proxy. The variables with
// the prefix become properties in the same way as the broker's.
// The JVM's trust store is the default for the clients whose properties start with one of clients.
func serviceProperties(env Environ, prefix, port string, clients ...string) map[string]string {
	if _, err := strconv.ParseUint(env[prefix+"PORT"], 10, 16); err == nil {
		port = env[prefix+"PORT"]
	}
	props := map[string]string{"listeners": env.or(prefix+"LISTENERS", "http://0.0.0.0:"+port)}

	if file := env["KAFKA_AUDIT_LOG_FILE"]; file != "" {
		props["audit.log.file"] = file
	}

	jvm := kafkaui.SystemProperties("", env["JAVA_TOOL_OPTIONS"]+" "+env["KAFKAREST_OPTS"]+" "+env[prefix+"OPTS"])
	for _, client := range clients {
		own := env.matching("(?i)" + prefix + client + "ssl.truststore")
		for suffix, key := range map[string]string{"": "location", "Password": "password", "Type": "type"} {
			if value := jvm.Get("javax.net.ssl.trustStore" + suffix); value != "" && len(own) == 0 {
				props[client+"ssl.truststore."+key] = value
			}
		}
	}

	for _, variable := range env.names() {
		if name, ok := strings.CutPrefix(variable, prefix); ok && name != "LISTENERS" && name != "PORT" {
			props[keyOf(name)] = env[variable]
		}
	}
	return props
}

// runService runs the command of the registry or the proxy, and adds the user's variables to the properties that its error message names.
// ownPrefix starts the names of the service's variables.
func (c *container) runService(command, ownPrefix string, props map[string]string) {
	var args []string
	for key, value := range props {
		args = append(args, "--override", key+"="+value)
	}

	var failure strings.Builder
	c.exitCode = c.Service(command, args, c.signals, c.Stdout, &failure)
	fmt.Fprint(c.Stderr, settingNames().ReplaceAllStringFunc(failure.String(), func(key string) string {
		for _, variable := range []string{ownPrefix + strings.TrimPrefix(variableOf(key), prefix), variableOf(key)} {
			if c.env.has(variable) {
				return key + " (" + variable + ")"
			}
		}
		return key
	}))
}

// launchRegistry runs the schema registry, and returns when it exits.
func (c *container) launchRegistry() error {
	props := serviceProperties(c.env, registryPrefix, "8081", "kafkastore.")
	if err := checkRegistryClients(props); err != nil {
		return err
	}

	// A JAAS file is named in the JVM options, which Kafka clients in this process read from KAFKA_OPTS.
	if err := c.Setenv("KAFKA_OPTS", cmp.Or(c.env[registryPrefix+"OPTS"], c.env["KAFKA_OPTS"])); err != nil {
		return err
	}
	c.runService("schema-registry", registryPrefix, props)
	return nil
}

// launchProxy runs the HTTP proxy, and returns when it exits.
func (c *container) launchProxy() error {
	for _, variable := range []string{"KAFKAREST_OPTS", proxyPrefix + "OPTS", "KAFKA_OPTS"} {
		if jaasFile().MatchString(c.env[variable]) {
			return fmt.Errorf("Remove the JAAS file from %s: the HTTP proxy has no credentials of its own, because every caller could "+
				"use them. It connects with the password or token of each caller", variable)
		}
	}
	c.runService("http-proxy", proxyPrefix, serviceProperties(c.env, proxyPrefix, "8082", "client.", "schema.registry."))
	return nil
}
