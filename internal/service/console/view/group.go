package view

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
)

// GroupQuery selects a page of groups.
type GroupQuery struct {
	Search string    `json:"q,omitempty" doc:"Case-insensitive substring of the name."`
	State  string    `json:"state,omitempty" doc:"Group state, such as Stable or Empty, or late."`
	Type   string    `json:"type,omitempty" doc:"classic, consumer, share, streams."`
	Topic  string    `json:"topic,omitempty" doc:"Return only groups that have committed offsets or assigned partitions in this topic."`
	Sort   GroupSort `json:"sort,omitempty" doc:"Default: name."`
	Desc   bool      `json:"desc,omitempty"`
	Offset int       `json:"offset,omitempty"`
	Limit  int       `json:"limit,omitempty" doc:"Default: 100."`
}

// GroupSort is a column to sort groups by.
type GroupSort string

// Values implements Enum.
func (GroupSort) Values() []string {
	return []string{"name", "state", "type", "members", "topics", "lag", "timeBehind"}
}

// GroupPage is a page of groups.
type GroupPage struct {
	Groups  []manage.GroupRow `json:"groups"`
	Total   int               `json:"total"`
	Matched int               `json:"matched"`
	States  []string          `json:"states" doc:"The distinct states of all groups."`
	AsOf    jsontype.Millis   `json:"asOf"`
}

// QueueQuery selects the parts of a Queue that are too costly to poll.
type QueueQuery struct {
	Check bool `json:"check,omitempty" doc:"Also check whether the dead letter topic can work."`
}

// WaitLimit is a group's lag.warning.ms.
type WaitLimit struct {
	Value string `json:"value" doc:"In milliseconds; -1 for no limit. Empty if the brokers do not have this config."`
	Own   bool   `json:"own" doc:"Whether the value is set on the group. Otherwise it is the default."`
}

// Queue contains the per-partition delivery state of a share group.
type Queue struct {
	Partitions  []manage.QueuePartition `json:"partitions" doc:"At most 200 partitions."`
	DeadLetters string                  `json:"deadLetters,omitempty" doc:"The dead letter topic, whether named or automatic; empty if there is none."`
	Warning     string                  `json:"warning,omitempty" doc:"Reason why the dead letter topic cannot work, or could not be checked."`
	Problem     string                  `json:"problem,omitempty" doc:"Reason why the released counts are missing."`

	DeadLettersExist bool              `json:"deadLettersExist" doc:"Whether the dead letter topic has been created, and the user may describe it."`
	Configs          map[string]string `json:"configs" doc:"The effective configs for order, attempts, backoff, lock and dead letters; empty if they are hidden."`
}
