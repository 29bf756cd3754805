package metrics

import "strconv"

// Share holds the metrics of the leader of share partitions (KIP-932, KIP-1191).
type Share struct {
	// Results counts acknowledged records, indexed by the protocol's acknowledgement type.
	Results [len(resultNames)]Counter
	// LockTimeouts counts acquisition locks that expired before an acknowledgement.
	LockTimeouts Counter
	DeadLetters  Counter // records written to dead-letter topics
	// DroppedDeadLetters counts batches that a dead-letter topic rejected with a non-retriable error.
	DroppedDeadLetters Counter
	Counts             Source[ShareCounts]
	Records            Source[[]ShareRecords]
}

// resultNames are Kafka's names of the acknowledgement types.
var resultNames = [...]string{"Gap", "Accept", "Release", "Reject", "Renew"}

// ShareCounts counts the share sessions and share partitions on this broker.
type ShareCounts struct{ Sessions, Partitions int }

// ShareRecords counts the records of a share group in a partition.
type ShareRecords struct {
	Group, Topic string
	Partition    int32
	Acquired     int64 // currently held by members
	// Blocked, DeadLettered and Dropped are those of adminapi.QueueStatus.
	Blocked, DeadLettered, Dropped int64
}

func (s *Share) collect(out *emitter) {
	results := out.desc("kafka_server_sharegroupmetrics_recordacknowledgements_total",
		"Records acknowledged by share consumers, by acknowledgement type.", "ackType")
	for i := range s.Results {
		out.counter(results, s.Results[i].Value(), resultNames[i])
	}
	out.plainCounter("kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total", "Acquisition locks that timed out.",
		&s.LockTimeouts)
	out.plainCounter("kafka_server_sharegroupmetrics_deadletterqueuerecordcount", "Records written to dead-letter topics.", &s.DeadLetters)
	out.plainCounter("kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total",
		"Batches that a dead-letter topic rejected with a non-retriable error.", &s.DroppedDeadLetters)

	if c, ok := s.Counts.call(); ok {
		out.gauge("kafka_server_sharesessioncache_sharesessionscount", "Share sessions on this broker.", c.Sessions)
		out.gauge("kafka_server_sharesessioncache_sharepartitionscount", "Share partitions on this broker.", c.Partitions)
	}

	if all, ok := s.Records.call(); ok {
		acquired := out.desc("kafka_server_sharepartitionmetrics_acquiredrecordcount", "Records currently acquired by members of a share group.",
			"group", "topic", "partition")
		blocked := out.desc("brolga_share_blocked_records", "Records that wait for an earlier record with the same key.",
			"group", "topic", "partition")
		deadLettered := out.desc("brolga_share_dead_lettered_records_total", "Records that a share group wrote to its dead-letter topic.",
			"group", "topic", "partition")
		dropped := out.desc("brolga_share_dropped_records_total",
			"Records that failed and were not dead-lettered, and offsets that were deleted before they were complete.",
			"group", "topic", "partition")
		for _, records := range all {
			labels := []string{records.Group, records.Topic, strconv.Itoa(int(records.Partition))}
			out.value(acquired, float64(records.Acquired), labels...)
			out.value(blocked, float64(records.Blocked), labels...)
			out.counter(deadLettered, records.DeadLettered, labels...)
			out.counter(dropped, records.Dropped, labels...)
		}
	}
}
