package metrics

import "time"

// Controller holds the metrics of the controller role (QuorumControllerMetrics, ControllerMetadataMetrics).
type Controller struct {
	UncleanElections Counter
	// EligibleElections counts elected leaders outside the ISR that had all committed records
	// (KIP-966).
	EligibleElections Counter
	Elections         Counter
	// MetadataErrors counts failures to read or apply the metadata log.
	MetadataErrors Counter
	// QueueTime is the time that controller events spend in the queue, and ProcessingTime is their processing time.
	QueueTime, ProcessingTime Histogram
	// Started counts controller operations. TimedOut counts those that timed out, and TimedOutHeartbeats the broker
	// heartbeats among them.
	Started, TimedOut, TimedOutHeartbeats Counter
	Counts                                Source[ControllerCounts]
}

// ControllerCounts describes the cluster as a controller sees it.
type ControllerCounts struct {
	Active                        bool
	Topics, Partitions            int
	OfflinePartitions             int // without a leader
	PreferredReplicaImbalance     int // partitions not led by their preferred replica
	ActiveBrokers, FencedBrokers  int
	LastAppliedOffset, LastOffset int64
	// LastAppliedMs is when the last applied record was appended, in Unix milliseconds; 0 if unknown.
	LastAppliedMs       int64
	IgnoredStaticVoters bool
}

func (c *Controller) collect(out *emitter, now time.Time, quorum *Quorum) {
	const stats, events = "kafka_controller_controllerstats_", "kafka_controller_controllereventmanager_"
	out.plainCounter(stats+"uncleanleaderelections_total", "Leaders elected from outside the ISR.", &c.UncleanElections)
	out.plainCounter(stats+"electionfromeligibleleaderreplicas_total", "Leaders elected from the eligible leader replicas.",
		&c.EligibleElections)
	out.plainCounter(stats+"leaderelections_total", "Leader elections.", &c.Elections)
	out.histogram(events+"eventqueuetimems", "Time in milliseconds that controller events waited in the queue.",
		"", "", c.QueueTime.snapshot(now))
	out.histogram(events+"eventqueueprocessingtimems", "Time in milliseconds spent processing controller events.",
		"", "", c.ProcessingTime.snapshot(now))

	counts, ok := c.Counts.call()
	if !ok {
		return
	}

	const prefix = "kafka_controller_kafkacontroller_"
	count := func(name, help string, c *Counter) { out.gauge(prefix+name, help, int(c.Value())) }

	out.gauge(prefix+"activecontrollercount", "1 if this node is the active controller.", flag(counts.Active))
	out.gauge(prefix+"globaltopiccount", "Number of topics in the cluster.", counts.Topics)
	out.gauge(prefix+"globalpartitioncount", "Number of partitions in the cluster.", counts.Partitions)
	out.gauge(prefix+"offlinepartitionscount", "Partitions without a leader.", counts.OfflinePartitions)
	out.gauge(prefix+"preferredreplicaimbalancecount", "Partitions not led by their preferred replica.", counts.PreferredReplicaImbalance)
	out.gauge(prefix+"activebrokercount", "Brokers that are registered and not fenced.", counts.ActiveBrokers)
	out.gauge(prefix+"fencedbrokercount", "Brokers that are registered and fenced.", counts.FencedBrokers)
	out.gauge(prefix+"ignoredstaticvoters", "1 if controller.quorum.voters differs from the actual voters.", flag(counts.IgnoredStaticVoters))
	out.gauge(prefix+"lastappliedrecordoffset", "Offset of the last metadata record applied.", int(counts.LastAppliedOffset))
	out.gauge(prefix+"lastcommittedrecordoffset", "Offset of the last metadata record committed.", int(counts.LastOffset))

	if counts.LastAppliedMs > 0 {
		out.gauge(prefix+"lastappliedrecordtimestamp", "Append time of the last applied metadata record, in Unix milliseconds.",
			int(counts.LastAppliedMs))
		lagMs := now.UnixMilli() - counts.LastAppliedMs
		if counts.Active {
			lagMs = 0 // the active controller applies its own records immediately
		}
		out.gauge(prefix+"lastappliedrecordlagms", "Time in milliseconds since the last applied metadata record was appended.", int(lagMs))
	}

	count("metadataerrorcount", "Failures to read or apply the metadata log.", &c.MetadataErrors)
	count("newactivecontrollerscount", "Number of times this node has seen a new active controller.", &quorum.NewLeaders)
	count("eventqueueoperationsstartedcount", "Controller operations started.", &c.Started)
	count("eventqueueoperationstimedoutcount", "Controller operations that timed out.", &c.TimedOut)
	count("timedoutbrokerheartbeatcount", "Broker heartbeats that timed out on the controller.", &c.TimedOutHeartbeats)
}
