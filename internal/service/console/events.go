package console

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
)

func (c *call) listEvents(q history.EventQuery) (history.EventPage, error) {
	if q.Limit <= 0 || q.Limit > pageSize {
		q.Limit = 100
	}
	return c.cluster.Store.Events(c.viewer(c.cluster), c.cluster.Now(), q), nil
}

// viewer returns what the caller may see of a cluster's history now.
func (c *call) viewer(cluster *cluster) *history.Viewer {
	v := cluster.Viewer(c)
	v.Author = c.Author()
	if cluster.Login == nil && cluster.Visit == nil {
		v.Alter = true // all users share one principal, so they see each other's changes
	}
	return v
}

// historyFile returns the path of a cluster's history, or "" if it is only kept in memory.
func (s *Server) historyFile(o ClusterOptions) string {
	switch {
	case s.opts.HistoryDir == "":
		return ""
	case o.Source == sampler.SourceBuiltIn:
		return filepath.Join(s.opts.HistoryDir, "console-history.dat")
	}

	digest := sha256.Sum256(fmt.Appendf(nil, "%q %q %q%s", o.Source, o.Owner, o.Name, o.Holder))
	return filepath.Join(s.opts.HistoryDir, fmt.Sprintf("console-history-%x.dat", digest[:8]))
}
