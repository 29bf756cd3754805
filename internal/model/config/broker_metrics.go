package config

// metricsKeys configure Kafka's metrics reporters. Sorted by name.
var metricsKeys = []Def{
	{Name: "kafka.metrics.polling.interval.secs", Type: Int, Default: "10", Rule: Rule{Kind: AtLeast, Min: 1}, Importance: Low,
		Doc: "Polling interval in seconds for kafka.metrics.reporters."},
	{Name: "kafka.metrics.reporters", Type: List, Default: "", Importance: Low,
		Doc: "Java classes that report Yammer metrics. Java classes cannot be loaded."},
	{Name: "metric.reporters", Type: List, Default: "org.apache.kafka.common.metrics.JmxReporter", Importance: Low, Update: ClusterWide,
		Doc: "Java classes that report metrics. JmxReporter is accepted; Prometheus metrics are built in."},
	{Name: "metrics.num.samples", Type: Int, Default: "2", Rule: Rule{Kind: AtLeast, Min: 1}, Importance: Low,
		Doc: "Number of samples retained to compute a rate."},
	{Name: "metrics.recording.level", Type: String, Default: "INFO", Importance: Low,
		Doc: "Highest recording level for metrics: INFO, DEBUG or TRACE."},
	{Name: "metrics.sample.window.ms", Type: Long, Default: "30000", Rule: Rule{Kind: AtLeast, Min: 1}, Importance: Low,
		Doc: "Length of a metrics sample window in milliseconds."},
}
