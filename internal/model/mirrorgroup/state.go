package mirrorgroup

import (
	"encoding/json"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
)

// State is what a group of the source gets at a handover. Its JSON is kept in a metadata.MirrorResource, so the tags must not change.
type State struct {
	// Configs are those that the source sets for the group itself.
	Configs map[string]string `json:"configs,omitempty"`
	Share   bool              `json:"share,omitempty"`
	// Starts has an entry for the local ID of each topic that the group reads. For a share group, it has the start offsets by partition.
	Starts map[string][]int64 `json:"starts,omitempty"`
}

// Recorded returns a copy of the states that are stored for a mirror, by group. Their Configs are not nil.
func Recorded(image *metadata.Image, mirror string) map[string]State {
	groups := map[string]State{}
	for name, document := range image.Config(metadata.MirrorResource, mirror) {
		g := State{Configs: map[string]string{}}
		_ = json.Unmarshal([]byte(document), &g) // the mirror has marshaled it
		groups[name] = g
	}
	return groups
}

// Start returns the start offset of a partition. Without one, it is 0, so that no job is skipped.
func (g State) Start(topicID string, partition int32) int64 {
	if starts := g.Starts[topicID]; int(partition) < len(starts) {
		return starts[partition]
	}
	return 0
}

// MovesWith reports whether the group reads one of some copies, which are keyed by ID, or may do so because its topics are unknown.
func (g State) MovesWith(copies map[string]*metadata.Topic) bool {
	for id := range g.Starts {
		if copies[id] != nil {
			return true
		}
	}
	return len(g.Starts) == 0
}

// OmitDeadLetterTopic removes the dead-letter topic from the configs, and returns a warning. The group must not drop the failed records
// that it kept in the source, so it also loses the config that would prevent its automatic topic.
func (g State) OmitDeadLetterTopic(cause string) string {
	warning := NotApplied(config.DeadLetterTopicKey, g.Configs[config.DeadLetterTopicKey], cause)
	delete(g.Configs, config.DeadLetterTopicKey)
	if g.Configs[config.FailedRecordsKey] == "drop" {
		delete(g.Configs, config.FailedRecordsKey)
		warning += "; neither is share.failed.records=drop"
	}
	return warning
}

// NotApplied returns the warning about a config of the source that this cluster does not get.
func NotApplied(key, value, cause string) string {
	return fmt.Sprintf("the source's %.200s=%.300s is not applied: %s", key, value, cause)
}
