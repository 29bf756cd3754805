package clientsecurity

import (
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/model/config"
)

// ReadSecurity returns the Security and the bootstrap.servers of a service's --command-config file, with config providers resolved.
func ReadSecurity(path string) (security config.Properties, servers string, _ error) {
	props, err := config.ParseFile(path)
	if err != nil {
		return nil, "", err
	}

	if props, err = props.Resolve(config.Sources{Env: os.LookupEnv, File: textfile.Read}); err == nil {
		err = adoptForService(props)
	}
	if err != nil {
		return nil, "", fmt.Errorf("failed to read %s: %w", path, err)
	}
	return Security(props), props["bootstrap.servers"], nil
}

// adoptForService is AdoptFile without librdkafka's names for an identity. With an identity of its own, a console asks nobody to log in,
// so that must not be a side effect of reusing a person's kcat.conf.
func adoptForService(props map[string]string) error {
	dropOverridden(props)
	for key, value := range props {
		if value != "" && matches(`^(sasl\.username|ssl\.(certificate|key)\.(location|pem))$`, key) {
			return fmt.Errorf("a service does not accept %s; remove it, or set sasl.jaas.config or ssl.keystore.* to use that identity", key)
		}
	}

	// A service has no default address, so an unknown key for the address cannot select another cluster.
	return AdoptFile(props, "--bootstrap-server")
}

// Security returns the client properties that configure TLS and SASL. It omits the others, such as timeouts, so that a service accepts
// the file of any other client. It logs a warning for those that may be misspelled security settings.
func Security(props map[string]string) config.Properties {
	security := config.Properties{}
	for key, value := range props {
		switch family, _, _ := strings.Cut(key, "."); {
		case slices.Contains(config.ClientSecurityKeys, key):
			security[key] = strings.TrimSpace(value)
		case family == "ssl", family == "sasl", family == "security":
			slog.Warn("Ignoring an unknown client property", "key", key)
		}
	}
	return security
}
