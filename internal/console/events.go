package console

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"

	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/monitor/sampler"
	"github.com/brolga-io/brolga/internal/wording"
)

func (c *call) listEvents(q history.EventQuery) (history.EventPage, error) {
	if q.Limit <= 0 || q.Limit > pageSize {
		q.Limit = 100
	}
	return c.k.Store.Events(c.viewer(c.k), c.k.Now(), q), nil
}

// viewer returns what the caller may see of a cluster's history now.
func (c *call) viewer(k *cluster) *history.Viewer {
	v := k.Viewer(c)
	v.Author = c.author()
	if k.Login == nil && k.Visit == nil {
		v.Alter = true // all users share one principal, so they see each other's changes
	}
	return v
}

// author returns the caller as the history names it.
func (c *operation) author() history.Author {
	if c.Caller.Name == "" {
		return history.Author{Address: c.Caller.IP.String()}
	}
	return history.Author{User: c.Caller.Name}
}

// logChange logs a change that the caller made, and adds it to the events. For a change that the collector observes, use
// logObservedChange.
func (c *operation) logChange(e history.Event) {
	k := c.Cluster
	k.Store.AddChange(k.Now(), c.author(), e)
	c.audit(e.Sentence)
}

// logObservedChange logs a change to topics or groups, and names the caller in the event that the collector records for it.
func (c *operation) logObservedChange(change history.Change, sentence string, names ...string) {
	k := c.Cluster
	k.Store.Attribute(k.Now(), c.author(), change, names)
	c.audit(sentence)
	switch collector := k.Collector; {
	case collector == nil: // the caller refreshes k
	case change == history.GroupDeleted:
		collector.AwaitRefresh(c, collector.Groups)
	default:
		collector.AwaitRefresh(c, collector.Meta)
	}
}

// audit logs a change that the caller made, without adding it to the events.
func (c *operation) audit(sentence string) {
	k := c.Cluster
	k.Changes.Add(1)
	if c.Auditor != nil {
		c.Auditor.Changed(sentence)
	}
	k.Log.Info("Changed through the console", "change", wording.Clip(sentence, 256), "user", c.Caller.Name, "address", c.Caller.Address)
}

// historyFile returns the path of a cluster's history, or "" if it is only kept in memory.
func (s *Server) historyFile(o ClusterOptions) string {
	switch {
	case s.o.HistoryDir == "":
		return ""
	case o.Source == sampler.SourceBuiltIn:
		return filepath.Join(s.o.HistoryDir, "console-history.dat")
	}
	digest := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", o.Source, o.Owner, o.Name))
	return filepath.Join(s.o.HistoryDir, fmt.Sprintf("console-history-%x.dat", digest[:8]))
}
