package view

import (
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
	"github.com/brolga-io/brolga/internal/client/records"
)

// Cluster is one row of the list of clusters.
type Cluster struct {
	ID               string                `json:"id" doc:"Identifies the cluster in URLs."`
	Name             string                `json:"name"`
	Source           sampler.ClusterSource `json:"source"`
	BootstrapServers []string              `json:"bootstrapServers"`
	ContainerServers string                `json:"containerServers,omitempty" doc:"Replaces the address in commands that run in the brokers' containers."`
	Status           sampler.ClusterStatus `json:"status"`
	Problem          string                `json:"problem,omitempty" doc:"Reason why the cluster is not online."`
	ClusterID        string                `json:"clusterId,omitempty" doc:"The Kafka cluster ID."`
	Version          string                `json:"version,omitempty" doc:"Kafka version, inferred from the API versions that the brokers support."`
	Brokers          int                   `json:"brokers"`
	Topics           int                   `json:"topics"`
	Partitions       int                   `json:"partitions"`
	ReadOnly         bool                  `json:"readOnly"`
	Transactions     bool                  `json:"transactions" doc:"Whether the brokers support listing transactions."`
	Connect          bool                  `json:"connect" doc:"Whether any Kafka Connect clusters are configured."`
	SchemaRegistry   bool                  `json:"schemaRegistry" doc:"Whether a schema registry is configured."`
	Webhook          string                `json:"webhook,omitempty" doc:"Host of the webhook that receives the cluster's findings, if there is one."`
	Defaults         records.Deserializers `json:"defaults" doc:"The deserializers that apply if a request names none."`
}

// ClusterList contains the clusters that are visible to the user.
type ClusterList struct {
	Clusters []Cluster `json:"clusters"`
}

// Feature is an optional feature, named like its page.
type Feature string

// Values implements Enum.
func (Feature) Values() []string {
	return []string{
		"access", "backups", "balancing", "client-metrics", "connect", "data-flow", "mirrors", "quotas", "schemas", "storage", "transactions",
	}
}

// Features says which optional features a cluster uses.
type Features struct {
	InUse []Feature `json:"inUse" doc:"Omits the features that the user may not see, and those whose check has failed."`
}

// ConsolePermissions contains the user's permissions on the console itself.
type ConsolePermissions struct {
	AddCluster bool            `json:"addCluster"`
	Reason     string          `json:"reason,omitempty" doc:"Why clusters cannot be added, unless it is only because of read-only mode."`
	Others     []OthersCluster `json:"others" doc:"The added clusters that the user may remove but not use. Listing them needs ALTER."`
}

// OthersCluster is a cluster that another user has added, or the same user with an earlier password.
type OthersCluster struct {
	ID               string   `json:"id"`
	Name             string   `json:"name"`
	Owner            string   `json:"owner"`
	BootstrapServers []string `json:"bootstrapServers"`
}

// NewCluster is a cluster to be added.
type NewCluster struct {
	Name             string            `json:"name"`
	BootstrapServers []string          `json:"bootstrapServers" doc:"At least one address in the form host:port."`
	ReadOnly         bool              `json:"readOnly,omitempty"`
	Properties       map[string]string `json:"properties,omitempty" doc:"Java client properties, such as security.protocol, sasl.mechanism, sasl.jaas.config and ssl.truststore.certificates."`

	SchemaRegistry *NewSchemaRegistry `json:"schemaRegistry,omitempty"`
}
