package simulator

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

// The topics of a run.
const (
	steadyTopic    = "steady" // never deleted, unlimited retention
	recreatedTopic = "often"  // repeatedly deleted and recreated
	shortTopic     = "short"  // its oldest records are removed by retention and DeleteRecords
	keyedTopic     = "keyed"  // compacted
	deadTopic      = "dead"   // dead-letter topic of the share group
)

// spec returns the settings of a topic.
func (w *simulation) spec(name string) topicSpec {
	s := topicSpec{name: name, partitions: 1, configs: map[string]string{
		"internal.segment.bytes": strconv.Itoa(w.run.seedParams.segment), "index.interval.bytes": "100", "file.delete.delay.ms": "500"}}
	switch name {
	case steadyTopic:
		s.partitions = 2
	case metadata.OffsetsTopic, metadata.TransactionTopic, metadata.ShareStateTopic:
		s.partitions = 2
		s.configs = map[string]string{}
	case shortTopic:
		s.configs["retention.bytes"] = strconv.Itoa(6 * w.run.seedParams.segment)
	case keyedTopic:
		s.configs["cleanup.policy"] = "compact"
		s.configs["min.cleanable.dirty.ratio"] = "0.01"
	}
	if w.mirror != nil {
		w.mirror.adjust(&s)
	} else if w.backups != nil {
		w.backups.adjust(&s)
	} else if w.tier != nil {
		w.tier.adjust(&s)
	}
	return s
}

// begin creates the topics and starts the clients.
func (c *clients) begin() {
	c.admin = &admin{client: c.client(), c: c}
	names := []string{
		steadyTopic, metadata.OffsetsTopic, metadata.TransactionTopic, metadata.ShareStateTopic,
		deadTopic, recreatedTopic, shortTopic, keyedTopic,
	}
	load := c.load
	if c.w.backups != nil {
		names, load = append(names, lossyTopic, ordersTopic, creditsTopic, balancesTopic), c.w.backups.load
	} else if c.w.tier != nil {
		names = append(names, toggledTopic, lossyTopic, plainTopic)
	}
	var next func()
	next = func() {
		if len(names) == 0 {
			load()
			return
		}
		s := c.w.spec(names[0])
		names = names[1:]
		c.admin.create(s, next)
	}
	c.w.after(0, nil, "begin", next)
}

// load starts the clients that generate the load.
func (c *clients) load() {
	for number := range int32(2) {
		c.addProducer(steadyTopic, number, true, true, 0)
		c.addReader(steadyTopic, number)
		c.addCommittedReader(steadyTopic, number)
	}
	c.addProducer(steadyTopic, 0, false, true, 0)
	c.addProducer(steadyTopic, 1, true, false, 0)
	c.addProducer(recreatedTopic, 0, true, true, 0)
	c.addReader(recreatedTopic, 0)
	c.addProducer(shortTopic, 0, true, true, 0)
	c.addReader(shortTopic, 0)
	c.addProducer(keyedTopic, 0, true, true, 6)
	c.addMember()
	c.addMember()
	for i, id := range c.w.txnIDs() {
		c.addTxnClients(id, i%2 == 0)
	}
	for range 3 {
		c.addConsumer()
	}
	for range 3 { // more members than partitions, so that some share one
		c.addShareMember(steadyTopic)
	}
	c.addShareMember(steadyTopic, recreatedTopic)
	if c.w.run.Ordered {
		c.addShareMember(shortTopic, keyedTopic)
		c.addShareMember(shortTopic, keyedTopic)
	}
	c.addOffsetAdmin()
	c.addShareOffsetAdmin()
	c.addStreamsApp()
	if c.w.tier != nil {
		c.w.tier.load()
	}
}

// ready reports whether the load has started and a record was acknowledged.
func (c *clients) ready() bool {
	return len(c.producers) > 0 && c.w.seen.h.Acked() > 10 && (c.w.backups == nil || c.w.backups.working())
}

// unfinished describes a client that has not settled yet, or returns "" if there is none.
func (c *clients) unfinished() string {
	if slices.ContainsFunc(c.scripts, func(s *script) bool { return !s.finished }) {
		return "a script is still running"
	}
	return cmp.Or(c.checkConsumersConverged(), c.checkShareMembersConverged(), c.streams.checkConverged())
}
