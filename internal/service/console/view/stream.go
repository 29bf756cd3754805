package view

import (
	"encoding/json"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
)

// StreamEvent is the payload of a server-sent event on the push channel. The event ID equals Seq. Exactly one of the
// other fields is set.
type StreamEvent struct {
	Seq      jsontype.Int64 `json:"seq"`
	Hello    *StreamHello   `json:"hello,omitempty" doc:"Always the first event."`
	Snapshot *Snapshot      `json:"snapshot,omitempty"`
	Delta    *Delta         `json:"delta,omitempty"`
	Dropped  *Dropped       `json:"dropped,omitempty"`
	Tail     *TailPush      `json:"tail,omitempty"`
	Error    *SubError      `json:"error,omitempty"`
}

// TailPush is an event of a tail that shares a stream.
type TailPush struct {
	Sub   string    `json:"sub" doc:"The tail's name."`
	Event TailEvent `json:"event"`
}

// StreamHello contains the ID of a stream.
type StreamHello struct {
	ID string `json:"id" doc:"Identifies the stream in control requests."`
}

// Snapshot contains the data of a subscription, in the form of the corresponding route's
// response.
type Snapshot struct {
	Sub  string          `json:"sub" doc:"The subscription's name."`
	Data json.RawMessage `json:"data"`
}

// Delta contains the changes since the previous snapshot or delta.
type Delta struct {
	Sub string `json:"sub"`
	Ops []Op   `json:"ops" doc:"Operations to apply, in order."`
}

// Op sets or removes a value in a snapshot.
type Op struct {
	Path   []any           `json:"path" doc:"Field names and array indexes, starting from the root. An empty path selects the whole snapshot."`
	Value  json.RawMessage `json:"value,omitempty"`
	Remove bool            `json:"remove,omitempty"`
}

// Dropped notifies a slow client that it has missed updates.
type Dropped struct {
	Events jsontype.Int64 `json:"events" doc:"Number of updates missed since the stream was opened."`
}

// SubError reports why a subscription currently has no data. The server retries automatically.
type SubError struct {
	Sub     string          `json:"sub"`
	Problem failure.Problem `json:"problem"`
}

// Subscribe changes the subscriptions of a stream.
type Subscribe struct {
	Add    []Subscription `json:"add,omitempty" doc:"Subscriptions to add. Each replaces any subscription with the same name."`
	Follow []Follow       `json:"follow,omitempty" doc:"Tails to multiplex over this stream, so that several pages can share one connection. A tail that fails to start reports the error and retries."`
	Remove []string       `json:"remove,omitempty" doc:"Names of the subscriptions and tails to remove."`
}

// Follow is a tail that shares a stream with other subscriptions.
type Follow struct {
	Name    string    `json:"name" doc:"A name chosen by the client, unique in this stream."`
	Cluster string    `json:"cluster"`
	Topic   string    `json:"topic"`
	Query   TailQuery `json:"query"`
}

// Look requests the current data of subscriptions once, without a stream.
type Look struct {
	At []Subscription `json:"at"`
}

// Looks contains a snapshot or an error for each subscription.
type Looks struct {
	Events []StreamEvent `json:"events"`
}

// Subscription is data that the server keeps up to date.
type Subscription struct {
	Name         string              `json:"name" doc:"A name chosen by the client."`
	Kind         SubKind             `json:"kind"`
	Cluster      string              `json:"cluster,omitempty"`
	Topic        string              `json:"topic,omitempty" doc:"Used if kind is topic or topicGroups."`
	Group        string              `json:"group,omitempty" doc:"Used if kind is group."`
	Broker       *int32              `json:"broker,omitempty" doc:"Used if kind is broker."`
	Producer     *jsontype.Int64     `json:"producer,omitempty" doc:"Used if kind is transaction."`
	Topics       *TopicQuery         `json:"topics,omitempty" doc:"Used if kind is topics."`
	Groups       *GroupQuery         `json:"groups,omitempty" doc:"Used if kind is groups or topicGroups."`
	Transactions *TransactionQuery   `json:"transactions,omitempty" doc:"Used if kind is transactions."`
	Events       *history.EventQuery `json:"events,omitempty" doc:"Used if kind is events."`
	Learn        *LearnQuery         `json:"learn,omitempty" doc:"Used if kind is learn."`
}

// SubKind is the type of a subscription. Each type has a route with the same response.
type SubKind string

// Subscription kinds.
const (
	SubClusters      SubKind = "clusters"
	SubOverview      SubKind = "overview"
	SubTopics        SubKind = "topics"
	SubTopic         SubKind = "topic"
	SubTopicGroups   SubKind = "topicGroups"
	SubGroups        SubKind = "groups"
	SubGroup         SubKind = "group"
	SubBrokers       SubKind = "brokers"
	SubBroker        SubKind = "broker"
	SubReassignments SubKind = "reassignments"
	SubEvents        SubKind = "events"
	SubLearn         SubKind = "learn"
	SubLab           SubKind = "lab"
	SubTransactions  SubKind = "transactions"
	SubTransaction   SubKind = "transaction"
)

// Values implements Enum.
func (SubKind) Values() []string {
	return []string{"clusters", "overview", "topics", "topic", "topicGroups", "groups", "group",
		"brokers", "broker", "reassignments", "events", "learn", "lab", "transactions", "transaction"}
}

// Subscribed lists the subscriptions of a stream.
type Subscribed struct {
	Names []string `json:"names"`
}
