package view

import "github.com/brolga-io/brolga/internal/jsontype"

// Event is a change in the cluster.
type Event struct {
	ID        jsontype.Int64  `json:"id" doc:"Monotonically increasing."`
	At        jsontype.Millis `json:"at"`
	Kind      EventKind       `json:"kind"`
	Status    Level           `json:"status"`
	Sentence  string          `json:"sentence"`
	Topic     string          `json:"topic,omitempty"`
	Partition *int32          `json:"partition,omitempty"`
	Group     string          `json:"group,omitempty"`
	Broker    *int32          `json:"broker,omitempty"`
	User      string          `json:"user,omitempty" doc:"The user who made the change through the console."`

	Details     []EventDetail `json:"details" doc:"Consequences of the event, or the changes that it summarizes; at most 50."`
	MoreDetails int           `json:"moreDetails,omitempty" doc:"Number of details omitted."`
}

// EventDetail is a part of an event.
type EventDetail struct {
	Topic     string `json:"topic,omitempty"`
	Partition *int32 `json:"partition,omitempty"`
	Sentence  string `json:"sentence"`
}

// EventKind is the subject of an event.
type EventKind string

// Kinds of events.
const (
	EventBroker     EventKind = "broker"
	EventController EventKind = "controller"
	EventLeader     EventKind = "leader"
	EventISR        EventKind = "isr"
	EventTopic      EventKind = "topic"
	EventGroup      EventKind = "group"
	EventChange     EventKind = "change"
)

// Values implements Enum.
func (EventKind) Values() []string {
	return []string{"broker", "controller", "leader", "isr", "topic", "group", "change"}
}

// EventQuery selects events.
type EventQuery struct {
	Kind   EventKind      `json:"kind,omitempty"`
	Topic  string         `json:"topic,omitempty"`
	Group  string         `json:"group,omitempty"`
	Before jsontype.Int64 `json:"before,omitempty" doc:"Return only events with a smaller ID."`
	Limit  int            `json:"limit,omitempty" doc:"Default: 100."`
}

// EventPage is a page of events, newest first.
type EventPage struct {
	Events []Event `json:"events"`
	More   bool    `json:"more"`
}
