package recommend

import (
	"maps"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/exposure"
)

// safeCluster returns a cluster without recommendations, except for those that the overrides of its broker configuration cause.
func safeCluster(brokers int, overrides map[string]string) *Cluster {
	values := map[string]string{
		"log.dirs": "/var/lib/kafka", "listeners": "PLAINTEXT://localhost:9092", durabilityKey: "fsync",
		minISRKey: "2", defaultFactorKey: "3", offsetsFactorKey: "3",
	}
	maps.Copy(values, overrides)

	cluster := &Cluster{Brokers: brokers, Voters: 3, hasBalancer: true, topicConfigs: map[string]topicConfig{}}
	for id := range int32(brokers) {
		cluster.registered = append(cluster.registered, id+1)
		cluster.Nodes = append(cluster.Nodes, Node{ID: id + 1, Node: exposure.Described(values)})
	}
	cluster.running = cluster.registered
	return cluster
}

func (c *Cluster) withTopic(name string, minISR int, replicas ...int32) *Cluster {
	partitions := []clusterinfo.Partition{{Replicas: replicas}}
	c.topics = append(c.topics, &clusterinfo.Topic{Name: name, Partitions: partitions, ReplicationFactor: len(replicas)})
	c.topicConfigs[name] = topicConfig{minISR: minISR}
	return c
}

func (c *Cluster) with(change func(*Cluster)) *Cluster {
	change(c)
	return c
}

// withStored makes the brokers running ones, whose value of a key is the cluster's default, and whose files name inFile unless it is empty.
func (c *Cluster) withStored(key, inFile string) *Cluster {
	for i, node := range c.Nodes {
		entry := kmsg.DescribeConfigsResponseResourceConfig{
			Name: key, Value: new(node.Value(key)), Source: kmsg.ConfigSourceDynamicDefaultBrokerConfig,
		}
		if inFile != "" {
			entry.ConfigSynonyms = []kmsg.DescribeConfigsResponseResourceConfigConfigSynonym{
				{Name: key, Value: &inFile, Source: kmsg.ConfigSourceStaticBrokerConfig},
			}
		}
		c.Nodes[i].entries = append(node.entries, entry)
	}
	return c
}

func TestAdviceDoesNotOverrideAFile(t *testing.T) {
	t.Parallel()
	const alter = "kafka-configs --alter --entity-type brokers --entity-default "
	for _, test := range []struct {
		brokers                   int
		key, stored, inFile, want string
	}{
		{1, durabilityKey, "os", "os", "edit log.durability=fsync"},
		{1, durabilityKey, "os", "fsync", alter + "--delete-config log.durability"},
		{1, durabilityKey, "os", "", alter + "--add-config log.durability=fsync"},
		{3, minISRKey, "1", "1", "edit min.insync.replicas=2"},
		{3, minISRKey, "1", "2", alter + "--delete-config min.insync.replicas"},
	} {
		same := func(name string) string { return name }
		checker := Checker{
			Command: same, Tool: same, InContainer: func(int32, string) bool { return false },
			EditConfig: func(_ int32, key, value string) []string { return []string{"edit " + key + "=" + value} },
		}
		cluster := safeCluster(test.brokers, map[string]string{test.key: test.stored}).withTopic("__consumer_offsets", 1, 1, 2, 3)
		got := checker.Check(cluster.withStored(test.key, test.inFile))
		if len(got) != 1 || !cmp.Equal(got[0].Steps, []string{test.want}) {
			t.Errorf("%+v: got %+v, want one recommendation with that command", test, got)
		}
	}
}

func TestChecks(t *testing.T) {
	const (
		execute = "kafka-reassign-partitions --execute --additional --reassignment-json-file more-replicas.json"
		wait    = "# Before you go on, wait until kafka-reassign-partitions --list shows no reassignment."
	)
	plan := func(replicas string) string {
		return `echo '{"partitions":[{"topic":"t","partition":0,"replicas":[` + replicas + `]}],"version":1}' > more-replicas.json`
	}

	for name, test := range map[string]struct {
		cluster *Cluster
		want    map[string][]string // the commands, by the name of the recommendation
	}{
		"safe": {safeCluster(3, nil).withTopic("t", 2, 1, 2, 3), map[string][]string{}},
		"a stopped broker lowers nothing": {
			safeCluster(3, nil).withTopic("t", 3, 1, 2).with(func(c *Cluster) { c.running = []int32{1} }),
			map[string][]string{
				"min_isr_above_factor": {"# Start the brokers that are down first.", "cluster replication-factor 3 --all-topics"},
				"below_default_factor": {"# Start the brokers that are down first.", "cluster replication-factor 3 --all-topics"},
			},
		},
		"only the affected topic gets more than three replicas": {
			safeCluster(5, nil).withTopic("t", 4, 1, 2, 3).withTopic("u", 2, 1, 2, 3),
			map[string][]string{"min_isr_above_factor": {"cluster replication-factor 5 --topic=t"}},
		},
		"a second reassignment keeps enough replicas": {
			safeCluster(5, nil).withTopic("t", 4, 2).with(func(c *Cluster) { c.hasBalancer = false }),
			map[string][]string{
				"min_isr_above_factor": {plan("2,1,3,4,5"), execute, wait},
				"single_replica":       {plan("2,1,3,4,5"), execute, wait},
			},
		},
		"new topics would have too few replicas for a higher minimum": {
			safeCluster(3, map[string]string{minISRKey: "1", defaultFactorKey: "2"}),
			map[string][]string{"default_min_isr": nil},
		},
		"the offsets topic would have too few replicas for a higher minimum": {
			safeCluster(3, map[string]string{minISRKey: "1", offsetsFactorKey: "2"}),
			map[string][]string{"default_min_isr": nil},
		},
		"the minimum is not raised during a reassignment": {
			safeCluster(3, map[string]string{minISRKey: "1"}).withTopic("t", 1, 1, 2).with(func(c *Cluster) {
				c.hasBalancer = false
				for i := range c.Nodes {
					c.Nodes[i].entries = []kmsg.DescribeConfigsResponseResourceConfig{} // the brokers are running
				}
			}),
			map[string][]string{"default_min_isr": {plan("1,2,3"), execute, wait}, "below_default_factor": {plan("1,2,3"), execute, wait}},
		},
		"a topic has fewer replicas than a new one would get": {
			safeCluster(3, nil).withTopic("t", 1, 1, 2).withTopic("u", 1, 1, 2, 3),
			map[string][]string{"below_default_factor": {"cluster replication-factor 3 --topic=t"}},
		},
		"a topic has as many replicas as configured": {
			safeCluster(3, map[string]string{defaultFactorKey: "2"}).withTopic("t", 1, 1, 2), map[string][]string{},
		},
		"an internal topic follows its own setting": {
			safeCluster(3, nil).withTopic("__consumer_offsets", 1, 1, 2).with(func(c *Cluster) { c.topics[0].Internal = true }),
			map[string][]string{},
		},
		"one replica is configured": {
			safeCluster(3, map[string]string{defaultFactorKey: "1"}), map[string][]string{"default_single_replica": nil},
		},
		"the offsets topic cannot be created": {safeCluster(2, nil), map[string][]string{"offsets_factor_too_high": nil}},
		"the offsets topic exists":            {safeCluster(2, nil).withTopic("__consumer_offsets", 2, 1, 2), map[string][]string{}},
		"bound to all interfaces": {
			safeCluster(3, map[string]string{"listeners": "PLAINTEXT://:9092", "advertised.listeners": "PLAINTEXT://localhost:9092"}),
			map[string][]string{"no_authentication": nil},
		},
		"open console":        {safeCluster(3, map[string]string{"console.listener": "http://:8080"}), map[string][]string{"open_console": nil}},
		"temporary directory": {safeCluster(3, map[string]string{"log.dirs": "/tmp/logs"}), map[string][]string{"temporary_directory": nil}},
		"volume in /tmp":      {safeCluster(3, map[string]string{"log.dirs": "/tmp/volume"}), map[string][]string{}},
		"two controllers":     {safeCluster(3, nil).with(func(c *Cluster) { c.Voters = 2 }), map[string][]string{"too_few_controllers": nil}},
		"old nodes delay fsync": {
			safeCluster(3, nil).with(func(c *Cluster) { c.fsyncPending = "Why." }), map[string][]string{"fsync_pending": nil},
		},
		"slow syncs": {
			safeCluster(3, nil).with(func(c *Cluster) { c.syncLimits = []string{"Why."} }), map[string][]string{"syncs_limit_rate": nil},
		},
		"the way back to Kafka is not given up unread": {
			safeCluster(3, nil).with(func(c *Cluster) { c.readableByKafka = true }), map[string][]string{"readable_by_kafka": nil},
		},
	} {
		t.Run(name, func(t *testing.T) {
			same := func(name string) string { return name }
			checker := Checker{Command: same, Tool: same, InContainer: func(_ int32, dir string) bool { return strings.HasSuffix(dir, "volume") }}
			got := map[string][]string{}
			for _, r := range checker.Check(test.cluster) {
				got[string(r.Name)] = r.Steps
			}
			if diff := cmp.Diff(test.want, got); diff != "" {
				t.Errorf("recommendations (-want +got):\n%s", diff)
			}
		})
	}
}
