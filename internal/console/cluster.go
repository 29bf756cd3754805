package console

import (
	"context"
	"strings"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/manage/resources"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
	"github.com/brolga-io/brolga/internal/records"
	"github.com/brolga-io/brolga/internal/records/schemas"
)

// cluster is a sampled cluster plus the state that its requests share.
type cluster struct {
	*managed
	markers          markerCache
	messageCounts    countCache
	lastAlterAllowed atomic.Bool // last result of requireClusterAlter, used by requireLabControl
	// anonymous holds the views of unauthenticated users if the cluster has an authorizer but requires no login.
	anonymous *userViews
}

// managed is a cluster as one principal sees it: the sampler's snapshots and clients, and the records.
type managed struct {
	*sampler.Cluster
	Records *records.Cluster
}

// manager describes and changes resources with the permissions of the cluster's user.
func (k *managed) manager() resources.Cluster { return resources.Cluster{Kafka: k.Client} }

// riskSentences words the risks of a change for view.Done.
func riskSentences(risks ...string) (sentences []string) {
	for _, risk := range risks {
		sentences = append(sentences, strings.ToUpper(risk[:1])+risk[1:]+".")
	}
	return sentences
}

// perUser reports whether the cluster is only a template from which per-user views are created.
func (k *cluster) perUser() bool { return len(k.Mechanisms) > 0 || k.anonymous != nil }

func (s *Server) openCluster(ctx context.Context, id string, o ClusterOptions) (*cluster, error) {
	o.Reads = s.reads
	if o.Login != nil {
		o.Reads = s.reads.For(o.Login.User)
	}
	registry, err := s.openRegistry(ctx, o)
	if err != nil {
		return nil, err
	}
	k, err := sampler.Open(ctx, id, o, s.log, s.now)
	if err != nil {
		return nil, err
	}
	return &cluster{managed: newCluster(k, registry)}, nil
}

// newCluster returns the Cluster for a sampler. registry is nil if there is none.
func newCluster(k *sampler.Cluster, registry *schemas.Registry) *managed {
	return &managed{Cluster: k, Records: &records.Cluster{
		Topics: k, Client: k.Client, ClientOptions: k.ClientOptions, Registry: registry, Deserializers: k.Deserializers, Now: k.Now,
	}}
}
