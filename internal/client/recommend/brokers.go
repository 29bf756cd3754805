package recommend

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/exposure"
	"github.com/brolga-io/brolga/internal/model/health"
)

// Keys that several checks use. The first two are also topic configs.
const (
	minISRKey         = "min.insync.replicas"
	uncleanKey        = "unclean.leader.election.enable"
	durabilityKey     = "log.durability"
	defaultFactorKey  = "default.replication.factor"
	offsetsFactorKey  = "offsets.topic.replication.factor"
	uncleanRisk       = "An out-of-sync replica can become the leader, which loses committed records."
	recommendedFactor = 3
)

// checkNode checks the configuration of one broker.
func (c *check) checkNode(node Node) {
	if node.Value(uncleanKey) == "true" {
		c.add(health.Finding{
			Name: "unclean_election", Severity: health.Critical, Brokers: []int32{node.ID},
			Summary: "The broker configuration has " + uncleanKey + "=true",
			Cause:   uncleanRisk,
			Remedy:  "Disable it. You can still start an unclean election for a single partition if its replicas are lost.",
			Steps:   c.setConfig(node, uncleanKey, "false"),
		})
	}

	c.checkOffsetsFactor(node)
	// A configuration file with one controller does not show whether there are other brokers.
	if c.Brokers == 1 {
		c.checkSingleBroker(node)
	} else if c.Brokers > 1 || c.Voters > 1 {
		c.checkDefaultFactors(node)
		c.checkDefaultMinISR(node)
	}

	c.checkTemporaryDirs(node)
	c.checkOverridden(node)
	c.checkEndpoints(node)
}

// checkOffsetsFactor predicts the finding that the offsets topic cannot be created, before any client has needed it.
func (c *check) checkOffsetsFactor(node Node) {
	exists := slices.ContainsFunc(c.topics, func(t *clusterinfo.Topic) bool { return t.Name == "__consumer_offsets" })
	if exists || c.Brokers == 0 || node.Number(offsetsFactorKey) <= c.Brokers {
		return
	}

	c.add(health.Finding{
		Name: "offsets_factor_too_high", Severity: health.Critical, Brokers: []int32{node.ID},
		Summary: fmt.Sprintf("%s=%s exceeds the number of brokers, which is %d", offsetsFactorKey, node.Value(offsetsFactorKey), c.Brokers),
		Cause:   "__consumer_offsets cannot be created, so consumer groups will not work.",
		Remedy:  fmt.Sprintf("Add brokers, or set it to %d in the configuration of every broker and restart them.", c.Brokers),
		Steps:   c.editConfig(AllBrokers, offsetsFactorKey, fmt.Sprint(c.Brokers)),
	})
}

func (c *check) checkSingleBroker(node Node) {
	key, value := durabilityKey, "fsync"
	if node.Value(key) == "" { // Apache Kafka does not have this key
		key, value = "log.flush.interval.messages", "1"
	}
	if node.Value(key) == value {
		return
	}

	c.add(health.Finding{
		Name:    "single_broker",
		Summary: "The cluster has only one broker",
		Cause:   "A broker failure causes an outage, and a disk failure loses data.",
		Remedy:  "In production, add two more brokers. Until then, sync records before acknowledging them, with " + key + "=" + value + ".",
		Steps:   c.setConfig(node, key, value),
	})
}

// factor returns the replication factor to recommend. Stopped brokers count, so that an outage does not lower it.
func (c *check) factor() int { return min(recommendedFactor, cmp.Or(c.Brokers, recommendedFactor)) }

func (c *check) checkDefaultFactors(node Node) {
	for _, key := range []string{defaultFactorKey, offsetsFactorKey, "transaction.state.log.replication.factor"} {
		followsBrokers := key == defaultFactorKey && !node.IsSet(key) // a running broker reports the resulting number instead
		if node.Number(key) != 1 || followsBrokers {
			continue
		}
		c.add(health.Finding{
			Name: "default_single_replica", Brokers: []int32{node.ID},
			Summary: "The broker configuration has " + key + "=1",
			Cause:   "Topics that are created with this default are not replicated.",
			Remedy:  fmt.Sprintf("Set it to %d in the configuration of every broker, and restart them one at a time.", c.factor()),
			Steps:   c.editConfig(AllBrokers, key, fmt.Sprint(c.factor())),
		})
	}
}

func (c *check) checkDefaultMinISR(node Node) {
	if c.factor() < recommendedFactor || node.Number(minISRKey) != 1 {
		return
	}

	found := health.Finding{
		Name: "default_min_isr", Brokers: []int32{node.ID},
		Summary: "The broker configuration has " + minISRKey + "=1",
		Cause:   "Even with acks=all, a record can be acknowledged while only one broker has it.",
		Remedy: "Set it to 2, but first give all topics three replicas, and make that the default. " +
			"With fewer, restarting a broker would stop their producers. " +
			"Once that is done, change it in the files that name it, or check again for the command.",
	}
	if node.Number(defaultFactorKey) >= recommendedFactor && node.Number(offsetsFactorKey) >= recommendedFactor {
		found.Steps = c.addReplicas(recommendedFactor, c.topics)
		// Unlike the balancer's command, a reassignment returns at once, and may cover only some of the partitions.
		if c.hasBalancer || len(found.Steps) == 0 {
			found.Steps = append(found.Steps, c.setConfig(node, minISRKey, "2")...)
		}
	}
	c.add(found)
}

// checkTemporaryDirs reports data directories whose path is in a temporary directory.
func (c *check) checkTemporaryDirs(node Node) {
	var temporary, permanent []string
	commands := []string{"# Stop the broker first."}
	for i, dir := range config.SplitList(cmp.Or(node.Value("log.dirs"), node.Value("log.dir"))) {
		isBelow := func(parent string) bool { return strings.HasPrefix(dir+"/", parent) }
		if !c.InContainer(node.ID, dir) && slices.ContainsFunc([]string{"/tmp/", "/var/tmp/", "/dev/shm/", "/run/"}, isBelow) {
			target := fmt.Sprintf("/var/lib/kafka-%d-%d", node.ID, i)
			temporary = append(temporary, dir)
			commands = append(commands, "sudo mv "+wording.ShellOperands(dir, target))
			dir = target
		}
		permanent = append(permanent, dir)
	}
	if len(temporary) == 0 {
		return
	}

	found := health.Finding{
		Name: "temporary_directory", Severity: health.Critical, Brokers: []int32{node.ID},
		Summary: "Data is stored in a temporary directory (" + strings.Join(temporary, ", ") + ")",
		Cause:   "The system may clear it at any time, unless it is a container's volume.",
		Remedy:  "Stop the broker, move the directory to a permanent place such as /var/lib/kafka, and change log.dirs to match.",
	}
	if c.EditConfig != nil {
		found.Steps = append(commands, c.EditConfig(node.ID, "log.dirs", strings.Join(permanent, ","))...)
	}
	c.add(found)
}

// checkOverridden reports the values in a broker's file that have no effect because the cluster has another default. A cluster stores
// some defaults automatically, so the operator may not know about them. The health model reports those that come from the files.
func (c *check) checkOverridden(node Node) {
	for _, entry := range node.entries {
		if entry.Source != kmsg.ConfigSourceDynamicDefaultBrokerConfig || entry.Value == nil || node.storesFromFiles(entry.Name) {
			continue
		}
		own := node.inFile(entry.Name)
		if own == "" || own == *entry.Value {
			continue
		}

		found := health.Finding{
			Name: "overridden_setting", Brokers: []int32{node.ID},
			Summary: fmt.Sprintf("%s=%s in the broker's configuration has no effect", entry.Name, own),
			Cause:   fmt.Sprintf("The cluster's default takes precedence, and is %s.", *entry.Value),
			Remedy:  "Remove the key from the configuration. If its value is the intended one, change the default with kafka-configs instead.",
		}
		if c.isSafer(entry.Name, own, *entry.Value) {
			found.Remedy = "Apply the value to all brokers, or remove the key from the configuration."
			found.Steps = c.setConfig(node, entry.Name, own)
		}
		c.add(found)
	}
}

// storesFromFiles reports whether the cluster takes its default for a key from the nodes' files. Apache Kafka does not.
func (n Node) storesFromFiles(key string) bool {
	return n.Value(durabilityKey) != "" && slices.Contains(config.StoredKeys, key)
}

// isSafer reports whether changing a key from one value to another is known to raise a protection. Most keys have no such order.
func (c *check) isSafer(key, to, from string) bool {
	switch key {
	case minISRKey:
		wanted, _ := strconv.Atoi(to)
		current, _ := strconv.Atoi(from)
		return current < wanted && wanted < c.factor() // a higher value would stop producers whenever a broker restarts
	case uncleanKey:
		return to == "false"
	}
	return false
}

// checkEndpoints reports the Kafka listeners and the console if other machines can use them without a login.
func (c *check) checkEndpoints(node Node) {
	const inContainer = " In a container, this applies to its network and to the ports that it publishes."

	var open []string
	for _, endpoint := range node.Endpoints() {
		switch {
		case endpoint.Open == "":
		case endpoint.Protocol == "PLAINTEXT":
			open = append(open, endpoint.Name+"://"+endpoint.Address)
		case endpoint.Name == exposure.ConsoleEndpoint:
			c.add(health.Finding{
				Name: "open_console", Brokers: []int32{node.ID},
				Summary: "The console at " + endpoint.Address + " is not secured",
				Cause:   "Other machines can connect to it." + inContainer,
				Remedy:  "At present, " + endpoint.Open + ".",
			})
		}
	}
	if len(open) == 0 {
		return
	}

	c.add(health.Finding{
		Name: "no_authentication", Brokers: []int32{node.ID},
		Summary: "No authentication or encryption on " + strings.Join(open, ", "),
		Cause:   "Any client that can connect can read, write and delete all data that ACLs do not protect." + inContainer,
		Remedy: "Secure the cluster as docs/operate/security.md describes, or listen only on localhost. " +
			"brolga secure --check lists all endpoints.",
	})
}
