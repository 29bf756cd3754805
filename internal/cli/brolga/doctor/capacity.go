package doctor

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/model/health"
)

// diagnoseCapacity finds the largest topic on a disk that is running out of space, and checks the
// resource usage of the brokers on this machine.
func (d *doctor) diagnoseCapacity(t *nodeinfo.ClusterView) error {
	for _, full := range d.observed.LogDirs.Value {
		problem := full.Problem()
		if (problem != health.DiskFull && problem != health.DiskLow) || d.extraFixes[problem] != nil {
			continue
		}
		dirs, err := t.DescribeLogDirs([]int32{full.Broker})
		if err != nil {
			return err
		}
		for _, dir := range dirs[full.Broker] {
			if dir.Dir == full.Path {
				d.extraFixes[problem] = d.largestTopic(dir)
			}
		}
	}
	for _, r := range d.report.Listeners {
		if r.Reached && r.path.IsLocal() {
			if p := nodeinfo.ListenerProcess(nodeinfo.PortOf(r.Address)); p != nil {
				d.checkProcess(r.Broker, p)
				d.checkConnections(r.Broker, nodeinfo.PortOf(r.Address))
			}
		}
	}
	return nil
}

// largestTopic returns the command that shortens the retention of the largest topic in a
// directory.
func (d *doctor) largestTopic(dir kmsg.DescribeLogDirsResponseDir) []string {
	name, largest := "", int64(-1)
	for _, topic := range dir.Topics {
		var size int64
		for _, p := range topic.Partitions {
			size += p.Size
		}
		if size > largest {
			name, largest = topic.Topic, size
		}
	}
	if largest <= 0 {
		return []string{"df -h " + dir.Dir}
	}
	return []string{fmt.Sprintf("# The largest topic is %s (%s). To reduce its retention to one day:", name, wording.FormatBytes(largest)),
		fmt.Sprintf("%s --set retention.ms=1d %s", d.command("topic alter"), operands(name))}
}

// highUsagePercent is the share of a resource limit at which its usage is reported.
const highUsagePercent = 80

// minOpenFiles is the open file limit below which a warning is reported.
const minOpenFiles = 4096

// checkProcess compares the resources that a broker's process uses with its limits.
func (d *doctor) checkProcess(broker int32, p *nodeinfo.LocalProcess) {
	if p.MaxFiles > 0 && 100*p.Files/p.MaxFiles >= highUsagePercent {
		d.addFinding(serious, []int32{broker},
			fmt.Sprintf("%d of %d file descriptors are in use; at the limit, the broker cannot accept connections or open logs",
				p.Files, p.MaxFiles),
			fmt.Sprintf("sudo prlimit --pid %d --nofile=%d", p.PID, max(100_000, 2*p.MaxFiles)))
	}
	if p.MemoryLimit > 0 && 100*p.Memory/p.MemoryLimit >= highUsagePercent {
		d.addFinding(serious, []int32{broker},
			fmt.Sprintf("The process uses %s of its %s memory limit and will be killed if it exceeds it",
				wording.FormatBytes(p.Memory), wording.FormatBytes(p.MemoryLimit)),
			memoryFix(p)...)
	}
	if p.MaxFiles > 0 && p.MaxFiles < minOpenFiles {
		d.addFinding(warning, []int32{broker},
			fmt.Sprintf("The open file limit of %d is too low for a broker", p.MaxFiles),
			fmt.Sprintf("sudo prlimit --pid %d --nofile=100000", p.PID),
			"# To make this permanent, use ulimit -n 100000, or LimitNOFILE=100000 in the systemd unit.")
	}
}

// checkConnections compares the number of connections to a listener on this machine with the
// broker's limit.
func (d *doctor) checkConnections(broker int32, port int) {
	n := len(nodeinfo.SocketsOf(port, nodeinfo.Established))
	if limit := d.maxConnections[broker]; limit > 0 && 100*n/limit >= highUsagePercent {
		d.addFinding(serious, []int32{broker}, fmt.Sprintf("%d connections are open, close to the limit of max.connections=%d", n, limit),
			fmt.Sprintf("%s --alter --entity-type brokers --entity-name %d --add-config max.connections=%d",
				d.tool("kafka-configs"), broker, 2*limit))
	}
}

// diagnoseProducers reports partitions with excessive producer state, which is usually caused by
// an application that creates a producer for each record.
func (d *doctor) diagnoseProducers(t *nodeinfo.ClusterView) error {
	const maxPartitions, maxProducers = 1000, 5000
	req := kmsg.NewPtrDescribeProducersRequest()
	for _, p := range d.partitions[:min(maxPartitions, len(d.partitions))] {
		if p.leader < 0 {
			continue
		}
		if n := len(req.Topics); n == 0 || req.Topics[n-1].Topic != p.Topic {
			one := kmsg.NewDescribeProducersRequestTopic()
			one.Topic = p.Topic
			req.Topics = append(req.Topics, one)
		}
		last := &req.Topics[len(req.Topics)-1]
		last.Partitions = append(last.Partitions, p.Partition)
	}
	if len(req.Topics) == 0 {
		return nil
	}
	return adminclient.CallEach(t.Client, "describeProducers", req, func(_ kgo.BrokerMetadata, resp *kmsg.DescribeProducersResponse) {
		for _, topic := range resp.Topics {
			for _, p := range topic.Partitions {
				if n := len(p.ActiveProducers); n > maxProducers {
					d.addFinding(warning, nil, fmt.Sprintf(
						"%s-%d holds state for %d producer IDs; an application is probably creating producers repeatedly",
						topic.Topic, p.Partition, n),
						"# Reuse producers in the application. Until then, expire producer IDs after one hour:",
						d.tool("kafka-configs")+" --alter --entity-type brokers --entity-default --add-config producer.id.expiration.ms=3600000")
				}
			}
		}
	})
}

func memoryFix(p *nodeinfo.LocalProcess) []string {
	if p.InCgroup {
		return []string{"# for a container:", fmt.Sprintf("docker update --memory %d --memory-swap -1 <container>", 2*p.MemoryLimit)}
	}
	return []string{"# list the processes that use the most memory:", "ps aux --sort -rss | head"}
}
