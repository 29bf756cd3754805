package doctor

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/nodeinfo"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// partitionView is a partition as described by the metadata.
type partitionView struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas"`
	leader    int32
}

func (p *partitionView) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Partition) }

// topicSettings are the configs of a topic that affect durability.
type topicSettings struct {
	minISR  int
	unclean bool // unclean leader election is enabled on the topic itself
}

// readTopics fetches the metadata of all partitions.
func (d *doctor) readTopics(t *nodeinfo.ClusterView) error {
	resp, err := t.Metadata("listTopics", nil)
	if err != nil {
		return err
	}
	for _, topic := range resp.Topics {
		if topic.Topic == nil {
			continue
		}
		d.topics = append(d.topics, *topic.Topic)
		for _, p := range topic.Partitions {
			d.partitions = append(d.partitions, &partitionView{
				Topic: *topic.Topic, Partition: p.Partition, Replicas: p.Replicas, leader: p.Leader,
			})
		}
	}
	return nil
}

func (d *doctor) hasTopic(name string) bool { return slices.Contains(d.topics, name) }

// diagnoseTopics examines all partitions.
func (d *doctor) diagnoseTopics(t *nodeinfo.ClusterView) error {
	settings, err := readTopicSettings(t, d.topics)
	if err != nil && !adminclient.IsUnsupported(err) {
		return err
	}
	if slices.ContainsFunc(d.topics, func(name string) bool { return settings[name].minISR == 0 }) {
		d.report.Unchecked = append(d.report.Unchecked, "topic configs")
	}
	d.checkMinISR(d.partitions, settings)
	var unclean []string
	for name, s := range settings {
		if s.unclean {
			unclean = append(unclean, name)
		}
	}
	slices.Sort(unclean)
	for _, name := range unclean {
		d.addFinding(serious, nil,
			fmt.Sprintf("Topic %s has unclean.leader.election.enable=true: %s", name, uncleanRisk),
			d.command("topic alter")+" --set unclean.leader.election.enable=false "+operands(name))
	}
	if len(t.Cluster.Nodes) > 1 {
		d.checkSingleReplicas(t, d.partitions)
	}
	d.checkPartitionCount(t, d.partitions)
	return nil
}

func readTopicSettings(t *nodeinfo.ClusterView, names []string) (map[string]topicSettings, error) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range names {
		r := kmsg.NewDescribeConfigsRequestResource()
		r.ResourceType, r.ResourceName = kmsg.ConfigResourceTypeTopic, name
		r.ConfigNames = []string{"min.insync.replicas", "unclean.leader.election.enable"}
		req.Resources = append(req.Resources, r)
	}
	settings := map[string]topicSettings{}
	if len(names) == 0 {
		return settings, nil
	}
	resp, err := adminclient.Call[*kmsg.DescribeConfigsResponse](t.Client, "describeConfigs", req)
	if err != nil {
		return nil, err
	}
	for _, r := range resp.Resources {
		var s topicSettings
		for _, c := range r.Configs {
			switch value := adminclient.TextOrNull(c.Value); c.Name {
			case "min.insync.replicas":
				_, _ = fmt.Sscan(value, &s.minISR) // stays 0 if the value is null
			case "unclean.leader.election.enable":
				s.unclean = value == "true" && c.Source == kmsg.ConfigSourceDynamicTopicConfig
			}
		}
		settings[r.ResourceName] = s
	}
	return settings, nil
}

// checkMinISR reports partitions whose min.insync.replicas exceeds their replication factor.
func (d *doctor) checkMinISR(all []*partitionView, settings map[string]topicSettings) {
	affected := slices.DeleteFunc(slices.Clone(all), func(p *partitionView) bool { return settings[p.Topic].minISR <= len(p.Replicas) })
	if len(affected) > 0 {
		d.addFinding(serious, nil, "min.insync.replicas exceeds the replication factor of "+partitionsText(affected)+
			", so acks=all stores fewer copies than configured, and fails if any replica is down",
			fmt.Sprintf("%s --set min.insync.replicas=%d %s",
				d.command("topic alter"), max(1, len(affected[0].Replicas)-1), operands(affected[0].Topic)))
	}
}

// partitionsText lists the first few partitions and the number of the others.
func partitionsText(all []*partitionView) string {
	const shown = 5
	var names []string
	for _, p := range all[:min(shown, len(all))] {
		names = append(names, p.String())
	}
	text := strings.Join(names, ", ")
	if more := len(all) - shown; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}

// checkSingleReplicas reports partitions with a single replica. The fix adds replicas.
func (d *doctor) checkSingleReplicas(t *nodeinfo.ClusterView, all []*partitionView) {
	var single []*partitionView
	for _, p := range all {
		if len(p.Replicas) == 1 {
			single = append(single, p)
		}
	}
	if len(single) == 0 {
		return
	}
	d.addFinding(warning, nil, "Partitions with a single replica: "+partitionsText(single)+
		". A broker failure takes them offline; a disk failure loses data", d.addReplicas(t, single)...)
}

// addReplicas returns the commands that replicate partitions. Apache Kafka needs a reassignment.
func (d *doctor) addReplicas(t *nodeinfo.ClusterView, single []*partitionView) []string {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if _, err := adminapi.Call[adminapi.BalanceStatus](ctx, t.Client, adminapi.BalanceStatusOperation, nil); !adminapi.IsUnsupported(err) {
		// Stopped brokers count, as they do for the advice about min.insync.replicas.
		replicas := min(3, len(t.Cluster.Nodes)+len(t.Fenced))
		command := d.command(fmt.Sprintf("cluster replication-factor %d --all-topics", replicas))
		if replicas > len(t.Cluster.Nodes) {
			return []string{"# Start the brokers that are down, and then run:", command}
		}
		return []string{command}
	}
	const limit = 100 // partitions per reassignment
	ids := t.Cluster.IDs()
	moves := struct {
		Version    int              `json:"version"`
		Partitions []*partitionView `json:"partitions"`
	}{Version: 1}
	for i, p := range single[:min(limit, len(single))] {
		spread := *p
		spread.Replicas = slices.Clone(p.Replicas)
		for k := 0; len(spread.Replicas) < min(3, len(ids)); k++ {
			if id := ids[(i+k)%len(ids)]; !slices.Contains(spread.Replicas, id) {
				spread.Replicas = append(spread.Replicas, id)
			}
		}
		moves.Partitions = append(moves.Partitions, &spread)
	}
	plan, _ := json.Marshal(moves) // encoding strings and numbers cannot fail
	fix := []string{
		"echo '" + string(plan) + "' > more-replicas.json",
		d.tool("kafka-reassign-partitions") + " --execute --reassignment-json-file more-replicas.json",
	}
	if len(single) > limit {
		fix = append(fix, fmt.Sprintf("# This covers the first %d partitions. Run brolga doctor again for the rest.", limit))
	}
	return fix
}

// checkPartitionCount reports a broker with too many partitions.
func (d *doctor) checkPartitionCount(t *nodeinfo.ClusterView, all []*partitionView) {
	const recommended = 4000 // the customary limit for Apache Kafka brokers
	count := map[int32]int{}
	for _, p := range all {
		for _, id := range p.Replicas {
			count[id]++
		}
	}
	ids := t.Cluster.IDs()
	slices.SortFunc(ids, func(a, b int32) int { return cmp.Compare(count[b], count[a]) })
	if len(ids) > 0 && count[ids[0]] > recommended {
		d.addFinding(warning, []int32{ids[0]},
			fmt.Sprintf("A broker hosts %d replicas; above %d, failover is slower and memory and file descriptor usage is high",
				count[ids[0]], recommended),
			"# Add a broker and reassign partitions to it, or delete unused topics:", d.command("topic list"))
	}
}
