package container

import (
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/auth"
	"github.com/brolga-io/brolga/internal/config"
)

// jaasFile finds the file of logins that a Java broker is started with.
var jaasFile = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`-Djava\.security\.auth\.login\.config=(\S+)`) })

// readJAAS turns the logins in the file that KAFKA_OPTS names into the broker's properties. In
// such a file a section KafkaServer has the entries of all mechanisms, and one named
// listener.KafkaServer those of a single listener. The server reads the file itself, but Bitnami's default
// users must not take the place of its entries.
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

// saslListeners are the names of listeners with SASL, in lower case.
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
