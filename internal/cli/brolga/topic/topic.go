package topic

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/console/wording"
)

// Command returns brolga topic.
func Command(env *process.Env) *cobra.Command {
	return native.Family("topic", "Create, inspect, change and delete topics", topicList(env), topicDescribe(env), topicCreate(env),
		topicAlter(env), topicAddPartitions(env), topicDeleteRecords(env), topicDelete(env))
}

type topicSummary struct {
	Name              string `json:"name"`
	Internal          bool   `json:"internal"`
	PartitionCount    int    `json:"partitionCount"`
	ReplicationFactor int    `json:"replicationFactor"`
	UnderReplicated   int    `json:"underReplicatedPartitions"`
	Offline           int    `json:"offlinePartitions"`
}

func topicList(env *process.Env) *cobra.Command {
	var internal bool
	cmd := native.New(env, native.Spec{
		Use: "list", Aliases: []string{"ls"}, Short: "List topics", Connect: native.Cluster,
		Long:    "List the topics that you may describe.",
		Example: "brolga topic list\n\n# Include __consumer_offsets and the like\nbrolga topic list --internal --json",
		Run: action.Connected(func(c action.Call, _ []string) error {
			topics, err := c.Cluster.Topics()
			if err != nil {
				return err
			}
			var all []topicSummary
			var rows [][]string
			for _, t := range topics {
				if t.IsInternal() && !internal {
					continue
				}
				note := ""
				switch {
				case t.Problem != nil:
					err = errors.Join(err, fmt.Errorf("topic %s: %w", t.Name, t.Problem))
					continue // its partitions are unknown
				case t.Offline > 0:
					note = wording.Count(t.Offline, "offline partition")
				case t.UnderReplicated > 0:
					note = wording.Count(t.UnderReplicated, "under-replicated partition")
				}
				all = append(all, topicSummary{t.Name, t.IsInternal(), len(t.Partitions), t.ReplicationFactor, t.UnderReplicated, t.Offline})
				rows = append(rows, action.Row(t.Name, len(t.Partitions), t.ReplicationFactor, note))
			}
			return cmp.Or(c.Print(all, func() {
				c.List([]string{"TOPIC", "PARTITIONS", "REPLICAS", "NOTE"}, rows, "No topics were found. Create one with brolga topic create.")
			}), err)
		}),
	})
	cmd.Flags().BoolVar(&internal, "internal", false, "include internal topics")
	return cmd
}

type topicDetails struct {
	topicSummary
	ID         string             `json:"id"`
	Partitions []partitionDetails `json:"partitions"`
	// Configs is nil if they could not be read.
	Configs *map[string]*string `json:"configs"`
}

type partitionDetails struct {
	Partition int32   `json:"partition"`
	Leader    *int64  `json:"leader"`
	Replicas  []int32 `json:"replicas"`
	ISR       []int32 `json:"isr"`
	Start     *int64  `json:"startOffset"`
	End       *int64  `json:"endOffset"`
	Error     string  `json:"error,omitempty"`
}

func topicDescribe(env *process.Env) *cobra.Command {
	var allConfigs bool
	cmd := native.New(env, native.Spec{
		Use: "describe TOPIC", Short: "Show the partitions, offsets and configs of a topic", Connect: native.Cluster,
		Args: cobra.ExactArgs(1), Complete: []native.Names{native.Topics},
		Example: "brolga topic describe orders\nbrolga topic describe orders --all-configs",
		Run:     action.Connected(func(c action.Call, args []string) error { return describeTopic(c, args[0], allConfigs) }),
	})
	cmd.Flags().BoolVar(&allConfigs, "all-configs", false, "include the configs that the topic inherits")
	return cmd
}

func describeTopic(c action.Call, name string, allConfigs bool) error {
	t, err := c.Cluster.Topic(name)
	if err != nil {
		return err
	}
	d := topicDetails{ID: t.ID, topicSummary: topicSummary{name, t.Internal, t.Partitions, t.ReplicationFactor, t.UnderReplicated, t.Offline}}
	var partitionRows, configRows [][]string
	var incomplete error
	for _, p := range t.PartitionList {
		v := partitionDetails{Partition: p.Partition, Leader: action.Known(view.Int64(p.Leader)), Error: p.Problem}
		v.Start, v.End = action.Known(p.Start), action.Known(p.End)
		for _, r := range p.Replicas {
			v.Replicas = append(v.Replicas, r.Broker)
			if r.InSync {
				v.ISR = append(v.ISR, r.Broker)
			}
		}
		if v.Start == nil || v.End == nil {
			incomplete = errors.New("the offsets of some partitions are unknown; run brolga doctor to find out why")
		}
		d.Partitions = append(d.Partitions, v)
		partitionRows = append(partitionRows, action.Row(v.Partition, v.Leader, v.Replicas, v.ISR, v.Start, v.End, v.Error))
	}
	list, err := c.Cluster.TopicConfigs(name)
	configs := map[string]*string{}
	switch {
	case err == nil:
		d.Configs = &configs
	case action.HasCode(err, kerr.TopicAuthorizationFailed) && !allConfigs:
		c.Warn("The configs are not shown. " + err.Error())
	default:
		incomplete = fmt.Errorf("failed to read the configs: %w", err)
	}
	for _, config := range list.Configs {
		if allConfigs || config.Source == "topic" {
			configs[config.Name] = config.Value
			configRows = append(configRows, action.Row(config.Name, *cmp.Or(config.Value, new("-")), config.Source))
		}
	}
	return cmp.Or(c.Print(d, func() {
		c.Env.Outf("Topic %s has %s with %s each.\n\n", name, wording.Count(t.Partitions, "partition"),
			wording.Count(t.ReplicationFactor, "replica"))
		c.TrimmedTable([]string{"PARTITION", "LEADER", "REPLICAS", "IN-SYNC", "START", "END", "NOTE"}, partitionRows)
		if len(configRows) > 0 {
			c.Env.Outln("")
			c.Table([]string{"CONFIG", "VALUE", "SOURCE"}, configRows)
		}
	}), incomplete)
}
