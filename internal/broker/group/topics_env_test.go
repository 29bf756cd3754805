package group

import (
	"iter"
	"maps"
	"slices"
	"sync"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// fakeTopics is a metadata image with topics.
type fakeTopics struct {
	suspended sync.Map // names of restored topics
	mirrors   sync.Map // a fakeMirror by topic name

	mu     sync.Mutex
	byName map[string]Topic
	racks  map[wire.UUID][][]string
	// version increases with each change.
	version int64
}

// newFakeTopics returns the topics "t" and "u" with 4 partitions each.
func newFakeTopics() *fakeTopics {
	f := &fakeTopics{byName: map[string]Topic{}}
	f.put("t", 1, 4)
	f.put("u", 2, 4)
	return f
}

func (f *fakeTopics) put(name string, id byte, partitions int32) Topic {
	f.mu.Lock()
	defer f.mu.Unlock()
	topic := Topic{Name: name, ID: wire.UUID{15: id}, Partitions: partitions}
	f.byName[name] = topic
	f.version++
	return topic
}

func (f *fakeTopics) remove(name string) Topic {
	f.mu.Lock()
	defer f.mu.Unlock()
	topic := f.byName[name]
	delete(f.byName, name)
	f.version++
	return topic
}

func (f *fakeTopics) TopicByName(name string) (Topic, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	topic, ok := f.byName[name]
	return topic, ok
}

func (f *fakeTopics) TopicByID(id wire.UUID) (Topic, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, topic := range f.byName {
		if topic.ID == id {
			return topic, true
		}
	}
	return Topic{}, false
}

// Names implements Topics.
func (f *fakeTopics) RetentionSuspended(name string) bool {
	_, ok := f.suspended.Load(name)
	return ok
}

func (f *fakeTopics) Names() iter.Seq[string] {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Values(slices.Sorted(maps.Keys(f.byName)))
}

// Racks implements Topics.
func (f *fakeTopics) Racks(id wire.UUID) [][]string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.racks[id]
}

// Version implements Topics.
func (f *fakeTopics) Version() int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.version
}

type fakeMirror struct {
	topic  metadata.MirrorTopic
	mirror *metadata.Mirror
}

func (f *fakeTopics) Mirror(name string) (metadata.MirrorTopic, *metadata.Mirror) {
	stored, _ := f.mirrors.Load(name)
	m, _ := stored.(fakeMirror)
	return m.topic, m.mirror
}
