package adminapi

// SchemaAddressOperation takes no arguments and returns the SchemaAddress of the broker that serves it. Like the addresses of the
// brokers, it needs no permission, because every producer and consumer may have to find the registry.
const SchemaAddressOperation = "schema.address"

// SchemaAddress says where a broker's built-in schema registry listens.
type SchemaAddress struct {
	// Listener has the syntax of schema.registry.listener.
	Listener string `json:"listener"`
}
