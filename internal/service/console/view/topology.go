package view

import "github.com/brolga-io/brolga/internal/client/jsontype"

// Topology is the topology of a streams group with the state of its tasks.
type Topology struct {
	Epoch         int32            `json:"epoch" doc:"Topology epoch."`
	Subtopologies []Subtopology    `json:"subtopologies" doc:"Sorted by ID."`
	Members       []TopologyMember `json:"members" doc:"Tasks refer to members by their index in this list."`
	OmittedTasks  int              `json:"omittedTasks" doc:"Number of tasks that are not listed, because a response has at most 10000."`
	StaleSince    *jsontype.Millis `json:"staleSince,omitempty" doc:"Set if the data is outdated: the time of the last sample, or 0 if there is none."`
}

// Subtopology is a part of a topology whose processors are connected without a topic in between.
type Subtopology struct {
	ID         string          `json:"id"`
	Inputs     []TopologyTopic `json:"inputs" doc:"Source topics, followed by repartition topics."`
	Writes     []string        `json:"writes" doc:"Repartition topics that the subtopology writes to."`
	Changelogs []TopologyTopic `json:"changelogs"`
	TaskCount  int             `json:"taskCount"`
	Tasks      []StreamsTask   `json:"tasks" doc:"Sorted by partition."`
	Lag        *jsontype.Int64 `json:"lag" doc:"Total lag of all tasks; null if none has a known lag."`
}

// TopologyTopic is a topic in a topology.
type TopologyTopic struct {
	Name       string    `json:"name"`
	Role       TopicRole `json:"role"`
	Partitions int       `json:"partitions" doc:"0 if the topic does not exist."`
}

// TopicRole is the purpose of a topic in a topology.
type TopicRole string

// Topic roles.
const (
	RoleSource      TopicRole = "source"
	RoleRepartition TopicRole = "repartition"
	RoleChangelog   TopicRole = "changelog"
)

// Values implements Enum.
func (TopicRole) Values() []string { return []string{"source", "repartition", "changelog"} }

// TopologyMember is a member of a streams group, which is one thread of an application instance.
type TopologyMember struct {
	ID       string `json:"id"`
	ClientID string `json:"clientId"`
	Host     string `json:"host"`
	Process  string `json:"process" doc:"ID of the application instance."`
}

// StreamsTask is the task that processes one partition number of a subtopology's inputs.
type StreamsTask struct {
	Partition int32           `json:"partition"`
	Owner     *int            `json:"owner" doc:"The member that runs the active task; null if there is none."`
	NextOwner *int            `json:"nextOwner,omitempty" doc:"The member that the active task is moving to."`
	Standbys  []StandbyTask   `json:"standbys"`
	Lag       *jsontype.Int64 `json:"lag" doc:"Total lag of the input partitions; null if none has a committed offset."`
}

// StandbyTask is a replica of a task's state.
type StandbyTask struct {
	Member int             `json:"member"`
	Warmup bool            `json:"warmup,omitempty" doc:"The member is restoring the state in order to take over the task."`
	Lag    *jsontype.Int64 `json:"lag,omitempty" doc:"Changelog records that remain to be applied, as last reported by the member."`
}
