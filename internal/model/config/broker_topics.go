package config

// brokerTopicKeys configure topic defaults and leader election. Sorted by name.
var brokerTopicKeys = []Def{
	{Name: "auto.create.topics.enable", Type: Boolean, Default: "true", Importance: High,
		Doc: "Whether a topic is created automatically when a client first requests it."},
	{Name: "auto.leader.rebalance.enable", Type: Boolean, Default: "true", Importance: High,
		Doc: "Whether leadership is automatically moved back to the preferred replica."},
	{Name: DefaultFactorKey, Type: Int, Default: "1", Importance: Medium,
		Doc: "Default replication factor of new topics. If no node sets it, it is the number of registered, uncordoned brokers, up to 3."},
	{Name: "delete.topic.enable", Type: Boolean, Default: "true", Importance: High,
		Doc: "Whether topics may be deleted."},
	{Name: "leader.imbalance.check.interval.seconds", Type: Long, Default: "300", Rule: Rule{Kind: AtLeast, Min: 1}, Importance: High,
		Doc: "Interval in seconds between checks for partitions that are not led by their preferred replica."},
	{Name: "min.insync.replicas", Type: Int, Default: "1", Rule: Rule{Kind: AtLeast, Min: 1}, Importance: High, Update: ClusterWide,
		Doc: "Minimum number of in-sync replicas required to accept a write with acks=all."},
	{Name: "num.partitions", Type: Int, Default: "1", Rule: Rule{Kind: AtLeast, Min: 1}, Importance: Medium,
		Doc: "Default number of partitions of new topics."},
	{Name: "unclean.leader.election.enable", Type: Boolean, Default: "false", Importance: High, Update: ClusterWide,
		Doc: "Whether a replica outside the ISR may be elected leader as a last resort. This can lose data."},
	{Name: "unclean.leader.election.interval.ms", Type: Long, Default: "300000", Rule: Rule{Kind: AtLeast, Min: 1},
		Importance: Medium, Internal: true,
		Doc: "Interval in milliseconds at which the controller checks for partitions that need an unclean leader election."},
}
