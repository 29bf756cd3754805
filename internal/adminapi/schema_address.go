package adminapi

// SchemaAddressOperation takes a SchemaTopic, which may be empty, and returns the SchemaAddress of the broker that serves it. Like the
// addresses of the brokers, it needs no permission, because every client may have to find the registry. A topic requires DESCRIBE.
const SchemaAddressOperation = "schema.address"

// SchemaAddress says where a broker's built-in schema registry listens.
type SchemaAddress struct {
	// Listener has the syntax of schema.registry.listener.
	Listener string `json:"listener"`
	// HasSubjects says whether that registry has a subject for the topic's keys or values. It is nil if that is unknown. It spares the
	// clients of other topics a login to the registry, which not every kind of credential allows.
	HasSubjects *bool `json:"hasSubjects,omitempty"`
}
