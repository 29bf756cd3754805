package health

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

var now = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func healthy() Observations {
	brokers := []Broker{{ID: 1, Responds: true}, {ID: 2, Responds: true}, {ID: 3, Responds: true}}
	return Observations{
		Now:          now,
		Brokers:      Current(Brokers{Probed: true, List: brokers}, now),
		Quorum:       Current(Quorum{Leader: 1, Voters: []Voter{{ID: 1}, {ID: 2}, {ID: 3, Behind: time.Second}}}, now),
		Partitions:   Current(Partitions{Total: 6}, now),
		LogDirs:      Current([]LogDir{{Broker: 1, Path: "/data", Total: 100 << 30, Usable: 50 << 30, Reserve: 100 << 20}}, now),
		ObjectStores: Current([]ObjectStore{{Broker: 1, Lag: time.Minute, BacklogBytes: 1 << 30}}, now),
		Certificates: Current([]Certificate{{Broker: 1, Listener: "listener SSL", NotAfter: now.AddDate(0, 1, 0)}}, now),
		Groups:       Current([]Group{{Name: "g"}}, now),
		Blocked:      Current([]BlockedGroup(nil), now),
		Connect:      Current([]ConnectCluster{{Name: "etl"}}, now),
	}
}

func fail(o *Observations, id int32, kind FailureKind) *Broker {
	o.Brokers.Value.List[id-1] = Broker{ID: id, Failure: &Failure{Kind: kind, Address: fmt.Sprintf("kafka%d:9092", id)}}
	return &o.Brokers.Value.List[id-1]
}

func degrade(o *Observations, leader int32, isr ...int32) {
	o.Partitions.Value.Degraded = []Partition{{Topic: "t", Leader: leader, Replicas: []int32{1, 2, 3}, ISR: isr, MinISR: 2}}
}

func backups(b Backups) func(*Observations) {
	return func(o *Observations) { o.ObjectStores.Value[0].Backups = &b }
}

func mirror(name Name, topic string) func(*Observations) {
	return func(o *Observations) { o.Mirrors = Current([]MirrorProblem{{name, "old", topic, "why"}}, now) }
}

func table(name Name) func(*Observations) {
	return func(o *Observations) { o.Tables = Current([]TableProblem{{name, "t", "why"}}, now) }
}

func memory(rejected bool) func(*Observations) {
	p := MemoryProblem{Node: 2, Setting: "the.setting", Remedy: "Raise it.", Used: 82 << 20, Capacity: 100 << 20,
		Largest: "User:job", LargestUsed: 70 << 20, Rejected: rejected}
	return func(o *Observations) { o.Memory = Current([]MemoryProblem{p}, now) }
}

func queue(name Name, groups ...string) func(*Observations) {
	return func(o *Observations) {
		o.Queues = Current([]QueueProblem(nil), now)
		for _, group := range groups {
			o.Queues.Value = append(o.Queues.Value, QueueProblem{Name: name, Group: group, Topic: "jobs", Reason: AttemptsExhausted})
		}
	}
}

func restore(r Restore) func(*Observations) {
	return func(o *Observations) { o.ObjectStores.Value[0].Restore = r }
}

func stick(o *Observations) {
	o.Groups.Value[0] = Group{Name: "g", Limit: time.Minute, Members: 1, Clients: []string{"c at h"},
		Waits: []Wait{{Topic: "t", Partition: 2, Offset: 1297, Duration: 3 * time.Minute, Stopped: 3 * time.Minute}}}
}

func late(change func(*Group)) func(*Observations) {
	return func(o *Observations) {
		stick(o)
		change(&o.Groups.Value[0])
	}
}

const allWell = "Healthy: 3 brokers, 6 partitions, every replica in sync."

var faults = []struct {
	inject         func(o *Observations)
	summary, cause string
}{
	{func(*Observations) {}, allWell, ""},
	{func(o *Observations) { o.GroupsUnwatched = true },
		allWell + " Groups were not checked for late consumers, because no broker has a built-in console that watches them.", ""},
	{func(o *Observations) { fail(o, 2, FailedRefused); o.Quorum.Value.Voters[1].Behind = time.Minute },
		"Broker 2 is down.", "kafka2:9092 refused the connection"},
	{func(o *Observations) {
		o.Notifiers = []Notifier{{}, {Failure: "The webhook responded with status 404."}}
	},
		"Notifications are not being delivered.", "status 404"},
	{func(o *Observations) { fail(o, 2, FailedReset) }, "Broker 2 is down.", "may be starting"},
	{func(o *Observations) { fail(o, 2, FailedTimeout).Leaders = 2 }, "Broker 2 is down.", "2 partitions are unavailable"},
	{func(o *Observations) { o.Brokers.Value.List[1] = Broker{ID: 2, Fenced: true} }, "Broker 2 is down.", "heartbeats"},
	{func(o *Observations) { o.Brokers.Value.List[1].Fenced = true }, "Broker 2 is fenced.", "starting"},
	{func(o *Observations) { fail(o, 2, FailedLookup).SeenByController = true }, "Broker 2 is running but unreachable.", "resolved"},
	{func(o *Observations) { o.Brokers.Value.List[2].NoController = true }, "Broker 3 is cut off from the active controller.", "partition"},
	{func(o *Observations) {
		fail(o, 2, FailedRefused)
		fail(o, 3, FailedRefused)
		o.Brokers.Value.List[0].NoController, o.Quorum.Value, o.Groups.At = true, Quorum{Leader: -1}, time.Time{}
	}, "Brokers 2, 3 are down; no quorum of controllers.", "kafka3:9092"},
	{func(o *Observations) { o.Brokers.Value.Unreachable = fail(o, 1, FailedTimeout).Failure }, "No broker is reachable.", "frozen"},
	{func(o *Observations) { o.Quorum.Value.Voters[1] = NewVoter(100, -1, 5) }, "Controller 100 is down or lagging.", "2 of its 3 voters"},
	{memory(false), "Node 2 is near a memory limit.", "the.setting, with 82.0 MiB of 100 MiB in use, most (70.0 MiB) by User:job."},
	{func(o *Observations) { memory(false)(o); o.Memory.Value[0].Used *= 2 }, "Node 2 is at a memory limit.", "has reached the.setting"},
	{memory(true), "Node 2 is at a memory limit.", "has rejected requests"},
	{func(o *Observations) { degrade(o, 1, 1, 2) }, "1 under-replicated partition.", "broker 3 are missing from the ISR of t-0"},
	{func(o *Observations) { degrade(o, 1, 1) }, "1 partition below min.insync.replicas; 1 under-replicated partition.", "acks=all"},
	{func(o *Observations) { degrade(o, 1, 1, 2); o.Partitions.Value.Degraded[0].Internal = true },
		"1 under-replicated partition (1 in internal topics).", "t-0"},
	{func(o *Observations) { degrade(o, -1, 1, 2, 3) }, "1 offline partition.", "t-0"},
	{func(o *Observations) { o.LogDirs.Value[0].Offline = true }, "Offline log directory on broker 1.", "/data"},
	{func(o *Observations) { o.LogDirs.Value[0].Usable = 50 << 20 }, "Disk full on broker 1.", "50.0 MiB of 100 GiB"},
	{func(o *Observations) { o.LogDirs.Value[0].Reserve = 60 << 30 }, "Disk full on broker 1.", "log.dir.reserve.bytes is 60.0 GiB"},
	{func(o *Observations) { o.LogDirs.Value[0].Usable = 5 << 30 }, "Low disk space on broker 1.", "5.0 GiB"},
	{func(o *Observations) { o.Certificates.Value[0].NotAfter = now.Add(-time.Second) }, "1 TLS certificate has expired.", "2025-12-31"},
	{func(o *Observations) { o.Certificates.Value[0].NotAfter = now.Add(time.Hour) }, "1 TLS certificate expires soon.", "listener SSL"},
	{func(o *Observations) {
		o.ObjectStores.Value[0] = ObjectStore{Broker: 1, Error: "timeout", FailingFor: 20 * time.Minute, Lag: 20 * time.Minute,
			BacklogBytes: 2 << 30, Stalled: []PartitionProblem{{"t-0", "timeout"}}, CollectionError: "timeout"}
	}, "The object store is unavailable on broker 1.", "broker 1 will be full in about 8 hours"},
	{func(o *Observations) { o.ObjectStores.Value[0].Lag = 11 * time.Minute }, "Tiered storage is lagging on broker 1.", "11 minutes"},
	{func(o *Observations) {
		o.ObjectStores.Value[0].Stalled = []PartitionProblem{{"t-0", "eviction failed"}}
	},
		"Tiered storage is lagging on broker 1.", "Partition t-0 on broker 1: eviction failed."},
	{func(o *Observations) { o.ObjectStores.Value[0].Damaged = []PartitionProblem{{"t-0", "missing"}} },
		"Remote data is missing or corrupt according to broker 1.", "t-0"},
	{func(o *Observations) { o.ObjectStores.Value[0].Contested = true },
		"Garbage collection of the object store has stopped on broker 1.", "ownership token"},
	{func(o *Observations) { o.ObjectStores.Value[0].CollectionError = "unknown format" },
		"Garbage collection of the object store has stopped on broker 1.", "unknown format"},
	{func(o *Observations) { o.ObjectStores.Value[0].CollectionError = SkippedObjects + "locked" },
		"Garbage collection of the object store has skipped objects on broker 1.", "The last run skipped objects that cannot be deleted"},
	{mirror(MirrorFailed, "t"), "A topic has failed in mirror old.", "Topic t: why."},
	{mirror(MirrorSourceWritten, "t"), "The source has new records after the promotion of mirror old.", "Topic t: why."},
	{mirror(MirrorStalled, ""), "Copying is interrupted in mirror old.", "Mirror old: why."},
	{mirror(MirrorIncomplete, "t"), "A topic is missing or unverified in mirror old.", "Topic t: why."},
	{mirror(MirrorLagging, "t"), "A topic is far behind in mirror old.", "Topic t: why."},
	{mirror(MirrorOffsetsStale, ""), "Group offsets are outdated in mirror old.", "Mirror old: why."},
	{table(TableBlocked), "Copying is blocked for table t.", "Topic t: why."},
	{table(TableBehind), "Copying is behind for table t.", "Topic t: why."},
	{table(TableLost), "Copying has started over for table t.", "Topic t: why."},
	{table(TableGaps), "Records are missing from table t.", "Topic t: why."},
	{table(TableMaintenanceFailing), "Maintenance is failing for table t.", "Topic t: why."},
	{backups(Backups{}), allWell, ""},
	{backups(Backups{Last: now.AddDate(-1, 0, 0), ScheduledFor: time.Hour, Obstacle: "No store.", Error: "timeout"}), allWell, ""},
	{backups(Backups{Interval: time.Hour, Last: now.Add(-2 * time.Hour), ScheduledFor: 9 * time.Hour, Error: "timeout"}), allWell, ""},
	{backups(Backups{Interval: time.Hour, Last: now.Add(time.Hour), ScheduledFor: 9 * time.Hour}), allWell, ""},
	// Backups have just been enabled.
	{backups(Backups{Interval: time.Hour, ScheduledFor: 2 * time.Hour}), allWell, ""},
	{backups(Backups{Interval: time.Hour, Last: now.AddDate(-1, 0, 0), ScheduledFor: time.Minute}), allWell, ""},
	{backups(Backups{Interval: time.Hour, ScheduledFor: 3 * time.Hour}), "The cluster has no good backup.", "every 60 minutes"},
	{backups(Backups{Interval: time.Hour, Error: "timeout"}), "The cluster has no good backup.", "failed: timeout."},
	{backups(Backups{Interval: time.Hour, Obstacle: "No store."}), "The cluster has no good backup.", "No store."},
	{backups(Backups{Interval: time.Hour, Last: now.Add(-3 * time.Hour), ScheduledFor: 6 * time.Minute}),
		"The last good backup is 3 hours old.", "has not finished"},
	{func(o *Observations) {
		o.ObjectStores.Value = []ObjectStore{
			{Broker: 1, Backups: &Backups{Interval: time.Hour, Last: now.AddDate(0, 0, -1), Error: "deposed"}},
			{Broker: 2, Backups: &Backups{Interval: time.Hour, Last: now}},
		}
	}, allWell, ""},
	{backups(Backups{Last: now, Damaged: []string{"a", "b"}}), "2 backups are damaged.", "a, b"},
	{restore(Restore{Source: "s3://b", Downloading: 3}), allWell, ""},
	{restore(Restore{SuspendedTopics: 2, Downloading: 3}), "Retention is suspended for 2 restored topics.", "3 partitions are still"},
	{restore(Restore{WithheldSchedule: true}), "The backup schedule has not resumed.", "backup.interval.ms"},
	{restore(Restore{WithheldTables: "a, b"}), "Restored topics are no longer copied to their tables.", "tables of a, b."},
	{restore(Restore{Source: "s3://b", Lazy: true, SuspendedTopics: 2}), "The cluster is a lazy copy of a backup.", "s3://b"},
	{func(o *Observations) {
		o.ObjectStores.Value[0].Restore.Error, o.ObjectStores.Value[0].Stalled = "denied", []PartitionProblem{{"t-0", "denied"}}
	}, "The restore is failing on broker 1.", "Broker 1: denied."},
	{replicaProblem(ReplicaCorrupt), "Records are missing or corrupt on broker 2.", "t-0 on broker 2: detail"},
	{replicaProblem(SchemasLost), "The schema registry has lost schemas.", "cannot be decoded: detail"},
	{replicaProblem(CoordinatorFailed), "A coordinator has failed to load on broker 2.", "t-0 on broker 2: detail"},
	{replicaProblem(CompactionStuck), "Compaction has stopped for partitions on broker 2.", "t-0 on broker 2: detail"},
	{replicaProblem(RebuildBlocked), "Replicas cannot be rebuilt on broker 2.", "t-0 on broker 2: detail"},
	{replicaProblem(LostRecords), "Copies of removed records are kept on broker 2.", "t-0 on broker 2: detail"},
	{stick, "Group g is late at t-2, offset 1297.", "Offset 1297 of t-2 has waited at least 3 minutes for group g to commit it; the limit " +
		"is 60 seconds. Its commits have stopped for at least 3 minutes. It has 1 member, client c at h."},
	{late(func(g *Group) { g.Waits[0].Stopped = 0 }), "Group g is late in t.", "too slowly"},
	{late(func(g *Group) { g.Rebalances = 4 }), "Group g is late at t-2, offset 1297.", "rebalanced at least 4 times"},
	{late(func(g *Group) { g.Members = 0 }), "Group g is late and has no members.", "It has no members."},
	{late(func(g *Group) { g.Limit = -1 }), allWell, ""},
	{late(func(g *Group) { g.Limit, g.Rebalances = time.Hour, 20 }), allWell, ""},
	{late(func(g *Group) { g.CatchingUp = true }), allWell, "faster than records arrive"},
	{late(func(g *Group) { g.Members, g.Abandoned = 0, true }), allWell, "no members"},
	{late(func(g *Group) { g.Waits[0].Unconfirmed = true }), allWell, "may be only transaction markers"},
	{func(o *Observations) {
		o.Blocked.Value = []BlockedGroup{{Group: "g", Partitions: []string{"t-0"}, Producer: 7, TransactionalID: "shop", Open: 5 * time.Minute}}
	}, "Open transaction shop is blocking group g.", "t-0 by transaction shop of producer 7, which has been open for 5 minutes"},
	{func(o *Observations) {
		o.Rejections = Current([]Rejection{
			{Resource: "t", Write: true, ClientID: "a", Host: "h", Error: "INVALID_RECORD", Advice: "Add a key."},
			{Resource: "t", Write: true, ClientID: "b"},
		}, o.Now)
	}, "Writes to topic t keep being rejected.", `client "a" at h with INVALID_RECORD. Add a key.`},
	{func(o *Observations) {
		o.Rejections = Current([]Rejection{{Host: "h", Resource: "SSL", Error: "SASL_AUTHENTICATION_FAILED", Advice: "Check it."}}, o.Now)
	}, allWell, `A client at h gets SASL_AUTHENTICATION_FAILED on "SSL". Check it.`},
	{func(o *Observations) {
		o.LogDirs.Value = []LogDir{{Broker: 1, Path: "/d", Total: 1 << 30, Usable: 1 << 20, Largest: "clicks", LargestBytes: 900 << 20}}
	}, "Low disk space on broker 1.", "Its largest topic is clicks (900"},
	{queue(QueueRetentionShort, "a"), "Share group a may lose delayed records.", "retention time of topic jobs"},
	{queue(QueueRecordsDropped, "a", "a"), "Share group a dropped records.", "of topic jobs, because their delivery attempts ran out."},
	{facts(BrokerFact{Name: OffsetsTopicMissing, Broker: 1, Detail: "Why."}),
		"No consumer group can work, because broker 1 cannot create __consumer_offsets.", "Why."},
	{facts(BrokerFact{Name: BrokerCrashing, Detail: "Why."}), "Healthy: 3 brokers, 6 partitions, every replica in sync.", "Why."},
	{facts(BrokerFact{Name: FollowerSlow, Broker: 2, Detail: "Why."}), "Writes with acks=all are waiting for broker 2.", "Why."},
	{facts(BrokerFact{Name: DiskFailed, Broker: 2, Detail: "Why."}), "A disk has failed on broker 2.", "Why."},
	{facts(BrokerFact{Name: DiskUnresponsive, Broker: 2, Detail: "Why."}), "A disk is unresponsive on broker 2.", "Why."},
	{facts(BrokerFact{Name: DiskSlow, Broker: 2, Detail: "Why."}), "A disk is slow on broker 2.", "Why."},
	{facts(BrokerFact{Name: BrokerFlapping, Broker: 2, Detail: "Why."}), "The cluster keeps losing broker 2.", "Why."},
	{facts(BrokerFact{Name: ClockSkew, Broker: 2, Detail: "Why."}), "The clock is wrong on broker 2.", "Why."},
	{facts(BrokerFact{Name: SyncsLimitRate, Broker: 2, Detail: "Why."}), allWell, ""},
	{func(o *Observations) {
		o.LogDirs.Value[0].Full, o.LogDirs.Value[0].Shortage = true, "a disk quota is exceeded"
	},
		"Disk full on broker 1.", "50.0 GiB of 100 GiB free, but a disk quota is exceeded."},
	{facts(BrokerFact{Name: ClientThrottled, Detail: "Why."}), "Healthy: 3 brokers, 6 partitions, every replica in sync.", "Why."},
	{facts(BrokerFact{Name: AddressUnresolvable, Detail: "Why."}), "Healthy: 3 brokers, 6 partitions, every replica in sync.", "Why."},
	{facts(BrokerFact{Name: OverriddenSetting, Detail: "Why."}), "Healthy: 3 brokers, 6 partitions, every replica in sync.", "Why."},
	{facts(BrokerFact{Name: IgnoredSetting, Detail: "Why."}), "Healthy: 3 brokers, 6 partitions, every replica in sync.", "Why."},
	{facts(BrokerFact{Name: StrayPartitions, Detail: "Why."}), "Healthy: 3 brokers, 6 partitions, every replica in sync.", "Why."},
	{facts(BrokerFact{Name: "from_a_later_release"}), "Healthy: 3 brokers, 6 partitions, every replica in sync.", ""},
	{func(o *Observations) { reassign(o, 1, 2, 3) }, "Healthy: 3 brokers, 6 partitions, 1 being reassigned.", "t-0 to broker 4"},
	{queue(QueueWindowFull, "b", "a"), "2 share groups filled the in-flight window with waiting records.", "Group a receives no"},
	{queue(QueueDeadLetters, "a"), "Share group a dead-lettered records that ran out of attempts.", "Records of topic jobs ran out"},
	{queue(QueueDeadLettersWaiting, "a"), "Share group a cannot store dead letters.", "Failed records of group a in topic jobs wait"},
	{queue(QueueDeadLettersUncopied, "a"), "Share group a stored dead letters without copies of their records.", "not read topic jobs"},
	{queue(QueueAttemptsUsed, "a"), "Share group a kept retrying records that have used their attempts.", "until 1970-01-01 00:00 UTC"},
	{queue(QueueKeyBacklog, "a"), "Share group a built up a large backlog behind a key.", "other keys may have to wait"},
	{queue(QueueKeysUnreadable, "a"), "Share group a stopped at a batch whose keys cannot be read.", "oversized batch of topic jobs"},
	{func(o *Observations) { o.Connect.Value[0].Failed = []string{"sink"} }, "Connector sink has failed.", "FAILED"},
	{func(o *Observations) { o.Connect.Value[0].Error = "connection refused" }, "Kafka Connect is unreachable.", "etl"},
	{func(o *Observations) { o.Partitions.At = now.Add(-84 * time.Second) }, "The status of partitions is unknown.", "84 seconds ago"},
	{func(o *Observations) { o.Brokers.At = time.Time{} }, "The status of brokers is unknown.", "No current data"},
	{func(o *Observations) { o.Quorum.Denied = true }, "No problems found: 3 brokers online. Not authorized to check controllers.", ""},
}

func replicaProblem(name Name) func(*Observations) {
	return func(o *Observations) {
		o.Replicas.At, o.Replicas.MaxAge = o.Brokers.At, o.Brokers.MaxAge
		o.Replicas.Value = []ReplicaProblem{{Name: name, Broker: 2, Partition: "t-0", Detail: "detail"}}
	}
}

func TestEvaluate(t *testing.T) {
	missing := Names()
	for _, fault := range faults {
		o := healthy()
		fault.inject(&o)
		r := Evaluate(o)
		if r.Summary != fault.summary {
			t.Errorf("got summary %q, want %q", r.Summary, fault.summary)
		}
		if (len(r.Findings) == 0) != (fault.cause == "") {
			t.Errorf("%q: got findings %+v, want the cause %q", fault.summary, r.Findings, fault.cause)
		} else if fault.cause != "" && !strings.Contains(r.Findings[0].Cause, fault.cause) {
			t.Errorf("%q: got cause %q, want %q in it", fault.summary, r.Findings[0].Cause, fault.cause)
		}
		for _, f := range r.Findings {
			missing = slices.DeleteFunc(missing, func(n Name) bool { return n == f.Name })
			if f.Cause == "" {
				t.Errorf("%q: finding %v has no cause", fault.summary, f.Name)
			}
			if f.Remedy == "" {
				t.Errorf("%q: finding %v has no remedy", fault.summary, f.Name)
			}
			if f.Count < 1 {
				t.Errorf("%q: finding %v has count %d, want at least 1", fault.summary, f.Name, f.Count)
			}
			if !slices.Contains(r.Checked, f.Name) {
				t.Errorf("%q: finding %v is not among the checks %v", fault.summary, f.Name, r.Checked)
			}
		}
	}
	if len(missing) > 0 {
		t.Errorf("no test produces %v", missing)
	}
}

func TestOnlyLateGroupsWithoutMembersShareACard(t *testing.T) {
	o := healthy()
	stick(&o)
	for name, members := range map[string]int{"h": 1, "x": 0, "y": 0} {
		g := o.Groups.Value[0]
		g.Name, g.Members = name, members
		o.Groups.Value = append(o.Groups.Value, g)
	}
	var got []string
	for _, f := range Evaluate(o).Cards() {
		got = append(got, f.Summary)
	}
	want := []string{"group g is late at t-2, offset 1297", "group h is late at t-2, offset 1297", "2 groups are late and have no members"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	o.GroupsTruncated = true
	if got := Evaluate(o).Find(GroupLateWithoutMembers).Summary; got != "at least 2 groups are late and have no members" {
		t.Errorf("got %q for an incomplete list", got)
	}
}

func TestConsequencesNameTheirCause(t *testing.T) {
	for want, inject := range map[string]func(*Observations){
		"broker_down< under_replicated<broker_down group_late<": func(o *Observations) {
			fail(o, 3, FailedRefused)
			degrade(o, 1, 1, 2)
			stick(o)
		},
		"disk_failed< broker_down<disk_failed under_replicated<disk_failed": func(o *Observations) {
			fail(o, 3, FailedRefused)
			degrade(o, 1, 1, 2)
			facts(BrokerFact{Name: DiskFailed, Broker: 3})(o)
		},
		"disk_unresponsive< broker_down<": func(o *Observations) {
			fail(o, 2, FailedRefused)
			facts(BrokerFact{Name: DiskUnresponsive, Broker: 3})(o)
		},
		"broker_down< under_replicated<":        func(o *Observations) { fail(o, 3, FailedRefused); degrade(o, 1, 1, 3) },
		"disk_full< under_replicated<disk_full": func(o *Observations) { o.LogDirs.Value[0].Full = true; degrade(o, 2, 2, 3) },
		"broker_down< no_quorum<broker_down under_min_isr<broker_down under_replicated<broker_down group_late<broker_down " +
			"status_unknown<broker_down": func(o *Observations) {
			fail(o, 2, FailedRefused)
			fail(o, 3, FailedRefused)
			degrade(o, 1, 1)
			stick(o)
			o.Quorum.Value, o.LogDirs.At = Quorum{Leader: -1}, time.Time{}
		},
	} {
		o := healthy()
		inject(&o)
		var got []string
		for _, f := range Evaluate(o).Findings {
			got = append(got, string(f.Name+"<"+f.CausedBy))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
}

func TestReportHasTheAgeOfTheLastBackup(t *testing.T) {
	for want, b := range map[string]Backups{
		"":                                       {},
		"The cluster has no good backup.":        {Interval: time.Hour},
		"The last good backup is 3 minutes old.": {Last: now.Add(-3 * time.Minute)},
	} {
		o := healthy()
		if backups(b)(&o); Evaluate(o).Backup != want {
			t.Errorf("got %q, want %q", Evaluate(o).Backup, want)
		}
	}
}

func TestExpiredSamplesAreNotChecked(t *testing.T) {
	o := healthy()
	o.Now = now.Add(time.Minute)
	r := Evaluate(o)
	if want := []Name{StatusUnknown, NotificationsFailing}; !slices.Equal(r.Checked, want) {
		t.Errorf("checked %v, want %v", r.Checked, want)
	}
	if len(r.Stale) != 9 {
		t.Errorf("got stale entries %v, want 9", r.Stale)
	}
	if r.Critical() {
		t.Errorf("the report is critical: %+v", r.Findings)
	}
}

func TestAlertAfterEqualsTheRules(t *testing.T) {
	rules, err := os.ReadFile("../../../deploy/monitoring/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}

	// TestEveryFindingHasAlertRuleAndDocumentation makes sure that none is missing.
	for _, rule := range regexp.MustCompile(`(?: +for: (.*)\n)? +labels: .* finding: (\w+)`).FindAllStringSubmatch(string(rules), -1) {
		want, _ := time.ParseDuration(rule[1]) // 0 without a "for"
		if got := Name(rule[2]).AlertAfter(); got != want {
			t.Errorf("%s is sent after %s, but its rule fires after %s", rule[2], got, want)
		}
	}
	if got, want := GroupLateWithoutMembers.AlertAfter(), GroupLate.AlertAfter(); got != want {
		t.Errorf("%s is sent after %s, but the rule that it shares fires after %s", GroupLateWithoutMembers, got, want)
	}
}

func TestEveryFindingHasAlertRuleAndDocumentation(t *testing.T) {
	read := func(path string) string {
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(b)
	}
	rules, docs := read("../../../deploy/monitoring/alerts.yml"), read("../../../docs/reference/metrics.md")
	// Reachability depends on the observer, so these rules cannot use the finding's own series.
	derived := map[Name]string{ClusterUnreachable: "up{", BrokerUnreachable: "up{", BrokerIsolated: `{finding="no_quorum"}`}
	derived[ReplicaCorrupt] = "brolga_replica_corrupt_replicas" // names the broker
	derived[ClockSkew] = "brolga_server_time_seconds"
	derived[CompactionStuck] = "uncleanable_partitions_count"
	for _, name := range Names() {
		severity := name.Severity()
		if severity == Unknown {
			severity = Warning
		}
		if severity == Notice {
			if !regexp.MustCompile(fmt.Sprintf("(?ms)^\\| Notice \\|.*^\\| `%s` \\|", name)).MatchString(docs) {
				t.Errorf("metrics.md has no row for %s", name)
			}
			continue
		}
		label := name
		if name == GroupLateWithoutMembers {
			label = GroupLate // they share an alert
		}
		rule := regexp.MustCompile(fmt.Sprintf(`alert: (\w+)\n +expr: (.*)\n(?: +for: .*\n)? +labels: \{severity: %s, finding: %s\}`,
			severity, label)).FindStringSubmatch(rules)
		series, ok := derived[name]
		if !ok {
			series = fmt.Sprintf("brolga_health_finding{finding=%q}", name)
		}
		if rule == nil || !strings.Contains(rule[2], series) {
			t.Errorf("no %s rule for %s on %s", severity, name, series)
		} else if !regexp.MustCompile(fmt.Sprintf("(?m)^\\| `%s` \\| %s \\|.*`%s` \\|$", name, name.Severity(), rule[1])).MatchString(docs) {
			t.Errorf("metrics.md has no row for %s and %s", name, rule[1])
		}
	}
	for _, used := range regexp.MustCompile(`finding="(\w+)"`).FindAllStringSubmatch(rules, -1) {
		if !slices.Contains(Names(), Name(used[1])) {
			t.Errorf("a rule uses the unknown finding %s", used[1])
		}
	}
}

// kafka-transactions list asks the coordinators, which do not know a hanging transaction.
func TestHangingTransactionOffersACommandThatShowsIt(t *testing.T) {
	e := &evaluation{}
	e.checkBlocked([]BlockedGroup{{Group: "g", Partitions: []string{"page-views-2"}, Hanging: true}})
	const want = "kafka-transactions describe-producers --topic page-views --partition 2"
	if got := strings.Join(e.Find(GroupBlocked).Command, " "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestLostQuorumSaysFirstWhetherClientsAreServed(t *testing.T) {
	for want, change := range map[string]func(*Observations){
		"Clients are still being served. ": func(o *Observations) {
			fail(o, 3, FailedRefused).Fenced = true
			degrade(o, 1, 1, 2)
		},
		"Clients are being served, except on 1 partition ": func(o *Observations) { degrade(o, 1, 1) },
		"Clients are not being served on partitions that have an in-sync replica on broker 2.": func(o *Observations) {
			fail(o, 2, FailedTimeout)
		},
		"Clients are still being served on partitions that ": func(o *Observations) { o.Partitions.MaxAge = 0 },
	} {
		o := healthy()
		o.Quorum.Value = Quorum{Leader: -1}
		change(&o)
		report := Evaluate(o)
		if got := report.Find(NoQuorum).Cause; !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want the prefix %q", got, want)
		}
	}
}

func TestRemedyOfLateGroupFitsItsCause(t *testing.T) {
	for want, change := range map[string]func(*Group){
		"skip the record":      func(*Group) {},
		"max.poll.interval.ms": func(g *Group) { g.Members, g.Restarting = 0, true },
		"spread the keys":      func(g *Group) { g.Waits[0].Stopped = 0 },
		"run more of them":     func(g *Group) { g.Waits = []Wait{{Duration: time.Hour}, {Duration: time.Hour}} },
		"--shift-by 0":         func(g *Group) { g.Members, g.Waits = 0, append(g.Waits, Wait{Deleted: 5}) },
	} {
		g := Group{Name: "g", Members: 4, Limit: time.Minute, Waits: []Wait{{Duration: time.Hour, Stopped: time.Hour}}}
		change(&g)
		if got := g.Finding().Remedy; !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}

func TestSharedCardNamesOvertakenGroup(t *testing.T) {
	var e evaluation
	e.checkGroups([]Group{{Name: "a", Waits: []Wait{{Duration: 1}}}, {Name: "b", Waits: []Wait{{Duration: 1, Deleted: 5}}}}, false)
	if got := e.Findings[0].Remedy; !strings.HasPrefix(got, "Records were deleted before b committed") {
		t.Error(got)
	}
}

func TestAdviceCountsPartitionsThatAreNotLateYet(t *testing.T) {
	t.Parallel()
	for want, otherBacklog := range map[string]int64{"run more of them": 900, "Over 90% of the backlog is in t-0": 10} {
		g := Group{Name: "g", Members: 1, Limit: time.Minute, Waits: []Wait{
			{Topic: "t", Partition: 0, End: 1000, Duration: 61 * time.Second},
			{Topic: "t", Partition: 1, End: otherBacklog, Duration: 59 * time.Second},
		}}
		if got := g.Finding().Remedy; !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
}
