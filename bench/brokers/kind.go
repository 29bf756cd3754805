package brokers

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// Kind describes how to start one of the brokers under comparison.
type Kind struct {
	Name       string
	nodes      int
	partitions int                   // of the topic; 0 means Partitions
	prepare    func(at []Node) error // called once before the first start; may be nil
	args       func(at []Node, i int) []string
	tls        bool // add a TLS listener
}

// WithNodes returns k configured as a cluster of the given size.
func (k Kind) WithNodes(nodes int) Kind {
	k.nodes = nodes
	return k
}

// WithPartitions returns k with another partition count for its topic.
func (k Kind) WithPartitions(partitions int) Kind {
	k.partitions = partitions
	return k.With(fmt.Sprint("num.partitions=", partitions))
}

// With returns k with additional settings.
func (k Kind) With(overrides ...string) Kind {
	args := k.args
	k.args = func(at []Node, i int) []string {
		all := args(at, i)
		for _, o := range overrides {
			all = append(all, "--override", o)
		}
		return all
	}
	return k
}

// WithOnFirst returns k with additional settings for its first node, such as the address of a service.
func (k Kind) WithOnFirst(overrides ...string) Kind {
	first, others := k.With(overrides...).args, k.args
	k.args = func(at []Node, i int) []string {
		if i == 0 {
			return first(at, i)
		}
		return others(at, i)
	}
	return k
}

// Durability is a value of brolga's log.durability.
type Durability string

// The durability modes. Fsync is the default. OS matches Kafka's default, which acknowledges a record before it is synced.
const (
	OS    Durability = "os"
	Fsync Durability = "fsync"
)

// Brolga runs the given brolga binary. The durability is always explicit, because the default depends on the release.
func Brolga(binary string, durability Durability) Kind {
	k := Kind{Name: "brolga", nodes: 1,
		prepare: func(at []Node) error { return formatAll(binary, at) },
		args: func(at []Node, i int) []string {
			args := []string{binary, "server"}
			if len(at) > 1 {
				return append(args, at[i].properties())
			}
			for _, p := range append(append(common(at[0]), at[0].security()...),
				"listeners=PLAINTEXT://"+at[0].Addr+at[0].listener(),
				"advertised.listeners=PLAINTEXT://"+at[0].Addr+at[0].listener()) {
				args = append(args, "--override", p)
			}
			return args
		}}
	return k.With("log.durability=" + string(durability))
}

// common returns the settings that are the same for every node.
func common(at Node) []string {
	return []string{
		"log.dirs=" + at.Dir,
		"num.partitions=" + strconv.Itoa(Partitions),
		"console.listener=none",
		"metrics.listener=none",
	}
}

// properties returns the path of a node's configuration file.
func (p Node) properties() string { return p.Dir + ".properties" }

// formatAll writes the configuration files of a combined-mode cluster and formats its directories. A single broker does
// not need this.
func formatAll(binary string, at []Node) error {
	if len(at) == 1 {
		return nil
	}
	for i, p := range at {
		if err := writeConfig(at, i, common(p)); err != nil {
			return err
		}
		if err := proctest.Format(binary, p.properties(), "--ignore-formatted"); err != nil {
			return err
		}
	}
	return nil
}

// writeConfig writes the configuration file of node i of a combined-mode cluster, with additional settings.
func writeConfig(at []Node, i int, settings []string) error {
	var controllers []string
	for _, p := range at {
		controllers = append(controllers, p.controller)
	}
	node := proctest.CombinedNode(i+1, controllers, "PLAINTEXT://"+at[i].Addr+at[i].listener())
	return proctest.WriteConfig(at[i].properties(), slices.Concat(node, at[i].security(), settings))
}

// WithSharedSettings returns k configured as a cluster of the given size, with the settings that brolga and Kafka share.
func (k Kind) WithSharedSettings(nodes int) Kind {
	return k.WithNodes(nodes).With(sharedSettings(nodes)...)
}

// sharedSettings returns the settings applied to both brolga and Kafka. All other settings have the same defaults in
// both.
func sharedSettings(nodes int) []string {
	internal := min(nodes, 3)
	return []string{
		fmt.Sprint("num.partitions=", Partitions),
		fmt.Sprint("offsets.topic.replication.factor=", internal),
		fmt.Sprint("transaction.state.log.replication.factor=", internal),
		fmt.Sprint("transaction.state.log.min.isr=", min(nodes, 2)),
		fmt.Sprint("share.coordinator.state.topic.replication.factor=", internal),
		fmt.Sprint("share.coordinator.state.topic.min.isr=", min(nodes, 2)),
		"group.initial.rebalance.delay.ms=0",
		// Delete the logs of deleted topics promptly. With the default one-minute delay, deletion would disturb a later
		// measurement.
		"log.segment.delete.delay.ms=500",
	}
}

// OnCPU returns k confined to one logical CPU from its start, so that the Go runtime and the JVM size themselves for it.
func (k Kind) OnCPU(cpu int) Kind {
	args := k.args
	k.args = func(at []Node, i int) []string { return machine.OnCPUs([]int{cpu}, args(at, i)) }
	return k
}

// WithSlowSyncs returns k with a delay before each fsync and fdatasync. It requires strace. Unlike on a slow disk, concurrent syncs
// do not wait for each other.
func (k Kind) WithSlowSyncs(delay time.Duration) Kind {
	// With -D, the broker rather than strace is the started process, which is measured and killed.
	strace := []string{"strace", "-D", "-f", "--seccomp-bpf", "-qq", "-o", "/dev/null", "-e", "trace=fsync,fdatasync",
		"-e", fmt.Sprint("inject=fsync,fdatasync:delay_enter=", delay.Microseconds())}
	return k.Wrapped(strace)
}

// Wrapped returns k with a prefix before its command line. The prefix must execute the broker in its own process.
func (k Kind) Wrapped(prefix []string) Kind {
	args := k.args
	k.args = func(at []Node, i int) []string { return slices.Concat(prefix, args(at, i)) }
	return k
}

// WithFaults returns k with fault injection at each node's FaultSocket. Only a brolga built with -tags faults listens there.
func (k Kind) WithFaults() Kind {
	args := k.args
	k.args = func(at []Node, i int) []string {
		return append([]string{"env", "BROLGA_FAULTS=" + at[i].FaultSocket()}, args(at, i)...)
	}
	return k
}

// FaultSocket returns the path of the Unix socket at which the node accepts faults; see Kind.WithFaults.
func (p Node) FaultSocket() string { return p.Dir + ".sock" }
