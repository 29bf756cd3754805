package manage

import (
	"strings"

	"github.com/brolga-io/brolga/internal/manage/resources"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/records/schemas"
)

// Cluster is a cluster as one principal sees it: the sampler's snapshots and clients, and the records.
type Cluster struct {
	*sampler.Cluster
	Records *records.Cluster
}

// Resources describes and changes resources with the permissions of the cluster's user.
func (k *Cluster) Resources() resources.Cluster { return resources.Cluster{Kafka: k.Client} }

// RiskSentences words the risks of a change for view.Done.
func RiskSentences(risks ...string) (sentences []string) {
	for _, risk := range risks {
		sentences = append(sentences, strings.ToUpper(risk[:1])+risk[1:]+".")
	}
	return sentences
}

// NewCluster returns the Cluster for a sampler. registry is nil if there is none.
func NewCluster(k *sampler.Cluster, registry *schemas.Registry) *Cluster {
	return &Cluster{Cluster: k, Records: &records.Cluster{
		Topics: k, Client: k.Client, ClientOptions: k.ClientOptions, Registry: registry, Deserializers: k.Deserializers, Now: k.Now,
	}}
}
