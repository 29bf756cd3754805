package config

import "strings"

// MirroredTopicConfig reports whether a mirror copies a topic config from its source. Replication, throttle, tiering and vendor
// settings stay local, and unknown ones are not copied.
func MirroredTopicConfig(name string) bool {
	def, known := Topic(name)
	if !known || def.Own || name == "min.insync.replicas" || name == "unclean.leader.election.enable" {
		return false
	}
	for _, prefix := range []string{"remote.", "local.retention.", "leader.replication.", "follower.replication.", "internal."} {
		if strings.HasPrefix(name, prefix) {
			return false
		}
	}
	return true
}
