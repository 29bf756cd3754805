package metrics

// Resources of client quotas, named like the types of Kafka's MBeans.
const (
	QuotaProduce    = "Produce"
	QuotaFetch      = "Fetch"
	QuotaRequest    = "Request"
	QuotaMutation   = "ControllerMutation"
	QuotaConnection = "Connection"
)

// QuotaResource describes the enforcement of one kind of client quota.
type QuotaResource struct {
	Name string // one of the Quota constants
	// Buckets is the number of client groups whose usage is tracked. Throttled is the number of requests or connections
	// that have been throttled.
	Buckets   int
	Throttled int64
	// Top holds a bounded number of the buckets, which limits the cardinality of the metrics.
	Top []QuotaUsage
}

// QuotaUsage is the recent usage of the clients that share a quota. The labels must be valid UTF-8.
type QuotaUsage struct {
	User, ClientID, IP string
	// Rate and Limit are in the unit of the quota. Tokens is the remaining burst, which is negative during throttling.
	Rate, Limit, Tokens float64
	// ThrottleMs is the average throttle time of the recently throttled requests.
	ThrottleMs float64
}

func collectQuotas(out *emitter, source *Source[[]QuotaResource]) {
	resources, ok := source.call()
	if !ok {
		return
	}

	const prefix = "kafka_server_quota_"
	labels := []string{"resource", "user", "clientId"}
	var (
		bytes     = out.desc(prefix+"byte_rate", "Bytes per second produced or fetched by the clients that share a quota.", labels...)
		requests  = out.desc(prefix+"request_time", "Request handling time of the clients that share a quota, in percent of one CPU.", labels...)
		mutations = out.desc(prefix+"mutation_rate", "Partitions created or deleted per second by the clients that share a quota.", labels...)
		tokens    = out.desc(prefix+"tokens", "Partitions that can be created or deleted before the clients are throttled.", labels...)
		throttle  = out.desc(prefix+"throttle_time", "Average throttle time of recently throttled requests, in milliseconds.", labels...)
		limit     = out.desc("brolga_quota_limit", "The quota that applies to the clients.", labels...)
		accepted  = out.desc("kafka_server_socket_server_metrics_connection_accept_rate",
			"Connections accepted per second from an address that has a quota.", "ip")
		buckets   = out.desc("brolga_quota_buckets", "Groups of clients whose usage of a quota is tracked.", "resource")
		throttled = out.desc("brolga_quota_throttled_total", "Requests or connections that were throttled by a client quota.", "resource")
	)

	for _, resource := range resources {
		out.value(buckets, float64(resource.Buckets), resource.Name)
		out.counter(throttled, resource.Throttled, resource.Name)

		for _, usage := range resource.Top {
			values := []string{resource.Name, usage.User, usage.ClientID}
			switch resource.Name {
			case QuotaConnection:
				out.value(accepted, usage.Rate, usage.IP)
				continue // the metrics below have no label for its address
			case QuotaRequest:
				out.value(requests, usage.Rate, values...)
			case QuotaMutation:
				out.value(mutations, usage.Rate, values...)
				out.value(tokens, usage.Tokens, values...)
			default:
				out.value(bytes, usage.Rate, values...)
			}
			out.value(throttle, usage.ThrottleMs, values...)
			out.value(limit, usage.Limit, values...)
		}
	}
}
