package doctor

import (
	"fmt"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/client/recommend"
	"github.com/brolga-io/brolga/internal/model/health"
)

// diagnoseProcesses checks the resource usage of the brokers on this machine.
func (d *doctor) diagnoseProcesses(nodes []recommend.Node) {
	for _, route := range d.report.Listeners {
		if !route.Reached || !route.path.IsLocal() {
			continue
		}
		port := nodeinfo.PortOf(route.Address)
		process := nodeinfo.ListenerProcess(port)
		if process == nil {
			continue
		}

		d.checkProcess(route.Broker, process)
		for _, node := range nodes {
			if node.ID == route.Broker {
				d.checkConnections(node, port)
			}
		}
	}
}

// highUsagePercent is the share of a resource limit at which its usage is reported.
const highUsagePercent = 80

// minOpenFiles is the open file limit below which a warning is reported.
const minOpenFiles = 4096

// checkProcess compares the resources that a broker's process uses with its limits.
func (d *doctor) checkProcess(broker int32, p *nodeinfo.LocalProcess) {
	if p.MaxFiles > 0 && 100*p.Files/p.MaxFiles >= highUsagePercent {
		d.findings.add(health.Critical, []int32{broker},
			fmt.Sprintf("%d of %d file descriptors are in use; at the limit, the broker cannot accept connections or open logs",
				p.Files, p.MaxFiles),
			fmt.Sprintf("sudo prlimit --pid %d --nofile=%d", p.PID, max(100_000, 2*p.MaxFiles)))
	}
	if p.MemoryLimit > 0 && 100*p.Memory/p.MemoryLimit >= highUsagePercent {
		d.findings.add(health.Critical, []int32{broker},
			fmt.Sprintf("The process uses %s of its %s memory limit and will be killed if it exceeds it",
				wording.FormatBytes(p.Memory), wording.FormatBytes(p.MemoryLimit)),
			memoryFix(p)...)
	}
	if p.MaxFiles > 0 && p.MaxFiles < minOpenFiles {
		d.recommendations.add(health.Warning, []int32{broker},
			fmt.Sprintf("The open file limit of %d is too low for a broker", p.MaxFiles),
			fmt.Sprintf("sudo prlimit --pid %d --nofile=100000", p.PID),
			"# To make this permanent, use ulimit -n 100000, or LimitNOFILE=100000 in the systemd unit.")
	}
}

// checkConnections compares the number of connections to a listener on this machine with the
// broker's limit.
func (d *doctor) checkConnections(node recommend.Node, port int) {
	n := len(nodeinfo.SocketsOf(port, nodeinfo.Established))
	if limit := node.Number("max.connections"); limit > 0 && 100*n/limit >= highUsagePercent {
		d.findings.add(health.Critical, []int32{node.ID},
			fmt.Sprintf("%d connections are open, close to the limit of max.connections=%d", n, limit),
			fmt.Sprintf("%s --alter --entity-type brokers --entity-name %d --add-config max.connections=%d",
				d.tool("kafka-configs"), node.ID, 2*limit))
	}
}

func memoryFix(p *nodeinfo.LocalProcess) []string {
	if p.InCgroup {
		return []string{"# for a container:", fmt.Sprintf("docker update --memory %d --memory-swap -1 <container>", 2*p.MemoryLimit)}
	}
	return []string{"# list the processes that use the most memory:", "ps aux --sort -rss | head"}
}
