package container

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
)

// jaasFile matches the JVM option that names a broker's JAAS file.
var jaasFile = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`-Djava\.security\.auth\.login\.config=(\S+)`) })

// findJAAS makes KAFKA_OPTS name the JAAS file that the original image would use: Bitnami's kafka_jaas.conf, or else the one in any
// option of the JVM.
func (c *container) findJAAS(props map[string]string) error {
	option := ""
	for _, name := range javaVariables {
		option = cmp.Or(option, jaasFile().FindString(c.env[name]))
	}
	mounted := existing([]string{bitnamiConfig + "/kafka_jaas.conf", "/opt/bitnami/kafka/conf*/kafka_jaas.conf"})
	if mounted != nil && (c.translation.bitnami || option == "") {
		option = "-Djava.security.auth.login.config=" + mounted[0]
	}

	// An empty option is contained in any value, so nothing is added if no file was found.
	if saslListeners(props) == nil || strings.Contains(c.env["KAFKA_OPTS"], option) {
		return nil
	}

	c.env["KAFKA_OPTS"] += " " + option
	return c.Setenv("KAFKA_OPTS", c.env["KAFKA_OPTS"])
}

// readJAAS converts the JAAS file named in KAFKA_OPTS into broker properties. The section KafkaServer holds the entries
// for all listeners, and <listener>.KafkaServer those of a single listener. The server also reads the file, but
// converting it here keeps Bitnami's variables from overriding its entries.
func readJAAS(env Environ, props map[string]string, read func(path string) ([]byte, error)) error {
	file, err := auth.LoadJAASFile(env["KAFKA_OPTS"], read)
	if err != nil {
		return err
	}
	for _, listener := range saslListeners(props) {
		for _, mechanism := range auth.Mechanisms {
			key := "listener.name." + listener + "." + strings.ToLower(mechanism) + ".sasl.jaas.config"
			if props[key] != "" {
				continue
			}

			entry, err := file.Server(listener, mechanism)
			if err != nil {
				return err
			}
			if entry.Module != "" {
				props[key] = entry.String()
			}
		}
	}
	return nil
}

// saslListeners returns the lower-case names of the SASL listeners.
func saslListeners(p map[string]string) []string {
	var names []string
	for _, l := range protocolsOf(p) {
		if strings.HasPrefix(l.protocol, "SASL_") {
			names = append(names, l.name)
		}
	}
	return names
}

// listenerProtocol is the name of a listener, in lower case, and its security protocol.
type listenerProtocol struct{ name, protocol string }

// protocolsOf returns all listeners that this node has or connects to.
func protocolsOf(props map[string]string) []listenerProtocol {
	protocols := map[string]string{}
	for _, pair := range config.SplitList(props["listener.security.protocol.map"]) {
		name, protocol, _ := strings.Cut(pair, ":")
		protocols[strings.ToLower(strings.TrimSpace(name))] = strings.TrimSpace(protocol)
	}

	var all []listenerProtocol
	for _, key := range []string{"listeners", "advertised.listeners", "controller.listener.names"} {
		for _, l := range config.SplitList(props[key]) {
			name, _, _ := strings.Cut(strings.ToLower(strings.TrimSpace(l)), "://")
			protocol := cmp.Or(protocols[name], name) // a listener without an entry is named after its protocol
			if l := (listenerProtocol{name, strings.ToUpper(protocol)}); !slices.Contains(all, l) {
				all = append(all, l)
			}
		}
	}
	return all
}
