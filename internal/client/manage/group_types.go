package manage

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
)

// GroupRow is a group in the list.
type GroupRow struct {
	Name        string           `json:"name"`
	Type        string           `json:"type" doc:"classic, consumer, share, streams; empty if the broker does not return it."`
	State       string           `json:"state" doc:"Group state, such as Stable, Empty or PreparingRebalance."`
	Protocol    string           `json:"protocol" doc:"Protocol type, such as consumer or connect."`
	Coordinator int32            `json:"coordinator" doc:"-1 if unknown."`
	Members     int              `json:"members" doc:"-1 if they are hidden, because they read a topic that the user may not describe."`
	Topics      int              `json:"topics"`
	Lag         jsontype.Int64   `json:"lag" doc:"Total lag; -1 if it is unknown or the group has no committed offsets."`
	TimeBehind  *jsontype.Millis `json:"timeBehind,omitempty" doc:"Age of the oldest unconsumed record; absent if unknown."`
	Wait        *jsontype.Millis `json:"wait,omitempty" doc:"How long the oldest uncommitted record has been seen waiting; absent if none has for long."`
	Trend       sampler.Trend    `json:"trend"`
	Finding     string           `json:"finding,omitempty" doc:"The group's warning, such as: late at orders-2, offset 1297."`

	LagHistory []float64 `json:"lagHistory" doc:"Lag over the last hour, as at most 30 points. Set only in lists."`

	StaleSince *jsontype.Millis `json:"staleSince,omitempty" doc:"Set if the lag is outdated: the time of the last sample, or 0 if there is none."`
}

// Group is a group with all details.
type Group struct {
	GroupRow
	Assignor   string          `json:"assignor,omitempty"`
	Epoch      *int32          `json:"epoch,omitempty" doc:"Group epoch. Not set for classic groups."`
	MemberList []Member        `json:"memberList"`
	Offsets    []GroupOffset   `json:"offsets" doc:"One row per partition, sorted by topic and partition, with the late ones first."`
	In         float64         `json:"in" doc:"Records written per second to the partitions that the group consumes; -1 if unknown."`
	Out        float64         `json:"out" doc:"Records committed per second; -1 if unknown."`
	Why        []Finding       `json:"why" doc:"Reasons for the lag, most likely first. A group without lag has one finding with status good."`
	History    history.Series  `json:"history" doc:"Lag over time."`
	AsOf       jsontype.Millis `json:"asOf"`
}

// Member is a member of a group.
type Member struct {
	ID         string            `json:"id"`
	InstanceID string            `json:"instanceId,omitempty" doc:"group.instance.id"`
	ClientID   string            `json:"clientId"`
	Host       string            `json:"host"`
	Rack       string            `json:"rack,omitempty"`
	Assignment []TopicPartitions `json:"assignment"`
	Partitions int               `json:"partitions"`
	Lag        jsontype.Int64    `json:"lag" doc:"Total lag of the assigned partitions; -1 if none has a known lag."`
	Epoch      *int32            `json:"epoch,omitempty" doc:"Member epoch. Not set in classic groups."`
	Subscribed []string          `json:"subscribed" doc:"Subscribed topics, plus the regular expression if there is one."`
	WaitsFor   []Waiting         `json:"waitsFor" doc:"Partitions in the member's target assignment that other members must revoke first."`
}

// Waiting is a partition that a member waits for.
type Waiting struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Holder    string `json:"holder,omitempty" doc:"ID of the member that currently owns the partition."`
}

// TopicPartitions are partitions of a topic.
type TopicPartitions struct {
	Topic      string  `json:"topic"`
	Partitions []int32 `json:"partitions"`
}

// GroupOffset is the committed offset of a group in a partition.
type GroupOffset struct {
	StaleSince *jsontype.Millis `json:"staleSince,omitempty" doc:"Set if the offsets are outdated: the time of the last sample, or 0 if there is none."`

	Topic      string           `json:"topic"`
	Partition  int32            `json:"partition"`
	Committed  *jsontype.Int64  `json:"committed" doc:"Next offset to consume; null if there is no committed offset."`
	Metadata   string           `json:"metadata,omitempty"`
	Start      jsontype.Int64   `json:"start" doc:"Log start offset; -1 if unknown."`
	End        jsontype.Int64   `json:"end" doc:"Log end offset; -1 if unknown."`
	Lag        *jsontype.Int64  `json:"lag" doc:"null if there is no committed offset."`
	TimeBehind *jsontype.Millis `json:"timeBehind,omitempty" doc:"Age of the next record to read."`
	Member     string           `json:"member,omitempty" doc:"ID of the member that owns the partition."`
	ClientID   string           `json:"clientId,omitempty"`
	Host       string           `json:"host,omitempty"`
	Out        float64          `json:"out" doc:"Records committed per second; -1 if unknown."`
	In         float64          `json:"in" doc:"Records written per second; -1 if unknown."`
	Problem    string           `json:"problem,omitempty" doc:"Problem with the committed offset, for example that it is below the log start offset."`
	Wait       *jsontype.Millis `json:"wait,omitempty" doc:"How long the oldest uncommitted record has been seen waiting; absent if none has for long."`
	Late       bool             `json:"late,omitempty" doc:"Whether the wait exceeds the group's lag.warning.ms."`
	Stopped    bool             `json:"stopped,omitempty" doc:"Whether commits have stopped while a record waits."`
}

// QueuePartition is the delivery state of one share partition. It counts the records at or after the group's start
// offset.
type QueuePartition struct {
	Topic     string          `json:"topic"`
	Partition int32           `json:"partition"`
	Ready     *jsontype.Int64 `json:"ready" doc:"Records that are due and that no member has acquired; null if the broker does not report it."`
	Waiting   *jsontype.Int64 `json:"waiting" doc:"Records that wait for a backoff, a delay or an open transaction; null if the broker does not report it."`
	Estimated bool            `json:"estimated,omitempty" doc:"Set if the split between ready and waiting records is an estimate."`
	Held      *jsontype.Int64 `json:"held" doc:"Records currently acquired by members; null if the broker does not report it, as with Apache Kafka."`
	Again     *jsontype.Int64 `json:"again" doc:"Records released and awaiting redelivery; null if unknown."`

	Blocked        *jsontype.Int64 `json:"blocked" doc:"Records that wait for an earlier record with the same key; null if the broker does not report it."`
	BlockingOffset *jsontype.Int64 `json:"blockingOffset" doc:"The record that blocks the most others; null if none does."`

	Archiving    jsontype.Int64  `json:"archiving" doc:"Failed records that wait until their dead letters are stored."`
	DeadLettered *jsontype.Int64 `json:"deadLettered" doc:"Rejected or exhausted records that the current leader has written to the dead-letter topic since it started; null if unknown."`
	Dropped      *jsontype.Int64 `json:"dropped" doc:"Records that failed on the current leader and were not dead-lettered, plus expired and deleted; null if unknown."`
	Expired      jsontype.Int64  `json:"expired" doc:"Incomplete offsets that retention has removed, which is an upper bound for the records."`
	Deleted      jsontype.Int64  `json:"deleted" doc:"Incomplete offsets that were deleted on request, which is an upper bound for the records."`
}

// DeleteGroups names groups to delete.
type DeleteGroups struct {
	Groups []string `json:"groups" doc:"At most 5000 group names."`
}

// Reset changes the committed offsets of a group without members. With ?dryRun=true the
// response only describes the effect.
type Reset struct {
	Scope      []TopicPartitions `json:"scope,omitempty" doc:"Topics and partitions to reset. An empty partition list selects all partitions. Default: all topics with committed offsets, except repartition topics."`
	To         ResetTo           `json:"to"`
	Offset     *jsontype.Int64   `json:"offset,omitempty" doc:"Target offset, if to is offset."`
	Shift      *jsontype.Int64   `json:"shift,omitempty" doc:"Number of records to shift by, if to is shift. Negative values move backward."`
	Timestamp  *jsontype.Int64   `json:"timestamp,omitempty" doc:"Target time, if to is time."`
	DurationMs *jsontype.Int64   `json:"durationMs,omitempty" doc:"Time before now, if to is duration."`
	FromGroup  string            `json:"fromGroup,omitempty" doc:"Group whose offsets are copied, if to is group."`
	Offsets    []PlannedOffset   `json:"offsets,omitempty" doc:"Explicit offsets per partition, if to is plan."`
	Skip       *Skip             `json:"skip,omitempty" doc:"The records to skip, if to is skip."`
}

// Skip moves a committed offset past a few records of one partition.
type Skip struct {
	Topic           string          `json:"topic"`
	Partition       int32           `json:"partition"`
	From            *jsontype.Int64 `json:"from,omitempty" doc:"If set, the request fails unless this is the committed offset."`
	Through         *jsontype.Int64 `json:"through,omitempty" doc:"The last offset to skip. Default: that of the next record."`
	DeadLetterTopic string          `json:"deadLetterTopic,omitempty" doc:"An existing topic to copy the records to first."`
}

// SkipRecord is the preview of a record at or after a committed offset.
type SkipRecord struct {
	Offset  jsontype.Int64  `json:"offset"`
	Key     records.Payload `json:"key"`
	Value   records.Payload `json:"value"`
	Skipped bool            `json:"skipped"`
}

// PlannedOffset is a line of a reset plan.
type PlannedOffset struct {
	Topic     string          `json:"topic"`
	Partition int32           `json:"partition"`
	Offset    jsontype.Int64  `json:"offset"`
	From      *jsontype.Int64 `json:"from,omitempty" doc:"If set, the request fails unless this is the committed offset."`
}

// ResetTo is the target of an offset reset.
type ResetTo string

// Reset targets.
const (
	ResetEarliest ResetTo = "earliest"
	ResetLatest   ResetTo = "latest"
	ResetCurrent  ResetTo = "current"
	ResetOffset   ResetTo = "offset"
	ResetShift    ResetTo = "shift"
	ResetTime     ResetTo = "time"
	ResetDuration ResetTo = "duration"
	ResetGroup    ResetTo = "group"
	ResetPlan     ResetTo = "plan"
	ResetSkip     ResetTo = "skip"
)

// Values implements Enum.
func (ResetTo) Values() []string {
	return []string{"earliest", "latest", "current", "offset", "shift", "time", "duration", "group", "plan", "skip"}
}

// ResetResult contains the offsets before and after a reset.
type ResetResult struct {
	jsontype.Done
	Partitions []ResetRow      `json:"partitions"`
	Reread     jsontype.Int64  `json:"reread" doc:"Records that will be consumed again."`
	Skip       jsontype.Int64  `json:"skip" doc:"Records that will be skipped."`
	Blocked    string          `json:"blocked,omitempty" doc:"Reason why the reset is not possible now, for example that the group has active members."`
	Undo       []PlannedOffset `json:"undo" doc:"A plan that restores the previous offsets, for partitions that had one."`
	Records    []SkipRecord    `json:"records,omitempty" doc:"If to is skip: the records that are skipped, and up to 5 that follow."`
}

// ResetRow is the result for one partition.
type ResetRow struct {
	Topic     string          `json:"topic"`
	Partition int32           `json:"partition"`
	Before    *jsontype.Int64 `json:"before" doc:"null if there was no committed offset."`
	After     jsontype.Int64  `json:"after"`
	Start     jsontype.Int64  `json:"start"`
	End       jsontype.Int64  `json:"end"`
	Lag       jsontype.Int64  `json:"lag" doc:"Lag after the reset."`
	Change    jsontype.Int64  `json:"change" doc:"Records skipped (positive) or consumed again (negative)."`
	Kept      bool            `json:"kept,omitempty" doc:"Set if the reset leaves this partition's committed offset alone."`
	Note      string          `json:"note,omitempty" doc:"Explains an adjustment, for example that the offset was out of range."`
	Problem   string          `json:"problem,omitempty"`
}

// DeleteOffsets deletes committed offsets of a group.
type DeleteOffsets struct {
	Topic      string  `json:"topic"`
	Partitions []int32 `json:"partitions,omitempty" doc:"Default: all."`
}

// DeletedOffsets contains the result for each partition.
type DeletedOffsets struct {
	jsontype.Done
	Partitions []PartitionResult `json:"partitions"`
}

// Finding is a problem of a cluster, or a reason for the lag of a group.
type Finding struct {
	Status   history.Level   `json:"status"`
	Code     string          `json:"code" doc:"A stable name such as broker_down, no_quorum or under_replicated. See docs/reference/metrics.md."`
	Brief    string          `json:"brief,omitempty" doc:"Short title of the finding."`
	Sentence string          `json:"sentence" doc:"Cause of the finding."`
	Fix      string          `json:"fix,omitempty" doc:"Suggested remedy."`
	Command  string          `json:"command,omitempty" doc:"A command that shows details."`
	Steps    []string        `json:"steps,omitempty" doc:"Shell commands that apply a recommendation, in order. Comments start with #."`
	Topic    string          `json:"topic,omitempty"`
	Group    string          `json:"group,omitempty"`
	Broker   *int32          `json:"broker,omitempty"`
	Producer *jsontype.Int64 `json:"producer,omitempty" doc:"ID of the producer whose transaction is the cause."`

	Affects []Affected `json:"affects" doc:"What the finding affects: at most 20 brokers, topics and groups each."`
	Omitted int        `json:"omitted,omitempty" doc:"Number of affected resources that are not listed."`

	Since    *jsontype.Millis `json:"since,omitempty" doc:"When the problem began, or when the console first saw it."`
	CausedBy string           `json:"causedBy,omitempty" doc:"The code of the finding that explains this one."`
	Waiting  []WaitingRecord  `json:"waiting,omitempty" doc:"At most 6 of the records that have waited longest."`
}

// WaitingRecord is the oldest record of a partition that a group has not committed.
type WaitingRecord struct {
	Group     string          `json:"group"`
	Topic     string          `json:"topic"`
	Partition int32           `json:"partition"`
	Offset    jsontype.Int64  `json:"offset"`
	Skippable bool            `json:"skippable" doc:"Whether commits have stopped. False for a share group, which advances automatically."`
	Wait      jsontype.Millis `json:"wait" doc:"How long the record has been seen waiting."`
	Limit     jsontype.Millis `json:"limit" doc:"The group's lag.warning.ms; negative if there is none."`
	Deleted   jsontype.Int64  `json:"deleted,omitempty" doc:"Number of offsets that were deleted before the group committed them."`
}

// Affected is something that a finding affects.
type Affected struct {
	Kind string `json:"kind" doc:"broker, topic, group, record (topic/partition/offset), jobs (of a group), letters (in a topic), quota (its entity as a URL query) or page (of the console)."`
	Name string `json:"name"`
}
