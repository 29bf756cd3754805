package quota

import "github.com/brolga-io/brolga/internal/model/metrics"

// Kind is a resource that a quota limits.
type Kind int8

// The kinds of quotas, with the unit in which usage is charged.
const (
	Produce    Kind = iota // bytes of Produce requests
	Fetch                  // bytes of Fetch and ShareFetch responses
	Request                // hundredths of a second of request handling, so that the rate is a percentage
	Mutation               // partitions created or deleted
	Connection             // new connections
	kinds
)

// Entity types (KIP-546).
const (
	EntityUser     = "user"
	EntityClientID = "client-id"
	EntityIP       = "ip"
)

// Key returns the name of the quota in AlterClientQuotas.
func (k Kind) Key() string {
	return [kinds]string{
		"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate", "connection_creation_rate",
	}[k]
}

func (k Kind) resource() string {
	return [kinds]string{metrics.QuotaProduce, metrics.QuotaFetch, metrics.QuotaRequest, metrics.QuotaMutation, metrics.QuotaConnection}[k]
}

// KindOf returns the kind of quota that key names.
func KindOf(key string) (Kind, bool) {
	for k := range kinds {
		if k.Key() == key {
			return k, true
		}
	}
	return 0, false
}
