package host

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/connection"
)

// configureClient sets h.Transport and h.Client for a standalone service. It does not connect to the brokers.
func (h *Host) configureClient() error {
	if h.Service.ConnectsItself {
		return nil
	}

	seeds, protocol := h.Settings.seeds()
	if len(seeds) == 0 {
		s := h.Service
		alternatives := strings.TrimPrefix(s.ServersVariable+" or --bootstrap-server", " or ")
		return fmt.Errorf("Set %s (%s) to brokers that use %ssecurity.protocol", s.ClientAlias+ServersKey, alternatives, s.clientPrefix())
	}
	probe, err := kgo.NewClient(kgo.SeedBrokers(seeds...))
	if err != nil {
		return h.Settings.Invalid(ServersKey, err)
	}
	probe.Close()

	options := func(protocol string) ([]kgo.Opt, error) {
		props := h.Settings.Prefixed(ClientPrefix, "")
		props["security.protocol"] = protocol
		opts, err := connection.SecurityOptions(props, nil)
		if err != nil {
			return nil, fmt.Errorf("Invalid %s* settings: %w", h.Service.clientPrefix(), err)
		}
		return slices.Clip(append(opts, kgo.SeedBrokers(seeds...))), nil // several clients append to the result
	}

	if h.Service.HasIdentity {
		if h.Client, err = options(protocol); err != nil {
			return err
		}
	}
	h.Transport, err = options(strings.TrimPrefix(protocol, "SASL_"))
	return err
}

// UsesSASL reports whether a standalone service connects to a listener that requires a login.
func (s Settings) UsesSASL() bool {
	_, protocol := s.seeds()
	return strings.HasPrefix(protocol, "SASL_")
}

// HasCertificate reports whether a standalone service has a client certificate for the brokers.
func (s Settings) HasCertificate() bool {
	return s.String("client.ssl.keystore.location") != "" || s.String("client.ssl.keystore.key") != ""
}

// seeds returns the security protocol, and the brokers that use it. Each is listed as [PROTOCOL://]host:port, and the first protocol
// there is the default. Any other name before an address is that of a listener, and is dropped.
func (s Settings) seeds() (seeds []string, protocol string) {
	protocol = strings.ToUpper(s.String("client.security.protocol"))
	for _, server := range s.List(ServersKey) {
		scheme, address, hasScheme := strings.Cut(server, "://")
		if !hasScheme {
			seeds = append(seeds, server)
			continue
		}

		scheme = strings.ToUpper(scheme)
		isProtocol := slices.Contains([]string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, scheme)
		if isProtocol {
			protocol = cmp.Or(protocol, scheme)
		}
		if !isProtocol || scheme == protocol {
			seeds = append(seeds, address)
		}
	}
	return seeds, protocol
}
