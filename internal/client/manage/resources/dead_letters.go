package resources

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/config"
)

const shareVersionTooLow = "the feature share.version is below 2. Raise it with kafka-features upgrade --feature share.version=2."

// DeadLetterWarning says why the brokers would not write to a dead-letter topic, or why that is unknown. It returns "" if topic is "" or
// meets the conditions of node.deadLetters, apart from the ACLs of the brokers' own identity, which a client does not know.
//
// newBroker and newTopic are configs that are about to be set. Unless newTopic is nil, the topic will also be created if it is missing.
func (a Admin) DeadLetterWarning(ctx context.Context, topic string, newBroker, newTopic map[string]string) string {
	const (
		prefixKey = "errors.deadletterqueue.topic.name.prefix"
		createKey = "errors.deadletterqueue.auto.create.topics.enable"
	)
	if topic = strings.TrimSpace(topic); topic == "" {
		return ""
	}

	// The configs of the brokers and of the topic are merged, with the new ones on top of the current ones.
	configs, caveat := a.anyBrokerConfigs(ctx), ""
	if configs == nil {
		configs = map[string]string{prefixKey: "dlq."}
		caveat = " This assumes the brokers' defaults, because their configs could not be read."
	}

	topics, err := a.Configs(ctx, kmsg.ConfigResourceTypeTopic, topic)
	missing := errors.Is(err, kerr.UnknownTopicOrPartition)
	maps.Copy(configs, newBroker)
	maps.Copy(configs, topics[topic].Effective)
	maps.Copy(configs, newTopic)

	var reason string
	switch {
	case a.lacksDeadLetters(ctx):
		reason = shareVersionTooLow
	case !strings.HasPrefix(topic, configs[prefixKey]):
		reason = fmt.Sprintf("its name does not start with %q (%s).%s Choose a name that does.", configs[prefixKey], prefixKey, caveat)
	case err != nil && !missing:
		return fmt.Sprintf("Dead-letter topic %s could not be checked (%v).", topic, err)
	case missing && newTopic == nil && configs[createKey] == "true":
		return "" // the brokers create it
	case missing && newTopic == nil:
		reason = "it does not exist." + caveat + " Create it with brolga group alter --dead-letter-topic."
	case configs[config.DeadLetterEnableKey] != "true":
		reason = "it lacks errors.deadletterqueue.group.enable=true. Set that on the topic, or use brolga group alter --dead-letter-topic."
	case strings.Contains(configs["cleanup.policy"], "compact"):
		reason = "it is compacted, which keeps only one for each key. Choose a topic with cleanup.policy=delete."
	default:
		return ""
	}
	return "Dead letters cannot be stored in topic " + topic + ", because " + reason
}

// DeadLetterTopicConfigs returns the configs that the brokers give a dead-letter topic that they create.
func (a Admin) DeadLetterTopicConfigs(ctx context.Context) map[string]string {
	retentionMs, _ := strconv.ParseInt(a.defaultRetention(ctx), 10, 64)
	return config.DeadLetterTopicConfigs(retentionMs)
}

// DropsFailedRecords reports whether a share group with these configs is known to have no dead-letter topic.
func (a Admin) DropsFailedRecords(ctx context.Context, configs map[string]string) bool {
	features, err := clusterinfo.ReadFeatures(ctx, a)
	isKafka := err == nil && !features.AdminAPI
	needsName := isKafka || configs[config.FailedRecordsKey] == "drop"
	return (needsName && configs[config.DeadLetterTopicKey] == "") || a.lacksDeadLetters(ctx)
}

// lacksDeadLetters reports whether the feature share.version is known to be too low for dead letters.
func (a Admin) lacksDeadLetters(ctx context.Context) bool {
	versions, err := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, a)
	if err != nil || len(versions.FinalizedFeatures) == 0 {
		return false
	}

	// Brokers omit a feature whose level is 0.
	return !slices.ContainsFunc(versions.FinalizedFeatures, func(f kmsg.ApiVersionsResponseFinalizedFeature) bool {
		return f.Name == "share.version" && f.MaxVersionLevel >= 2
	})
}
