package sampler

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/console/view"
	"github.com/brolga-io/brolga/internal/console/wording"
)

// onMetadata records what has changed in the metadata.
func (k *Cluster) onMetadata(was, now *Metadata) {
	k.Changes.Add(1)
	if was == nil || was.ClusterID != now.ClusterID {
		return
	}
	n := &eventBatch{atMilli: view.Millis(now.At.UnixMilli())}
	addBrokerEvents(n, was, now)
	for _, name := range now.Names {
		t := now.Topics[name]
		before := was.Topics[name]
		switch {
		case before == nil:
			n.effect(effect{
				kind: created, topic: name, sentence: fmt.Sprintf("Topic %s was created with %s.", name, wording.Count(len(t.Partitions), "partition")),
			})
		case before.ID != t.ID:
			n.add(view.Event{
				Kind: view.EventTopic, Status: view.LevelInfo, Topic: name, Sentence: fmt.Sprintf("Topic %s was deleted and created again.", name),
			})
		default:
			addPartitionEvents(n, before, t)
		}
	}
	for _, name := range was.Names {
		if now.Topics[name] == nil {
			n.effect(effect{kind: deleted, topic: name, sentence: fmt.Sprintf("Topic %s was deleted.", name)})
		}
	}
	k.Events.addAll(n)
}

func addBrokerEvents(n *eventBatch, was, now *Metadata) {
	for _, b := range now.Brokers {
		before, known := was.Broker(b.ID)
		id := b.ID
		switch {
		case b.Online && (!known || !before.Online):
			n.addCause(cause{kind: brokerHere, broker: id}, view.Event{
				Kind: view.EventBroker, Status: view.LevelGood, Broker: &id, Sentence: fmt.Sprintf("Broker %d is here (%s:%d).", b.ID, b.Host, b.Port),
			})
		case !b.Online && known && before.Online:
			n.addCause(cause{kind: brokerGone, broker: id}, view.Event{
				Kind: view.EventBroker, Status: view.LevelBad, Broker: &id, Sentence: fmt.Sprintf("Broker %d is gone.", b.ID),
			})
		case b.Online && (b.Host != before.Host || b.Port != before.Port):
			n.add(view.Event{
				Kind: view.EventBroker, Status: view.LevelInfo, Broker: &id,
				Sentence: fmt.Sprintf("Broker %d now tells clients to connect to %s:%d.", b.ID, b.Host, b.Port),
			})
		}
	}
	if was.Controller != now.Controller && now.Controller >= 0 {
		n.effect(effect{kind: controllerMoved, from: was.Controller, to: now.Controller,
			sentence: fmt.Sprintf("Node %d is the active controller now; before it was %d.", now.Controller, was.Controller)})
	}
}

func addPartitionEvents(n *eventBatch, was, now *Topic) {
	if len(now.Partitions) > len(was.Partitions) {
		n.add(view.Event{Kind: view.EventTopic, Status: view.LevelInfo, Topic: now.Name,
			Sentence: fmt.Sprintf("Topic %s has %s now; before it had %d.",
				now.Name, wording.Count(len(now.Partitions), "partition"), len(was.Partitions))})
	}
	for i := range min(len(was.Partitions), len(now.Partitions)) {
		before, p, number := was.Partitions[i], now.Partitions[i], int32(i)
		if before.Leader != p.Leader {
			e := effect{kind: leaderMoved, from: before.Leader, to: p.Leader, topic: now.Name, partition: &number,
				sentence: fmt.Sprintf("%s-%d: broker %d leads now; before it was %d.", now.Name, i, p.Leader, before.Leader)}
			if p.Leader < 0 {
				e.kind, e.sentence = leaderLost, fmt.Sprintf("%s-%d has no leader: nothing can be read or written.", now.Name, i)
			} else if before.Leader < 0 {
				e.sentence = fmt.Sprintf("%s-%d: broker %d leads again.", now.Name, i, p.Leader)
			}
			n.effect(e)
		}
		for _, id := range before.ISR {
			if !slices.Contains(p.ISR, id) {
				n.effect(effect{kind: leftISR, from: id, topic: now.Name, partition: &number,
					sentence: fmt.Sprintf("%s-%d: broker %d left the in-sync replicas; left are %s.", now.Name, i, id, wording.IDs(p.ISR))})
			}
		}
		for _, id := range p.ISR {
			if !slices.Contains(before.ISR, id) {
				n.effect(effect{kind: joinedISR, to: id, topic: now.Name, partition: &number,
					sentence: fmt.Sprintf("%s-%d: broker %d is in sync again; in sync are %s.", now.Name, i, id, wording.IDs(p.ISR))})
			}
		}
	}
}

// onGroups records what has changed in the groups.
func (k *Cluster) onGroups(was, now *Groups) {
	k.Changes.Add(1)
	k.History.groups(k.Ends.Newest.Load(), now)
	if was == nil {
		return
	}
	n := &eventBatch{atMilli: view.Millis(now.At.UnixMilli())}
	for _, name := range now.Names {
		g, before := now.Groups[name], was.Groups[name]
		switch {
		case before == nil:
			n.add(view.Event{Kind: view.EventGroup, Status: view.LevelInfo, Group: name, Sentence: fmt.Sprintf("Group %s is new.", name)})
		case len(g.Members) != len(before.Members):
			n.add(view.Event{Kind: view.EventGroup, Status: view.LevelInfo, Group: name,
				Sentence: fmt.Sprintf("Group %s has %s now; before it had %d.", name, wording.Count(len(g.Members), "member"), len(before.Members))})
		}
	}
	for _, name := range was.Names {
		if now.Groups[name] == nil {
			n.add(view.Event{Kind: view.EventGroup, Status: view.LevelInfo, Group: name, Sentence: fmt.Sprintf("Group %s is gone.", name)})
		}
	}
	k.Events.addAll(n)
}
