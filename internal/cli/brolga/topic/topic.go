package topic

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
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
	manage.TopicUsage        // set only with --wide
}

const patternHelp = action.PatternHelp + " Patterns do not match internal topics or _schemas."

func usageCells(u manage.TopicUsage) []string {
	if u.Bytes == nil {
		return action.Row(u.Records, "-")
	}
	return action.Row(u.Records, wording.FormatBytes(*u.Bytes))
}

func topicList(env *process.Env) *cobra.Command {
	var internal bool
	selector := &action.Selector{List: action.MatchableTopics, AllowNoMatch: true}
	cmd := native.New(env, native.Spec{
		Use: "list [TOPIC...]", Aliases: []string{"ls"}, Short: "List topics", Connect: native.Cluster,
		Args: cobra.ArbitraryArgs, Complete: []native.Names{native.Topics},
		Long: "List the topics that you may describe. Sizes include replicas, and need DESCRIBE on the cluster.\n\n" + patternHelp,
		Example: "brolga topic list\nbrolga topic list 'orders*' --wide\n\n# Include __consumer_offsets and the like\n" +
			"brolga topic list --internal --json",
		Run: action.Connected(func(c action.Call, args []string) error { return listTopics(c, selector, args, internal) }),
	})
	cmd.Flags().BoolVar(&internal, "internal", false, "include internal topics; has no effect on patterns")
	selector.AddFlag(cmd)
	native.AddWideFlag(cmd, "record counts and sizes")
	return cmd
}

func listTopics(c action.Call, selector *action.Selector, args []string, internal bool) error {
	names, err := selector.Expand(c, args)
	if err != nil {
		return err
	}
	topics, err := c.Cluster.Topics()
	if err != nil {
		return err
	}

	ifEmpty := "No topics match" + selector.RegexHint(args...) + "."
	if len(args) == 0 {
		ifEmpty = "No topics were found. Create one with brolga topic create."
	}

	header := []string{"TOPIC", "PARTITIONS", "REPLICAS"}
	var usage map[string]manage.TopicUsage
	if c.Wide() {
		header = append(header, "RECORDS", "SIZE")
		usage, err = c.Cluster.TopicUsage(names...) // an error is returned after the list has been printed
		sized := func(u manage.TopicUsage) bool { return u.Bytes != nil }
		if err == nil && len(usage) > 0 && !slices.ContainsFunc(slices.Collect(maps.Values(usage)), sized) {
			c.Warn("The sizes are not shown, because the cluster hides them from this user or replicas are out of sync.")
		}
	}

	var all []topicSummary
	var rows [][]string
	for _, topic := range topics {
		note := ""
		switch {
		case len(args) > 0 && !slices.Contains(names, topic.Name), len(args) == 0 && topic.IsInternal() && !internal:
			continue
		case topic.Problem != nil:
			err = errors.Join(err, fmt.Errorf("topic %s: %w", topic.Name, topic.Problem))
			continue // its partitions are unknown
		case topic.Offline > 0:
			note = wording.Count(topic.Offline, "offline partition")
		case topic.UnderReplicated > 0:
			note = wording.Count(topic.UnderReplicated, "under-replicated partition")
		}

		used := usage[topic.Name]
		all = append(all, topicSummary{
			Name: topic.Name, Internal: topic.IsInternal(), PartitionCount: len(topic.Partitions), ReplicationFactor: topic.ReplicationFactor,
			UnderReplicated: topic.UnderReplicated, Offline: topic.Offline, TopicUsage: used,
		})
		row := action.Row(topic.Name, len(topic.Partitions), topic.ReplicationFactor)
		if c.Wide() {
			row = append(row, usageCells(used)...)
		}
		rows = append(rows, append(row, note))
	}
	return cmp.Or(c.Print(all, func() { c.List(append(header, "NOTE"), rows, ifEmpty) }), err)
}

type topicDetails struct {
	topicSummary
	ID         string             `json:"id"`
	Partitions []partitionDetails `json:"partitions"`
	// Configs is nil if they could not be read.
	Configs *map[string]*string `json:"configs"`
	// Cleanup says when the oldest records will be deleted or compacted. It is omitted if the brokers do not say.
	Cleanup []string `json:"cleanup,omitempty"`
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
	selector := &action.Selector{List: action.MatchableTopics}
	cmd := native.New(env, native.Spec{
		Use: "describe TOPIC...", Short: "Show the partitions, offsets and configs of topics", Connect: native.Cluster,
		Args: cobra.MinimumNArgs(1), Complete: []native.Names{native.Topics},
		Long: "Show the partitions, offsets and configs of topics, and when their oldest records will be deleted or compacted. " +
			"--json prints an object for one name, and otherwise an array.\n\n" +
			patternHelp,
		Example: "brolga topic describe orders\nbrolga topic describe orders 'payments*' --all-configs",
		Run: action.Connected(func(c action.Call, args []string) error {
			return selector.DescribeAll(c, args, func(names []string) action.Describer {
				// Brokers report the sizes of all their replicas, so ask them only once.
				usage := sync.OnceValues(func() (map[string]manage.TopicUsage, error) { return c.Cluster.TopicUsage(names...) })
				return func(name string) (any, error) { return describeTopic(c, name, allConfigs, usage) }
			})
		}),
	})
	cmd.Flags().BoolVar(&allConfigs, "all-configs", false, "include the configs that the topic inherits")
	selector.AddFlag(cmd)
	native.AddWideFlag(cmd, "the record count, the size and the retention")
	return cmd
}

// describeTopic prints a topic, unless the output is JSON, and returns its details. If only a part of them is unknown, it returns them
// together with an error. Without allConfigs, configs that are denied or unsupported cause only a warning.
func describeTopic(c action.Call, name string, allConfigs bool, loadUsage func() (map[string]manage.TopicUsage, error)) (any, error) {
	topic, err := c.Cluster.Topic(name)
	if err != nil {
		return nil, err
	}

	summary := topicSummary{
		Name: name, Internal: topic.Internal, PartitionCount: topic.Partitions, ReplicationFactor: topic.ReplicationFactor,
		UnderReplicated: topic.UnderReplicated, Offline: topic.Offline,
	}
	details := topicDetails{ID: topic.ID, topicSummary: summary}
	var incomplete error
	if c.Wide() {
		var usage map[string]manage.TopicUsage
		usage, incomplete = loadUsage()
		details.TopicUsage = usage[name]
	}

	var partitionRows, configRows [][]string
	for _, p := range topic.PartitionList {
		partition := partitionDetails{Partition: p.Partition, Leader: action.Known(jsontype.Int64(p.Leader)), Error: p.Problem}
		partition.Start, partition.End = action.Known(p.Start), action.Known(p.End)
		for _, r := range p.Replicas {
			partition.Replicas = append(partition.Replicas, r.Broker)
			if r.InSync {
				partition.ISR = append(partition.ISR, r.Broker)
			}
		}
		if partition.Start == nil || partition.End == nil {
			incomplete = errors.New("the offsets of some partitions are unknown; run brolga doctor to find out why")
		}
		details.Partitions = append(details.Partitions, partition)
		partitionRows = append(partitionRows, action.Row(partition.Partition, partition.Leader, partition.Replicas, partition.ISR,
			partition.Start, partition.End, partition.Error))
	}

	list, err := c.Cluster.TopicConfigs(name)
	configs := map[string]*string{}
	switch {
	case err == nil:
		details.Configs = &configs
		cleanup, _ := c.Cluster.TopicCleanup(name) // fails only if the topic has just been deleted
		details.Cleanup = cleanup.Reasons
	case !allConfigs && (action.HasCode(err, kerr.TopicAuthorizationFailed) || action.HasCode(err, kerr.UnsupportedVersion)):
		c.Warn("The configs are not shown. " + err.Error())
	default:
		incomplete = fmt.Errorf("failed to read the configs: %w", err)
	}
	for _, entry := range list.Configs {
		isRetention := slices.Contains([]string{"cleanup.policy", "retention.ms", "retention.bytes"}, entry.Name)
		if allConfigs || entry.Source == "topic" || (isRetention && c.Wide()) {
			configs[entry.Name] = entry.Value
			configRows = append(configRows, action.Row(entry.Name, *cmp.Or(entry.Value, new("-")), entry.Source))
		}
	}

	if !c.JSON {
		c.Env.Outf("Topic %s has %s with %s each.\n\n", name, wording.Count(topic.Partitions, "partition"),
			wording.Count(topic.ReplicationFactor, "replica"))
		if c.Wide() {
			c.Table([]string{"RECORDS", "SIZE"}, [][]string{usageCells(details.TopicUsage)})
			c.Env.Outln("")
		}
		c.TrimmedTable([]string{"PARTITION", "LEADER", "REPLICAS", "IN-SYNC", "START", "END", "NOTE"}, partitionRows)
		if len(configRows) > 0 {
			c.Env.Outln("")
			c.Table([]string{"CONFIG", "VALUE", "SOURCE"}, configRows)
		}
		if len(details.Cleanup) > 0 {
			c.Env.Outln("\nWhen old records are removed:")
			c.Env.Outln(details.Cleanup...)
		}
	}
	return details, incomplete
}
