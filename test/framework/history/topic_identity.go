package history

import (
	"slices"
	"strings"
)

// incarnationSeparator separates a topic's name from the number of its incarnation.
const incarnationSeparator = "#"

// Life returns the name that an incarnation of a topic has in a history.
func Life(topic, life string) string { return topic + incarnationSeparator + life }

// nameOf returns the topic's real name.
func nameOf(topic string) string {
	name, _, _ := strings.Cut(topic, incarnationSeparator)
	return name
}

// TopicIdentity checks I21: no data of a deleted topic appears in a later topic of the same name, and the data that a
// broker stores for a topic belongs to its current incarnation.
func TopicIdentity(h *History) []string {
	var f found
	sent := map[string]Partition{}
	for _, p := range h.Produces {
		sent[p.Value] = p.Partition
	}
	see := func(value string, at Partition, offset int64, by string) {
		if to, ok := sent[value]; ok && to.Topic != at.Topic && nameOf(to.Topic) == nameOf(at.Topic) {
			f.add("%s was sent to %v and is at %v@%d for %s", value, to, at, offset, by)
		}
	}
	for _, p := range slices.Concat(h.Polls, h.Final) {
		see(p.Value, p.Partition, p.Offset, p.Consumer)
	}
	for _, r := range h.Replicas {
		for _, b := range r.Batches {
			for i, value := range b.Values {
				see(value, r.Partition, b.Base+int64(i), "the replica "+r.When)
			}
		}
		if id, ok := h.TopicIDs[r.Topic]; r.Final && ok && r.TopicID != "" && r.TopicID != id {
			f.add("%v on %d has the topic ID %s, but the topic's ID is %s", r.Partition, r.Node, r.TopicID, id)
		}
	}
	return f
}
