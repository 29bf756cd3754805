package resources

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Configs of a share group's dead letters (KIP-1191).
const (
	DeadLetterTopicKey  = "errors.deadletterqueue.topic.name"         // of the group
	DeadLetterCopyKey   = "errors.deadletterqueue.copy.record.enable" // of the group
	DeadLetterEnableKey = "errors.deadletterqueue.group.enable"       // of the topic
)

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
	configs := map[string]string{prefixKey: "dlq."}
	caveat := " This assumes the brokers' defaults, because their configs could not be read."
	if brokers, _ := a.brokerConfigs(ctx, ""); len(brokers) > 0 {
		configs, caveat = brokers[0].Effective, ""
	}

	topics, err := a.Configs(ctx, kmsg.ConfigResourceTypeTopic, topic)
	missing := errors.Is(err, kerr.UnknownTopicOrPartition)
	maps.Copy(configs, newBroker)
	maps.Copy(configs, topics[topic].Effective)
	maps.Copy(configs, newTopic)

	versions, _ := kmsg.NewPtrApiVersionsRequest().RequestWith(ctx, a) // after an error, the feature is not checked
	tooOld := func(f kmsg.ApiVersionsResponseFinalizedFeature) bool {
		return f.Name == "share.version" && f.MaxVersionLevel < 2
	}

	var reason string
	switch {
	case versions != nil && slices.ContainsFunc(versions.FinalizedFeatures, tooOld):
		reason = "the feature share.version is below 2."
	case !strings.HasPrefix(topic, configs[prefixKey]):
		reason = fmt.Sprintf("its name does not start with %q (%s).%s", configs[prefixKey], prefixKey, caveat)
	case err != nil && !missing:
		return fmt.Sprintf("Dead-letter topic %s could not be checked (%v).", topic, err)
	case missing && newTopic == nil && configs[createKey] == "true":
		return "" // the brokers create it
	case missing && newTopic == nil:
		reason = "it does not exist." + caveat
	case configs[DeadLetterEnableKey] != "true":
		reason = "it lacks " + DeadLetterEnableKey + "=true."
	case strings.Contains(configs["cleanup.policy"], "compact"):
		reason = "it is compacted, so it refuses those without a key and keeps only one for each key."
	default:
		return ""
	}
	return "Dead letters for topic " + topic + " would be dropped, because " + reason
}

// KeyOrderWarnings says what would become of a failing key's records in a group that keeps keys in order. The group has the effective
// configs current, and is about to get those in set and lose those in unset.
func KeyOrderWarnings(group string, current, set map[string]string, unset []string) []string {
	lacks := func(key string) bool {
		value, changed := set[key]
		if !changed && !slices.Contains(unset, key) {
			value = current[key]
		}
		return value == "" || value == "0"
	}

	var warnings []string
	if lacks(DeadLetterTopicKey) {
		warnings = append(warnings, "Group "+group+" has no dead-letter topic, so a failing key's records would be dropped one after another. "+
			"To keep them, use brolga group alter --dead-letter-topic.")
	}
	if lacks("share.retry.backoff.ms") {
		warnings = append(warnings, "Group "+group+" has no retry backoff, so a failing key's records would use up their attempts at once, "+
			"one after another. Set share.retry.backoff.ms.")
	}
	return warnings
}
