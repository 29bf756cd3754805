package resources

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/model/config"
)

const (
	backoffKey    = "share.retry.backoff.ms"
	maxBackoffKey = "share.retry.backoff.max.ms"
	delayKey      = "share.delivery.delay.ms"
)

// Planned has the configs that are about to be set together with those of a group. Missing topics among them will be created.
type Planned struct {
	Broker map[string]string
	Topics map[string]map[string]string
}

// changedGroup is a group as it will be after a change of its configs.
type changedGroup struct {
	kind    string // "" if the group does not exist yet
	configs map[string]string
	offsets kadm.ShareOffsets
}

// GroupListing returns the groups that the user may describe.
type GroupListing func() kadm.ListedGroups

// ListGroupsOnce returns a listing that sends its request when it is first called, so that the changes of many groups can share it.
func (a Admin) ListGroupsOnce(ctx context.Context) GroupListing {
	return sync.OnceValue(func() kadm.ListedGroups {
		ctx, cancel := a.Limit(ctx)
		defer cancel()
		listed, _ := kadm.NewClient(a.Kafka).ListGroups(ctx)
		return listed
	})
}

// GroupWarnings says which configs of a change can have no effect, and how the group could then lose records. current are the group's
// configs before the change. Each warning names the next step. What the user may not describe is not checked.
func (a Admin) GroupWarnings(
	ctx context.Context, change ConfigChange, current Configs, planned Planned, groups GroupListing,
) (warnings []string) {
	warn := func(text string) { warnings = append(warnings, "Group "+change.Name+": "+text) }
	group := a.describeChange(ctx, change, current, groups)

	for _, key := range slices.Sorted(maps.Keys(change.Set)) {
		if reason := a.whyNoEffect(ctx, group, key); reason != "" {
			warn(key + " has no effect, because " + reason)
		} else if key == delayKey && len(group.offsets) == 0 && group.outlasts(a.defaultRetention(ctx)) { // its topics are not known yet
			warn(delayTooLong("any topic with the default retention.ms"))
		}
	}

	topic := group.configs[config.DeadLetterTopicKey]
	if warning := a.DeadLetterWarning(ctx, topic, planned.Broker, planned.Topics[topic]); warning != "" {
		warn(warning)
	}

	if config.KeepsKeyOrder(group.configs) {
		if group.dropsRecords() || a.lacksDeadLetters(ctx) {
			warn("Without a dead-letter topic, a failing key's records would be dropped one after another. " +
				"The brokers provide one if share.failed.records is keep and the feature share.version is at least 2.")
		}
		if group.number(backoffKey) == 0 && group.number(config.RetryDurationKey) == 0 {
			warn("With no retry backoff, a failing key's records would use up their attempts at once. Raise " + backoffKey + ".")
		}
	}
	return warnings
}

// describeChange looks up the type and the offsets of the group only if the change sets a config.
func (a Admin) describeChange(ctx context.Context, change ConfigChange, current Configs, groups GroupListing) changedGroup {
	group := changedGroup{configs: maps.Collect(maps.All(current.Effective))}
	maps.Copy(group.configs, change.Set)
	for _, key := range change.Unset {
		delete(group.configs, key)
	}
	if len(change.Set) == 0 {
		return group
	}

	ctx, cancel := a.Limit(ctx)
	defer cancel()
	if group.kind = strings.ToLower(groups()[change.Name].GroupType); group.kind == "share" {
		described, _ := kadm.NewClient(a.Kafka).DescribeShareGroupOffsets(ctx, change.Name)
		group.offsets = described[change.Name].Offsets
	}
	return group
}

// whyNoEffect returns why one of the group's configs has no effect and what to do about it, or "" if it has one.
func (a Admin) whyNoEffect(ctx context.Context, group changedGroup, key string) string {
	if reason, ignored := config.NoEffect("group." + key); ignored {
		return reason + ". Unset the config."
	}

	// A config begins with the type of group that it is for, except for those of dead letters and of the lag.
	kind, _, _ := strings.Cut(strings.Replace(key, "errors.", "share.", 1), ".")
	forOtherKind := group.kind != "" && kind != group.kind && kind != "lag"
	copies := key == config.DeadLetterCopyKey && config.IsTrue(group.configs[key])
	keeps := key == config.FailedRecordsKey && group.configs[key] == "keep"
	hasPosition := func(o kadm.ShareOffset) bool { return o.StartOffset >= 0 }

	switch {
	case forOtherKind:
		return fmt.Sprintf("it applies only to %s groups, and this is a %s group. "+
			"Check the group's name and the protocol that its clients use, or unset the config.", kind, group.kind)
	case key == config.ShareOffsetResetKey && slices.ContainsFunc(group.offsets.Sorted(), hasPosition):
		return "the group already has a position, except in partitions that it has yet to read. " +
			"To move it, stop its members and use brolga group reset-offsets."
	case key == maxBackoffKey && group.number(backoffKey) == 0:
		return "the group has no retry backoff. Raise " + backoffKey + "."
	case key == maxBackoffKey && group.number(key) < group.number(backoffKey):
		return "it is below " + backoffKey + ", which is the shortest wait. Raise the maximum, or lower the backoff."
	case key == config.RetryDurationKey && !config.KeepsKeyOrder(group.configs):
		return "the group does not keep keys in order. Set " + config.DeliveryOrderKey + "=key, or raise share.delivery.count.limit."
	case (copies || keeps) && a.lacksDeadLetters(ctx):
		return shareVersionTooLow
	case copies && group.dropsRecords():
		return "the group has no dead-letter topic. Set share.failed.records=keep, or name a topic with brolga group alter --dead-letter-topic."
	}
	return ""
}

// CheckDelay refuses a change that sets a delivery delay within which a topic of the group would delete its records. What the user may
// not describe is not checked.
func (a Admin) CheckDelay(ctx context.Context, change ConfigChange, planned Planned, groups GroupListing) error {
	if change.Set[delayKey] == "" {
		return nil
	}

	group := a.describeChange(ctx, change, Configs{}, groups)
	names := slices.Sorted(maps.Keys(group.offsets))
	topics, _ := a.Configs(ctx, kmsg.ConfigResourceTypeTopic, names...)
	for _, name := range names {
		value := func(key string) string { return cmp.Or(planned.Topics[name][key], topics[name].Effective[key]) }
		if strings.Contains(value("cleanup.policy"), "delete") && group.outlasts(value("retention.ms")) {
			return failure.Invalid(delayKey, "Group "+change.Name+": "+delayTooLong("topic "+name))
		}
	}
	return nil
}

func delayTooLong(topics string) string {
	return "The delivery delay is at least the retention time of " + topics + ", so records can be deleted before they are due. " +
		"Raise the topic's retention.ms with brolga topic alter, or shorten " + delayKey + "."
}

// outlasts reports whether the group has a delivery delay that reaches a value of retention.ms.
func (g changedGroup) outlasts(retention string) bool {
	return g.number(delayKey) >= max(retentionLimit(retention, 0), 1)
}

// dropsRecords reports whether the group has opted out of a dead-letter topic.
func (g changedGroup) dropsRecords() bool {
	return g.configs[config.FailedRecordsKey] == "drop" && g.configs[config.DeadLetterTopicKey] == ""
}

// number returns the value of a numeric config. Brokers omit a config that Kafka lacks while it has its default.
func (g changedGroup) number(key string) int64 {
	def, _ := config.Group(key)
	n, _ := strconv.ParseInt(cmp.Or(g.configs[key], def.Default), 10, 64)
	return n
}
