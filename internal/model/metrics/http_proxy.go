package metrics

// HTTPProxyCounts describes the HTTP proxy of a node.
type HTTPProxyCounts struct {
	// Requests counts all requests, Rejected those that exceeded a limit, and Errors those with a status of 500 or above.
	Requests, Rejected, Errors int64
	// Produced counts the acknowledged records, ProduceFailures the others, and Consumed those sent to clients.
	Produced, ProduceFailures, Consumed int64
	Streams, Instances                  int
}

func collectHTTPProxy(out *emitter, source *Source[HTTPProxyCounts]) {
	counts, ok := source.call()
	if !ok {
		return
	}

	counter := func(name, help string, n int64) { out.counter(out.desc(name, help), n) }
	counter("brolga_http_proxy_requests_total", "Requests to the HTTP proxy.", counts.Requests)
	counter("brolga_http_proxy_rejected_requests_total", "Requests that the HTTP proxy rejected because of a limit.", counts.Rejected)
	counter("brolga_http_proxy_failed_requests_total", "Requests to the HTTP proxy that ended with a server error.", counts.Errors)
	counter("brolga_http_proxy_produced_records_total", "Records that the HTTP proxy has written.", counts.Produced)
	counter("brolga_http_proxy_failed_records_total", "Records that the HTTP proxy sent without an acknowledgment.", counts.ProduceFailures)
	counter("brolga_http_proxy_consumed_records_total", "Records that the HTTP proxy has sent to its clients.", counts.Consumed)

	out.gauge("brolga_http_proxy_streams", "Number of open streams of the HTTP proxy.", counts.Streams)
	out.gauge("brolga_http_proxy_consumer_instances", "Number of consumer instances of the HTTP proxy.", counts.Instances)
}
