package config

// clientMetricsKeys are the keys of a client metrics subscription (KIP-714). Sorted by name.
var clientMetricsKeys = []Def{
	{Name: "interval.ms", Type: Int, Default: "300000", Importance: Medium,
		Doc: "Interval in milliseconds at which clients push metrics, from 100 to 3600000."},
	{Name: "match", Type: List, Default: "", Importance: Medium,
		Doc: "Clients that the subscription applies to, as selector=pattern entries; empty for all."},
	{Name: "metrics", Type: List, Default: "", Importance: Medium,
		Doc: "Prefixes of the metrics to push; * for all, empty for none."},
}
