package config

import (
	"cmp"
	"maps"
	"strconv"
)

// ReplacesZooKeeperKey marks the nodes of a cluster that was configured for ZooKeeper. In such a cluster one of Kafka's brokers was
// also the controller, so only the brokers have the controller's settings.
const ReplacesZooKeeperKey = "controller.replaces.zookeeper"

// DefaultFactorKey sets the replication factor of new topics. If no node sets it, metadata.Image.DefaultReplicationFactor applies instead
// of the default in its definition.
const DefaultFactorKey = "default.replication.factor"

// StoredKeys must have one value on all nodes, so every cluster stores them in its metadata.
var StoredKeys = []string{"log.durability", "min.insync.replicas"}

// SharedKeys are the StoredKeys, and the keys that a controller in ZooKeeper's place takes from the brokers.
var SharedKeys = append([]string{
	"auto.leader.rebalance.enable", DefaultFactorKey, "delete.topic.enable", "num.partitions", "unclean.leader.election.enable",
}, StoredKeys...)

// CompareSafety orders two canonical values of one of the SharedKeys. The safer one is greater: the larger number, false, or fsync.
// No value is less safe than "".
func CompareSafety(a, b string) int {
	safety := func(value string) int {
		if value == "false" || value == "fsync" {
			return 1
		}
		n, _ := strconv.Atoi(value) // 0 for true and os
		return n
	}
	return cmp.Compare(safety(a), safety(b))
}

// With returns a copy of s with these canonical values of SharedKeys. A default that does not change remains unset.
func (s *Static) With(values map[string]string) *Static {
	changed := *s
	changed.set = maps.Clone(s.set)
	for key, value := range values {
		if value != s.String(key) {
			changed.set[key] = value
		}
	}
	return &changed
}
