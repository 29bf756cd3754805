package ops

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/admin"
)

// partitionView is a partition as described by the metadata.
type partitionView struct {
	Topic     string  `json:"topic"`
	Partition int32   `json:"partition"`
	Replicas  []int32 `json:"replicas"`
	leader    int32
	isr       int
}

func (p *partitionView) String() string { return fmt.Sprintf("%s-%d", p.Topic, p.Partition) }

// topicSettings are the configs of a topic that affect the safety of its records.
type topicSettings struct {
	minISR  int
	unclean bool // set on the topic itself
}

// readTopics fetches the metadata of all partitions.
func (d *doctor) readTopics(t *clusterView) error {
	resp, err := t.Metadata("listTopics", nil)
	if err != nil {
		return err
	}
	for _, topic := range resp.Topics {
		if topic.Topic == nil {
			continue
		}
		d.names = append(d.names, *topic.Topic)
		for _, p := range topic.Partitions {
			d.topics = append(d.topics, &partitionView{
				Topic: *topic.Topic, Partition: p.Partition, Replicas: p.Replicas, leader: p.Leader, isr: len(p.ISR),
			})
		}
	}
	return nil
}

func (d *doctor) hasTopic(name string) bool { return slices.Contains(d.names, name) }

// examineTopics examines all partitions.
func (d *doctor) examineTopics(t *clusterView) error {
	settings, err := t.topicSettings(d.names)
	if err != nil {
		return err
	}
	d.checkPartitions(d.topics, settings)
	var unclean []string
	for name, s := range settings {
		if s.unclean {
			unclean = append(unclean, name)
		}
	}
	slices.Sort(unclean)
	for _, name := range unclean {
		d.addFinding(serious, nil,
			fmt.Sprintf("Topic %s has unclean.leader.election.enable=true: a broker that lacks records may lead, and they are lost for good", name),
			d.tool("configs")+" --alter --entity-type topics --entity-name "+name+" --delete-config unclean.leader.election.enable")
	}
	if len(t.cluster.Nodes) > 1 {
		d.checkSingleReplicas(t, d.topics)
	}
	d.checkPartitionCount(t, d.topics)
	return nil
}

func (t *clusterView) topicSettings(names []string) (map[string]topicSettings, error) {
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
	resp, err := admin.Call[*kmsg.DescribeConfigsResponse](t.Client, "describeConfigs", req)
	if err != nil {
		return nil, err
	}
	for _, r := range resp.Resources {
		var s topicSettings
		for _, c := range r.Configs {
			switch value := admin.TextOrNull(c.Value); c.Name {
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

// checkPartitions reports partitions that cannot be used at the moment, or are
// under-replicated.
func (d *doctor) checkPartitions(all []*partitionView, settings map[string]topicSettings) {
	describe := d.tool("topics") + " --describe "
	var offline, refusing, behind, never []*partitionView
	for _, p := range all {
		minISR := settings[p.Topic].minISR
		switch {
		case p.leader < 0:
			offline = append(offline, p)
		case minISR > len(p.Replicas):
			never = append(never, p)
		case p.isr < minISR:
			refusing = append(refusing, p)
		case p.isr < len(p.Replicas):
			behind = append(behind, p)
		}
	}
	if len(offline) > 0 {
		d.addFinding(serious, nil, "No broker leads "+partitionsText(offline)+": nobody can write or read there",
			describe+"--unavailable-partitions", "# then start the brokers that it names as Replicas")
	}
	if len(never) > 0 {
		topic := never[0].Topic
		d.addFinding(serious, nil, "min.insync.replicas is more than the replicas of "+partitionsText(never)+
			": nobody can write there with acks=all",
			fmt.Sprintf("%s --alter --entity-type topics --entity-name %s --add-config min.insync.replicas=%d",
				d.tool("configs"), topic, max(1, len(never[0].Replicas)-1)))
	}
	if len(refusing) > 0 {
		d.addFinding(serious, nil, "Fewer replicas than min.insync.replicas are in sync of "+partitionsText(refusing)+
			": nobody can write there with acks=all",
			describe+"--under-min-isr-partitions", "# then start the brokers that are in Replicas and not in Isr")
	}
	if len(behind) > 0 {
		d.addFinding(warning, nil, "Replicas are away or behind of "+partitionsText(behind), describe+"--under-replicated-partitions",
			"# then start the brokers that are in Replicas and not in Isr")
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
		text += fmt.Sprintf(" and %d more partitions", more)
	}
	return text
}

// checkSingleReplicas reports partitions with a single replica. The fix adds replicas.
func (d *doctor) checkSingleReplicas(t *clusterView, all []*partitionView) {
	var single []*partitionView
	for _, p := range all {
		if len(p.Replicas) == 1 {
			single = append(single, p)
		}
	}
	if len(single) == 0 {
		return
	}
	const most = 100 // of one command
	ids := t.cluster.IDs()
	moves := struct {
		Version    int              `json:"version"`
		Partitions []*partitionView `json:"partitions"`
	}{Version: 1}
	for i, p := range single[:min(most, len(single))] {
		spread := *p
		spread.Replicas = slices.Clone(p.Replicas)
		for k := 0; len(spread.Replicas) < min(3, len(ids)); k++ {
			if id := ids[(i+k)%len(ids)]; !slices.Contains(spread.Replicas, id) {
				spread.Replicas = append(spread.Replicas, id)
			}
		}
		moves.Partitions = append(moves.Partitions, &spread)
	}
	plan, _ := json.Marshal(moves) // names and numbers
	fix := []string{
		"echo '" + string(plan) + "' > more-replicas.json",
		d.tool("reassign-partitions") + " --execute --reassignment-json-file more-replicas.json",
	}
	if len(single) > most {
		fix = append(fix, fmt.Sprintf("# these are the first %d; then look again", most))
	}
	d.addFinding(warning, nil, "There is one replica only of "+partitionsText(single)+
		": with its broker they are away, and with its disk lost", fix...)
}

// checkPartitionCount reports a broker with too many partitions.
func (d *doctor) checkPartitionCount(t *clusterView, all []*partitionView) {
	const many = 4000 // the limit that Kafka's documentation recommends
	count := map[int32]int{}
	for _, p := range all {
		for _, id := range p.Replicas {
			count[id]++
		}
	}
	ids := t.cluster.IDs()
	slices.SortFunc(ids, func(a, b int32) int { return cmp.Compare(count[b], count[a]) })
	if len(ids) > 0 && count[ids[0]] > many {
		d.addFinding(warning, []int32{ids[0]},
			fmt.Sprintf("There are %d replicas on a broker; with more than %d a failover takes long and memory and descriptors run out",
				count[ids[0]], many),
			"# add a broker and move partitions to it, or delete topics that nobody uses:", d.tool("topics")+" --list")
	}
}
