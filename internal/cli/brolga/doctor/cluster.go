package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/recommend"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/exposure"
	"github.com/brolga-io/brolga/internal/model/health"
)

// diagnoseCluster examines a running cluster over the Kafka protocol. The health model and package recommend have the checks that
// the console also applies. Those in this file need this machine: its routes, its clock and the brokers that run on it.
func (d *doctor) diagnoseCluster() error {
	d.report.About = "Cluster at " + d.connection.Servers
	s, err := d.openSampler()
	if err != nil {
		return err
	}
	defer s.Close()

	server := d.observe(s)
	if server == "" {
		return nil
	}
	options := append(adminapi.ClientOptions(), kgo.ClientID("brolga-doctor")) // so that its denials make no failing client
	view, err := (&nodeinfo.ConnectionArgs{Servers: server, Props: d.connection.Props}).Open(d.env, options...)
	if err != nil {
		d.addIncomplete(err)
		return nil
	}
	defer view.Close()
	d.report.About = fmt.Sprintf("Cluster %s at %s", view.Cluster.ID, d.connection.Servers)
	d.skipUnavailableBrokers(view)

	cluster := d.inspect(s)
	d.recommend(cluster, recommend.Checker{
		EditConfig: func(broker int32, key, value string) []string {
			if broker == recommend.AllBrokers && cluster.Brokers == 1 {
				broker = view.Self
			}
			return view.LocalServerArgs(broker).SetCommands(key, value)
		},
		InContainer: func(broker int32, dir string) bool { return view.LocalPort(broker) != 0 && d.inContainer(dir) },
	})

	d.diagnoseRoutes(view, cluster.Nodes)
	d.diagnoseProcesses(cluster.Nodes)
	d.diagnoseClock(view)
	return nil
}

// inspect reads the settings of the cluster, and reports what it could not read.
func (d *doctor) inspect(s *sampler.Sampler) *recommend.Cluster {
	cluster := recommend.Inspect(context.Background(), s, d.observed)
	d.report.Unchecked = append(health.Evaluate(d.observed).Unchecked, cluster.Unchecked...)

	if len(cluster.Failures) > 0 { // while a request timed out, its broker may have found out that its disk hangs
		s.AwaitRefresh(context.Background(), s.Probes)
		d.observed.Facts.Value = s.Health().Observe(func(string) int { return 0 }).Facts.Value
	}
	for _, err := range cluster.Failures {
		if failed, ok := errors.AsType[*recommend.BrokerError](err); ok {
			d.findings.add(health.Critical, []int32{failed.Broker}, "Failed to read the broker configuration: "+firstLine(failed.Err),
				d.tool("kafka-configs")+fmt.Sprintf(" --describe --all --entity-type brokers --entity-name %d", failed.Broker))
		} else {
			d.addIncomplete(err)
		}
	}
	return cluster
}

// recommend adds the recommendations for a cluster. It completes checker with the commands that connect to that cluster.
func (d *doctor) recommend(cluster *recommend.Cluster, checker recommend.Checker) {
	checker.Command, checker.Tool = d.command, d.tool
	found := checker.Check(cluster) // its InContainer may add to d.recommendations
	d.recommendations = append(d.recommendations, found...)
}

// inContainer reports whether the data directory of a broker on this machine is in a container. If that is this container, it
// checks the directory's file system.
func (d *doctor) inContainer(dir string) bool {
	_, err := os.Stat(dir)
	if err == nil && d.env.ContainerConfig != nil {
		d.checkVolume(dir, dir)
	}
	// If the directory does not exist here, the broker is in a container with a published port.
	return errors.Is(err, fs.ErrNotExist) || d.env.ContainerConfig != nil
}

// diagnoseRoutes connects to the advertised listeners and reads the certificates of all brokers.
func (d *doctor) diagnoseRoutes(view *nodeinfo.ClusterView, nodes []recommend.Node) {
	for _, broker := range view.Cluster.Nodes {
		i := slices.IndexFunc(nodes, func(node recommend.Node) bool { return node.ID == broker.ID })
		if i < 0 {
			d.report.Listeners = append(d.report.Listeners, unnamedRoute(broker, view.Props.Protocol()))
			continue
		}

		for _, route := range brokerRoutes(nodes[i], broker) {
			route.used = route.Address == net.JoinHostPort(broker.Host, fmt.Sprint(broker.Port))
			d.report.Listeners = append(d.report.Listeners, route)
		}
		d.checkCertificates(broker.ID, nodeinfo.NewRemoteAccess(broker, nodes[i].Node))
	}

	d.nameRoutes()
	followRoutes(d.report.Listeners, view.Props)
	for _, route := range d.report.Listeners {
		route.explain(view.Cluster.ID)
		d.checkRoute(route, view.Self)
	}
}

// checkCertificates reports the certificates of a node that cannot be loaded, and passes the others to the health model.
func (d *doctor) checkCertificates(node int32, access nodeinfo.NodeAccess) {
	for _, endpoint := range access.Endpoints() {
		if !endpoint.Encrypted || endpoint.Foreign {
			continue
		}

		switch cert, err := access.Certificate(endpoint.Name, endpoint.HostPort); {
		case err != nil:
			d.findings.add(health.Warning, []int32{node}, fmt.Sprintf("Failed to read the certificate of listener %s: %v", endpoint.Name, err),
				adminclient.BrolgaCommand("secure")+" # renews the certificates that it created")
		case cert != nil:
			d.addCertificate(health.Certificate{Broker: node, Listener: "listener " + endpoint.Name, NotAfter: cert.NotAfter})
		}
	}
}

// addIncomplete reports a check that failed to run.
func (d *doctor) addIncomplete(err error) {
	d.findings.add(health.Warning, nil, "Failed to complete a check: "+firstLine(err), d.tool("kafka-broker-api-versions"))
}

func firstLine(err error) string {
	text, _, _ := strings.Cut(err.Error(), "\n")
	return text
}

// brokerRoutes returns the advertised listeners in a broker's configuration. If they cannot be
// determined, it returns the address in the metadata.
func brokerRoutes(node recommend.Node, n adminclient.Node) []*clientRoute {
	props := config.Properties{"process.roles": "broker", "node.id": fmt.Sprint(n.ID), "controller.listener.names": "CONTROLLER",
		"controller.quorum.bootstrap.servers": "unknown:1"}
	for _, key := range []string{"listeners", "advertised.listeners", "listener.security.protocol.map", "inter.broker.listener.name",
		"security.inter.broker.protocol", "controller.listener.names"} {
		if v := node.Value(key); v != "" {
			props[key] = v
		}
	}
	if props["inter.broker.listener.name"] != "" {
		delete(props, "security.inter.broker.protocol")
	}
	// A combined node has a controller listener, which is invalid in a broker-only configuration.
	if m := props["listener.security.protocol.map"]; m != "" && !strings.Contains(","+m, ","+props["controller.listener.names"]+":") {
		props["listener.security.protocol.map"] = m + "," + props["controller.listener.names"] + ":PLAINTEXT"
	}
	props["listeners"] = withoutListeners(props["listeners"], props["controller.listener.names"])
	cfg, err := config.Load(props, nil)
	if err != nil {
		return []*clientRoute{unnamedRoute(n, "PLAINTEXT")}
	}
	return routesOf(cfg, n.Host)
}

const unnamed = "(unknown)"

// unnamedRoute returns the address in the metadata for a broker whose listeners are unknown.
func unnamedRoute(n adminclient.Node, protocol string) *clientRoute {
	return &clientRoute{Listener: unnamed, Protocol: protocol, Broker: n.ID, Address: net.JoinHostPort(n.Host, fmt.Sprint(n.Port)),
		used: true}
}

// nameRoutes fills in the listener names of brokers that could not be queried. The metadata
// lists the same listener for every broker.
func (d *doctor) nameRoutes() {
	for _, known := range d.report.Listeners {
		for _, r := range d.report.Listeners {
			if known.used && known.Listener != unnamed && r.Listener == unnamed {
				r.Listener, r.Protocol = known.Listener, known.Protocol
			}
		}
	}
}

// withoutListeners removes the listeners with these names from a list.
func withoutListeners(listeners, names string) string {
	var kept []string
	for _, l := range config.SplitList(listeners) {
		name, _, _ := strings.Cut(l, "://")
		if !strings.Contains(","+strings.ToUpper(names)+",", ","+strings.ToUpper(name)+",") {
			kept = append(kept, l)
		}
	}
	return strings.Join(kept, ",")
}

// checkRoute reports an advertised address that is unreachable from this machine. It ignores
// listeners other than the one in use, which may serve other networks. self is the broker at the
// bootstrap address.
func (d *doctor) checkRoute(r *clientRoute, self int32) {
	if r.Reached || !r.used {
		return
	}
	host, port, _ := net.SplitHostPort(r.Address)
	advertise := func(host string) []string {
		return []string{
			fmt.Sprintf("# Run on broker %d, then restart it:", r.Broker),
			nodeinfo.SetInFile("", "advertised.listeners", r.Listener+"://"+host+":"+port),
		}
	}
	fix := advertise("<reachable host>")
	remedy := "Make the advertised address reachable from this machine, or advertise a different one."
	if r.path.Connected {
		fix, remedy = nil, "Check that the address leads to this broker, and that it accepts this client's TLS and SASL settings."
	} else if reached, _, err := net.SplitHostPort(strings.Split(d.connection.Servers, ",")[0]); err == nil {
		ips, _ := net.LookupHost(reached)
		same := r.Broker == self || exposure.Loopback(d.connection.Servers) // containers that publish ports on this machine
		switch {
		case r.path.Resolved == nil && len(ips) > 0 && same:
			fix = []string{"echo " + wording.ShellQuote(ips[0]+" "+host) + " | sudo tee -a /etc/hosts"}
		case reached == host:
			fix = []string{fmt.Sprintf("# Check that port %s of broker %d is published and not blocked by a firewall, or correct it in "+
				"advertised.listeners.", port, r.Broker)}
		case same:
			fix = advertise(reached)
		}
	}
	d.findings = append(d.findings, health.Finding{
		Name: health.BrokerUnreachable, Severity: health.Critical, Brokers: []int32{r.Broker}, Steps: fix,
		Summary: fmt.Sprintf("Broker %d is running but unreachable", r.Broker),
		Cause:   fmt.Sprintf("The broker advertises %s, which %s.", r.Address, r.Result),
		Remedy:  remedy,
	})
}

// diagnoseClock compares the local clock with that of the active controller, which is the only one that Apache Kafka exposes. The
// health model compares the clocks of brolga's brokers with each other.
func (d *doctor) diagnoseClock(view *nodeinfo.ClusterView) {
	report := health.Evaluate(d.observed)
	hasQuorum := slices.Contains(report.Checked, health.NoQuorum) && report.Find(health.NoQuorum) == nil
	if !hasQuorum || report.Find(health.BrokerIsolated) != nil {
		return // the request would time out
	}
	if report.Find(health.BrokerUnreachable) != nil {
		view.Only = view.SeedBrokers()[0]
	}

	sent := d.env.Now()
	q, err := view.DescribeQuorum()
	received := d.env.Now()
	if adminclient.IsUnsupported(err) {
		d.report.Unchecked = append(d.report.Unchecked, "controllers")
		return
	} else if err != nil {
		d.addIncomplete(err)
		return
	}

	const allowed = time.Second
	remote := time.UnixMilli(q.Leader.LastCaughtUpTimestamp)
	skew := max(sent.Sub(remote), remote.Sub(received))
	if q.Leader.LastCaughtUpTimestamp > 0 && skew > allowed {
		severity := health.Warning
		if skew > time.Hour { // message.timestamp.after.max.ms
			severity = health.Critical
		}
		d.findings.add(severity, nil, fmt.Sprintf(
			"The clock of controller %d differs from the local clock by %v, which affects timestamps and retention",
			q.LeaderID, skew.Round(time.Second)),
			"sudo timedatectl set-ntp true")
	}
}
