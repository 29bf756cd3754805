package console

import (
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
)

// explainLag lists the reasons for a group's lag, the most likely one first. blocked are the transactions
// that block the group. Only conditions that the health model reports are warnings, because a healthy
// consumer has some lag between commits.
func explainLag(
	cluster *cluster, group *sampler.Group, ends *sampler.Ends, blocked []health.BlockedGroup, page *manage.Group,
) []manage.Finding {
	topics := slices.DeleteFunc(group.Topics(), func(topic string) bool {
		return page.Lag > 0 && group.Lag(ends, sampler.Scope{Topic: topic}) <= 0
	})
	describe := cluster.BrolgaCommand("group", "describe").On(group.Name)

	var all []manage.Finding
	for _, reason := range lagReasons(cluster, group, blocked, page) {
		line := describe
		if reason.Name == "open_transaction" {
			line = cluster.ToolCommand("kafka-transactions", "list")
		}
		shown := findingView(reason)
		shown.Group, shown.Command = group.Name, line.String()
		addAffected(&shown, "topic", topics)
		all = append(all, shown)
	}

	// What the health model knows about this group's progress comes first, and replaces the general reasons.
	report := group.Progress.Report
	var own manage.Finding
	if f := report.Finding(); f != nil {
		own = cluster.finding(*f, []string{cluster.UserBootstrap()})
		own.Group = "" // this is its page
		own.Affects = slices.DeleteFunc(own.Affects, func(a manage.Affected) bool { return a.Kind != "topic" })
	} else if len(report.Waits) > 0 && page.StaleSince == nil && len(blocked) == 0 && group.Name != adminapi.TableGroup {
		own = findingView(health.Finding{Name: "uncommitted", Severity: health.Notice, Summary: "Records are waiting", Cause: report.Explain(),
			Waits: []health.GroupWait{{Wait: report.Waits[0], Group: group.Name, Type: group.Kind, Limit: report.Limit}}})
		own.Command = describe.String()
		addAffected(&own, "topic", topics)
	} else {
		return all
	}

	all = slices.DeleteFunc(all, func(f manage.Finding) bool {
		return f.Code == "behind" || f.Code == "caught_up" || (f.Code == "no_members" && own.Status == history.LevelWarning)
	})
	return slices.Insert(all, 0, own)
}

// lagReasons returns the reasons that follow from the group's state, without their commands and affected topics.
func lagReasons(cluster *cluster, group *sampler.Group, blocked []health.BlockedGroup, page *manage.Group) []health.Finding {
	all := blockedFindings(blocked)
	add := func(severity health.Severity, name health.Name, remedy, cause string, args ...any) {
		all = append(all, health.Finding{Name: name, Severity: severity, Remedy: remedy, Cause: fmt.Sprintf(cause, args...)})
	}

	if group.Dropping(sampler.AllTopics) {
		add(health.Warning, health.QueueRecordsDropped, "See the overview for the cause.", "The group recently dropped records.")
	}
	if offline := offlinePartitions(cluster, group); len(offline) > 0 {
		add(health.Critical, "no_leader", "Start the brokers that host their replicas.", "The group reads %s, including %s-%d.",
			wording.Count(len(offline), "offline partition"), offline[0].Topic, offline[0].Partition)
	}

	if page.StaleSince != nil {
		add(health.Unknown, health.StatusUnknown, "See the overview for the cause.",
			"The current lag is unknown, because the group's coordinator or a partition leader is not responding.")
		return all
	}
	if group.State == "NotReady" {
		return append(all, notReadyFinding(group, cluster.Meta.Newest.Load()))
	}

	switch {
	case len(all) > 0 && page.Lag <= 0:
		return all
	case page.Lag < 0:
		add(health.Notice, "no_offsets", "",
			"No committed offsets: the group has not committed yet, stores them externally, or reads topics that are hidden from you.")
		return all
	case page.Lag == 0:
		add(health.Good, "caught_up", "", "The group is caught up.")
		return all
	}

	assigned, idle := 0, 0
	for _, m := range group.Members {
		assigned += len(m.Assigned)
		if len(m.Assigned) == 0 {
			idle++
		}
	}

	switch {
	case group.Name == adminapi.TableGroup:
		add(health.Notice, "internal", "", "This internal group shows how far the tables have been written. It never has members.")
	case group.MemberCount() == 0:
		add(health.Notice, "no_members", manage.OvertakenRemedy(page.GroupRow, page.Offsets)+"Start the application that uses this group.",
			"The group has no active members.")
	case strings.Contains(group.State, "Rebalance") || group.State == "Assigning" || group.State == "Reconciling":
		idle = 0 // assignments are incomplete during a rebalance
		add(health.Notice, "rebalancing", "If this persists, check the consumer logs, session.timeout.ms and max.poll.interval.ms.",
			"The group is rebalancing (%s).", group.State)
	}

	if problem, _ := group.Progress.Report.Problem(); problem == health.GroupLate && group.Progress.Report.Waits[0].Stopped == 0 {
		if n := len(group.Members); n > 0 && n < assigned {
			add(health.Notice, "few_members", "", "The group has %s for %s.", wording.Count(n, "member"), wording.Count(assigned, "partition"))
		}
	}
	waiting, behindKey := waitingRecords(group)
	if behindKey > 0 {
		add(health.Notice, "key_order", "If this persists, open the record that blocks them. More members do not speed up one key.",
			"Key order (share.delivery.order=key) blocks %s until earlier ones with the same key are complete.",
			wording.Count(int(behindKey), "record"))
	}
	if waiting > 0 {
		add(health.Notice, "waiting", "", "The lag includes records that are waiting for the retry backoff or the delivery delay.")
	}
	if idle > 0 {
		add(health.Notice, "idle_members", "Members beyond the number of partitions do not add throughput.", "%s no assigned partitions.",
			wording.CountThat(idle, "member", "has", "have"))
	}
	if len(all) == 0 {
		add(health.Notice, "behind", "", "The committed offsets are %s behind. Some lag between commits is normal.",
			wording.Count(int(page.Lag), "record"))
	}
	return all
}

// blockedFindings describes the oldest transactions that block a group.
func blockedFindings(blocked []health.BlockedGroup) []health.Finding {
	const limit = 3
	var all []health.Finding
	for _, b := range blocked[:min(limit, len(blocked))] {
		f := health.Finding{Name: "open_transaction", Severity: health.Warning, Cause: b.Cause(), Remedy: b.Remedy()}
		if b.Producer >= 0 {
			f.Producer = &b.Producer
		}
		all = append(all, f)
	}
	return all
}

// offlinePartitions returns the partitions without a leader for which the group has committed offsets.
func offlinePartitions(cluster *cluster, s *sampler.Group) []clusterinfo.TopicPartition {
	m := cluster.Meta.Newest.Load()
	if m == nil {
		return nil
	}
	var offline []clusterinfo.TopicPartition
	for p := range s.Commits {
		if t := m.Topics[p.Topic]; t != nil && int(p.Partition) < len(t.Partitions) && t.Partitions[p.Partition].Leader < 0 {
			offline = append(offline, p)
		}
	}
	slices.SortFunc(offline, clusterinfo.ComparePartitions)
	return offline
}
