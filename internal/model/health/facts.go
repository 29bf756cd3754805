package health

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// BrokerFact is something that a broker has measured or experienced, and that no observer can see from the outside.
type BrokerFact struct {
	// Name is a key of factFindings or of factCauses, or UnderReplicated for a replication throttle that is holding back the replicas on
	// Broker. Facts with other names, which a later release may report, are ignored.
	Name Name `json:"name"`
	// Broker is the broker that the fact is about. For a follower, that is not the one that reports it.
	Broker int32 `json:"broker"`
	// Detail consists of complete sentences, in which the names that clients have chosen are quoted.
	Detail string `json:"detail"`
	// Quota is set for ClientThrottled. It maps each entity type of the quota to its name, which is empty for the default.
	Quota map[string]string `json:"quota,omitempty"`
	// Key is set for OverriddenSetting if deleting the cluster-wide value of that config raises a protection.
	Key string `json:"key,omitempty"`
	// Paths is set for StrayPartitions. It has the absolute paths of the directories.
	Paths []string `json:"paths,omitempty"`
}

// Facts is a list of facts.
type Facts []BrokerFact

// Add appends a fact about a broker, and formats its detail.
func (f *Facts) Add(name Name, broker int32, format string, args ...any) {
	*f = append(*f, BrokerFact{Name: name, Broker: broker, Detail: fmt.Sprintf(format, args...)})
}

// Has reports whether a fact has this name.
func (f *Facts) Has(name Name) bool {
	return slices.ContainsFunc(*f, func(fact BrokerFact) bool { return fact.Name == name })
}

// Names of facts that are not findings.
const (
	StoppedCleanly Name = "stopped_cleanly"  // Broker is fenced after a controlled shutdown
	FetchFailing   Name = "fetch_failing"    // Broker cannot fetch from a leader
	FsyncPending   Name = "fsync_pending"    // nodes of an earlier release keep the cluster on log.durability=os
	SyncsLimitRate Name = "syncs_limit_rate" // Broker's syncs take long enough to limit a producer that waits for each record
)

// factCauses maps those facts to the finding whose cause they extend, if it affects their broker.
var factCauses = map[Name]Name{StoppedCleanly: BrokerDown, FetchFailing: UnderReplicated}

// addCauses extends the causes of the findings so far.
func (e *evaluation) addCauses(facts []BrokerFact) {
	causes := map[*Finding][]string{}
	for _, fact := range facts {
		if finding := e.Find(factCauses[fact.Name]); finding != nil && slices.Contains(finding.Brokers, fact.Broker) {
			causes[finding] = append(causes[finding], fact.Detail)
		}
	}
	for finding, sentences := range causes {
		finding.Cause += " " + joinSentences(sentences)
	}
}

// factFindings has the wording of the findings that consist of facts. A summary is formatted with the affected brokers.
var factFindings = map[Name]struct{ summary, remedy string }{
	OffsetsTopicMissing: {"no consumer group can work, because %s cannot create __consumer_offsets",
		"Start as many brokers as offsets.topic.replication.factor requires. If the cluster is meant to have fewer, " +
			"set it to their number on every broker and restart them."},
	DiskFailed: {"a disk has failed on %s",
		"Find the error in the kernel's log. Check the mount, and repair or replace the disk, before you start the broker again."},
	DiskUnresponsive: {"a disk is unresponsive on %s",
		"Check the volume, the path to it and the kernel's log. The broker resumes by itself when the disk does, and a restart will not help. " +
			"If the disk does not recover, replace it."},
	DiskSlow: {"a disk is slow on %s",
		"Check the volume for exhausted IOPS or burst credits, for other programs that use it, and for errors in the kernel's log. " +
			"If it stays slow, move the directory to a faster disk, or the partitions to other brokers."},
	BrokerFlapping: {"the cluster keeps losing %s",
		"Read the broker's log. Look for a disk that stalls, pauses of the process or its machine, CPU limits, kills for lack of memory, " +
			"and packet loss on the way to the controllers."},
	ClockSkew: {"the clock is wrong on %s",
		"Synchronize the clocks of all nodes, for example with timedatectl set-ntp true. The brokers need no restart."},
	BrokerCrashing: {"repeated unclean restarts of %s",
		"Read the end of the broker's log before each restart. If it has no error, look for kills by the system: " +
			"a memory limit, a failed liveness probe, or too little time to shut down."},
	FollowerSlow: {"writes with acks=all are waiting for %s",
		"Check the follower for pauses, CPU limits and a slow disk, and then its network and the leader."},
	ClientThrottled: {"a quota is throttling clients on %s",
		"If the quota is meant to limit these clients, nothing needs to be done. Otherwise reduce their load, or raise the quota."},
	AddressUnresolvable: {"an advertised host name cannot be resolved on %s",
		"If clients connect and then time out, correct advertised.listeners or the name's DNS record. " +
			"Nothing needs to be done if only the clients can resolve the name, as is common with containers."},
	OverriddenSetting: {"a stored setting of %s overrides a configuration file",
		"Give all files the same value, or remove the key from them; log.durability=os must be in every broker's file. " +
			"To replace a stored value with that of the files, delete the cluster-wide default with kafka-configs."},
	IgnoredSetting: {"a dynamic config is stored but not applied on %s",
		"If you need the setting, put it in the broker's configuration file and restart the broker. " +
			"Then remove it from the broker or from the cluster-wide defaults with kafka-configs --delete-config."},
	StrayPartitions: {"records of unused partitions remain on %s",
		"This is normal if a topic was deleted while the broker was down. After a quorum recovery, they may be the only copy. " +
			"If you do not need them, remove the directories; the broker can keep running."},
}

// checkFacts adds one finding for each kind of fact. Its count is the number of brokers.
func (e *evaluation) checkFacts(facts []BrokerFact) {
	for name, text := range factFindings {
		finding := Finding{Name: name, Remedy: text.remedy}
		var causes, keys []string
		for _, fact := range facts {
			if fact.Name != name {
				continue
			}
			causes = append(causes, fact.Detail)
			finding.Brokers = append(finding.Brokers, fact.Broker)
			if fact.Quota != nil {
				finding.Quotas = append(finding.Quotas, fact.Quota)
			}
			if fact.Paths != nil && len(causes) <= maxListed { // nothing is removed that the cause does not name
				finding.Steps = append(finding.Steps, fmt.Sprintf("# On the host of broker %d:", fact.Broker),
					"rm -r "+wording.ShellOperands(fact.Paths...))
			}
			if fact.Key != "" && !slices.Contains(keys, fact.Key) {
				keys = append(keys, fact.Key)
			}
		}
		if len(causes) == 0 {
			continue
		}

		slices.Sort(finding.Brokers)
		finding.Brokers = slices.Compact(finding.Brokers)
		finding.Count = len(finding.Brokers)
		finding.Summary = fmt.Sprintf(text.summary, wording.Nodes("broker", finding.Brokers))
		finding.Cause = joinSentences(causes)
		if len(finding.Quotas) > 0 {
			finding.Command = describeQuota(finding.Quotas[0])
		}
		if len(keys) > 0 {
			finding.Command = []string{
				"kafka-configs", "--alter", "--entity-type", "brokers", "--entity-default", "--delete-config", strings.Join(keys, ","),
			}
		}
		e.add(finding)
	}
}

// describeQuota returns the command that shows the quotas of an entity.
func describeQuota(entity map[string]string) []string {
	command := []string{"kafka-configs", "--describe"}
	for _, kind := range slices.Sorted(maps.Keys(entity)) {
		name := "--entity-default"
		if entity[kind] != "" {
			name = "--entity-name=" + entity[kind] // one word, so that no name is taken for an option
		}
		command = append(command, "--entity-type", map[string]string{"user": "users", "client-id": "clients", "ip": "ips"}[kind], name)
	}
	return command
}
