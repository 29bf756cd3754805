package container

import (
	"regexp"
	"slices"
	"strings"
)

const prefix = "KAFKA_"

// withoutEffect are variables for the JVM and its tools. They are accepted and ignored, because many Compose files set
// them.
var withoutEffect = []string{
	"EXTRA_ARGS",
	"HEAP_OPTS",
	"JMXHOST",
	"JMXPORT",
	"JMX_PORT",
	"KAFKA_GC_LOG_OPTS",
	"KAFKA_HEAP_OPTS",
	"KAFKA_JMX_HOSTNAME",
	"KAFKA_JMX_OPTS",
	"KAFKA_JMX_PORT",
	"KAFKA_JVM_PERFORMANCE_OPTS",
	"KAFKA_LOG4J_OPTS",
	"KAFKA_OPTS",
	"KAFKA_TOOLS_LOG4J_LOGLEVEL",
	"LOG_DIR",
}

// notProperties are other KAFKA_ variables that are not properties. The last entries are Bitnami's: the mode, which the
// roles already determine, and the TLS and SASL settings handled in bitnami.go.
var notProperties = []string{
	"KAFKA_CREATE_TOPICS", "KAFKA_CREATE_TOPICS_SEPARATOR", "KAFKA_CUB_ZK_TIMEOUT", "KAFKA_HOME", "KAFKA_VERSION", loggersVariable,
	rootLevelVariable,
	"KAFKA_ENABLE_KRAFT", "KAFKA_SKIP_KRAFT_STORAGE_INIT", "KAFKA_CLIENT_LISTENER_NAME", "KAFKA_CLIENT_USERS", "KAFKA_CLIENT_PASSWORDS",
	"KAFKA_CLIENT_USER", "KAFKA_CLIENT_PASSWORD", "KAFKA_BROKER_USER", "KAFKA_BROKER_PASSWORD", "KAFKA_TLS_TRUSTSTORE_FILE",
	"KAFKA_INTER_BROKER_USER", "KAFKA_INTER_BROKER_PASSWORD", "KAFKA_CONTROLLER_USER", "KAFKA_CONTROLLER_PASSWORD",
	"KAFKA_CERTIFICATE_PASSWORD", "KAFKA_TLS_TYPE", "KAFKA_TLS_CLIENT_AUTH", "KAFKA_ZOOKEEPER_PROTOCOL",
}

// propertyOf returns the broker property for a variable.
func propertyOf(variable string) (string, bool) {
	name, ok := strings.CutPrefix(variable, prefix)
	if !ok || name == "" || strings.HasPrefix(variable, clustersPrefix) ||
		slices.Contains(withoutEffect, variable) || slices.Contains(notProperties, variable) {
		return "", false
	}
	return keyOf(name), true
}

// keyOf returns the property for the name of a variable without its prefix. One underscore becomes a dot, two become an underscore, and
// three a dash, as in Confluent's and Apache's images. Unlike in Confluent's image, both underscores of A_B_C become dots.
func keyOf(name string) string {
	return strings.NewReplacer("___", "-", "__", "_", "_", ".").Replace(strings.ToLower(name))
}

// propertiesOf returns the properties from all variables.
func propertiesOf(e Environ) map[string]string {
	p := map[string]string{}
	for variable, value := range e {
		if strings.HasSuffix(variable, "_SASL_JAAS_CONFIG") { // the original images copy continuation lines into a properties file
			value = regexp.MustCompile(`\s*\\\n\s*|\s+\\\s+`).ReplaceAllString(value, " ")
		}
		if name, ok := propertyOf(variable); ok {
			p[name] = value
		}
	}
	return p
}

// exporterAgent matches the JVM option that loads jmx_exporter, by the name of its jar or by its argument, port:file.yml.
const exporterAgent = `-javaagent:\S*(prometheus|jmx.?exporter|\d:\S+\.ya?ml)`

// ignored returns the variables that have no effect.
func ignored(e Environ) []string {
	var set []string
	for _, name := range withoutEffect {
		if e.has(name) && !jaasFile().MatchString(e[name]) {
			set = append(set, name)
		}
	}
	return set
}

// variableOf returns the variable for a property; it is the inverse of propertyOf.
func variableOf(property string) string {
	return prefix + strings.ToUpper(strings.NewReplacer("-", "___", "_", "__", ".", "_").Replace(property))
}
