package doctor

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/client/recommend"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/exposure"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/storage/logdir"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// diagnoseLocal examines a configuration before the server is started.
func (d *doctor) diagnoseLocal() error {
	cfg, err := nodeinfo.LoadLocal(d.env, &d.local)
	if err != nil {
		return err
	}
	d.report.About = fmt.Sprintf("Node %d, configured by %s", cfg.NodeID(), cfg.About)
	d.observed.Now = d.env.Now()

	running := d.diagnoseLocalRoutes(cfg)
	contact, certificates := d.diagnoseControllers(cfg)
	running = running || contact.Running || contact.Rejected // a node that cannot join holds its ports, but serves no clients
	if d.env.ContainerConfig != nil && d.local.File == "" {
		d.connection.Servers = d.ownAddress(cfg)
	}
	if !running && !d.connection.Given() { // an unresponsive broker still holds its own ports
		d.checkPorts(cfg)
	}

	access := nodeinfo.NewLocalAccess(cfg)
	if err := d.recommendLocally(cfg, recommend.Node{ID: cfg.NodeID(), Node: access.Node}); err != nil {
		return err
	}

	d.checkCertificates(cfg.NodeID(), access)
	for _, c := range certificates {
		d.addCertificate(c)
	}

	for _, dir := range cfg.LogDirs() {
		d.checkDirectory(cfg, dir)
	}
	d.checkIdentities(cfg)
	if n := nodeinfo.ProcField("/proc/self/limits", "Max open files"); n > 0 && n < minOpenFiles {
		d.recommendations.add(health.Warning, nil, fmt.Sprintf("The open file limit of %d is too low for a broker", n), "ulimit -n 100000")
	}
	return nil
}

// diagnoseControllers connects to the controllers as the node would, and reports why it cannot join them.
func (d *doctor) diagnoseControllers(cfg *nodeinfo.LocalConfig) (health.Contact, []health.Certificate) {
	if d.env.InspectNode == nil {
		return health.Contact{}, nil
	}
	contact, certificates, err := d.env.InspectNode(cfg.Static)
	f := health.Finding{Severity: health.Warning, Summary: fmt.Sprintf("Node %d has no active controller", cfg.NodeID()),
		Cause: contact.Answers + ".", Remedy: contact.Remedy + "."}
	// It is normal that no controller answers before the first start, or while the only one is stopped.
	isAlone := cfg.HasRole(config.RoleController) && len(cfg.Voters())+len(cfg.BootstrapControllers()) <= 1
	isKafka := logdir.CheckNotKafka(vfs.OS, []string{cfg.MetadataLogDir()}) != nil // Kafka's controllers do not support the query
	expectsLeader := contact.Running || (!isAlone && !isKafka && logdir.HoldsMetadataLog(vfs.OS, cfg.MetadataLogDir()))
	switch {
	case err != nil:
		d.findings.add(health.Warning, nil, "Failed to load the node's credentials: "+firstLine(err),
			"# Correct them, or run this as the node's user.")
	case contact.Rejected:
		f.Severity, f.Summary = health.Critical, fmt.Sprintf("Node %d and a controller do not accept each other", cfg.NodeID())
		d.findings = append(d.findings, f)
	case expectsLeader && !contact.HasLeader:
		d.findings = append(d.findings, f)
	}
	return contact, certificates
}

// ownAddress returns an address at which the broker in this container responds to a client with the given credentials, or "".
// It prefers the inter-broker listener, because the other brokers can be reached on that one too.
func (d *doctor) ownAddress(cfg *nodeinfo.LocalConfig) (found string) {
	props, _ := d.connection.ReadProps() // diagnoseCluster reports the error
	protocol := props.Protocol()
	listening := false
	for _, r := range d.report.Listeners {
		l := listenerNamed(cfg, r.Listener)
		host := l.Host
		if host == "" || net.ParseIP(host).IsUnspecified() {
			host = "localhost"
		}
		address := net.JoinHostPort(host, fmt.Sprint(l.Port))
		if !nodeinfo.ServedByBroker(address) {
			continue
		}
		listening = true
		if strings.EqualFold(l.Protocol.String(), protocol) && (found == "" || l.Name == cfg.InterBrokerListener()) {
			found = address
		}
	}
	if listening && found == "" {
		d.findings.add(health.Unknown, nil, "The running cluster was not checked, because no listener uses the protocol "+protocol,
			adminclient.BrolgaCommand("doctor")+" --command-config client.properties")
	}
	return found
}

// recommendLocally adds the recommendations for a configuration or, in the container of a running broker, for its cluster.
func (d *doctor) recommendLocally(cfg *nodeinfo.LocalConfig, own recommend.Node) error {
	cluster := &recommend.Cluster{Voters: len(cfg.Voters())}
	isCombined := cfg.HasRole(config.RoleBroker) && cfg.HasRole(config.RoleController)
	if cfg.IsStandalone() || (cluster.Voters == 1 && isCombined) {
		cluster.Brokers = 1
	}

	if d.connection.Given() {
		s, err := d.openSampler()
		if err != nil {
			return err
		}
		defer s.Close()

		d.report.About += "; cluster at " + d.connection.Servers
		for _, route := range d.report.Listeners {
			route.Result, _, _ = strings.Cut(route.Result, "; check it with")
		}
		if d.observe(s) != "" {
			cluster = d.inspect(s)
		}
	}

	// What a running broker reports is better than its configuration, because it includes the dynamic values.
	if !slices.ContainsFunc(cluster.Nodes, func(node recommend.Node) bool { return node.ID == own.ID }) {
		cluster.Nodes = append(cluster.Nodes, own)
	}
	d.recommend(cluster, recommend.Checker{
		EditConfig:  func(_ int32, key, value string) []string { return d.setLocally(cfg, key, value) },
		InContainer: func(int32, string) bool { return d.env.ContainerConfig != nil }, // checkDirectory inspects the file system instead
	})
	return nil
}

// setLocally returns the command that sets a key in this node's configuration source.
func (d *doctor) setLocally(cfg *nodeinfo.LocalConfig, key, value string) []string {
	switch {
	case d.local.File != "":
		return []string{nodeinfo.SetInFile(d.local.File, key, value)}
	case cfg.Given && len(cfg.From) > 0:
		variable := "KAFKA_" + strings.ToUpper(strings.NewReplacer("-", "___", "_", "__", ".", "_").Replace(key))
		return []string{"# Set this in the container's environment, or add it to docker run:", "-e " + wording.ShellQuote(variable+"="+value)}
	}
	return []string{adminclient.BrolgaCommand("server") + " --override " + wording.ShellQuote(key+"="+value)}
}

// diagnoseLocalRoutes probes the advertised listeners. It reports whether the node
// is already running.
func (d *doctor) diagnoseLocalRoutes(cfg *nodeinfo.LocalConfig) (running bool) {
	host, _ := os.Hostname() // an empty name is reported as unresolvable
	routes := routesOf(cfg.Static, host)
	followRoutes(routes, connection.Props{})
	d.report.Listeners = routes
	for _, r := range routes {
		p := r.path
		switch {
		case p.Resolved == nil:
			r.Result = p.Failure
			name, _, _ := net.SplitHostPort(r.Address)
			d.findings.add(health.Critical, nil, fmt.Sprintf("Listener %s advertises %s, which cannot be resolved on this machine",
				r.Listener, r.Address),
				"echo '127.0.0.1 "+name+"' | sudo tee -a /etc/hosts")
		case p.SpeaksKafka && p.Node == cfg.NodeID():
			running, r.Reached = true, true
			r.Result = "this node is already running; check it with --bootstrap-server " + r.Address
		case p.Connected && listenerNamed(cfg, r.Listener).Protocol != config.Plaintext && nodeinfo.ServedByBroker(r.Address):
			running = true // the probe has no credentials, so the node's ID is unknown
			r.Result = "a broker is already running; check it with --bootstrap-server " + r.Address + " and --command-config"
		case p.Connected:
			r.Result = "in use by another process"
		case !p.IsLocal():
			r.Result = "not a local address" + p.ResolvedText() + "; requires port forwarding or a proxy"
		default:
			r.Reached, r.Result = true, "local address"+p.ResolvedText()
		}
		l := listenerNamed(cfg, r.Listener)
		if exposure.Loopback(r.Address) && !exposure.Loopback(net.JoinHostPort(l.Host, "0")) && len(routes) == 1 {
			d.recommendations.add(health.Warning, nil, "The listener accepts remote connections but advertises the loopback address "+r.Address,
				d.setLocally(cfg, "advertised.listeners", fmt.Sprintf("%s://%s:%d", r.Listener, host, l.Port))...)
		}
	}
	return running
}

func listenerNamed(cfg *nodeinfo.LocalConfig, name string) config.Listener {
	for _, l := range cfg.Listeners() {
		if l.Name == name {
			return l
		}
	}
	return config.Listener{}
}

// checkPorts reports listeners whose port cannot be opened.
func (d *doctor) checkPorts(cfg *nodeinfo.LocalConfig) {
	for _, l := range append(cfg.Listeners(), cfg.ControllerListeners()...) {
		address := net.JoinHostPort(l.Host, fmt.Sprint(l.Port))
		socket, err := net.Listen("tcp", address)
		if err == nil {
			socket.Close()
			continue
		}
		fix := []string{"ip address # lists the local addresses"}
		if errors.Is(err, syscall.EADDRINUSE) {
			fix = []string{fmt.Sprintf("sudo ss -ltnp 'sport = :%d' # shows the process that uses the port, which may be this node", l.Port)}
		}
		d.findings.add(health.Critical, nil, fmt.Sprintf("Cannot bind listener %s to %s: %s", l.Name, address, connection.RootCause(err)), fix...)
	}
}

// checkDirectory examines a data directory or, before it exists, its nearest parent.
func (d *doctor) checkDirectory(cfg *nodeinfo.LocalConfig, dir string) {
	existing, err := filepath.Abs(dir)
	for err == nil {
		if _, missing := os.Stat(existing); missing == nil || existing == "/" {
			break
		}
		existing = filepath.Dir(existing)
	}
	d.checkVolume(dir, existing)
	measure := diskspace.FromEnv(d.env.Getenv, func(message string) { d.env.Errln(message) })
	if u, err := measure(existing); err == nil && u.Total > 0 {
		space := health.LogDir{Broker: cfg.NodeID(), Path: dir, Total: u.Total, Usable: u.Usable, Reserve: cfg.Long("log.dir.reserve.bytes")}
		if space.Reserve < 0 {
			space.Reserve = diskspace.DefaultReserve(u.Total)
		}
		d.observed.LogDirs = health.Current(append(d.observed.LogDirs.Value, space), d.observed.Now)
		d.extraFixes[space.Problem()] = append(d.extraFixes[space.Problem()], "du -xh "+existing+" | sort -h | tail")
	}
	probe, err := os.CreateTemp(existing, ".doctor-*")
	if err != nil {
		d.findings.add(health.Critical, nil, fmt.Sprintf("Cannot write to %s: %s", existing, connection.RootCause(err)),
			fmt.Sprintf("sudo chown -R %d %s", os.Getuid(), existing))
		return
	}
	probe.Close()
	os.Remove(probe.Name()) // the probe file is empty and harmless if left behind
}

// checkIdentities reports data directories that belong to another node or cluster, which
// prevent the server from starting.
func (d *doctor) checkIdentities(cfg *nodeinfo.LocalConfig) {
	cluster, first := "", ""
	for _, dir := range cfg.LogDirs() {
		meta, err := logdir.ReadMetaProperties(vfs.OS, dir)
		inspect := "cat " + filepath.Join(dir, "meta.properties")
		switch {
		case errors.Is(err, logdir.ErrNotFormatted) || errors.Is(err, syscall.ENOTDIR): // covered by checkDirectory
		case err != nil:
			d.findings.add(health.Critical, nil, "Cannot read the data directory's cluster ID: "+err.Error(), inspect)
		case meta.NodeID != cfg.NodeID():
			d.findings.add(health.Critical, nil,
				fmt.Sprintf("The data directory %s belongs to node %d, but node.id is %d", dir, meta.NodeID, cfg.NodeID()),
				d.setLocally(cfg, "node.id", fmt.Sprint(meta.NodeID))...)
		case cluster != "" && meta.ClusterID != cluster:
			d.findings.add(health.Critical, nil, fmt.Sprintf("The data directories %s and %s belong to different clusters (%s and %s)",
				first, dir, cluster, meta.ClusterID), inspect)
		default:
			cluster, first = meta.ClusterID, dir
		}
	}
}

func (d *doctor) checkVolume(dir, existing string) {
	if vfs.Ephemeral(existing) {
		d.recommendations.add(health.Critical, nil,
			fmt.Sprintf("The data directory %s is on an ephemeral file system and will be lost with the container or at the next reboot", dir),
			"# For a container, add a volume to docker run:", "-v kafka-data:"+dir)
	}
}
