package adminapi

// SchemaAddressOperation takes a SchemaTopic, which may be empty, and returns the SchemaAddress of the broker that serves it. Like the
// addresses of the brokers, it needs no permission, because every client may have to find the registry. A topic requires DESCRIBE.
const SchemaAddressOperation = "schema.address"

// SchemaAddress says where a broker's built-in schema registry listens.
type SchemaAddress struct {
	// Listener has the syntax of schema.registry.listener.
	Listener string `json:"listener"`
	// Subjects spares the clients of a topic without a schema a login to the registry, which not every kind of credential allows.
	Subjects Subjects `json:"subjects,omitempty"`
}

// Subjects says whether there is a subject for the keys or values of a topic. It is "" if no broker was asked about the topic.
type Subjects string

// The values of Subjects.
const (
	NoSubjects   Subjects = "none"
	SomeSubjects Subjects = "some"
	// UnknownSubjects means that the cluster stores schemas, but the broker has no registry that has loaded them.
	UnknownSubjects Subjects = "unknown"
)
