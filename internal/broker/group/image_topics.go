package group

import (
	"iter"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Topic is the topic metadata that the coordinator uses.
type Topic struct {
	Name       string
	ID         wire.UUID
	Partitions int32
}

// Topics is an immutable view of the topics in one metadata image.
type Topics interface {
	TopicByName(name string) (Topic, bool)
	TopicByID(id wire.UUID) (Topic, bool)
	// Names returns the names of all topics.
	Names() iter.Seq[string]
	// Racks returns the racks of each partition's replicas, or nil if no broker has a rack.
	Racks(topic wire.UUID) [][]string
	// RetentionSuspended reports whether the offsets of a topic must not expire, because it has been restored.
	RetentionSuspended(name string) bool
	// Mirror returns the state of a topic, which is zero if it has never been mirrored, and its mirror or nil.
	Mirror(name string) (metadata.MirrorTopic, *metadata.Mirror)
	// Version increases with each image.
	Version() int64
}

// TopicsOf returns the topics of an image.
func TopicsOf(image *metadata.Image) Topics { return imageTopics{image} }

type imageTopics struct{ image *metadata.Image }

// TopicByName implements Topics.
func (i imageTopics) TopicByName(name string) (Topic, bool) {
	return topicOf(i.image.TopicByName(name))
}

// TopicByID implements Topics.
func (i imageTopics) TopicByID(id wire.UUID) (Topic, bool) { return topicOf(i.image.TopicByID(id)) }

func topicOf(t *metadata.Topic) (Topic, bool) {
	if t == nil {
		return Topic{}, false
	}
	return Topic{Name: t.Name, ID: t.ID, Partitions: int32(t.PartitionCount())}, true
}

// RetentionSuspended implements Topics.
func (i imageTopics) RetentionSuspended(name string) bool {
	t := i.image.TopicByName(name)
	return t != nil && i.image.RetentionSuspended(t.ID)
}

// Mirror implements Topics.
func (i imageTopics) Mirror(name string) (topic metadata.MirrorTopic, _ *metadata.Mirror) {
	if t := i.image.TopicByName(name); t != nil {
		topic, _ = i.image.MirrorTopic(t.ID)
	}
	return topic, i.image.Mirror(topic.Mirror)
}

// Version implements Topics.
func (i imageTopics) Version() int64 { return i.image.Offset() }

// Names implements Topics.
func (i imageTopics) Names() iter.Seq[string] {
	return func(yield func(string) bool) {
		for t := range i.image.Topics() {
			if !yield(t.Name) {
				return
			}
		}
	}
}

// Racks implements Topics.
func (i imageTopics) Racks(id wire.UUID) [][]string {
	racks := map[int32]string{}
	for b := range i.image.Brokers() {
		if b.Rack != nil {
			racks[b.ID] = *b.Rack
		}
	}
	topic := i.image.TopicByID(id)
	if topic == nil || len(racks) == 0 {
		return nil
	}

	list := make([][]string, topic.PartitionCount())
	for number, p := range topic.Partitions() {
		for _, replica := range p.Replicas {
			if rack := racks[replica]; rack != "" {
				list[number] = append(list[number], rack)
			}
		}
	}
	return list
}
