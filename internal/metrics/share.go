package metrics

import "strconv"

// Share has the metrics of the leader of share partitions (KIP-932, KIP-1191).
type Share struct {
	// Results counts what members said about records, by the protocol's number of the result.
	Results [len(resultNames)]Counter
	// LockTimeouts counts how often locks ended before there was a result.
	LockTimeouts Counter
	DeadLetters  Counter // records in dead-letter topics
	// LostLetters counts batches of dead letters that their topic will never take.
	LostLetters Counter
	Counts      Source[ShareCounts]
	Acquired    Source[[]AcquiredRecords]
}

// resultNames are Kafka's names of the results, by number.
var resultNames = [...]string{"Gap", "Accept", "Release", "Reject", "Renew"}

// ShareCounts describes what share groups have at this broker.
type ShareCounts struct{ Sessions, Partitions int }

// AcquiredRecords is how many records of a partition members of a share group hold now.
type AcquiredRecords struct {
	Group, Topic string
	Partition    int32
	Records      int64
}

func (s *Share) collect(out *emitter) {
	results := out.desc("kafka_server_sharegroupmetrics_recordacknowledgements_total",
		"Records that members of share groups said something about.", "ackType")
	for i := range s.Results {
		out.counter(results, s.Results[i].Value(), resultNames[i])
	}
	out.plainCounter("kafka_server_sharepartitionmetrics_acquisitionlocktimeout_total", "Locks of share groups that ended by time.",
		&s.LockTimeouts)
	out.plainCounter("kafka_server_sharegroupmetrics_deadletterqueuerecordcount", "Records written to dead-letter topics.", &s.DeadLetters)
	out.plainCounter("kafka_server_sharegroupmetrics_deadletterqueuefailedproducerequests_total",
		"Batches that dead-letter topics refused for good.", &s.LostLetters)
	if c, ok := s.Counts.call(); ok {
		out.gauge("kafka_server_sharesessioncache_sharesessionscount", "Members of share groups with a session at this broker.", c.Sessions)
		out.gauge("kafka_server_sharesessioncache_sharepartitionscount", "Partitions that share groups read here.", c.Partitions)
	}
	if all, ok := s.Acquired.call(); ok {
		d := out.desc("kafka_server_sharepartitionmetrics_acquiredrecordcount", "Records that members of a share group hold now.",
			"group", "topic", "partition")
		for _, a := range all {
			out.value(d, float64(a.Records), a.Group, a.Topic, strconv.Itoa(int(a.Partition)))
		}
	}
}
