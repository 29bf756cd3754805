package config

import (
	"slices"
	"strings"
)

// keysWithoutEffect are the keys that are accepted but have no effect, grouped by reason: they apply to the JVM or to a
// feature that this release does not support. A name that ends with a dot matches all keys with that prefix, other than
// those listed in except.
var keysWithoutEffect = []struct {
	reason string
	names  []string
	except []string
}{
	{reason: "brolga does not run on the JVM and has no such threads, queues or classes", names: []string{
		"background.threads", "num.io.threads", "num.network.threads", "group.coordinator.threads", "group.coordinator.background.threads",
		"queued.max.requests", "delete.records.purgatory.purge.interval.requests", "fetch.purgatory.purge.interval.requests",
		"producer.purgatory.purge.interval.requests", "share.fetch.purgatory.purge.interval.requests", "share.coordinator.threads",
		"group.share.persister.class.name", "group.share.dlq.manager.class.name", "metric.reporters", "kafka.metrics.",
		"metrics.", "security.providers",
	}, except: []string{"metrics.listener"}},
	{reason: "Go's TLS implementation has no such option", names: []string{
		"ssl.keymanager.algorithm", "ssl.trustmanager.algorithm", "ssl.provider", "ssl.secure.random.implementation",
	}},
	{reason: "this release does not support Kerberos", names: []string{"sasl.kerberos."}},
	{reason: "tiered storage is built in and keeps its metadata in the quorum", names: []string{
		"remote.log.metadata.", "remote.log.storage.manager.class.path", "remote.log.manager.thread.pool.size",
		"remote.log.manager.follower.thread.pool.size",
	}},
	{reason: "warm-up tasks are not assigned, as in Kafka 4.4", names: []string{"group.streams.num.warmup.replicas"}},
	{reason: "remote reads are limited by storage.cache.bytes", names: []string{"remote.log.index.file.cache.", "remote.log.reader."}},
	{reason: "assignments are always computed outside the coordinator's event loop",
		names: []string{"group.consumer.assignor.offload.enable", "group.share.assignor.offload.enable",
			"group.streams.assignor.offload.enable"}},
	{reason: "this release does not support two-phase commit", names: []string{"transaction.two.phase.commit.enable"}},
	{reason: "ACLs are part of the metadata, so listeners do not wait for the authorizer", names: []string{"early.start.listeners"}},
	{reason: "coordinators write records immediately, without lingering",
		names: []string{"group.coordinator.append.linger.ms", "share.coordinator.append.linger.ms"}},
	{reason: "this release has no unstable versions", names: []string{"unstable.api.versions.enable", "unstable.feature.versions.enable"}},
}

// NoEffect returns why a broker key has no effect in this release; ok is false if it has one. A
// listener's prefix is ignored.
func NoEffect(name string) (reason string, ok bool) {
	_, _, name = SplitListenerPrefix(name)
	for _, group := range keysWithoutEffect {
		if !slices.Contains(group.except, name) && matchesAny(group.names, name) {
			return group.reason, true
		}
	}
	return "", false
}

// matchesAny reports whether a key is among names, in which one that ends with a dot is a prefix.
func matchesAny(names []string, key string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return n == key || (strings.HasSuffix(n, ".") && strings.HasPrefix(key, n)) })
}

// WithoutEffect returns the given keys that have no effect, sorted and grouped by reason.
func WithoutEffect(names []string) map[string][]string {
	byReason := map[string][]string{}
	for _, name := range names {
		if reason, ok := NoEffect(name); ok {
			byReason[reason] = append(byReason[reason], name)
		}
	}

	for _, names := range byReason {
		slices.Sort(names)
	}
	return byReason
}
