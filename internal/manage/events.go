package manage

import (
	"github.com/brolga-io/brolga/internal/monitor/history"
	"github.com/brolga-io/brolga/internal/wording"
)

// Author returns the caller as the history names it.
func (c *Operation) Author() history.Author {
	if c.Caller.Name == "" {
		return history.Author{Address: c.Caller.IP.String()}
	}
	return history.Author{User: c.Caller.Name}
}

// LogChange logs a change that the caller made, and adds it to the events. For a change that the collector observes, use
// logObservedChange.
func (c *Operation) LogChange(e history.Event) {
	k := c.Cluster
	k.Store.AddChange(k.Now(), c.Author(), e)
	c.Audit(e.Sentence)
}

// LogObservedChange logs a change to topics or groups, and names the caller in the event that the collector records for it.
func (c *Operation) LogObservedChange(change history.Change, sentence string, names ...string) {
	k := c.Cluster
	k.Store.Attribute(k.Now(), c.Author(), change, names)
	c.Audit(sentence)
	switch collector := k.Collector; {
	case collector == nil: // the caller refreshes k
	case change == history.GroupDeleted:
		collector.AwaitRefresh(c, collector.Groups)
	default:
		collector.AwaitRefresh(c, collector.Meta)
	}
}

// Audit logs a change that the caller made, without adding it to the events.
func (c *Operation) Audit(sentence string) {
	k := c.Cluster
	k.Changes.Add(1)
	if c.Auditor != nil {
		c.Auditor.Changed(sentence)
	}
	k.Log.Info("Changed through the console", "change", wording.Clip(sentence, 256), "user", c.Caller.Name, "address", c.Caller.Address)
}
