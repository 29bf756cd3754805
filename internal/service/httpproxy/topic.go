package httpproxy

import (
	"errors"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
)

// metadataAge is how long the metadata of a topic is used without asking the brokers.
const metadataAge = time.Second

// topic is the metadata of a topic at one time. It is immutable.
type topic struct {
	name       string
	id         [16]byte
	partitions []kmsg.MetadataResponseTopicPartition // by number
	loaded     time.Time
}

func (t *topic) has(partition int32) bool {
	return partition >= 0 && int(partition) < len(t.partitions)
}

// noLeader is the leader of a partition that has none.
const noLeader = -1

// leader returns noLeader if the partition has no leader or does not exist.
func (t *topic) leader(partition int32) int32 {
	if !t.has(partition) {
		return noLeader
	}
	return t.partitions[partition].Leader
}

func (t *topic) noPartition(partition int32) error {
	return fail(codePartitionNotFound, "Partition not found: topic %s has no partition %d.", t.name, partition)
}

var topicName = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[a-zA-Z0-9._-]+$`) })

func checkTopicName(name string) error {
	if len(name) > 249 || !topicName().MatchString(name) {
		return fail(codeTopicNotFound, "Topic not found: %.300q is not a valid name.", name)
	}
	return nil
}

// metadata returns the brokers and the given topics. create lets the brokers create missing topics.
func (ss *session) metadata(create bool, topics ...string) (*kmsg.MetadataResponse, error) {
	return sched.Hedge(func() (*kmsg.MetadataResponse, error) {
		ctx, cancel := ss.server.requestContext()
		defer cancel()
		// A nil list would ask for all topics.
		req := &kmsg.MetadataRequest{Topics: []kmsg.MetadataRequestTopic{}, AllowAutoTopicCreation: create}
		for _, name := range topics {
			req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
		}
		return req.RequestWith(ctx, ss.client)
	})
}

// topic returns metadata that is at most maxAge old.
func (ss *session) topic(name string, maxAge time.Duration) (*topic, error) {
	return ss.topics.get(name, maxAge, func() (*topic, error) { return ss.loadTopic(name, false) })
}

// loadTopic asks the brokers for a topic, and neither reads nor updates the cache. create lets them create it.
func (ss *session) loadTopic(name string, create bool) (*topic, error) {
	if err := checkTopicName(name); err != nil {
		return nil, err
	}

	resp, err := ss.metadata(create, name)
	if err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 {
		return nil, fail(codeRetriable, "The broker has not described topic %s.", name)
	}

	found := resp.Topics[0]
	switch err := kerr.ErrorForCode(found.ErrorCode); {
	case errors.Is(err, kerr.UnknownTopicOrPartition), errors.Is(err, kerr.InvalidTopicException):
		return nil, fail(codeTopicNotFound, "Topic not found: %s.", name)
	case err != nil:
		return nil, err
	case len(found.Partitions) == 0:
		return nil, kerr.LeaderNotAvailable
	}

	slices.SortFunc(found.Partitions, func(a, b kmsg.MetadataResponseTopicPartition) int { return int(a.Partition - b.Partition) })
	return &topic{name: name, id: found.TopicID, partitions: found.Partitions, loaded: time.Now()}, nil
}

// topicWith returns a topic that has a partition, which may have just been added.
func (ss *session) topicWith(name string, partition int32) (*topic, error) {
	t, err := ss.topic(name, metadataAge)
	if err == nil && !t.has(partition) {
		t, err = ss.topic(name, 0)
	}
	if err == nil && !t.has(partition) {
		return nil, t.noPartition(partition)
	}
	return t, err
}

// topicToWrite is like topic, but lets the brokers create it, as a producer does.
func (ss *session) topicToWrite(name string) (*topic, error) {
	t, err := ss.topic(name, metadataAge)
	if !hasCode(err, codeTopicNotFound) || checkTopicName(name) != nil {
		return t, err
	}

	// A broker responds in the same way while it creates a topic and if it will not.
	backoff := sched.Backoff{Min: 10 * time.Millisecond, Max: 250 * time.Millisecond}
	for deadline := time.Now().Add(2 * time.Second); ; {
		t, err = ss.loadTopic(name, true)
		pending := hasCode(err, codeTopicNotFound) || errors.Is(err, kerr.LeaderNotAvailable)
		if !pending || time.Now().After(deadline) || sched.Sleep(ss.server.ctx, backoff.Next()) != nil {
			ss.topics.put(name, t, err == nil)
			return t, err
		}
	}
}
