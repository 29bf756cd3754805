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
func (s *Sampler) onMetadata(was, now *clusterinfo.Metadata) {
	s.Changes.Add(1)
	if s.Collector != nil {
		return // the collector records the events
	}

	s.Store.SetClusterID(now.ClusterID)
	batch := &history.Batch{At: now.At}
	s.controller.addEvents(batch, now)
	if was == nil || was.ClusterID != now.ClusterID {
		return
	}

	addBrokerEvents(batch, was, now)
	for _, name := range now.Names {
		switch topic, before := now.Topics[name], was.Topics[name]; {
		case before == nil:
			batch.AddEffect(history.Effect{Change: history.TopicCreated, Topic: name,
				Sentence: fmt.Sprintf("Topic %s was created with %s.", name, wording.Count(len(topic.Partitions), "partition"))})
		case before.ID != topic.ID:
			batch.AddEffect(history.Effect{Change: history.TopicRecreated, Topic: name,
				Sentence: fmt.Sprintf("Topic %s was deleted and recreated.", name)})
		default:
			addPartitionEvents(batch, before, topic)
		}
	}

	for _, name := range was.Names {
		if now.Topics[name] == nil {
			batch.AddEffect(history.Effect{Change: history.TopicDeleted, Topic: name, Sentence: fmt.Sprintf("Topic %s was deleted.", name)})
		}
	}

	s.Store.AddBatch(batch)
}

func addBrokerEvents(batch *history.Batch, was, now *clusterinfo.Metadata) {
	for _, broker := range now.Brokers {
		before, known := was.Broker(broker.ID)
		event := func(status history.Level, text string) history.Event {
			return history.Event{Kind: history.EventBroker, Status: status, Broker: &broker.ID,
				Sentence: fmt.Sprintf("Broker %d %s.", broker.ID, text)}
		}
		switch {
		case broker.Online && !known:
			batch.AddBroker(history.BrokerOnline, event(history.LevelGood, fmt.Sprintf("joined the cluster at %s:%d", broker.Host, broker.Port)))
		case broker.Online && !before.Online:
			batch.AddBroker(history.BrokerOnline, event(history.LevelGood, "is back online"))
		case !broker.Online && known && before.Online:
			batch.AddBroker(history.BrokerOffline, event(history.LevelBad, "went offline"))
		}

		if broker.Online && before.Host != "" && (broker.Host != before.Host || broker.Port != before.Port) {
			batch.Add(event(history.LevelInfo, fmt.Sprintf("now advertises %s:%d", broker.Host, broker.Port)))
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

// addEvents adds an effect if the active controller has changed or is back after an outage, or an event if there has been none for
// minControllerOutage. It adds nothing until it has seen a first controller.
func (w *controllerWatch) addEvents(batch *history.Batch, meta *clusterinfo.Metadata) {
	switch {
	case meta.Controller >= 0:
		if w.known && (w.outage || meta.Controller != w.last) {
			batch.AddEffect(history.Effect{Change: history.ControllerChanged, From: w.last, To: meta.Controller,
				Sentence: fmt.Sprintf("Node %d became the active controller.", meta.Controller)})
		}
		*w = controllerWatch{known: true, last: meta.Controller}
	case w.missing.IsZero():
		w.missing = meta.At
	case w.known && !w.outage && meta.At.Sub(w.missing) >= minControllerOutage:
		w.outage = true
		batch.Add(history.Event{Kind: history.EventController, Status: history.LevelBad, Sentence: "The controller quorum has no leader."})
	}
}

func addPartitionEvents(batch *history.Batch, was, now *clusterinfo.Topic) {
	if len(now.Partitions) > len(was.Partitions) {
		batch.AddEffect(history.Effect{Change: history.PartitionsAdded, Topic: now.Name,
			Sentence: fmt.Sprintf("Topic %s was expanded from %d to %d partitions.", now.Name, len(was.Partitions), len(now.Partitions))})
	}

	for i := range min(len(was.Partitions), len(now.Partitions)) {
		before, after := was.Partitions[i], now.Partitions[i]
		add := func(change history.Change, from, to int32, text string) {
			number := int32(i)
			batch.AddEffect(history.Effect{Change: change, From: from, To: to, Topic: now.Name, Partition: &number,
				Sentence: fmt.Sprintf("%s-%d: %s.", now.Name, i, text)})
		}

		switch {
		case before.Leader == after.Leader:
		case after.Leader < 0:
			add(history.LeaderLost, before.Leader, after.Leader, "offline (no leader)")
		case before.Leader < 0:
			add(history.LeaderChanged, before.Leader, after.Leader, fmt.Sprintf("back online with leader %d", after.Leader))
		default:
			add(history.LeaderChanged, before.Leader, after.Leader, fmt.Sprintf("leader changed from %d to %d", before.Leader, after.Leader))
		}

		for _, id := range before.ISR {
			if !slices.Contains(after.ISR, id) {
				add(history.ISRShrunk, id, 0, fmt.Sprintf("broker %d left the ISR (now %s)", id, wording.IDs(after.ISR)))
			}
		}
		for _, id := range after.ISR {
			if !slices.Contains(before.ISR, id) {
				add(history.ISRExpanded, 0, id, fmt.Sprintf("broker %d joined the ISR (now %s)", id, wording.IDs(after.ISR)))
			}
		}
	}
}

// onGroups records the differences between two lists of groups as events.
func (s *Sampler) onGroups(was, now *Groups) {
	s.Changes.Add(1)
	if s.Collector != nil {
		return // the collector records the events
	}

	batch := &history.Batch{At: now.At}
	if !now.Incomplete {
		if s.completeGroups != nil {
			addGroupLifecycleEvents(batch, s.completeGroups, now)
		}
		s.completeGroups = now
	}

	for _, name := range now.Names {
		group, before := now.Groups[name], was.Get(name)
		if before == nil {
			continue
		}
		bothDescribed := !before.At.IsZero() && !group.At.IsZero()
		hidden := before.membersHidden || group.membersHidden
		if bothDescribed && !hidden && len(group.Members) != len(before.Members) {
			batch.AddGroup(history.MembersChanged, name,
				fmt.Sprintf("Group %s has %s (previously %d).", name, wording.Count(len(group.Members), "member"), len(before.Members)))
		}
	}

	s.Store.AddBatch(batch)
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
