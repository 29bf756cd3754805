package history

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/client/jsontype"
)

// Retention is how long events and samples are kept.
const Retention = 24 * time.Hour

// maxNameBytes is the length of the longest name that is stored. Group IDs can be up to 32 KiB.
const maxNameBytes = 255

// Store holds the history of one cluster.
type Store struct {
	mu        sync.Mutex
	clusterID string
	events    eventLog
	charts    charts
	changed   chan struct{} // wakes the file writer
	rewrite   bool          // the file contains data that was discarded
}

// New returns an empty store that is kept in memory until Open is called.
func New() *Store { return &Store{changed: make(chan struct{}, 1)} }

// Viewer describes the current permissions of the user who reads the history.
type Viewer struct {
	// Author identifies the user's own changes.
	Author Author
	// Topic and Group report whether the user has DESCRIBE on a resource, which may no longer exist.
	Topic, Group func(name string) bool
	// Everything is true if the user may describe the cluster and all its topics and groups.
	Everything bool
	// Describe, DescribeConfigs and Alter are the user's permissions on the cluster.
	Describe, DescribeConfigs, Alter bool
}

// Author is a user who made a change in the console.
type Author struct {
	// User is empty if the console requires no login.
	User string `json:"user,omitempty"`
	// Address distinguishes anonymous users, whose ACLs may depend on it. It is empty for other users.
	Address string `json:"address,omitempty"`
}

// SetClusterID discards the history if it belongs to another cluster.
func (s *Store) SetClusterID(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if id == s.clusterID || id == "" {
		return
	}

	if s.clusterID != "" {
		s.events, s.charts = eventLog{}, charts{}
	}
	s.clusterID, s.rewrite = id, true
}

// Names returns the topics and groups that the history mentions.
func (s *Store) Names() (topics, groups []string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	topicSet, groupSet := map[string]bool{}, map[string]bool{}
	for key := range s.charts.ids {
		topicSet[key.Topic], groupSet[key.Group] = true, true
	}
	for _, e := range s.events.all {
		topicSet[e.Topic], groupSet[e.Group] = true, true
		for topic := range e.Counts {
			topicSet[topic] = true
		}
	}

	delete(topicSet, unnamed)
	delete(topicSet, quorumSubject)
	delete(groupSet, unnamed)
	return slices.Collect(maps.Keys(topicSet)), slices.Collect(maps.Keys(groupSet))
}

// unnamed replaces the name of a topic or group that exceeds a size limit.
const unnamed = ""

func (s *Store) notify() {
	sched.Notify(s.changed)
}

func millis(t time.Time) jsontype.Millis { return jsontype.Millis(t.UnixMilli()) }
