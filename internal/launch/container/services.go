package container

import (
	"cmp"
	"strconv"
	"strings"
)

const registryPrefix = "SCHEMA_REGISTRY_"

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

// registryArguments returns the command line of a container that only runs the schema registry. Variables become
// properties in the same way as the broker's.
func registryArguments(e Environ) []string {
	port := "8081"
	if _, err := strconv.ParseUint(e[registryPrefix+"PORT"], 10, 16); err == nil {
		port = e[registryPrefix+"PORT"]
	}
	args := []string{"--listener", e.or(registryPrefix+"LISTENERS", "http://0.0.0.0:"+port)}
	for _, variable := range e.names() {
		if name, ok := strings.CutPrefix(variable, registryPrefix); ok && name != "LISTENERS" && name != "PORT" {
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
	c.code = c.Registry(registryArguments(c.env), c.signals, c.Stdout, c.Stderr)
	return nil
}
