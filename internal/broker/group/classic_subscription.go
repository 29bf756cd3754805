package group

import "github.com/brolga-io/brolga/internal/model/wire"

// subscribedTopics caches the topics to which the members of a classic group subscribe.
type subscribedTopics struct {
	fresh bool // the other fields are up to date
	known bool // see subscriptionsKnown
	names map[string]struct{}
}

// changed clears the cache because the members or the protocol have changed.
func (s *subscribedTopics) changed() { *s = subscribedTopics{} }

// subscriptionsKnown reports whether the subscribed topics are known: the group uses the consumer
// protocol, has chosen an assignor, and all subscriptions can be parsed.
func (g *classicGroup) subscriptionsKnown() bool {
	if !g.topics.fresh {
		g.topics = subscribedTopics{fresh: true}
		g.topics.names, g.topics.known = g.collectTopics()
	}
	return g.topics.known
}

// subscribesTo reports whether the group is subscribed to the topic. If the subscriptions of a group of consumers are
// unknown, it conservatively returns true.
func (g *classicGroup) subscribesTo(topic string) bool {
	if !g.subscriptionsKnown() {
		return g.usesConsumerProtocol()
	}
	_, ok := g.topics.names[topic]
	return ok
}

// collectTopics returns the topics of all members' subscriptions, or false if they cannot be determined.
func (g *classicGroup) collectTopics() (map[string]struct{}, bool) {
	if !g.usesConsumerProtocol() {
		return nil, false
	}

	names := map[string]struct{}{}
	if g.members.len() > 0 && g.protocol == nil {
		return nil, false // the first rebalance has not selected a protocol yet
	}
	for _, mem := range g.members.list {
		topics, ok := parseSubscription(mem.metadataOf(g.protocol))
		if !ok {
			g.m.log.Warn("Failed to parse a member's subscription", "group", g.id, "member", mem.id)
			return nil, false
		}
		for _, topic := range topics {
			names[topic] = struct{}{}
		}
	}
	return names, true
}

// parseSubscription returns the topics of a ConsumerProtocolSubscription. All versions start
// with the fields of version 0, so later fields can be ignored.
func parseSubscription(metadata []byte) ([]string, bool) {
	r := wire.NewReader(metadata)
	if version := r.Int16(); version < 0 {
		return nil, false
	}
	var s wire.ConsumerProtocolSubscription
	s.Decode(r, 0)
	return s.Topics, r.Err() == nil
}
