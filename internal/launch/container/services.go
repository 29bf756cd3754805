package container

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// The prefixes of the variables of Confluent's images.
const (
	registryPrefix = "SCHEMA_REGISTRY_"
	proxyPrefix    = "KAFKA_REST_"
)

// configuresRegistry reports whether the variables are those of a schema registry's image. Clients set
// SCHEMA_REGISTRY_URL, and Kubernetes derives variables such as SCHEMA_REGISTRY_PORT from the name of a service.
func configuresRegistry(e Environ) bool {
	for name := range e {
		if strings.HasPrefix(name, registryPrefix+"KAFKASTORE_") {
			return true
		}
	}
	return e.has(registryPrefix+"HOST_NAME") || e.has(registryPrefix+"LISTENERS")
}

// configuresProxy reports whether the variables are those of a REST proxy's image. Clients set KAFKA_REST_URL.
func configuresProxy(e Environ) bool {
	return slices.ContainsFunc([]string{"BOOTSTRAP_SERVERS", "ZOOKEEPER_CONNECT", "HOST_NAME", "LISTENERS"},
		func(name string) bool { return e.has(proxyPrefix + name) })
}

// serviceArguments returns the command line of a container that only runs the schema registry or the HTTP proxy. The variables with
// the prefix become properties in the same way as the broker's.
func serviceArguments(e Environ, prefix, port string) []string {
	if _, err := strconv.ParseUint(e[prefix+"PORT"], 10, 16); err == nil {
		port = e[prefix+"PORT"]
	}
	args := []string{"--listener", e.or(prefix+"LISTENERS", "http://0.0.0.0:"+port)}
	for _, variable := range e.names() {
		if name, ok := strings.CutPrefix(variable, prefix); ok && name != "LISTENERS" && name != "PORT" {
			key := strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(name))
			args = append(args, "--override", key+"="+e[variable])
		}
	}
	return args
}

// launchRegistry runs the schema registry, and returns when it exits.
func (c *container) launchRegistry() error {
	// A JAAS file is named in the JVM options, which Kafka clients in this process read from KAFKA_OPTS.
	if err := c.Setenv("KAFKA_OPTS", cmp.Or(c.env[registryPrefix+"OPTS"], c.env["KAFKA_OPTS"])); err != nil {
		return err
	}
	c.code = c.Registry(serviceArguments(c.env, registryPrefix, "8081"), c.signals, c.Stdout, c.Stderr)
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
	c.code = c.Proxy(serviceArguments(c.env, proxyPrefix, "8082"), c.signals, c.Stdout, c.Stderr)
	return nil
}
