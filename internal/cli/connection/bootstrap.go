package connection

import (
	"net"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/brolga-io/brolga/internal/cli/joptsimple"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// hostPort matches an address as Java's clients do: an optional protocol, a host (IPv6
// addresses may be in brackets) and a port.
var hostPort = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:[0-9a-zA-Z\-%._]*://)?\[?([0-9a-zA-Z\-%._:]*)\]?:([0-9]+)$`)
})

// ValidateBootstrap checks the format of bootstrap addresses, which some tools do before
// anything else.
func ValidateBootstrap(list string) error {
	if strings.TrimSpace(list) == "" {
		return joptsimple.Usage("Error while validating the bootstrap address\n")
	}

	for _, address := range strings.Split(list, ",") {
		if !hostPort().MatchString(address) {
			return joptsimple.Usage("Please provide valid host:port like host1:9091,host2:9092\n")
		}
	}
	return nil
}

// parseBootstrap splits bootstrap.servers. Like Java's clients, it prints a warning for every
// name that does not resolve.
func parseBootstrap(env *process.Env, list string) ([]string, error) {
	var seeds []string
	for _, address := range strings.Split(list, ",") {
		address = strings.TrimSpace(address)
		if address == "" {
			continue
		}

		match := hostPort().FindStringSubmatch(address)
		if match == nil {
			return nil, ConfigError("Invalid url in bootstrap.servers: " + address)
		}
		host, port := match[1], match[2]
		if host == "" {
			host = "localhost" // as in Java
		}
		if number, err := strconv.Atoi(port); err != nil || number > 65535 {
			return nil, ConfigError("Invalid port in bootstrap.servers: " + address)
		}

		if _, err := net.DefaultResolver.LookupHost(env.UntilGraceExpires(), host); err != nil {
			env.Log("WARN", "Couldn't resolve server "+address+" from bootstrap.servers as DNS resolution failed for "+host,
				"org.apache.kafka.clients.ClientUtils")
			continue
		}
		seeds = append(seeds, net.JoinHostPort(host, port))
	}

	if len(seeds) == 0 {
		return nil, ConfigError("No resolvable bootstrap urls given in bootstrap.servers")
	}
	return seeds, nil
}
