package config

import (
	"strconv"
	"strings"
)

// Configs of a share group's dead letters (KIP-1191).
const (
	DeadLetterTopicKey  = "errors.deadletterqueue.topic.name"         // of the group
	DeadLetterCopyKey   = "errors.deadletterqueue.copy.record.enable" // of the group
	FailedRecordsKey    = "share.failed.records"                      // of the group
	DeadLetterEnableKey = "errors.deadletterqueue.group.enable"       // of the topic
)

const (
	// DeadLetterMaxMessageBytes is the size limit of a new dead-letter topic. It is just below the default of socket.request.max.bytes,
	// so that the topic accepts the copy of a record from any other.
	DeadLetterMaxMessageBytes = 100_000_000
	// minDeadLetterRetentionMs is 14 days.
	minDeadLetterRetentionMs = 14 * 24 * 60 * 60 * 1000
)

// AcceptsDeadLetters reports whether a topic's configs set DeadLetterEnableKey.
func AcceptsDeadLetters(configs map[string]string) bool {
	return strings.EqualFold(strings.TrimSpace(configs[DeadLetterEnableKey]), "true")
}

// DeadLetterTopicConfigs returns the configs of a new dead-letter topic. defaultRetentionMs is the retention time that the topic would
// have without them, or -1 for no limit.
func DeadLetterTopicConfigs(defaultRetentionMs int64) map[string]string {
	retentionMs := defaultRetentionMs
	if retentionMs >= 0 {
		retentionMs = max(retentionMs, minDeadLetterRetentionMs)
	}
	return map[string]string{
		DeadLetterEnableKey: "true",
		"cleanup.policy":    "delete",
		"retention.ms":      strconv.FormatInt(retentionMs, 10),
		"retention.bytes":   "-1",
		"max.message.bytes": strconv.Itoa(DeadLetterMaxMessageBytes),
	}
}
