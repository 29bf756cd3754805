package metrics

import (
	"iter"
	"strconv"
)

// Replica holds the metrics of the partitions on this broker (ReplicaManager).
type Replica struct {
	IsrShrinks       Counter
	IsrExpands       Counter
	FailedIsrUpdates Counter
	// CommittedTruncations counts followers whose log was truncated below their high watermark,
	// which only an unclean election may cause.
	CommittedTruncations Counter
	// SalvagedLogs counts logs that had corruption in synced data and continued with the remaining records.
	SalvagedLogs Counter
	// Corruptions counts the corrupt segments that were found, and the logs that were too corrupt to open.
	Corruptions Counter
	// Rebuilds counts replicas whose log was replaced by a new copy from the leader.
	Rebuilds Counter
	Counts   Source[ReplicaCounts]
	Led      Source[iter.Seq[LedPartition]]
}

// LedPartition describes a partition that this broker leads.
type LedPartition struct {
	Topic            string
	Partition        int32
	Replicas, InSync int
	Adding           int // the replicas that a reassignment adds, which Replicas includes
	MinISR           int
}

// ReplicaCounts describes the partitions on this broker.
type ReplicaCounts struct {
	Partitions      int // replicas on this broker
	Leaders         int // led by this broker
	UnderReplicated int // led partitions with fewer in-sync replicas than replicas, not counting those that a reassignment adds
	UnderMinISR     int // led partitions with fewer in-sync replicas than min.insync.replicas
	AtMinISR        int // led partitions with exactly min.insync.replicas in-sync replicas
	Offline         int // in failed log directories
	Corrupt         int // with a corrupt log
	Reassigning     int // led partitions that are being reassigned
	WaitingProduces int // produce requests that wait for replicas
	WaitingFetches  int // fetch requests that wait for data
	FetchSessions   int
	LateTransaction int // with a hanging transaction
}

func (r *Replica) collect(out *emitter) {
	const prefix = "kafka_server_replicamanager_"
	out.plainCounter(prefix+"isrshrinks_total", "ISR shrinks.", &r.IsrShrinks)
	out.plainCounter(prefix+"isrexpands_total", "ISR expansions.", &r.IsrExpands)
	out.plainCounter(prefix+"failedisrupdates_total", "ISR updates that the controller rejected.", &r.FailedIsrUpdates)
	out.plainCounter("brolga_replica_committedtruncations_total", "Times a follower truncated committed records.",
		&r.CommittedTruncations)
	out.plainCounter("brolga_replica_salvagedlogs_total", "Corrupt logs that were recovered with partial data.", &r.SalvagedLogs)
	out.plainCounter("brolga_replica_corruptions_total", "Corrupt log segments that were found.", &r.Corruptions)
	out.plainCounter("brolga_replica_rebuilds_total", "Replicas whose log was replaced by a new copy from the leader.", &r.Rebuilds)

	counts, ok := r.Counts.call()
	if !ok {
		return
	}

	out.gauge("brolga_replica_corrupt_replicas", "Replicas with a corrupt log that has not been repaired.", counts.Corrupt)
	out.gauge(prefix+"partitioncount", "Replicas on this broker.", counts.Partitions)
	out.gauge(prefix+"leadercount", "Partitions this broker leads.", counts.Leaders)
	out.gauge(prefix+"underreplicatedpartitions", "Under-replicated partitions led by this broker.", counts.UnderReplicated)
	out.gauge(prefix+"underminisrpartitioncount", "Partitions led by this broker whose ISR is smaller than min.insync.replicas.",
		counts.UnderMinISR)
	out.gauge(prefix+"atminisrpartitioncount", "Partitions led by this broker whose ISR size equals min.insync.replicas.",
		counts.AtMinISR)
	out.gauge(prefix+"offlinereplicacount", "Replicas in failed log directories.", counts.Offline)
	out.gauge(prefix+"reassigningpartitions", "Partitions led by this broker that are being reassigned.", counts.Reassigning)
	out.gauge(prefix+"partitionswithlatetransactionscount", "Partitions with a hanging transaction.", counts.LateTransaction)

	waiting := out.desc("kafka_server_delayedoperationpurgatory_purgatorysize", "Requests waiting in the purgatory.", "delayedOperation")
	out.value(waiting, float64(counts.WaitingProduces), "Produce")
	out.value(waiting, float64(counts.WaitingFetches), "Fetch")
	out.gauge("kafka_server_fetchsessioncache_numincrementalfetchsessions", "Fetch sessions in use.", counts.FetchSessions)

	if led, ok := r.Led.call(); ok {
		collectLed(out, led)
	}
}

// collectLed reports each partition that this broker leads, with the names of Kafka's
// Partition.
func collectLed(out *emitter, led iter.Seq[LedPartition]) {
	desc := func(name, help string) *descriptor {
		return out.desc("kafka_cluster_partition_"+name, help, "topic", "partition")
	}
	replicas := desc("replicascount", "Number of replicas of the partition.")
	inSync := desc("insyncreplicascount", "Number of in-sync replicas of the partition.")
	under := desc("underreplicated", "1 if the partition is under-replicated.")
	underMin := desc("underminisr", "1 if the ISR is smaller than min.insync.replicas.")
	atMin := desc("atminisr", "1 if the ISR size equals min.insync.replicas.")

	for p := range led {
		partition := strconv.Itoa(int(p.Partition))
		out.value(replicas, float64(p.Replicas), p.Topic, partition)
		out.value(inSync, float64(p.InSync), p.Topic, partition)
		out.value(under, float64(flag(p.InSync < p.Replicas-p.Adding)), p.Topic, partition)
		out.value(underMin, float64(flag(p.InSync < p.MinISR)), p.Topic, partition)
		out.value(atMin, float64(flag(p.InSync == p.MinISR)), p.Topic, partition)
	}
}
