package adminapi

import "errors"

// SchemaAddressOperation takes a SchemaTopic, which may be empty, and returns the SchemaAddress of the broker that serves it. Like the
// addresses of the brokers, it needs no permission, because every client may have to find the registry. A topic requires DESCRIBE,
// and fails with COORDINATOR_LOAD_IN_PROGRESS until the broker has read the cluster's schemas.
const SchemaAddressOperation = "schema.address"

// SchemaAddress says where a broker's built-in schema registry listens.
type SchemaAddress struct {
	// Listener has the syntax of schema.registry.listener.
	Listener string `json:"listener"`
	TopicSubjects
}

// TopicSubjects describes the subjects that are named after a topic, to clients that may read neither the registry nor its topic.
type TopicSubjects struct {
	// Subjects spares the clients of a topic without a schema a login to the registry, which not every kind of credential allows.
	Subjects Subjects `json:"subjects,omitempty"`
	// Earlier releases omit Key and Value, even with SomeSubjects.
	Key   Subject `json:"key,omitzero"`
	Value Subject `json:"value,omitzero"`
}

// Part returns Key or Value.
func (t TopicSubjects) Part(key bool) Subject {
	if key {
		return t.Key
	}
	return t.Value
}

// Exist reports whether there is known to be a subject for the keys or for the values.
func (t TopicSubjects) Exist() bool { return t.Key.Exists || t.Value.Exists }

// Subject describes the subject of a topic's keys or values.
type Subject struct {
	Exists bool `json:"exists,omitempty"`
	// Refusal, unless it is empty, says which rule transforms the records, as one that encrypts them does.
	Refusal string `json:"refusal,omitempty"`
}

// RuleErr returns Refusal as an error, or nil.
func (s Subject) RuleErr() error {
	if s.Refusal == "" {
		return nil
	}
	return errors.New(s.Refusal)
}

// Subjects says whether there is a subject for the keys or values of a topic. It is "" if no broker was asked about the topic.
type Subjects string

// The values of Subjects.
const (
	NoSubjects   Subjects = "none"
	SomeSubjects Subjects = "some"
	// UnknownSubjects means that the cluster stores schemas, but the broker may not read them or, in earlier releases, has not.
	UnknownSubjects Subjects = "unknown"
)
