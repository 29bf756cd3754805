package doctor

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"text/tabwriter"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/model/config"
)

// clientRoute is an advertised listener of a broker, with the result of connecting to it.
type clientRoute struct {
	Listener string `json:"listener"`
	Protocol string `json:"protocol"`
	Broker   int32  `json:"broker"`
	Address  string `json:"address"`
	// Reached is true if clients on this machine can use the address. Result describes the outcome of the probe.
	Reached bool   `json:"reached"`
	Result  string `json:"result"`

	used bool // doctor is connected through this listener
	path *nodeinfo.ProbeResult
}

// routesOf returns the advertised listeners of a configuration. host
// replaces an empty host name.
func routesOf(cfg *config.Static, host string) []*clientRoute {
	var routes []*clientRoute
	for _, l := range cfg.AdvertisedListeners() {
		if l.Host == "" {
			l.Host = host
		}
		routes = append(routes, &clientRoute{Listener: l.Name, Protocol: l.Protocol.String(), Broker: cfg.NodeID(),
			Address: net.JoinHostPort(l.Host, fmt.Sprint(l.Port))})
	}
	return routes
}

// followRoutes probes all addresses concurrently with the given client properties.
func followRoutes(routes []*clientRoute, props connection.Props) {
	var all sync.WaitGroup
	for _, r := range routes {
		if strings.EqualFold(r.Protocol, props.Protocol()) {
			all.Go(func() { r.path = nodeinfo.Probe(context.Background(), r.Address, props) })
		} else {
			all.Go(func() { r.path = nodeinfo.Reach(context.Background(), r.Address) })
		}
	}
	all.Wait()
}

// explain sets Reached and Result from the result of the probe.
func (r *clientRoute) explain(clusterID string) {
	p := r.path
	r.Result = p.Failure
	switch {
	case p.Failure != "":
	case !p.SpeaksKafka:
		r.Reached = true
		r.Result = "accepts connections (use --command-config with security.protocol=" + r.Protocol + " for a full check)"
	case p.ClusterID != clusterID:
		r.Result = "belongs to a different cluster (" + p.ClusterID + ")"
	case p.Node >= 0 && p.Node != r.Broker:
		r.Result = fmt.Sprintf("belongs to broker %d", p.Node)
	default:
		r.Reached, r.Result = true, "reachable"+p.ResolvedText()
	}
}

func (d *doctor) printRoutes() {
	if len(d.report.Listeners) == 0 {
		return
	}

	w := tabwriter.NewWriter(d.env.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "\nLISTENER\tPROTOCOL\tBROKER\tADVERTISED ADDRESS\tSTATUS")
	for _, r := range d.report.Listeners {
		fmt.Fprintf(w, "%s\t%s\t%d\t%s\t%s\n",
			wording.Escape(r.Listener), wording.Escape(r.Protocol), r.Broker, wording.Escape(r.Address), wording.Escape(r.Result))
	}
	_ = w.Flush() // Outf ignores errors too
}
