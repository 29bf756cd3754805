package native

import (
	"cmp"
	"net"
	"strconv"

	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/exposure"
)

const defaultPort = 9092 // of DefaultServer

// defaultServer returns the address for a client with a security protocol if nothing selects a cluster. In a broker's container, it
// prefers the inter-broker listener, because port 9092 may be closed there, or advertise addresses that work only on the host.
func (c *Call) defaultServer(protocol string) string {
	if c.Env.ContainerConfig == nil {
		return DefaultServer
	}
	cfg, err := nodeinfo.LoadLocal(c.Env, &nodeinfo.LocalArgs{})
	if err != nil || !cfg.HasRole(config.RoleBroker) { // the container runs something other than a broker
		return DefaultServer
	}

	advertised := map[string]config.Listener{}
	for _, listener := range cfg.AdvertisedListeners() {
		advertised[listener.Name] = listener
	}
	internal, found := advertised[cfg.InterBrokerListener()]
	if !found || internal.Protocol.String() != protocol {
		return DefaultServer
	}

	alone := cfg.HasRole(config.RoleController) && len(cfg.Voters()) <= 1
	for _, listener := range cfg.Listeners() {
		if listener.Port != defaultPort || listener.Protocol != internal.Protocol {
			continue
		}
		external := advertised[listener.Name]
		if external.Host == internal.Host {
			return DefaultServer
		}
		// A single node has no other brokers to reach. Its internal name may not resolve, or need other credentials.
		worksInside := external.Port == defaultPort && exposure.Loopback(hostPort(external))
		if alone && (worksInside || listener.Protocol != config.Plaintext) {
			return DefaultServer
		}
	}
	return hostPort(internal)
}

func hostPort(l config.Listener) string {
	return net.JoinHostPort(cmp.Or(l.Host, "localhost"), strconv.Itoa(l.Port))
}
