package config

// throttleKeys configure replication throttles (KIP-73). They are dynamic only: they are ignored in a file, and
// DescribeConfigs lists them only when they are set. Sorted by name.
var throttleKeys = []Def{
	{Name: "follower.replication.throttled.rate", Type: Long, Default: "9223372036854775807", Rule: Rule{Kind: AtLeast, Min: 0},
		Importance: Medium, Update: ClusterWide, DynamicOnly: true,
		Doc: "Maximum rate in bytes per second at which throttled replicas on this broker fetch; set during partition reassignment."},
	{Name: "leader.replication.throttled.rate", Type: Long, Default: "9223372036854775807", Rule: Rule{Kind: AtLeast, Min: 0},
		Importance: Medium, Update: ClusterWide, DynamicOnly: true,
		Doc: "Maximum rate in bytes per second at which this broker serves throttled replicas; set during partition reassignment."},
	{Name: "replica.alter.log.dirs.io.max.bytes.per.second", Type: Long, Default: "9223372036854775807",
		Rule: Rule{Kind: AtLeast, Min: 0}, Importance: Medium, Update: ClusterWide, DynamicOnly: true,
		Doc: "Maximum rate in bytes per second at which replicas are copied between this broker's log directories."},
}
