package node

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Broker configs of dead letters.
const (
	deadLetterPrefixKey = "errors.deadletterqueue.topic.name.prefix"
	deadLetterCreateKey = "errors.deadletterqueue.auto.create.topics.enable"
)

// setUpDeadLetters is the repair of a dead-letter topic that a group names.
const setUpDeadLetters = " To set it up, run brolga group alter GROUP --dead-letter-topic TOPIC."

// errAwaitsMirror is no share.Refusal, because consumers move before their topics are promoted, and must not drop letters meanwhile.
var errAwaitsMirror = wire.Errorf(wire.LeaderNotAvailable, "a mirror copies it or has reserved its name, so promote it")

// Topic implements share.DeadLetterWriter. resources.Admin.DeadLetterWarning checks the same conditions for clients.
func (d deadLetters) Topic(group string) (share.DeadLetterTopic, error) {
	image := d.b.Image()
	broker, configs := d.b.effectiveIn(image), image.Config(metadata.GroupResource, group)
	prefix, _ := broker.Lookup(deadLetterPrefixKey)
	copies, _, _ := broker.GroupValue(config.DeadLetterCopyKey, configs)

	name, automatic := deadLetterSettings(image, broker, configs)
	failed, _, _ := broker.GroupValue(config.FailedRecordsKey, configs)
	topic := share.DeadLetterTopic{Name: name, Automatic: automatic, Copy: copies == "true", Drop: failed == "drop"}
	if automatic {
		_, copyIsSet := configs[config.DeadLetterCopyKey]
		topic.Name = automaticDeadLetterTopic(image, prefix, group)
		topic.Copy = topic.Copy || !copyIsSet
	}

	exists := image.TopicByName(topic.Name) != nil
	settings := d.b.topicSettings(image, topic.Name)
	topic.MaxBytes = config.DeadLetterMaxMessageBytes
	if exists {
		topic.MaxBytes = int(min(settings.MaxMessageBytes, settings.SegmentBytes))
	}

	switch mayCreate, _ := broker.Lookup(deadLetterCreateKey); {
	case topic.Name == "":
		return share.DeadLetterTopic{Drop: true}, share.Refusal("The group no longer has a dead-letter topic.")
	case !strings.HasPrefix(topic.Name, prefix):
		return topic, share.Refusal("Its name does not start with " + prefix + " (" + deadLetterPrefixKey + "). Choose one that does.")
	case image.MirrorState(topic.Name).Attached(), !exists && !automatic && image.ReservedByMirror(topic.Name):
		return topic, errAwaitsMirror
	case !exists && (automatic || mayCreate == "true"):
		return topic, nil // Write creates it
	case !exists:
		return topic, share.Refusal("It does not exist." + setUpDeadLetters)
	case !settings.DeadLetterQueue:
		return topic, share.Refusal("It lacks " + config.DeadLetterEnableKey + "=true." + setUpDeadLetters)
	case settings.Compact && !topic.Drop:
		return topic, share.Refusal("It is compacted, so it would keep only one letter for each key. Set its cleanup.policy to delete.")
	}
	return topic, nil
}

// Exposure implements share.DeadLetterWriter.
func (d deadLetters) Exposure(topic, source string) string {
	authorizer := d.b.security.Authorizer()
	if authorizer == nil {
		return ""
	}

	acl := d.b.Image().ExposingACL(topic, source, authorizer.AllowIfNoACL)
	switch {
	case acl == nil:
		return ""
	case acl.ResourceName == "":
		return "Topic " + topic + " has no ACLs, so allow.everyone.if.no.acl.found lets everyone read it."
	case acl.Permission == auth.Allow:
		return "This ACL allows reading the letters, and has no match on topic " + source + ": " + acl.String() + "."
	}
	return "This ACL denies reading the records, and has no match on topic " + topic + ": " + acl.String() + "."
}

// deadLetterSettings returns the dead-letter topic that a group names, or whether it gets an automatic one instead.
func deadLetterSettings(image *metadata.Image, broker *config.Effective, configs map[string]string) (named string, automatic bool) {
	if image.Feature(metadata.ShareVersion) < 2 { // the level of KIP-1191
		return "", false
	}
	named, _, _ = broker.GroupValue(config.DeadLetterTopicKey, configs)
	failed, _, _ := broker.GroupValue(config.FailedRecordsKey, configs)
	return named, named == "" && failed == "keep"
}

// notInTopicName matches what a group ID may contain, but a topic name may not.
var notInTopicName = regexp.MustCompile(`[^A-Za-z0-9._-]+`)

// automaticDeadLetterTopic returns the dead-letter topic of a group that names none. It may not exist yet.
//
// No link between the two is stored. The name follows from the group ID and from the topics that exist, so all brokers agree on it, and so
// does a cluster that has the topic from a mirror or a backup. The rules must therefore never change.
func automaticDeadLetterTopic(image *metadata.Image, prefix, group string) string {
	prefix = cmp.Or(prefix, "dlq.") // without one, a group could take the name of an application's topic
	plain := prefix + group

	// A name with the hash of the group ID can only be meant for this group, so it wins if it exists.
	const maxStem = 200
	stem := notInTopicName.ReplaceAllString(group, "-")
	stem = prefix + stem[:min(len(stem), max(maxStem-len(prefix), 0))]
	var hashed string
	for attempt := 0; ; attempt++ {
		hashed = fmt.Sprintf("%s-%.6x", stem, sha256.Sum256(fmt.Append(nil, attempt, " ", group)))
		if acceptsDeadLetters(image, hashed) {
			return hashed
		}
		if image.TopicByName(hashed) == nil {
			break
		}
	}

	if acceptsDeadLetters(image, plain) && !isNamedByAGroup(image, plain) {
		return plain
	}
	free := controller.CanCreateTopic(image, plain) && !image.ReservedByMirror(plain)
	if free && !isNamedByAGroup(image, plain) {
		return plain
	}
	return hashed
}

func acceptsDeadLetters(image *metadata.Image, topic string) bool {
	return config.AcceptsDeadLetters(image.Config(metadata.TopicResource, topic))
}

// isNamedByAGroup reports whether any group's configs name a topic as their dead-letter topic.
func isNamedByAGroup(image *metadata.Image, topic string) bool {
	for _, configs := range image.ConfigsOfType(metadata.GroupResource) {
		if strings.TrimSpace(configs[config.DeadLetterTopicKey]) == topic {
			return true
		}
	}
	return false
}
