package controller

import (
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/metadata"
	"github.com/brolga-io/brolga/internal/wire"
)

// checkNewName returns why a topic of that name cannot be created.
func (d *decision) checkNewName(name string) *fault {
	if why := metadata.TopicNameFault(name); why != "" {
		return refuse(wire.InvalidTopicException, "%s", why)
	}
	if d.image.TopicByName(name) != nil {
		return refuse(wire.TopicAlreadyExists, "Topic '%s' already exists.", name)
	}
	if other := colliding(d.image, "", name); other != "" {
		return refuse(wire.InvalidTopicException, "Topic '%s' collides with existing topic: %s", name, other)
	}
	return nil
}

// maxFileName is the longest file name that file systems allow, in bytes.
const maxFileName = 255

// checkPartitionNames refuses a topic whose last partition could not be stored: the
// directory's name is the topic's name and the partition number. Kafka creates such topics,
// and then their brokers fail to start.
func checkPartitionNames(topic string, partitions int) *fault {
	length := len(topic) + len("-") + len(strconv.Itoa(partitions-1))
	if length <= maxFileName {
		return nil
	}
	return refuse(wire.InvalidPartitions, "A topic whose name has %d characters cannot have %d partitions: "+
		"the directory of the last one would need a name of %d characters, and file systems take %d.",
		len(topic), partitions, length, maxFileName)
}

// colliding returns an existing topic whose name starts with prefix and continues like rest,
// except that dots and underscores are the same: metrics cannot tell them apart. Topics are
// sorted by name, so each spelling is one look-up, and no second index is needed.
func colliding(image *metadata.Image, prefix, rest string) string {
	i := strings.IndexAny(rest, "._")
	if i < 0 {
		if image.TopicByName(prefix+rest) != nil {
			return prefix + rest
		}
		return ""
	}
	for _, c := range []string{".", "_"} {
		next := prefix + rest[:i] + c
		if hasTopicWith(image, next) {
			if other := colliding(image, next, rest[i+1:]); other != "" {
				return other
			}
		}
	}
	return ""
}

func hasTopicWith(image *metadata.Image, prefix string) bool {
	for t := range image.TopicsFrom(prefix) {
		return strings.HasPrefix(t.Name, prefix)
	}
	return false
}
