package manage

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/failure"
	"github.com/brolga-io/brolga/internal/jsontype"
	"github.com/brolga-io/brolga/internal/manage/resources"
	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
	"github.com/brolga-io/brolga/internal/sched"
	"github.com/brolga-io/brolga/internal/wording"
)

// topicName matches valid topic names (Kafka's class Topic).
var topicName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-zA-Z0-9._-]+$`) })

const maxTopicName = 249

// CheckTopicName validates a topic name locally, before any request is sent to a broker.
func CheckTopicName(name string) error {
	switch {
	case name == "":
		return failure.Invalid("name", "Topic name is required.")
	case name == "." || name == "..":
		return failure.Invalid("name", "The topic name cannot be \".\" or \"..\".")
	case len(name) > maxTopicName:
		return failure.Invalid("name", fmt.Sprintf("The name is %d characters long; the maximum is %d.", len(name), maxTopicName))
	case !topicName().MatchString(name):
		return failure.Invalid("name", "The name may contain only letters, digits, periods, underscores and hyphens.")
	}
	return nil
}

// CreateTopic creates a topic. With dryRun the controller only validates it.
func (c *Operation) CreateTopic(in NewTopic) (jsontype.Done, error) {
	k := c.Cluster
	if err := checkNewTopic(in); err != nil {
		return jsontype.Done{}, err
	}
	k.Collecting().Meta.Fresh(c, k.Now, sampler.LiveAge) // the collector must see the cluster without the topic first
	made, err := k.Resources().CreateTopic(c, resources.NewTopic(in), c.DryRun)
	if err != nil {
		return jsontype.Done{}, withConfigField(err, ConfigChange{Set: in.Configs})
	}
	line := k.BrolgaCommand("topic", "create").On(in.Name).AddIf(in.Partitions > 0, "--partitions", fmt.Sprint(in.Partitions))
	line.AddIf(in.ReplicationFactor > 0, "--replication-factor", fmt.Sprint(in.ReplicationFactor))
	done := jsontype.Done{Command: line.addMap("--config", in.Configs).String(), DryRun: c.DryRun, Warnings: topicWarnings(in)}
	if c.DryRun {
		done.Message = fmt.Sprintf("Topic %s will be created.", in.Name)
		return done, nil
	}
	done.Message = fmt.Sprintf("Topic %s was created.", in.Name)
	if made.NumPartitions > 0 {
		done.Message = fmt.Sprintf("Topic %s was created with %s.", in.Name, wording.Count(int(made.NumPartitions), "partition"))
	}
	c.LogObservedChange(history.TopicCreated, done.Message, in.Name)
	k.awaitTopic(c, in.Name)
	return done, nil
}

func checkNewTopic(in NewTopic) error {
	if err := CheckTopicName(in.Name); err != nil {
		return err
	}
	const maxPartitionCount = 100_000
	switch {
	case in.Partitions < -1 || in.Partitions > maxPartitionCount:
		return failure.Invalid("partitions", fmt.Sprintf("The partition count must be between 1 and %d, or -1 for the broker "+
			"default.", maxPartitionCount))
	case in.ReplicationFactor < -1:
		return failure.Invalid("replicationFactor", "The replication factor must be at least 1, or -1 for the broker default.")
	}
	for _, name := range slices.Sorted(maps.Keys(in.Configs)) {
		d, ok := config.Topic(name)
		if !ok {
			continue // the broker validates unknown configs
		}
		if _, err := d.Parse(in.Configs[name]); err != nil {
			return failure.Invalid("configs."+name, err.Error())
		}
	}
	return nil
}

// topicWarnings returns warnings about valid settings that may cause problems later.
func topicWarnings(in NewTopic) []string {
	var all []string
	if strings.Contains(in.Name, ".") || strings.Contains(in.Name, "_") {
		all = append(all, "Periods and underscores can collide in metric names. Use one or the other in topic names, but not both.")
	}
	if isr, err := strconv.Atoi(in.Configs["min.insync.replicas"]); err == nil && in.ReplicationFactor > 0 && isr > int(in.ReplicationFactor) {
		all = append(all, fmt.Sprintf("min.insync.replicas is %d but the replication factor is %d, so writes with acks=all would fail.",
			isr, in.ReplicationFactor))
	}
	return all
}

// awaitTopic waits until a new topic appears in the metadata with all its partitions online, for a bounded number of
// refreshes.
func (k *Cluster) awaitTopic(ctx context.Context, name string) {
	const rounds = 20
	backoff := sched.Backoff{Min: 5 * time.Millisecond, Max: 100 * time.Millisecond}
	for range rounds {
		k.AwaitRefresh(ctx, k.Meta)
		m := k.Meta.Newest.Load()
		if m == nil || ctx.Err() != nil {
			return
		}
		if t := m.Topics[name]; t != nil && (t.Problem == nil && t.Offline == 0 || failure.Denied(t.Problem)) {
			break
		}
		if sched.Sleep(ctx, backoff.Next()) != nil {
			return
		}
	}
	k.AwaitRefresh(ctx, k.Ends)
}
