package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/metrics"
)

// evaluation is a Report under construction.
type evaluation struct {
	Report
	hidden bool // a missing permission does not explain all of Unchecked
	now    time.Time
}

func (e *evaluation) add(f Finding) {
	f.Severity = f.Name.Severity()
	e.Findings = append(e.Findings, f)
}

// useSample returns the value of a sample if it is current, and records the findings that are based on it as
// checked. Otherwise it records why the sample is unavailable, unless the observer does not collect it.
func useSample[T any](e *evaluation, source string, sample Sample[T], findings ...Name) (value T, ok bool) {
	switch {
	case sample.Denied || sample.Hidden:
		e.hidden = e.hidden || !sample.Denied
		e.Unchecked = append(e.Unchecked, source)
	case sample.MaxAge == 0: // the observer does not collect this value
	case sample.At.IsZero() || e.now.Sub(sample.At) > sample.MaxAge:
		e.Stale = append(e.Stale, Stale{Source: source, At: sample.At})
	default:
		e.Checked = append(e.Checked, findings...)
		return sample.Value, true
	}
	return value, false
}

// Evaluate returns the findings that follow from the observations.
func Evaluate(observed Observations) Report {
	e := &evaluation{now: observed.Now}

	// An unavailable sample yields the zero value, in which most checks find nothing. The quorum and the partitions are exceptions: their
	// zero values would claim that node 0 leads, and that no partition is degraded.
	brokers, _ := useSample(e, "brokers", observed.Brokers, BrokerDown, BrokerFenced)
	quorum, quorumKnown := useSample(e, "controllers", observed.Quorum, NoQuorum, ControllerDown)
	partitions, partitionsKnown := useSample(e, "partitions", observed.Partitions,
		OfflinePartitions, UnderMinISR, UnderReplicated, ReplicasMoving)
	dirs, _ := useSample(e, "log directories", observed.LogDirs, LogDirOffline, DiskFull, DiskLow)
	stores, _ := useSample(e, "object stores", observed.ObjectStores,
		RemoteDataLost, StorageUnavailable, UploadsLagging, StorageGCSuspended,
		BackupOverdue, BackupDamaged, RestoreFailing, RestoreUnfinished, TablesNotResumed, LazyCopy)
	replicas, _ := useSample(e, "replicas", observed.Replicas,
		ReplicaCorrupt, CoordinatorFailed, RebuildBlocked, LostRecords, SchemasLost, CompactionStuck)
	facts, _ := useSample(e, "broker reports", observed.Facts,
		OffsetsTopicMissing, BrokerCrashing, FollowerSlow, ClientThrottled, AddressUnresolvable, OverriddenSetting, IgnoredSetting,
		StrayPartitions, DiskFailed, DiskUnresponsive, DiskSlow, BrokerFlapping)
	mirrors, _ := useSample(e, "mirrors", observed.Mirrors,
		MirrorFailed, MirrorSourceWritten, MirrorStalled, MirrorIncomplete, MirrorLagging, MirrorOffsetsStale)
	memory, _ := useSample(e, "memory limits", observed.Memory, MemoryLimit)
	certificates, _ := useSample(e, "certificates", observed.Certificates, CertificateExpired, CertificateExpiring)
	groups, _ := useSample(e, "consumer groups", observed.Groups,
		GroupLate, GroupLateWithoutMembers, GroupCatchingUp, GroupLagUnconfirmed, GroupAbandoned)
	blocked, _ := useSample(e, "transactions", observed.Blocked, GroupBlocked)
	queues, _ := useSample(e, "share groups", observed.Queues,
		QueueRetentionShort, QueueRecordsDropped, QueueDeadLettersWaiting, QueueDeadLettersUncopied, QueueDeadLetters,
		QueueAttemptsUsed, QueueWindowFull, QueueKeyBacklog, QueueKeysUnreadable)
	tables, _ := useSample(e, "tables", observed.Tables, TableBlocked, TableBehind, TableGaps, TableLost, TableMaintenanceFailing)
	rejections, _ := useSample(e, "client errors", observed.Rejections, WritesRejected, ClientsFailing)
	connect, _ := useSample(e, "connectors", observed.Connect, ConnectorFailed, ConnectUnreachable)

	e.Checked = append(e.Checked, StatusUnknown, NotificationsFailing)
	if brokers.Probed {
		e.Checked = append(e.Checked, ClusterUnreachable, BrokerUnreachable, BrokerIsolated, ClockSkew)
	}

	// An expired certificate can be the reason why no broker is reachable.
	e.checkCertificates(certificates)
	if brokers.Unreachable != nil {
		e.checkUnreachable(brokers)
	} else {
		states := e.checkBrokers(brokers.List, quorumKnown && quorum.Leader >= 0)
		if quorumKnown {
			e.checkQuorum(quorum, states, serviceWithoutQuorum(brokers, partitions.Degraded, partitionsKnown))
		}
		e.checkPartitions(partitions.Degraded, facts)
		e.addCauses(facts)
		e.checkFacts(facts)
		e.checkLogDirs(dirs)
		e.checkMemory(memory)
		e.checkReplicas(replicas)
		e.checkSchemas(replicas)
		e.checkObjectStores(stores, dirs)
		e.checkBackups(stores)
		e.checkRestores(stores)
		e.checkMirrors(mirrors)
		e.checkBlocked(blocked)
		e.checkGroups(groups, observed.GroupsTruncated)
		e.checkQueues(queues)
		e.checkTables(tables)
		e.checkRejectedWrites(rejections)
		e.checkFailingClients(rejections)
	}
	e.checkConnect(connect)
	e.checkNotifiers(observed.Notifiers)
	e.checkStale()

	slices.SortFunc(e.Findings, func(a, b Finding) int { return cmp.Compare(a.Name.rank(), b.Name.rank()) })
	e.blameDisks()
	e.linkCauses(len(brokers.List))
	e.summarize(len(brokers.List), partitions.Total)
	if observed.GroupsUnwatched && len(e.Findings) == 0 {
		e.Summary += " Groups were not checked for late consumers, because no broker has a built-in console that watches them."
	}
	return e.Report
}

// checkStale reports the observations that are missing or have expired.
func (e *evaluation) checkStale() {
	if len(e.Stale) == 0 {
		return
	}

	var sources, ages []string
	for _, s := range e.Stale {
		sources = append(sources, s.Source)
		if s.At.IsZero() {
			ages = append(ages, s.Source)
		} else {
			ages = append(ages, fmt.Sprintf("%s (last sampled %s ago)", s.Source, wording.FormatDuration(e.now.Sub(s.At))))
		}
	}

	e.add(Finding{
		Name:    StatusUnknown,
		Count:   len(sources),
		Summary: "the status of " + joinAnd(sources) + " is unknown",
		Cause:   "No current data is available for " + joinAnd(ages) + ".",
		Remedy:  "Resolve any other findings first. If this persists, check the brokers for overload and slow disks.",
	})
}

// summarize sets Report.Summary. The findings must be sorted. Notices are left out, because the cluster counts as healthy despite them.
func (e *evaluation) summarize(brokers, partitions int) {
	var clauses []string
	for _, f := range e.Findings {
		explainedByOutage := f.Name == StatusUnknown && e.Critical()
		if f.Severity != Notice && !explainedByOutage {
			clauses = append(clauses, f.Summary)
		}
	}
	if len(clauses) > 0 {
		e.Summary = capitalize(strings.Join(clauses, "; ")) + "."
		return
	}

	state := wording.Count(brokers, "broker") + ", no topics yet."
	if partitions > 0 {
		state = fmt.Sprintf("%s, %s, every replica in sync.", wording.Count(brokers, "broker"), wording.Count(partitions, "partition"))
	}
	if moving := e.Find(ReplicasMoving); moving != nil { // its new replicas are not in sync
		state = fmt.Sprintf("%s, %s, %d being reassigned.",
			wording.Count(brokers, "broker"), wording.Count(partitions, "partition"), moving.Count)
	}
	e.Summary = "Healthy: " + state
	if len(e.Unchecked) > 0 {
		reason := "Not authorized to check"
		if e.hidden {
			reason = "The cluster does not allow checking"
		}
		e.Summary = fmt.Sprintf("No problems found: %s online. %s %s.", wording.Count(brokers, "broker"), reason, joinAnd(e.Unchecked))
	}
}

// Metrics returns the values of brolga_health_finding: each finding that was checked, with the number of resources that it affects,
// which may be 0. Those that could not be determined are omitted.
func (r Report) Metrics() (all []metrics.Finding) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(r.Checked))) {
		metric := metrics.Finding{Name: string(name), Severity: string(name.Severity())}
		if found := r.Find(name); found != nil {
			metric.Count = found.Count
		}
		all = append(all, metric)
	}
	return all
}
