package console

import (
	"context"
	"sync/atomic"

	"github.com/brolga-io/brolga/internal/console/sampler"
)

// cluster is a cluster shown by the console, with what requests have to share.
type cluster struct {
	*sampler.Cluster
	messageCounts countCache
	nextPartition atomic.Uint64 // of messages without a key
	lastMayAlter  atomic.Bool   // only for checkMayControlLab
	// anonymous holds the views of visitors if the cluster has an authorizer but needs no login.
	anonymous *userViews
}

// perUser reports whether the cluster is only a template for the views of its users.
func (k *cluster) perUser() bool { return len(k.Mechanisms) > 0 || k.anonymous != nil }

func (s *Server) openCluster(ctx context.Context, id string, o ClusterOptions) (*cluster, error) {
	o.Reads = s.reads
	k, err := sampler.Open(ctx, id, o, s.log, s.now)
	if err != nil {
		return nil, err
	}
	return &cluster{Cluster: k}, nil
}
