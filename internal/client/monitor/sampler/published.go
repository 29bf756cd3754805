package sampler

import (
	"context"
	"net"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/config"
)

// Published maps the ID of a broker that the console reaches by a container's name to its host:port outside of the container network.
type Published map[int32]string

// IsUnqualified reports whether host is a name without a domain, such as that of a container.
func IsUnqualified(host string) bool { return host != "localhost" && !strings.ContainsAny(host, ".:") }

func (s *Sampler) fetchPublished(ctx context.Context, _ *Published) (*Published, error) {
	meta, err := s.Metadata(ctx)
	if err != nil {
		return nil, err
	}

	all := Published{}
	for _, broker := range meta.Brokers {
		if !broker.Online || !IsUnqualified(broker.Host) {
			continue
		}

		id, values := strconv.Itoa(int(broker.ID)), map[string]string{}
		names := []string{"advertised.listeners", "listener.security.protocol.map"}
		configs, _ := s.DescribeConfigs(ctx, kmsg.ConfigResourceTypeBroker, []string{id}, names) // the user may lack the permission
		for _, entry := range configs[id] {
			if entry.Value != nil {
				values[entry.Name] = *entry.Value
			}
		}

		if address := publishedAddress(broker.Address(), values[names[0]], values[names[1]]); address != "" {
			all[broker.ID] = address
		}
	}
	return &all, nil
}

// publishedAddress returns the first advertised address with a qualified host and the security protocol of inner, or "".
func publishedAddress(inner, advertised, protocolMap string) string {
	protocols := map[string]string{} // by listener name
	for _, pair := range config.SplitList(protocolMap) {
		name, protocol, _ := strings.Cut(pair, ":")
		protocols[name] = protocol
	}

	var wanted string
	outer := map[string]string{} // by protocol
	for _, listener := range config.SplitList(advertised) {
		name, address, _ := strings.Cut(listener, "://")
		host, _, _ := net.SplitHostPort(address)
		if address == inner {
			wanted = protocols[name]
		} else if !IsUnqualified(host) && outer[protocols[name]] == "" && !strings.EqualFold(name, "CONTROLLER") {
			outer[protocols[name]] = address
		}
	}
	return outer[wanted]
}
