package sampler

import (
	"fmt"
	"slices"
	"time"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
)

// onMetadata records the differences between two metadata responses as events.
func (k *Sampler) onMetadata(was, now *clusterinfo.Metadata) {
	k.Changes.Add(1)
	if k.Collector != nil {
		return // the collector records the events
	}

	k.Store.SetClusterID(now.ClusterID)
	b := &history.Batch{At: now.At}
	k.controller.addEvents(b, now)
	if was == nil || was.ClusterID != now.ClusterID {
		return
	}

	addBrokerEvents(b, was, now)
	for _, name := range now.Names {
		switch t, before := now.Topics[name], was.Topics[name]; {
		case before == nil:
			b.AddEffect(history.Effect{Change: history.TopicCreated, Topic: name,
				Sentence: fmt.Sprintf("Topic %s was created with %s.", name, wording.Count(len(t.Partitions), "partition"))})
		case before.ID != t.ID:
			b.AddEffect(history.Effect{Change: history.TopicRecreated, Topic: name,
				Sentence: fmt.Sprintf("Topic %s was deleted and recreated.", name)})
		default:
			addPartitionEvents(b, before, t)
		}
	}

	for _, name := range was.Names {
		if now.Topics[name] == nil {
			b.AddEffect(history.Effect{Change: history.TopicDeleted, Topic: name, Sentence: fmt.Sprintf("Topic %s was deleted.", name)})
		}
	}

	k.Store.AddBatch(b)
}

func addBrokerEvents(batch *history.Batch, was, now *clusterinfo.Metadata) {
	for _, b := range now.Brokers {
		before, known := was.Broker(b.ID)
		event := func(status history.Level, text string) history.Event {
			return history.Event{Kind: history.EventBroker, Status: status, Broker: &b.ID, Sentence: fmt.Sprintf("Broker %d %s.", b.ID, text)}
		}
		switch {
		case b.Online && !known:
			batch.AddBroker(history.BrokerOnline, event(history.LevelGood, fmt.Sprintf("joined the cluster at %s:%d", b.Host, b.Port)))
		case b.Online && !before.Online:
			batch.AddBroker(history.BrokerOnline, event(history.LevelGood, "is back online"))
		case !b.Online && known && before.Online:
			batch.AddBroker(history.BrokerOffline, event(history.LevelBad, "went offline"))
		}

		if b.Online && before.Host != "" && (b.Host != before.Host || b.Port != before.Port) {
			batch.Add(event(history.LevelInfo, fmt.Sprintf("now advertises %s:%d", b.Host, b.Port)))
		}
	}
}

// controllerWatch tracks the active controller across metadata responses, in which it can be briefly unknown.
type controllerWatch struct {
	known   bool
	last    int32
	missing time.Time // when there was first no active controller; zero if there is one
	outage  bool      // recorded as an event
}

// minControllerOutage is how long there must be no active controller before an event is recorded. An election is shorter.
const minControllerOutage = 4 * time.Second

// addEvents adds an effect if a controller has become active, or an event if there has been none for minControllerOutage.
func (w *controllerWatch) addEvents(b *history.Batch, m *clusterinfo.Metadata) {
	switch {
	case m.Controller >= 0:
		if w.known && (w.outage || m.Controller != w.last) {
			b.AddEffect(history.Effect{Change: history.ControllerChanged, From: w.last, To: m.Controller,
				Sentence: fmt.Sprintf("Node %d became the active controller.", m.Controller)})
		}
		*w = controllerWatch{known: true, last: m.Controller}
	case w.missing.IsZero():
		w.missing = m.At
	case w.known && !w.outage && m.At.Sub(w.missing) >= minControllerOutage:
		w.outage = true
		b.Add(history.Event{Kind: history.EventController, Status: history.LevelBad, Sentence: "The controller quorum has no leader."})
	}
}

func addPartitionEvents(b *history.Batch, was, now *clusterinfo.Topic) {
	if len(now.Partitions) > len(was.Partitions) {
		b.AddEffect(history.Effect{Change: history.PartitionsAdded, Topic: now.Name,
			Sentence: fmt.Sprintf("Topic %s was expanded from %d to %d partitions.", now.Name, len(was.Partitions), len(now.Partitions))})
	}

	for i := range min(len(was.Partitions), len(now.Partitions)) {
		before, p := was.Partitions[i], now.Partitions[i]
		add := func(change history.Change, from, to int32, text string) {
			number := int32(i)
			b.AddEffect(history.Effect{Change: change, From: from, To: to, Topic: now.Name, Partition: &number,
				Sentence: fmt.Sprintf("%s-%d: %s.", now.Name, i, text)})
		}

		switch {
		case before.Leader == p.Leader:
		case p.Leader < 0:
			add(history.LeaderLost, before.Leader, p.Leader, "offline (no leader)")
		case before.Leader < 0:
			add(history.LeaderChanged, before.Leader, p.Leader, fmt.Sprintf("back online with leader %d", p.Leader))
		default:
			add(history.LeaderChanged, before.Leader, p.Leader, fmt.Sprintf("leader changed from %d to %d", before.Leader, p.Leader))
		}

		for _, id := range before.ISR {
			if !slices.Contains(p.ISR, id) {
				add(history.ISRShrunk, id, 0, fmt.Sprintf("broker %d left the ISR (now %s)", id, wording.IDs(p.ISR)))
			}
		}
		for _, id := range p.ISR {
			if !slices.Contains(before.ISR, id) {
				add(history.ISRExpanded, 0, id, fmt.Sprintf("broker %d joined the ISR (now %s)", id, wording.IDs(p.ISR)))
			}
		}
	}
}

// onGroups records the differences between two lists of groups as events.
func (k *Sampler) onGroups(was, now *Groups) {
	k.Changes.Add(1)
	if k.Collector != nil {
		return // the collector records the events
	}

	b := &history.Batch{At: now.At}
	if !now.Incomplete {
		if k.completeGroups != nil {
			addGroupLifecycleEvents(b, k.completeGroups, now)
		}
		k.completeGroups = now
	}

	for _, name := range now.Names {
		g, before := now.Groups[name], was.Get(name)
		if before != nil && len(g.Members) != len(before.Members) && !before.At.IsZero() && !g.At.IsZero() &&
			!before.membersHidden && !g.membersHidden {
			b.AddGroup(history.MembersChanged, name,
				fmt.Sprintf("Group %s has %s (previously %d).", name, wording.Count(len(g.Members), "member"), len(before.Members)))
		}
	}

	k.Store.AddBatch(b)
}

// addGroupLifecycleEvents compares two complete lists. Groups that are created or deleted during an outage are therefore
// reported when it ends.
func addGroupLifecycleEvents(b *history.Batch, was, now *Groups) {
	for _, name := range now.Names {
		if was.Groups[name] == nil {
			b.AddGroup(history.GroupCreated, name, fmt.Sprintf("Group %s was created.", name))
		}
	}
	for _, name := range was.Names {
		if now.Groups[name] == nil {
			b.AddGroup(history.GroupDeleted, name, fmt.Sprintf("Group %s was deleted.", name))
		}
	}
}
