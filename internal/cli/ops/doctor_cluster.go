package ops

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/config"
)

// examineCluster examines a running cluster through the Kafka protocol. What the protocol does
// not tell is looked up on this machine, for brokers that run here.
func (d *doctor) examineCluster() error {
	t, err := d.connection.open(d.env)
	if err != nil {
		return err
	}
	defer t.Close()
	d.report.About = fmt.Sprintf("Cluster %s, broker %s, through %s", t.cluster.ID, admin.JoinIDs(t.cluster.IDs(), ", "),
		d.connection.servers)
	if err := d.readTopics(t); err != nil {
		return err
	}
	for _, id := range t.fenced {
		d.addFinding(serious, nil, fmt.Sprintf("Broker %d belongs to the cluster and is away", id),
			"# start it; if it never comes back, move its replicas away and then:", d.tool("cluster unregister")+fmt.Sprintf(" --id %d", id))
	}
	lost := t.unreachable()
	for _, n := range t.cluster.Nodes {
		if lost[n.ID] && n.ID != t.self {
			d.report.Listeners = append(d.report.Listeners, unnamedRoute(n))
			continue
		}
		if err := d.examineBroker(t, n); err != nil {
			d.addFinding(serious, []int32{n.ID}, "A broker does not describe itself: "+firstLine(err),
				d.tool("configs")+fmt.Sprintf(" --describe --all --entity-type brokers --entity-name %d", n.ID))
		}
	}
	d.nameRoutes()
	followRoutes(d.report.Listeners, t.props)
	for _, r := range d.report.Listeners {
		r.explain(t.cluster.ID)
		d.checkRoute(r, t.self)
	}
	looks := []func(*clusterView) error{d.examineQuorum, d.examineTopics}
	if len(lost) == 0 {
		looks = append(looks, d.examineCapacity, d.examineProducers)
	}
	for _, look := range looks {
		if err := look(t); err != nil && !admin.IsUnsupported(err) {
			d.addFinding(warning, nil, "A part of the cluster could not be looked at: "+firstLine(err), d.tool("broker-api-versions"))
		}
	}
	return nil
}

func firstLine(err error) string {
	text, _, _ := strings.Cut(err.Error(), "\n")
	return text
}

// examineBroker examines the configuration that a broker runs with.
func (d *doctor) examineBroker(t *clusterView, n admin.Node) error {
	entries, err := t.brokerConfigs(n.ID)
	if err != nil {
		return err
	}
	values := map[string]string{}
	for _, e := range entries {
		if e.Value != nil {
			values[e.Name] = *e.Value
		}
	}
	j := &nodeSettings{get: func(key string) string { return values[key] }, brokerCount: len(t.cluster.Nodes) + len(t.fenced),
		brokerIDs: []int32{n.ID}, hasOffsetsTopic: d.hasTopic("__consumer_offsets")}
	if j.brokerCount == 1 {
		j.brokerIDs = nil
	}
	j.set = func(key, value string) []string {
		return []string{d.tool("configs") + " --alter --entity-type brokers --entity-default --add-config " + key + "=" + value}
	}
	j.setAtStart = func(key, value string, all bool) []string {
		if all && j.brokerCount > 1 {
			return []string{setInFile("", key, value)}
		}
		return t.localServerArgs(n.ID).setCommands(key, value)
	}
	j.inContainer = func(dir string) bool {
		if t.localPort(n.ID) == 0 {
			return false
		}
		_, err := os.Stat(dir)
		if err == nil && d.env.ContainerConfig != nil {
			d.checkVolume(dir, dir)
		}
		// If the directory does not exist here, the broker is in a container with a published
		// port.
		return errors.Is(err, fs.ErrNotExist) || d.env.ContainerConfig != nil
	}
	d.checkSettings(j)
	routes := d.brokerRoutes(values, n)
	var open []string
	for _, r := range routes {
		r.used = r.Address == net.JoinHostPort(n.Host, fmt.Sprint(n.Port))
		if r.Protocol == "PLAINTEXT" && !loopback(r.Address) {
			open = append(open, r.Address)
		}
	}
	if values["authorizer.class.name"] == "" || len(open) > 0 {
		d.checkSecurity(j.brokerIDs, open)
	}
	access := newRemoteAccess(n, values)
	d.checkEntrances(j.brokerIDs, &access, func(key, value string) []string { return j.setAtStart(key, value, false) })
	d.report.Listeners = append(d.report.Listeners, routes...)
	d.connections[n.ID] = j.number("max.connections")
	return nil
}

// brokerRoutes derives the addresses that a broker gives to clients from its configuration. If
// it is not available, the result is the address that the broker gave to us.
func (d *doctor) brokerRoutes(values map[string]string, n admin.Node) []*clientRoute {
	props := config.Properties{"process.roles": "broker", "node.id": fmt.Sprint(n.ID), "controller.listener.names": "CONTROLLER",
		"controller.quorum.bootstrap.servers": "unknown:1"}
	for _, key := range []string{"listeners", "advertised.listeners", "listener.security.protocol.map", "inter.broker.listener.name",
		"security.inter.broker.protocol", "controller.listener.names"} {
		if v := values[key]; v != "" {
			props[key] = v
		}
	}
	if props["inter.broker.listener.name"] != "" {
		delete(props, "security.inter.broker.protocol")
	}
	// A combined node also listens for controllers, which the configuration of a broker alone must
	// not contain.
	if m := props["listener.security.protocol.map"]; m != "" && !strings.Contains(","+m, ","+props["controller.listener.names"]+":") {
		props["listener.security.protocol.map"] = m + "," + props["controller.listener.names"] + ":PLAINTEXT"
	}
	props["listeners"] = withoutListeners(props["listeners"], props["controller.listener.names"])
	cfg, err := config.Load(props, nil)
	if err != nil {
		return []*clientRoute{unnamedRoute(n)}
	}
	return routesOf(cfg, n.Host)
}

const unnamed = "?"

// unnamedRoute returns the address that the metadata has for a broker, whose listeners are
// unknown.
func unnamedRoute(n admin.Node) *clientRoute {
	return &clientRoute{Listener: unnamed, Protocol: "PLAINTEXT", Broker: n.ID, Address: net.JoinHostPort(n.Host, fmt.Sprint(n.Port)),
		used: true}
}

// nameRoutes fills in the listener names of brokers that could not be asked. Clients are sent
// to the listener of the same name on every broker.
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

// checkRoute reports an address that clients on this machine get but cannot reach. Only the
// listener in use counts, as others may be for other networks. here is the broker at the
// bootstrap address.
func (d *doctor) checkRoute(r *clientRoute, here int32) {
	if r.Reached || !r.used {
		return
	}
	host, port, _ := net.SplitHostPort(r.Address)
	advertise := func(host string) []string {
		return []string{
			fmt.Sprintf("# on broker %d, then restart it:", r.Broker), setInFile("", "advertised.listeners", r.Listener+"://"+host+":"+port),
		}
	}
	fix := advertise("<address that clients reach>")
	if reached, _, err := net.SplitHostPort(strings.Split(d.connection.servers, ",")[0]); err == nil {
		ips, _ := net.LookupHost(reached)
		same := r.Broker == here || loopback(d.connection.servers) // containers have the machine's address
		switch {
		case r.path.resolved == nil && len(ips) > 0 && same:
			fix = []string{fmt.Sprintf("echo '%s %s' | sudo tee -a /etc/hosts", ips[0], host)}
		case same:
			fix = advertise(reached)
		}
	}
	d.addFinding(serious, []int32{r.Broker},
		fmt.Sprintf("Clients that come through %s are sent to %s, which %s", d.connection.servers, r.Address, r.Result), fix...)
}

// examineQuorum examines the controllers. The leader's clock is the only one in the cluster
// that can be read.
func (d *doctor) examineQuorum(t *clusterView) error {
	asked := d.env.Now()
	q, err := t.DescribeQuorum()
	if err != nil {
		return err
	}
	answered := d.env.Now()
	if len(t.cluster.Nodes)+len(t.fenced) > 1 {
		d.checkVoters(len(q.CurrentVoters))
	}
	for _, v := range q.CurrentVoters {
		const tooLate = 10 * time.Second
		late := time.Duration(q.Leader.LastCaughtUpTimestamp-v.LastCaughtUpTimestamp) * time.Millisecond
		if v.ReplicaID != q.LeaderID && q.Leader.LastCaughtUpTimestamp > 0 && late > tooLate {
			d.addFinding(serious, nil,
				fmt.Sprintf("Controller %d is away or behind: without a majority of them no leader is elected and no topic created", v.ReplicaID),
				d.tool("metadata-quorum")+" describe --replication --human-readable", "# then start controller "+fmt.Sprint(v.ReplicaID)+" again")
		}
	}
	d.checkClock(q, asked, answered)
	return nil
}

func (d *doctor) checkClock(q *admin.QuorumState, asked, answered time.Time) {
	const allowed = time.Second
	there := time.UnixMilli(q.Leader.LastCaughtUpTimestamp)
	off := max(asked.Sub(there), there.Sub(answered))
	if q.Leader.LastCaughtUpTimestamp > 0 && off > allowed {
		level := warning
		if off > time.Hour { // message.timestamp.after.max.ms
			level = serious
		}
		d.addFinding(level, nil, fmt.Sprintf("The clocks of controller %d and of this machine differ by %v: retention and timestamps go by them",
			q.LeaderID, off.Round(time.Second)),
			"sudo timedatectl set-ntp true")
	}
}
