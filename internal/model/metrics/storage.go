package metrics

// RemoteTopic counts the tiered storage traffic of one topic (the Remote* meters of BrokerTopicMetrics).
type RemoteTopic struct {
	CopyBytes, CopyRequests, CopyErrors    Counter // uploads
	FetchBytes, FetchRequests, FetchErrors Counter // reads of the remote log
	DeleteRequests, DeleteErrors           Counter // remote segments removed by retention
	AuxStateRequests, AuxStateErrors       Counter // replicas that restart from the remote log's epochs and producer state
}

// Remote returns the topic's tiered storage counters. A topic has no such series until the first call.
func (t *Topic) Remote() *RemoteTopic {
	if t.remote.Load() == nil {
		t.remote.CompareAndSwap(nil, new(RemoteTopic))
	}
	return t.remote.Load()
}

// remoteCounters are the fields of RemoteTopic with their names.
var remoteCounters = [...]struct {
	name, help string
	of         func(*RemoteTopic) *Counter
}{
	{"remotecopybytes", "Bytes uploaded to remote storage.", func(t *RemoteTopic) *Counter { return &t.CopyBytes }},
	{"remotecopyrequests", "Segment uploads.", func(t *RemoteTopic) *Counter { return &t.CopyRequests }},
	{"remotecopyerrors", "Failed segment uploads.", func(t *RemoteTopic) *Counter { return &t.CopyErrors }},
	{"remotefetchbytes", "Bytes fetched from remote storage.", func(t *RemoteTopic) *Counter { return &t.FetchBytes }},
	{"remotefetchrequests", "Fetches from remote storage.", func(t *RemoteTopic) *Counter { return &t.FetchRequests }},
	{"remotefetcherrors", "Failed fetches from remote storage.", func(t *RemoteTopic) *Counter { return &t.FetchErrors }},
	{"remotedeleterequests", "Deletions of remote segments.", func(t *RemoteTopic) *Counter { return &t.DeleteRequests }},
	{"remotedeleteerrors", "Failed deletions of remote segments.", func(t *RemoteTopic) *Counter { return &t.DeleteErrors }},
	{"buildremotelogauxstaterequests", "Attempts to rebuild a replica's state from remote storage.",
		func(t *RemoteTopic) *Counter { return &t.AuxStateRequests }},
	{"buildremotelogauxstateerrors", "Failed attempts to rebuild a replica's state from remote storage.",
		func(t *RemoteTopic) *Counter { return &t.AuxStateErrors }},
}

// RemoteTopicSizes describes the partitions of a tiered topic that this broker leads.
type RemoteTopicSizes struct {
	Topic                             string
	SizeBytes, Segments               int64 // the remote log
	CopyLagBytes, CopyLagSegments     int64 // eligible for upload, but not uploaded
	DeleteLagBytes, DeleteLagSegments int64 // expired, but still part of the remote log
}

// remoteGauges are the fields of RemoteTopicSizes with their names.
var remoteGauges = [...]struct {
	name, help string
	of         func(*RemoteTopicSizes) int64
}{
	{"remotelogsizebytes", "Size of the remote log.", func(t *RemoteTopicSizes) int64 { return t.SizeBytes }},
	{"remotelogmetadatacount", "Segments in the remote log.", func(t *RemoteTopicSizes) int64 { return t.Segments }},
	{"remotecopylagbytes", "Bytes waiting for upload.", func(t *RemoteTopicSizes) int64 { return t.CopyLagBytes }},
	{"remotecopylagsegments", "Segments waiting for upload.", func(t *RemoteTopicSizes) int64 { return t.CopyLagSegments }},
	{"remotedeletelagbytes", "Remote bytes waiting for deletion.", func(t *RemoteTopicSizes) int64 { return t.DeleteLagBytes }},
	{"remotedeletelagsegments", "Remote segments waiting for deletion.", func(t *RemoteTopicSizes) int64 { return t.DeleteLagSegments }},
}

// StoreOperation counts the requests of one kind to the object store. Retries within the client count as one request.
type StoreOperation struct{ Requests, Errors, Bytes Counter }

// StoreState is the state of the object store and its read cache.
type StoreState struct {
	CacheBytes     int64   // memory reserved for reads
	PendingReads   int     // reads that are waiting for a download
	FailingSeconds float64 // how long requests have been failing; 0 if they succeed
}

// CollectorState is the state of garbage collection. Only the storage coordinator reports values other than zero.
type CollectorState struct {
	Suspended      bool // another cluster may be using the same objects
	Failed         bool // the last run failed
	MissingObjects int  // referenced objects that do not exist
}

// Storage holds the metrics of tiered storage. Nothing is reported unless State has a function.
type Storage struct {
	Put, Get, List, Delete StoreOperation
	CorruptReads           Counter // responses that failed validation
	State                  Source[StoreState]
	Collector              Source[CollectorState]
	Topics                 Source[[]RemoteTopicSizes]
}

func (s *Storage) collect(out *emitter, topics *Topics) {
	state, ok := s.State.call()
	if !ok {
		return
	}

	out.value(out.desc("brolga_storage_cache_bytes", "Memory reserved for reads from the object store."), float64(state.CacheBytes))
	out.gauge("brolga_storage_pending_reads", "Reads that are waiting for the object store.", state.PendingReads)
	out.value(out.desc("brolga_storage_failing_seconds", "Time for which requests to the object store have been failing."),
		state.FailingSeconds)
	out.plainCounter("brolga_storage_corrupt_reads_total", "Responses of the object store that failed validation.", &s.CorruptReads)

	requests := out.desc("brolga_storage_requests_total", "Requests to the object store.", "operation")
	errors := out.desc("brolga_storage_request_errors_total", "Failed requests to the object store.", "operation")
	for name, op := range map[string]*StoreOperation{"put": &s.Put, "get": &s.Get, "list": &s.List, "delete": &s.Delete} {
		out.counter(requests, op.Requests.Value(), name)
		out.counter(errors, op.Errors.Value(), name)
	}
	out.plainCounter("brolga_storage_uploaded_bytes_total", "Bytes written to the object store.", &s.Put.Bytes)
	out.plainCounter("brolga_storage_downloaded_bytes_total", "Bytes read from the object store.", &s.Get.Bytes)

	if gc, ok := s.Collector.call(); ok {
		out.gauge("brolga_storage_gc_suspended", "Whether deletion is suspended because of an unknown ownership token.", flag(gc.Suspended))
		out.gauge("brolga_storage_gc_failed", "Whether the last garbage collection failed.", flag(gc.Failed))
		out.gauge("brolga_storage_missing_objects", "Referenced objects that the last garbage collection did not find.", gc.MissingObjects)
	}

	topics.collectRemote(out)
	s.collectSizes(out)
}

// collectSizes reports each topic's gauges and, without a label, their sums.
func (s *Storage) collectSizes(out *emitter) {
	var sizes []RemoteTopicSizes
	for _, gauge := range remoteGauges {
		name := "kafka_server_brokertopicmetrics_" + gauge.name
		perTopic := out.desc(name, gauge.help, "topic")
		if perTopic == nil {
			continue
		}

		// The gauges share the sizes, which are computed only if one of them was requested.
		if sizes == nil {
			sizes, _ = s.Topics.call()
		}

		var sum int64
		for i := range sizes {
			sum += gauge.of(&sizes[i])
			out.value(perTopic, float64(gauge.of(&sizes[i])), sizes[i].Topic)
		}
		out.value(out.desc(name, gauge.help), float64(sum))
	}
}

// collectRemote reports each tiered topic's counters and, without a label, their sums.
func (t *Topics) collectRemote(out *emitter) {
	t.mu.RLock()
	defer t.mu.RUnlock()

	for _, counter := range remoteCounters {
		name := "kafka_server_brokertopicmetrics_" + counter.name + "_total"
		sum := counter.of(t.retired.Remote()).Value()
		perTopic := out.desc(name, counter.help, "topic")
		for topic, counters := range t.byName {
			if remote := counters.remote.Load(); remote != nil {
				sum += counter.of(remote).Value()
				out.counter(perTopic, counter.of(remote).Value(), topic)
			}
		}
		out.counter(out.desc(name, counter.help), sum)
	}
}
