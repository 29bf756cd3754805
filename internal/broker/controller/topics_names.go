package controller

import (
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// checkNewName returns an error if a topic with this name cannot be created.
func (d *decision) checkNewName(name string) *apiError {
	if reason := metadata.InvalidTopicNameReason(name); reason != "" {
		return reject(wire.InvalidTopicException, "%s", reason)
	}
	if d.image.TopicByName(name) != nil {
		return reject(wire.TopicAlreadyExists, "Topic '%s' already exists.", name)
	}
	if other := collidingTopic(d.image, "", name); other != "" {
		return reject(wire.InvalidTopicException, "Topic '%s' collides with existing topic: %s", name, other)
	}
	return nil
}

// CanCreateTopic reports whether a name is valid, and neither taken by a topic nor colliding with one.
func CanCreateTopic(image *metadata.Image, name string) bool {
	return metadata.InvalidTopicNameReason(name) == "" && collidingTopic(image, "", name) == ""
}

// maxFileName is the longest file name that file systems allow, in bytes.
const maxFileName = 255

// checkPartitionNames rejects a topic if the directory name of its last partition, topic-partition, would be too long.
// Kafka creates such topics, and their brokers then fail to start.
func checkPartitionNames(topic string, partitions int) *apiError {
	length := len(topic) + len("-") + len(strconv.Itoa(partitions-1))
	if length <= maxFileName {
		return nil
	}
	return reject(wire.InvalidPartitions, "A topic with a name of %d characters cannot have %d partitions: the directory name of the "+
		"last partition would have %d characters, but the file system limit is %d.",
		len(topic), partitions, length, maxFileName)
}

// collidingTopic returns an existing topic whose name is prefix followed by rest, treating dots and underscores in rest as
// equal because metric names do not distinguish them. Topics are sorted by name, so each variant takes one lookup and
// no second index is needed.
func collidingTopic(image *metadata.Image, prefix, rest string) string {
	i := strings.IndexAny(rest, "._")
	if i < 0 {
		if image.TopicByName(prefix+rest) != nil {
			return prefix + rest
		}
		return ""
	}

	for _, c := range []string{".", "_"} {
		next := prefix + rest[:i] + c
		if hasTopicWithPrefix(image, next) {
			if other := collidingTopic(image, next, rest[i+1:]); other != "" {
				return other
			}
		}
	}
	return ""
}

// hasTopicWithPrefix reports whether the name of any topic starts with prefix.
func hasTopicWithPrefix(image *metadata.Image, prefix string) bool {
	for t := range image.TopicsFrom(prefix) {
		return strings.HasPrefix(t.Name, prefix) // topics are sorted, so only the first one needs to be checked
	}
	return false
}
