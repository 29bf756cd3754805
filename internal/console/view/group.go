package view

// GroupQuery selects a page of groups.
type GroupQuery struct {
	Search string    `json:"q,omitempty" doc:"Part of the name, any case."`
	State  string    `json:"state,omitempty" doc:"Stable, Empty, …"`
	Type   string    `json:"type,omitempty" doc:"classic, consumer, share, streams."`
	Topic  string    `json:"topic,omitempty" doc:"Only groups with a committed offset or a member in this topic."`
	Sort   GroupSort `json:"sort,omitempty" doc:"Default: name."`
	Desc   bool      `json:"desc,omitempty"`
	Offset int       `json:"offset,omitempty"`
	Limit  int       `json:"limit,omitempty" doc:"Default: 100."`
}

// GroupSort is a column to sort groups by.
type GroupSort string

// Values returns all values.
func (GroupSort) Values() []string {
	return []string{"name", "state", "members", "topics", "lag", "timeBehind"}
}

// GroupPage is a page of groups.
type GroupPage struct {
	Groups  []GroupRow `json:"groups"`
	Total   int        `json:"total"`
	Matched int        `json:"matched"`
	States  []string   `json:"states" doc:"States that occur."`
	AsOf    Millis     `json:"asOf"`
}

// GroupRow is a group in the list.
type GroupRow struct {
	Name        string  `json:"name"`
	Type        string  `json:"type" doc:"classic, consumer, share, streams; empty if the broker does not return it."`
	State       string  `json:"state" doc:"Kafka's word: Stable, Empty, PreparingRebalance, …"`
	Protocol    string  `json:"protocol" doc:"consumer, connect, …"`
	Coordinator int32   `json:"coordinator" doc:"-1 if unknown."`
	Members     int     `json:"members"`
	Topics      int     `json:"topics"`
	Lag         Int64   `json:"lag" doc:"-1 if it has no committed offsets."`
	TimeBehind  *Millis `json:"timeBehind,omitempty" doc:"Age of the oldest record that it has not read; absent if unknown."`
	Trend       Trend   `json:"trend"`

	LagHistory []float64 `json:"lagHistory" doc:"The lag in the last hour, at most 30 points; only in lists."`
}

// Trend is the direction in which a lag changes.
type Trend string

// Trends.
const (
	TrendUnknown Trend = "unknown"
	TrendSteady  Trend = "steady"
	TrendGrowing Trend = "growing"
	TrendFalling Trend = "falling"
)

// Values returns all values.
func (Trend) Values() []string { return []string{"unknown", "steady", "growing", "falling"} }

// Group is a group with all details.
type Group struct {
	GroupRow
	Assignor   string        `json:"assignor,omitempty"`
	Epoch      *int32        `json:"epoch,omitempty" doc:"Of a group of type consumer."`
	MemberList []Member      `json:"memberList"`
	Offsets    []GroupOffset `json:"offsets" doc:"One row per partition, by topic and partition."`
	In         float64       `json:"in" doc:"Records written per second to what it reads."`
	Out        float64       `json:"out" doc:"Records committed per second."`
	DrainMs    *Millis       `json:"drainMs,omitempty" doc:"Time until the lag is 0 at the current pace. Absent if it is not falling."`
	Why        []Finding     `json:"why" doc:"Why it is behind, the most likely reason first. If it is not behind, one finding with status good."`
	History    Series        `json:"history" doc:"Lag."`
	AsOf       Millis        `json:"asOf"`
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
	Lag        Int64             `json:"lag" doc:"Of its partitions."`
	Epoch      *int32            `json:"epoch,omitempty" doc:"Of a group of type consumer or share: which assignment it has."`
	Subscribed []string          `json:"subscribed" doc:"Topics, and the regular expression if it has one."`
	WaitsFor   []Waiting         `json:"waitsFor" doc:"Partitions that are meant for it, which others have to let go of first."`
}

// Waiting is a partition that a member waits for.
type Waiting struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Holder    string `json:"holder,omitempty" doc:"Id of the member that still has it."`
}

// TopicPartitions are partitions of a topic.
type TopicPartitions struct {
	Topic      string  `json:"topic"`
	Partitions []int32 `json:"partitions"`
}

// GroupOffset is the committed offset of a group in a partition.
type GroupOffset struct {
	Topic      string  `json:"topic"`
	Partition  int32   `json:"partition"`
	Committed  *Int64  `json:"committed" doc:"The next offset to read; null: none."`
	Metadata   string  `json:"metadata,omitempty"`
	Start      Int64   `json:"start" doc:"-1 if unknown."`
	End        Int64   `json:"end" doc:"-1 if unknown."`
	Lag        *Int64  `json:"lag" doc:"null: nothing committed."`
	TimeBehind *Millis `json:"timeBehind,omitempty" doc:"Age of the next record to read."`
	Member     string  `json:"member,omitempty" doc:"Member id."`
	ClientID   string  `json:"clientId,omitempty"`
	Host       string  `json:"host,omitempty"`
	Out        float64 `json:"out" doc:"Records committed per second."`
	In         float64 `json:"in" doc:"Records written per second."`
	Problem    string  `json:"problem,omitempty" doc:"For example: the committed offset is before the first record."`
}

// Queue is what a share group knows of single records.
type Queue struct {
	Partitions  []QueuePartition `json:"partitions" doc:"At most 200."`
	DeadLetters string           `json:"deadLetters,omitempty" doc:"The topic for what the group gives up; empty: none."`
	Problem     string           `json:"problem,omitempty" doc:"Why again and givenUp are missing."`
}

// QueuePartition is a partition in a share group. It counts records from the group's start offset on.
type QueuePartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Held      *Int64 `json:"held" doc:"Records that members hold now; null: the broker does not tell, as Apache Kafka's."`
	Again     *Int64 `json:"again" doc:"Records that came back without a result and are not done; null: unknown."`
	GivenUp   *Int64 `json:"givenUp" doc:"null: unknown."`
}

// GroupHistory contains the charts of a group.
type GroupHistory struct {
	Lag     Series `json:"lag"`
	Members Series `json:"members"`
	Out     Series `json:"out" doc:"Records committed per second."`
}

// DeleteGroups names groups to delete.
type DeleteGroups struct {
	Groups []string `json:"groups" doc:"At most 5000."`
}

// Reset changes the committed offsets of a group without members. With ?dryRun=true the
// response only describes the effect.
type Reset struct {
	Scope      []TopicPartitions `json:"scope,omitempty" doc:"Topics and partitions; no partitions means all. Default: all topics with committed offsets."`
	To         ResetTo           `json:"to"`
	Offset     *Int64            `json:"offset,omitempty" doc:"For offset."`
	Shift      *Int64            `json:"shift,omitempty" doc:"For shift; negative: back."`
	Timestamp  *Int64            `json:"timestamp,omitempty" doc:"For time."`
	DurationMs *Int64            `json:"durationMs,omitempty" doc:"For duration: that long ago."`
	FromGroup  string            `json:"fromGroup,omitempty" doc:"For group: where that group is."`
	Offsets    []PlannedOffset   `json:"offsets,omitempty" doc:"For plan: one by one, as of a file."`
}

// PlannedOffset is a line of a reset plan.
type PlannedOffset struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    Int64  `json:"offset"`
}

// ResetTo is a type of reset.
type ResetTo string

// Forms of reset.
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
)

// Values returns all values.
func (ResetTo) Values() []string {
	return []string{"earliest", "latest", "current", "offset", "shift", "time", "duration", "group", "plan"}
}

// ResetResult contains the offsets before and after a reset.
type ResetResult struct {
	Done
	Partitions []ResetRow      `json:"partitions"`
	Reread     Int64           `json:"reread" doc:"Records that will be read again."`
	Skip       Int64           `json:"skip" doc:"Records that will not be read."`
	Blocked    string          `json:"blocked,omitempty" doc:"Why it cannot be done now, for example: the group has members."`
	Undo       []PlannedOffset `json:"undo" doc:"A plan that restores the previous offsets, for partitions that had one."`
}

// ResetRow is the result for one partition.
type ResetRow struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Before    *Int64 `json:"before" doc:"null: nothing committed."`
	After     Int64  `json:"after"`
	Start     Int64  `json:"start"`
	End       Int64  `json:"end"`
	Lag       Int64  `json:"lag" doc:"Afterwards."`
	Change    Int64  `json:"change" doc:"Records skipped (positive) or read again (negative)."`
	Note      string `json:"note,omitempty" doc:"For example: moved to the nearer end of the log."`
	Problem   string `json:"problem,omitempty"`
}

// DeleteOffsets deletes committed offsets of a group.
type DeleteOffsets struct {
	Topic      string  `json:"topic"`
	Partitions []int32 `json:"partitions,omitempty" doc:"Default: all."`
}

// DeletedOffsets contains the result for each partition.
type DeletedOffsets struct {
	Done
	Partitions []PartitionResult `json:"partitions"`
}
