package console

import (
	"context"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/manage"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
)

// cluster is a sampled cluster plus the state that its requests share.
type cluster struct {
	*manage.Cluster
	markers          markerCache
	messageCounts    countCache
	lastAlterAllowed atomic.Bool // last result of requireClusterAlter, used by requireLabControl
	// anonymous holds the views of unauthenticated users if the cluster has an authorizer but requires no login.
	anonymous *userViews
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
	return &cluster{Cluster: manage.NewCluster(k, registry)}, nil
}
