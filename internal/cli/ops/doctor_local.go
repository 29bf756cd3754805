package ops

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/brolga-io/brolga/internal/cli/client"
	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/logdir"
	"github.com/brolga-io/brolga/internal/vfs"
)

// examineLocal examines a configuration before a server is started with it.
func (d *doctor) examineLocal() error {
	cfg, err := loadLocal(d.env, &d.local)
	if err != nil {
		return err
	}
	d.report.About = fmt.Sprintf("Node %d as it would start by %s", cfg.NodeID(), cfg.about)
	j := &nodeSettings{get: cfg.String, set: func(key, value string) []string { return d.setLocally(cfg, key, value) }}
	j.setAtStart = func(key, value string, _ bool) []string { return j.set(key, value) }
	j.inContainer = func(string) bool { return d.env.ContainerConfig != nil } // checkDirectory looks at the file system instead
	if cfg.Alone() || len(cfg.Voters()) == 1 && cfg.HasRole(config.RoleBroker) {
		j.brokerCount = 1
	}
	d.checkSettings(j)
	running := d.examineRoutes(cfg)
	if !running {
		d.checkPorts(cfg)
	}
	var open []string
	for _, l := range cfg.Listeners() {
		if address := net.JoinHostPort(l.Host, fmt.Sprint(l.Port)); l.Protocol == config.Plaintext && !loopback(address) {
			open = append(open, l.String())
		}
	}
	d.checkSecurity(nil, open)
	access := newLocalAccess(cfg)
	d.checkEntrances(nil, &access, j.set)
	for _, dir := range cfg.LogDirs() {
		d.checkDirectory(dir)
	}
	d.checkIdentities(cfg)
	const fewFiles = 4096
	if n := procField("/proc/self/limits", "Max open files"); n > 0 && n < fewFiles {
		d.addFinding(warning, nil, fmt.Sprintf("A program started here may have %d files and connections open at once, which does not last long",
			n), "ulimit -n 100000")
	}
	return nil
}

// setLocally returns the command that sets a key in the place where this node is configured.
func (d *doctor) setLocally(cfg *localConfig, key, value string) []string {
	switch {
	case d.local.file != "":
		return []string{setInFile(d.local.file, key, value)}
	case cfg.given && len(cfg.from) > 0:
		variable := "KAFKA_" + strings.ToUpper(strings.NewReplacer("-", "___", "_", "__", ".", "_").Replace(key))
		return []string{"# in the environment of the container, or behind docker run:", "-e " + variable + "=" + value}
	}
	return []string{ownTool("server") + " --override " + key + "=" + value}
}

// examineRoutes tries the addresses that clients will be sent to. It reports whether the node
// is already running.
func (d *doctor) examineRoutes(cfg *localConfig) (running bool) {
	host, _ := os.Hostname() // no client can reach an empty name either
	routes := routesOf(cfg.Static, host)
	followRoutes(routes, client.Props{})
	d.report.Listeners = routes
	for _, r := range routes {
		p := r.path
		switch {
		case p.resolved == nil:
			r.Result = p.trouble
			name, _, _ := net.SplitHostPort(r.Address)
			d.addFinding(serious, nil, fmt.Sprintf("Clients of listener %s will be sent to %s, a name that this machine does not know",
				r.Listener, r.Address),
				"echo '127.0.0.1 "+name+"' | sudo tee -a /etc/hosts")
		case p.speaksKafka && p.node == cfg.NodeID():
			running, r.Reached = true, true
			r.Result = "a broker with this node id answers already: --bootstrap-server " + r.Address + " looks at it"
		case p.connected:
			r.Result = "something else answers there"
		case !p.isLocal():
			r.Result = "is no address of this machine" + p.resolvedText() + ": something has to lead from there to here"
		default:
			r.Reached, r.Result = true, "leads here"+p.resolvedText()
		}
		if l := listenerNamed(cfg, r.Listener); loopback(r.Address) && !loopback(net.JoinHostPort(l.Host, "0")) && len(routes) == 1 {
			d.addFinding(warning, nil, fmt.Sprintf("Clients of other machines can connect, and are then sent to %s, which is themselves", r.Address),
				d.setLocally(cfg, "advertised.listeners", fmt.Sprintf("%s://%s:%d", r.Listener, host, l.Port))...)
		}
	}
	return running
}

func listenerNamed(cfg *localConfig, name string) config.Listener {
	for _, l := range cfg.Listeners() {
		if l.Name == name {
			return l
		}
	}
	return config.Listener{}
}

// checkPorts reports listeners whose port cannot be opened.
func (d *doctor) checkPorts(cfg *localConfig) {
	for _, l := range append(cfg.Listeners(), cfg.ControllerListeners()...) {
		address := net.JoinHostPort(l.Host, fmt.Sprint(l.Port))
		socket, err := net.Listen("tcp", address)
		if err == nil {
			socket.Close()
			continue
		}
		fix := []string{"ip address # has the addresses of this machine"}
		if errors.Is(err, syscall.EADDRINUSE) {
			fix = []string{fmt.Sprintf("sudo ss -ltnp 'sport = :%d' # shows which program has it", l.Port)}
		}
		d.addFinding(serious, nil, fmt.Sprintf("Listener %s cannot be opened at %s: %s", l.Name, address, client.RootCause(err)), fix...)
	}
}

// checkDirectory examines a data directory or, before it exists, its nearest parent.
func (d *doctor) checkDirectory(dir string) {
	place, err := filepath.Abs(dir)
	for err == nil {
		if _, missing := os.Stat(place); missing == nil || place == "/" {
			break
		}
		place = filepath.Dir(place)
	}
	d.checkVolume(dir, place)
	if u, err := vfs.Space(place); err == nil && u.Total > 0 {
		d.checkDisk(nil, dir, u.Total, u.Usable, []string{"du -xh " + place + " | sort -h | tail"})
	}
	probe, err := os.CreateTemp(place, ".doctor-*")
	if err != nil {
		d.addFinding(serious, nil, fmt.Sprintf("Nothing can be written in %s: %s", place, client.RootCause(err)),
			fmt.Sprintf("sudo chown -R %d %s", os.Getuid(), place))
		return
	}
	probe.Close()
	os.Remove(probe.Name()) // it is empty and harmless if left behind
}

// checkIdentities reports data directories of another node or cluster, with which a server does
// not start.
func (d *doctor) checkIdentities(cfg *localConfig) {
	cluster, first := "", ""
	for _, dir := range cfg.LogDirs() {
		meta, err := logdir.ReadMetaProperties(vfs.OS, dir)
		look := "cat " + filepath.Join(dir, "meta.properties")
		switch {
		case errors.Is(err, logdir.ErrNotFormatted) || errors.Is(err, syscall.ENOTDIR): // checkDirectory has looked
		case err != nil:
			d.addFinding(serious, nil, "It cannot be read whose the data directory is: "+err.Error(), look)
		case meta.NodeID != cfg.NodeID():
			d.addFinding(serious, nil, fmt.Sprintf("The data directory %s belongs to node %d, but this node is %d", dir, meta.NodeID, cfg.NodeID()),
				d.setLocally(cfg, "node.id", fmt.Sprint(meta.NodeID))...)
		case cluster != "" && meta.ClusterID != cluster:
			d.addFinding(serious, nil, fmt.Sprintf("The data directories %s and %s belong to two clusters, %s and %s",
				first, dir, cluster, meta.ClusterID), look)
		default:
			cluster, first = meta.ClusterID, dir
		}
	}
}

func (d *doctor) checkVolume(dir, place string) {
	if vfs.Ephemeral(place) {
		d.addFinding(serious, nil,
			fmt.Sprintf("The data directory %s is on a file system that goes with the container or the next start of the system", dir),
			"# for a container, behind docker run:", "-v kafka-data:"+dir)
	}
}
