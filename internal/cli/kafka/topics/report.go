package topics

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// describeReport prints the topics and partitions that the report options select.
type describeReport struct {
	*topicsOptions
	live []int32 // IDs of the live brokers
}

// text returns the lines for a topic. A report on partitions omits the header, and --topics-with-overrides omits the partitions.
func (r describeReport) text(topic *describedTopic) string {
	var b strings.Builder
	reportsPartitions := r.set.HasAny(r.reports())
	if !reportsPartitions && (!r.set.Has(r.overrides) || topic.hasOverrides()) {
		b.WriteString(topic.header())
	}

	if r.set.Has(r.overrides) {
		return b.String()
	}

	for _, p := range topic.partitions {
		if !reportsPartitions || r.wanted(topic, p) {
			b.WriteString(p.line(topic.name))
		}
	}
	return b.String()
}

// wanted reports whether one of the given report options selects the partition.
func (r describeReport) wanted(topic *describedTopic, p describedPartition) bool {
	minISR := topic.minISR()
	leaderless := p.leader < 0

	underReplicated := r.set.Has(r.underReplicated) && p.replicationFactor() > len(p.isr)
	unavailable := r.set.Has(r.unavailable) && (leaderless || !slices.Contains(r.live, p.leader))
	underMinISR := r.set.Has(r.underMinISR) && (leaderless || len(p.isr) < minISR)
	atMinISR := r.set.Has(r.atMinISR) && len(p.isr) == minISR
	return underReplicated || unavailable || underMinISR || atMinISR
}

func (d *describedTopic) hasOverrides() bool {
	return slices.ContainsFunc(d.configs, func(c describedConfig) bool { return !c.isDefault })
}

func (d *describedTopic) minISR() int {
	for _, c := range d.configs {
		if c.name == "min.insync.replicas" {
			n, _ := strconv.Atoi(c.value)
			return n
		}
	}
	return 1
}

func (d *describedTopic) header() string {
	// The defaults are sorted too, although they are not printed, because a HashMap's order depends on its size.
	names, texts := []string{}, map[string]string{}
	for _, c := range d.configs {
		names = append(names, c.name)
		if !c.isDefault {
			texts[c.name] = c.name + "=" + c.value
		}
	}
	java.InHashOrder(names)

	var overrides []string
	for _, name := range names {
		if text, ok := texts[name]; ok {
			overrides = append(overrides, text)
		}
	}

	id := ""
	if d.id != (wire.UUID{}) {
		id = "\tTopicId: " + d.id.String()
	}
	factor := 0
	if len(d.partitions) > 0 {
		factor = d.partitions[0].replicationFactor()
	}

	return fmt.Sprintf("Topic: %s%s\tPartitionCount: %d\tReplicationFactor: %d\tConfigs: %s\n",
		d.name, id, len(d.partitions), factor, strings.Join(overrides, ","))
}

// replicationFactor returns the number of replicas, without those that a reassignment is adding. It ignores the reassignment if none
// of the replicas that it adds or removes is in the list, as when it has finished between the two requests.
func (p describedPartition) replicationFactor() int {
	changing := append(slices.Clone(p.adding), p.removing...)
	if slices.ContainsFunc(p.replicas, func(id int32) bool { return slices.Contains(changing, id) }) {
		return len(p.all) - len(p.adding)
	}
	return len(p.replicas)
}

// line formats a partition. It includes the eligible leader replicas only if there are any, so that scripts usually see
// the familiar format.
func (p describedPartition) line(topic string) string {
	leader := "none"
	if p.leader >= 0 {
		leader = strconv.Itoa(int(p.leader))
	}

	s := fmt.Sprintf("\tTopic: %s\tPartition: %d\tLeader: %s\tReplicas: %s\tIsr: %s",
		topic, p.partition, leader, adminclient.JoinIDs(p.replicas, ","), adminclient.JoinIDs(p.isr, ","))
	if p.all != nil {
		s += "\tAdding Replicas: " + adminclient.JoinIDs(p.adding, ",") + "\tRemoving Replicas: " + adminclient.JoinIDs(p.removing, ",")
	}
	if len(p.elr) > 0 || len(p.lastKnownELR) > 0 {
		s += "\tElr: " + adminclient.JoinIDs(p.elr, ",") + "\tLastKnownElr: " + adminclient.JoinIDs(p.lastKnownELR, ",")
	}
	return s + "\n"
}
