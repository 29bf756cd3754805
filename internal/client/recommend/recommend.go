package recommend

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// Checker applies the checks. Its functions adapt the remedies to the caller, which is doctor or the console.
type Checker struct {
	// Command returns one of brolga's commands, such as "topic alter", and Tool one of Kafka's tools, with the options that connect to
	// the cluster. The name may include arguments, which are already quoted.
	Command, Tool func(name string) string
	// EditConfig, if set, returns the commands that set a key in the static configuration of a broker or, with AllBrokers, of each one.
	EditConfig func(broker int32, key, value string) []string
	// InContainer reports whether a data directory is known to be in a container, where its path does not show whether it is persistent.
	InContainer func(broker int32, dir string) bool
}

// AllBrokers is the broker ID that stands for every broker.
const AllBrokers = -1

// Check returns the recommendations for a cluster, critical ones first. Their remedies can be applied in that order. One is critical if the
// setting can lose acknowledged records, or keeps clients from working. The names are stable; docs/reference/findings.md lists them.
func (c Checker) Check(cluster *Cluster) []health.Finding {
	run := check{Checker: c, Cluster: cluster}
	run.checkTopics()
	for _, node := range cluster.Nodes {
		run.checkNode(node)
	}
	run.checkVoters()
	run.checkFormats()
	run.checkFsyncPending()
	run.checkSyncs()
	return slices.Concat(run.critical, run.others)
}

// check is one run of a Checker.
type check struct {
	Checker
	*Cluster
	critical, others []health.Finding
}

// add adds a recommendation, by default as a warning. If several brokers have the same problem, it is listed once, with the steps for each.
func (c *check) add(found health.Finding) {
	if c.Brokers < 2 {
		found.Brokers = nil // there is no other broker to tell it from
	}

	found.Severity = cmp.Or(found.Severity, health.Warning)
	list := &c.others
	if found.Severity == health.Critical {
		list = &c.critical
	}

	i := slices.IndexFunc(*list, func(r health.Finding) bool { return r.Summary == found.Summary })
	if i < 0 {
		*list = append(*list, found)
		return
	}

	same := &(*list)[i]
	same.Brokers = append(same.Brokers, found.Brokers...)
	for _, command := range found.Steps {
		if !slices.Contains(same.Steps, command) {
			same.Steps = append(same.Steps, command)
		}
	}
}

// editConfig is Checker.EditConfig, or returns no commands.
func (c *check) editConfig(broker int32, key, value string) []string {
	if c.EditConfig == nil {
		return nil
	}
	return c.EditConfig(broker, key, value)
}

// setConfig returns the commands that change a dynamic key for all brokers, and remove a value of the node that would override it.
func (c *check) setConfig(node Node, key, value string) []string {
	if node.entries == nil {
		return c.editConfig(node.ID, key, value) // the node is not running
	}

	alter := c.Tool("kafka-configs") + " --alter --entity-type brokers "
	// A default that is set with a command would override the file, which the health model reports.
	if node.storesFromFiles(key) {
		switch node.inFile(key) {
		case value:
			return []string{alter + "--entity-default --delete-config " + key}
		case node.Value(key):
			return c.editConfig(AllBrokers, key, value)
		}
	}

	commands := []string{alter + "--entity-default --add-config " + wording.ShellQuote(key+"="+value)}
	for _, entry := range node.entries {
		if entry.Name == key && entry.Source == kmsg.ConfigSourceDynamicBrokerConfig {
			commands = append(commands, fmt.Sprintf("%s--entity-name %d --delete-config %s", alter, node.ID, key))
		}
	}
	return commands
}

// checkVoters reports a quorum that cannot tolerate a failure. For a single broker, checkSingleBroker says all that matters.
func (c *check) checkVoters() {
	if c.Brokers == 1 || c.Voters == 0 || c.Voters > 2 {
		return
	}

	found := health.Finding{
		Name:    "too_few_controllers",
		Summary: "The quorum has only one controller",
		Cause:   "Its failure stops leader elections, and the failure of its disk loses the metadata.",
		Remedy:  "Add controllers until there are three, as docs/operate/quorum.md describes.",
	}
	if c.Voters == 2 {
		found.Summary, found.Cause = "The quorum has two controllers", "The failure of either one stops leader elections."
	}
	c.add(found)
}

// checkFormats reports what a cluster lacks after a takeover from Kafka.
func (c *check) checkFormats() {
	if !c.readableByKafka {
		return
	}

	risk := "That disables " + metadata.OwnFormatsFeatures + "."
	if slices.ContainsFunc(c.Nodes, func(node Node) bool { return node.Value(durabilityKey) == "os" }) {
		risk += " Meanwhile, the default is log.durability=os instead of fsync, so a power failure can lose acknowledged records."
	}
	c.add(health.Finding{
		Name:    "readable_by_kafka",
		Summary: "The data stays readable by Apache Kafka",
		Cause:   risk,
		// The way back to Kafka is a protection, so this command is not one of those that can be run without reading.
		Remedy: "Once you no longer need to return to Kafka, run this, which cannot be undone: " +
			c.Tool("kafka-features") + " " + metadata.EnableOwnFormats(),
	})
}

// checkFsyncPending reports an upgrade that has not yet changed the default of log.durability.
func (c *check) checkFsyncPending() {
	if c.fsyncPending == "" {
		return
	}

	c.add(health.Finding{
		Name:    "fsync_pending",
		Summary: "The cluster still uses log.durability=os",
		Cause:   "A power failure can lose acknowledged records. " + c.fsyncPending,
		Remedy: "Finish the upgrade. To switch without those nodes, set log.durability=fsync in the configuration of an upgraded node, " +
			"and restart it. The active controller must be upgraded too.",
	})
}

// checkSyncs states the rate to which slow syncs limit a producer. It is a notice, because such a disk is normal, as in a laptop.
func (c *check) checkSyncs() {
	if len(c.syncLimits) == 0 {
		return
	}

	c.add(health.Finding{
		Name:     health.SyncsLimitRate,
		Severity: health.Notice,
		Summary:  "Syncs limit producers that wait for each record",
		Cause:    strings.Join(c.syncLimits[:min(len(c.syncLimits), 3)], " "),
		Remedy: "A write with acks=all waits for a sync, which all concurrent writes share. " +
			"Send records without waiting for each, use more producers, or use a disk with faster syncs. See docs/operate/checklist.md.",
	})
}

// firstFew returns "a, b, c, d, e and 2 more".
func firstFew(items []string) string { return wording.List(items, 5) }
