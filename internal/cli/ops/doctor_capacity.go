package ops

import (
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/admin"
	"github.com/brolga-io/brolga/internal/cli/java"
)

// examineCapacity looks for resources that are running out. Brokers report the state of their
// disks; for those on this machine, the system also has figures about their processes.
func (d *doctor) examineCapacity(t *clusterView) error {
	dirs, err := t.DescribeLogDirs(t.cluster.IDs())
	if err != nil {
		return err
	}
	for _, id := range t.cluster.IDs() {
		for _, dir := range dirs[id] {
			if dir.ErrorCode != 0 {
				d.addFinding(serious, []int32{id}, "The data directory "+dir.Dir+" is offline: "+java.BrokerError(dir.ErrorCode, nil).Error(),
					"# repair or replace the disk, then restart the broker; its log says what failed", "dmesg | tail")
				continue
			}
			if dir.TotalBytes > 0 {
				d.checkDisk([]int32{id}, dir.Dir, dir.TotalBytes, dir.UsableBytes, d.largestTopic(dir))
			}
		}
	}
	for _, r := range d.report.Listeners {
		if r.Reached && r.path.isLocal() {
			if p := listenerProcess(portOf(r.Address)); p != nil {
				d.checkProcess(r.Broker, p)
				d.checkConnections(r.Broker, portOf(r.Address))
			}
		}
	}
	return nil
}

// largestTopic returns the command that shortens the retention of the largest topic in a
// directory.
func (d *doctor) largestTopic(dir kmsg.DescribeLogDirsResponseDir) []string {
	name, most := "", int64(-1)
	for _, topic := range dir.Topics {
		var size int64
		for _, p := range topic.Partitions {
			size += p.Size
		}
		if size > most {
			name, most = topic.Topic, size
		}
	}
	if most <= 0 {
		return []string{"df -h " + dir.Dir}
	}
	const hours24 = 24 * 3600 * 1000
	return []string{fmt.Sprintf("# the largest topic there is %s with %s; to keep a day of it:", name, bytesText(most)),
		fmt.Sprintf("%s --alter --entity-type topics --entity-name %s --add-config retention.ms=%d", d.tool("configs"), name, hours24)}
}

// checkDisk reports a disk that is nearly full. When it is full, the directory goes offline.
func (d *doctor) checkDisk(of []int32, dir string, total, usable int64, fix []string) {
	const little, tooLittle = 15, 5 // percent
	percent := int(100 * usable / total)
	if percent >= little {
		return
	}
	level := warning
	if percent < tooLittle {
		level = serious
	}
	d.addFinding(level, of, fmt.Sprintf("The disk of %s has %s left, %d %%; when it is full, the directory goes offline",
		dir, bytesText(usable), percent), fix...)
}

// checkProcess compares the resources that a broker's process uses with its limits.
func (d *doctor) checkProcess(broker int32, p *localProcess) {
	const nearly = 80 // percent
	if p.maxFiles > 0 && 100*p.files/p.maxFiles >= nearly {
		d.addFinding(serious, []int32{broker},
			fmt.Sprintf("%d of %d file descriptors are in use: without any left the broker takes no connections and opens no logs",
				p.files, p.maxFiles),
			fmt.Sprintf("sudo prlimit --pid %d --nofile=%d", p.pid, max(100_000, 2*p.maxFiles)))
	}
	if p.memoryLimit > 0 && 100*p.memory/p.memoryLimit >= nearly {
		d.addFinding(serious, []int32{broker},
			fmt.Sprintf("The process uses %s of the %s of memory that it may: the system kills it when they are used up",
				bytesText(p.memory), bytesText(p.memoryLimit)),
			p.memoryFix()...)
	}
	const fewFiles = 4096
	if p.maxFiles > 0 && p.maxFiles < fewFiles {
		d.addFinding(warning, []int32{broker},
			fmt.Sprintf("The broker may have %d files and connections open at once, which does not last long", p.maxFiles),
			fmt.Sprintf("sudo prlimit --pid %d --nofile=100000", p.pid),
			"# and for the next start: ulimit -n 100000, or LimitNOFILE=100000 in its unit")
	}
}

// checkConnections compares the number of connections to a listener on this machine with the
// broker's limit.
func (d *doctor) checkConnections(broker int32, port int) {
	const nearly = 80 // percent
	if n, limit := len(socketsOf(port, established)), d.connections[broker]; limit > 0 && 100*n/limit >= nearly {
		d.addFinding(serious, []int32{broker}, fmt.Sprintf("%d of max.connections=%d are open; clients beyond it are turned away", n, limit),
			fmt.Sprintf("%s --alter --entity-type brokers --entity-name %d --add-config max.connections=%d", d.tool("configs"), broker, 2*limit))
	}
}

// examineProducers looks for partitions that remember a great many producers. Programs that
// create a new producer for each record cause that.
func (d *doctor) examineProducers(t *clusterView) error {
	const most, many = 1000, 5000 // partitions to ask about, producers per partition
	req := kmsg.NewPtrDescribeProducersRequest()
	for _, p := range d.topics[:min(most, len(d.topics))] {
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
	return admin.CallEach(t.Client, "describeProducers", req, func(_ kgo.BrokerMetadata, resp *kmsg.DescribeProducersResponse) {
		for _, topic := range resp.Topics {
			for _, p := range topic.Partitions {
				if n := len(p.ActiveProducers); n > many {
					d.addFinding(warning, nil, fmt.Sprintf(
						"%s-%d remembers %d producer ids, which take memory: a program opens new producers again and again", topic.Topic, p.Partition, n),
						"# mend the program; meanwhile have them forgotten after an hour:",
						d.tool("configs")+" --alter --entity-type brokers --entity-default --add-config producer.id.expiration.ms=3600000")
				}
			}
		}
	})
}

// bytesText formats a number of bytes with a suitable unit.
func bytesText(n int64) string {
	units := []string{"bytes", "KiB", "MiB", "GiB", "TiB"}
	i, f := 0, float64(n)
	for ; f >= 1024 && i < len(units)-1; i++ {
		f /= 1024
	}
	if i == 0 || f >= 100 {
		return fmt.Sprintf("%.0f %s", f, units[i])
	}
	return fmt.Sprintf("%.1f %s", f, units[i])
}

// isLocal reports whether the address belongs to this machine.
func (p *probeResult) isLocal() bool {
	return slices.ContainsFunc(p.resolved, ownAddress)
}
