package controller

import (
	"errors"

	"github.com/brolga-io/brolga/internal/config"
	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/shard"
	"github.com/brolga-io/brolga/internal/wire"
)

const (
	// maxRecords limits what one client request may change, as in Kafka.
	maxRecords = 10_000
	// maxNewPartitions limits the partitions that one request may create. It is checked before
	// anything is allocated for them.
	maxNewPartitions = 10_000
)

// decision is one decision in progress: the state it sees and the records it produces.
type decision struct {
	*machine
	image   *metadata.Image
	records []wire.Record
	// caller is the client that asked for it, for the log.
	caller Caller
	// batchLimit is the number of records that a batch of a longer task may have.
	batchLimit int
	// resolved caches the settings of resolvedTopic, because most requests touch many partitions
	// of few topics. defaults, once known, are those of a topic without configs.
	resolvedTopic string
	resolved      electionSettings
	defaults      *electionSettings
	changing      change // used again for each partition

	// choices explains the records that are unclean elections.
	choices map[*wire.PartitionChangeRecord]string
	// awaitsLogEnds is set by a requested unclean election that should wait for a reachable replica. With
	// waitedForLogEnds, it is held all the same.
	awaitsLogEnds, waitedForLogEnds bool
}

// electionSettings are the topic settings that decide who may lead.
type electionSettings struct {
	minISR  int
	unclean bool
}

func (d *decision) add(r wire.Record) { d.records = append(d.records, r) }

// tooLarge refuses a request that would change too much at once.
func (d *decision) tooLarge() *fault {
	if len(d.records) <= maxRecords {
		return nil
	}
	return refuse(wire.PolicyViolation, "Unable to perform excessively large batch operation.")
}

// encode returns the records in their stored form, in a single allocation.
func (d *decision) encode(metadataVersion int16) []shard.Record {
	if len(d.records) == 0 {
		return nil
	}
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

// directories reports whether records carry the directories of replicas.
func (d *decision) directories() bool {
	return metadata.DirectoriesSupported(d.image.Feature(metadata.MetadataVersion))
}

// cluster returns the configuration that all brokers share: the controller's file and the
// cluster-wide dynamic configs.
func (d *decision) cluster() config.Effective {
	return config.Effective{Static: d.Static, Cluster: d.image.Config(metadata.BrokerResource, "")}
}

// electionSettings resolves the topic's settings from the topic or the cluster, never from a
// single broker: they have to be the same for everybody.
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

// decide runs fn on the loop and waits until its answer may be sent. An error of fn refuses
// the whole request.
func decide[T any](c *Controller, fn func(d *decision) (T, error)) (T, error) {
	if c.shard == nil {
		var zero T
		return zero, c.refusal
	}
	metrics, rt := c.machine.Metrics, c.machine.Runtime
	metrics.Started.Inc()
	asked := rt.Monotonic()
	var made *decision
	began := asked
	value, err := shard.Call(c.shard, func(int64) ([]shard.Record, T, error) {
		began = rt.Monotonic()
		metrics.Waited.Observe(began - asked)
		defer func() { metrics.Worked.Observe(rt.Monotonic() - began) }()
		d, err := c.machine.decision()
		if err != nil {
			var zero T
			return nil, zero, err
		}
		value, err := fn(d)
		if err != nil {
			return nil, value, err
		}
		made = d
		d.logUncleanElections()
		return d.encode(d.image.Feature(metadata.MetadataVersion)), value, nil
	})
	c.machine.performance.observe(eventOf[T](), began, rt.Monotonic())
	if errors.Is(err, shard.ErrUnknownOutcome) {
		metrics.TimedOut.Inc()
	}
	if err == nil && made != nil && made.caller != (Caller{}) {
		made.log()
	}
	return value, requestError(err)
}
