package controller

import (
	"errors"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const (
	// maxRecords limits the number of records that one client request may produce, as in Kafka.
	maxRecords = 10_000
	// maxNewPartitions limits the partitions that one request may create. It is checked before
	// anything is allocated for them.
	maxNewPartitions = 10_000
)

// decision is one controller operation in progress: the metadata image it reads and the records it produces.
type decision struct {
	*machine
	image   *metadata.Image
	records []wire.Record
	// caller identifies the requesting client in log messages.
	caller Caller
	// batchLimit is the maximum number of records per batch for operations that span several batches.
	batchLimit int
	// resolved caches the settings of resolvedTopic, because most requests touch many partitions of few topics.
	// defaults caches the settings of topics without overrides.
	resolvedTopic string
	resolved      electionSettings
	defaults      *electionSettings
	changing      partitionChange // reused for each partition
	sharedStatic  *config.Static  // caches the result of static
	// modes caches the broker modes once modesRead is set.
	modes     metadata.BrokerModes
	modesRead bool
	// localReplicas caches the number of replicas that image has on this node. newLocalReplicas counts those in records.
	localReplicas    *int
	newLocalReplicas int
	newConfigBytes   int64 // see admitConfigs

	// choices maps the record of each unclean election to a description of the candidates, for logging.
	choices map[*wire.PartitionChangeRecord]string
	// awaitsLogEnds is set if a requested unclean election should wait for a reachable replica to report its log end.
	// If waitedForLogEnds is set, the wait has timed out and the election proceeds.
	awaitsLogEnds, waitedForLogEnds bool
}

// electionSettings are the topic configs that affect leader election.
type electionSettings struct {
	minISR  int
	unclean bool
}

func (d *decision) add(r wire.Record) { d.records = append(d.records, r) }

// tooLarge returns an error if the request has produced more than maxRecords records.
func (d *decision) tooLarge() *apiError {
	if len(d.records) <= maxRecords {
		return nil
	}
	return reject(wire.PolicyViolation, "Unable to perform excessively large batch operation.")
}

// encode returns the records in their stored form. Their values share one buffer.
func (d *decision) encode(metadataVersion int16) []shard.Record {
	if len(d.records) == 0 {
		return nil
	}

	// The records are sliced afterwards, because the buffer may move while it grows.
	var all []byte
	ends := make([]int, len(d.records))
	for i, r := range d.records {
		all = wire.AppendMetadataRecord(all, r, metadata.RecordVersion(r, metadataVersion))
		ends[i] = len(all)
	}

	stored := make([]shard.Record, len(ends))
	begin := 0
	for i, end := range ends {
		stored[i].Value = all[begin:end:end]
		begin = end
	}
	return stored
}

// recordsDirectories reports whether records carry the directories of replicas.
func (d *decision) recordsDirectories() bool {
	return metadata.DirectoriesSupported(d.image.Feature(metadata.MetadataVersion))
}

// cluster returns the configuration that all brokers share: the controller's file and the
// cluster-wide dynamic configs.
func (d *decision) cluster() config.Effective {
	return config.Effective{Static: d.static(), Cluster: d.image.Config(metadata.BrokerResource, "")}
}

// electionSettings resolves the topic's settings from the topic and cluster configs. Per-broker configs are ignored,
// because all nodes must use the same values.
func (d *decision) electionSettings(topic string) electionSettings {
	if d.resolvedTopic == topic {
		return d.resolved
	}

	configs := d.image.Config(metadata.TopicResource, topic)
	if len(configs) == 0 {
		if d.defaults == nil {
			s := d.resolveElection(nil)
			d.defaults = &s
		}
		return *d.defaults
	}

	d.resolvedTopic, d.resolved = topic, d.resolveElection(configs)
	return d.resolved
}

func (d *decision) resolveElection(configs map[string]string) electionSettings {
	minISR, unclean := config.ElectionSettings(configs, d.cluster().Lookup)
	return electionSettings{minISR, unclean}
}

// decide runs fn on the loop and waits until its records are committed and the response may be sent. An error from fn
// fails the whole request.
func decide[T any](c *Controller, fn func(d *decision) (T, error)) (T, error) {
	if c.shard == nil {
		var zero T
		return zero, c.rejectErr
	}

	metrics, rt := c.machine.Metrics, c.machine.Runtime
	metrics.Started.Inc()
	submitted := rt.Monotonic()

	var decided *decision
	began := submitted
	value, err := shard.Call(c.shard, func(int64) ([]shard.Record, T, error) {
		began = rt.Monotonic()
		metrics.QueueTime.Observe(began - submitted)
		defer func() { metrics.ProcessingTime.Observe(rt.Monotonic() - began) }()

		d, err := c.machine.decision()
		if err != nil {
			var zero T
			return nil, zero, err
		}

		value, err := fn(d)
		if err != nil {
			return nil, value, err
		}

		decided = d
		d.logUncleanElections()
		return d.encode(d.image.Feature(metadata.MetadataVersion)), value, nil
	})

	c.machine.performance.observe(eventOf[T](), began, rt.Monotonic())
	if errors.Is(err, shard.ErrUnknownOutcome) {
		metrics.TimedOut.Inc()
	}

	// Only the requests that set d.caller have their changes logged.
	if err == nil && decided != nil && decided.caller != (Caller{}) {
		decided.logChanges()
	}
	return value, requestError(err)
}
