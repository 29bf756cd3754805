package config

import (
	"slices"
	"strings"
)

// removedKeys are obsolete keys of earlier Kafka releases. They are accepted silently, because old files contain them.
// Sorted by name.
var removedKeys = []string{
	"auto.include.jmx.reporter",
	"broker.id.generation.enable",
	"control.plane.listener.name",
	"controlled.shutdown.max.retries",
	"controlled.shutdown.retry.backoff.ms",
	"delegation.token.master.key",
	"eligible.leader.replicas.enable",
	"group.share.enable",
	"group.share.max.groups",
	"inter.broker.protocol.version",
	"leader.imbalance.per.broker.percentage",
	"log.message.downconversion.enable",
	"log.message.format.version",
	"log.message.timestamp.difference.max.ms",
	"offsets.commit.required.acks",
	"password.encoder.cipher.algorithm",
	"password.encoder.iterations",
	"password.encoder.key.length",
	"password.encoder.keyfactory.algorithm",
	"password.encoder.old.secret",
	"password.encoder.secret",
	"reserved.broker.max.id",
}

// isRemovedKey reports whether name is an obsolete key of an earlier Kafka release.
func isRemovedKey(name string) bool {
	return strings.HasPrefix(name, "zookeeper.") || slices.Contains(removedKeys, name)
}
