package manage

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/config"
)

// PrepareQueue makes sure that a share group skips none of a topic's records unless the user has chosen that. reset is earliest, latest
// or "", and becomes the group's share.auto.offset.reset if that is unset. A group with a position needs no permission for its configs.
func (c *Client) PrepareQueue(group, topic, reset string) (warnings []string, _ error) {
	placed, wouldSkip, err := c.sharePosition(group, topic)
	if err != nil {
		return nil, err
	}

	admin := c.manager.Resources()
	all, err := admin.Configs(c.ctx, kmsg.ConfigResourceTypeGroupConfig, group)
	if err != nil {
		err = c.operation(Target{Name: "getGroupConfigs", group: group}).commandError(err)
		if placed && !wouldSkip {
			return []string{"It is unknown whether the group drops failed jobs. " + err.Error()}, nil
		}
		return nil, err
	}
	if admin.DropsFailedRecords(c.ctx, all[group].Effective) {
		warnings = append(warnings, "Group "+group+" drops the jobs that are rejected or run out of attempts. "+
			"To keep them, name a topic with brolga group alter --dead-letter-topic.")
	}

	switch current := all[group].Dynamic[config.ShareOffsetResetKey]; {
	case current != "" && reset != "" && current != reset:
		return append(warnings, fmt.Sprintf("The group keeps its setting %s=%s.", config.ShareOffsetResetKey, current)), nil
	case current != "":
		return warnings, nil
	case reset == "" && wouldSkip:
		return nil, fmt.Errorf("topic %s has records for which group %s has no position; "+
			"add --from-beginning to process them, or --from-latest to skip them", topic, group)
	case reset == "" && placed:
		return warnings, nil
	}

	change := ConfigChange{Set: map[string]string{config.ShareOffsetResetKey: cmp.Or(reset, "earliest")}}
	_, err = c.ChangeGroupConfigs(group, GroupConfigChange{ConfigChange: change})
	if placed && !wouldSkip { // the setting matters only for partitions that are empty or yet to be added
		err = nil
	}
	return warnings, err
}

// SkipAbortedJobs sets share.isolation.level to read_committed on Apache Kafka, unless the group has set it. It returns a warning if it
// cannot, and otherwise "". brolga's brokers need no change, because another default there is the operator's choice.
func (c *Client) SkipAbortedJobs(group string) (warning string) {
	features, err := clusterinfo.ReadFeatures(c.ctx, c.Kafka())
	if err == nil && features.AdminAPI {
		return ""
	}

	configs, err := c.GroupConfigs(group)
	if err == nil && configs[config.ShareIsolationKey] == "" {
		change := ConfigChange{Set: map[string]string{config.ShareIsolationKey: "read_committed"}}
		_, err = c.ChangeGroupConfigs(group, GroupConfigChange{ConfigChange: change})
	}
	if err != nil {
		return "Group " + group + " runs the jobs of aborted transactions, unless it has share.isolation.level=read_committed. " + err.Error()
	}
	return ""
}

// sharePosition reports whether a share group has a position in any partition of a topic, and whether it lacks one in a partition that
// may have records.
func (c *Client) sharePosition(group, topic string) (placed, wouldSkip bool, _ error) {
	found, err := c.Topic(topic)
	if err != nil {
		return false, false, err
	}

	described, err := kadm.NewClient(c.Kafka()).DescribeShareGroupOffsets(c.ctx, group)
	switch err = cmp.Or(err, described[group].Err); {
	case failure.Denied(err):
		return false, false, errors.New(failure.Need("READ", "group "+group))
	case err != nil && failure.Unsupported(err):
		return false, false, errors.New("the brokers do not support share groups; use brolga, or Kafka 4.2 or later")
	case err != nil && !errors.Is(err, kerr.GroupIDNotFound):
		return false, false, c.operation(Target{}).commandError(err)
	}

	for _, p := range found.PartitionList {
		offset, ok := described[group].Offsets[topic][p.Partition]
		if ok && offset.Err == nil && offset.StartOffset >= 0 {
			placed = true
		} else if p.Records != 0 {
			wouldSkip = true
		}
	}
	return placed, wouldSkip, nil
}
