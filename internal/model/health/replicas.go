package health

import (
	"slices"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// ReplicaProblem is a problem that a broker has with one of its replicas.
type ReplicaProblem struct {
	// Name is CoordinatorFailed, ReplicaCorrupt, RebuildBlocked, LostRecords, CompactionStuck or SchemasLost. Every broker reports the
	// last one.
	Name      Name   `json:"name"`
	Broker    int32  `json:"broker"`
	Partition string `json:"partition"` // TOPIC-N
	Detail    string `json:"detail"`
}

// checkReplicas adds one finding for each kind of problem except SchemasLost. The affected brokers complete its summary.
func (e *evaluation) checkReplicas(reported []ReplicaProblem) {
	for _, finding := range []Finding{
		{
			Name:    CoordinatorFailed,
			Summary: "a coordinator has failed to load on ",
			Remedy: "The broker retries, and hands over to an intact replica if there is one. " +
				"If this persists, see docs/operate/recovery.md.",
		},
		{
			Name:    ReplicaCorrupt,
			Summary: "records are missing or corrupt on ",
			Remedy: "Check the disk. The broker rebuilds the log if an intact replica is in sync. " +
				"Otherwise stop the broker, and restore the file or run brolga log accept-loss.",
		},
		{
			Name:    RebuildBlocked,
			Summary: "replicas cannot be rebuilt on ",
			Remedy: "If disk space is short, free some or reassign the partition. Otherwise see the leader's findings and log. " +
				"The rebuild continues automatically.",
		},
		{
			Name:    LostRecords,
			Summary: "copies of removed records are kept on ",
			Remedy:  "Read the .lost files as described in docs/operate/recovery.md, produce what you need again, and delete them.",
		},
		{
			Name:    CompactionStuck,
			Summary: "compaction has stopped for partitions on ",
			Remedy: "They keep growing. Resolve the cause as described under KafkaCompactionStuck in docs/operate/runbook.md, " +
				"and restart the broker.",
		},
	} {
		var causes errorSet
		for _, p := range reported {
			if p.Name != finding.Name {
				continue
			}
			causes.add("partition", p.Partition, p.Broker, p.Detail)
			if !slices.Contains(finding.Brokers, p.Broker) {
				finding.Brokers = append(finding.Brokers, p.Broker)
			}
		}

		if causes.count > 0 {
			causes.fillIn(&finding)
			finding.Summary += wording.Nodes("broker", finding.Brokers)
			e.add(finding)
		}
	}
}

// checkSchemas reports lost schemas once, although every broker reports them.
func (e *evaluation) checkSchemas(problems []ReplicaProblem) {
	i := slices.IndexFunc(problems, func(p ReplicaProblem) bool { return p.Name == SchemasLost })
	if i < 0 {
		return
	}

	e.add(Finding{
		Name:    SchemasLost,
		Count:   1,
		Summary: "the schema registry has lost schemas",
		Cause:   "Records that use the lost schemas cannot be decoded: " + problems[i].Detail + ".",
		Remedy: "Before you restart a registry, save the schemas in its memory with brolga schema export. " +
			"Then restore the topic with brolga restore topic, or accept the loss with brolga schema take-over, and import them. " +
			"See docs/use/schema-registry.md.",
	})
}
