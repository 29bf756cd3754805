package container

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/config"
)

// jaasFile matches the JVM option that names a broker's JAAS file.
var jaasFile = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`-Djava\.security\.auth\.login\.config=(\S+)`) })

// readJAAS converts the JAAS file named in KAFKA_OPTS into broker properties. The section KafkaServer holds the entries
// for all listeners, and <listener>.KafkaServer those of a single listener. The server also reads the file, but
// converting it here keeps Bitnami's default users from overriding its entries.
func readJAAS(e Environ, p map[string]string, read func(path string) ([]byte, error)) error {
	file, err := auth.LoadJAASFile(e["KAFKA_OPTS"], read)
	if err != nil {
		return err
	}
	for _, listener := range saslListeners(p) {
		for _, mechanism := range auth.Mechanisms {
			key := "listener.name." + listener + "." + strings.ToLower(mechanism) + ".sasl.jaas.config"
			if p[key] != "" {
				continue
			}
			entry, err := file.Server(listener, mechanism)
			if err != nil {
				return err
			}
			if entry.Module != "" {
				p[key] = entry.String()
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
func protocolsOf(p map[string]string) []listenerProtocol {
	protocols := map[string]string{}
	for _, pair := range config.SplitList(p["listener.security.protocol.map"]) {
		name, protocol, _ := strings.Cut(pair, ":")
		protocols[strings.ToLower(strings.TrimSpace(name))] = strings.TrimSpace(protocol)
	}
	var all []listenerProtocol
	for _, key := range []string{"listeners", "advertised.listeners", "controller.listener.names"} {
		for _, l := range config.SplitList(p[key]) {
			name, _, _ := strings.Cut(strings.ToLower(strings.TrimSpace(l)), "://")
			protocol := protocols[name]
			if protocol == "" {
				protocol = name
			}
			if l := (listenerProtocol{name, strings.ToUpper(protocol)}); !slices.Contains(all, l) {
				all = append(all, l)
			}
		}
	}
	return all
}
