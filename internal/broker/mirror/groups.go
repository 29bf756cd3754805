package mirror

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/mirrorgroup"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// groupStates has the states of groups by name.
type groupStates map[string]mirrorgroup.State

// recordedGroups returns a copy of the states that are stored for a mirror.
func recordedGroups(image *metadata.Image, mirror string) groupStates {
	return mirrorgroup.Recorded(image, mirror)
}

// names returns the sorted names of the share groups, or of the other groups.
func (s groupStates) names(share bool) []string {
	return slices.DeleteFunc(sortedKeys(s), func(name string) bool { return s[name].Share != share })
}

// update adds the groups of a snapshot. Their start offsets rise only for the topics that have reached it, but can always fall.
func (s groupStates) update(image *metadata.Image, snap *snapshot, reached map[string]*metadata.Topic) {
	for _, source := range snap.copied {
		g := s[source.name]
		if source.err != nil && g.Starts != nil && !errors.Is(source.err, wire.GroupAuthorizationFailed) {
			continue // a source that is going down must not erase what is known
		}

		fresh := map[string][]int64{}
		for _, o := range source.offsets {
			topic := snap.topics[o.Topic]
			if topic == nil || int(o.Partition) >= len(topic.ends) {
				continue
			}

			id := topic.copyID.String()
			if !source.isShareGroup() {
				fresh[id] = nil
				continue
			}
			if fresh[id] == nil {
				fresh[id] = make([]int64, len(topic.ends))
			}

			limit := g.Start(id, o.Partition)
			if reached[o.Topic] != nil {
				limit = topic.ends[o.Partition].offset
			}
			fresh[id][o.Partition] = min(o.Offset, limit)
		}

		// The source omits a topic that it has deleted, but the copy may still have queued jobs.
		starts := map[string][]int64{}
		maps.Copy(starts, g.Starts)
		maps.Copy(starts, fresh)
		maps.DeleteFunc(starts, func(key string, _ []int64) bool {
			id, _ := wire.ParseUUID(key) // an invalid ID matches no topic
			return image.TopicByID(id) == nil
		})
		g.Share, g.Starts = source.isShareGroup(), starts
		s[source.name] = g
	}
}

// recordGroups stores the states that have changed, and removes those that a handover does not need. It reports whether all are stored.
func (c *coordinator) recordGroups(groups groupStates) (complete bool) {
	stored := c.m.image.Load().Config(metadata.MirrorResource, c.name)
	var changes []controller.MirrorGroup
	complete = true
	for _, name := range sortedKeys(groups) {
		g := groups[name]
		document, _ := json.Marshal(g) // its types always marshal
		needed := g.Share || len(g.Configs) > 0
		switch {
		case !needed && stored[name] != "":
			changes = append(changes, controller.MirrorGroup{Name: name})
		case !needed || stored[name] == string(document):
		case len(document) > wire.MaxStringLength:
			complete = false
		default:
			changes = append(changes, controller.MirrorGroup{Name: name, Document: new(string(document))})
		}
	}

	for chunk := range slices.Chunk(changes, namesPerRequest) {
		req := controller.MirrorGroups{Mirror: c.name, Version: c.version.Load(), Groups: chunk}
		complete = c.m.awaitApplied(c.m.o.Controller.RecordGroups(req)) == nil && complete
	}
	return complete
}

// groupConfigs updates the configs of the groups that the mirror copies. It adds those that have only configs, if the source lists
// them. A group that the source denies keeps its configs, and makes the result incomplete.
func (c *client) groupConfigs(def *metadata.Mirror, groups groupStates) (complete bool, err error) {
	err = c.withAny(func(l *link) (err error) {
		complete, err = l.readGroupConfigs(c, def, groups)
		return err
	})
	return complete, err
}

func (l *link) readGroupConfigs(source *client, def *metadata.Mirror, groups groupStates) (complete bool, _ error) {
	if !l.serves(wire.APIKeyConsumerGroupDescribe, 1) { // groups have configs from Kafka 4.0 on
		return true, nil
	}

	if !source.hidesConfigured && l.serves(wire.APIKeyListConfigResources, 1) {
		var resp wire.ListConfigResourcesResponse
		if err := l.call(&wire.ListConfigResourcesRequest{ResourceTypes: []int8{metadata.GroupResource}}, 1, &resp); err != nil {
			return false, err
		}
		source.hidesConfigured = resp.ErrorCode == wire.ClusterAuthorizationFailed
		for _, r := range resp.ConfigResources {
			if _, known := groups[r.ResourceName]; !known {
				groups[r.ResourceName] = mirrorgroup.State{}
			}
		}
	}

	// The source logs each group that it denies, so the requests start small and end at the first denial. Share groups are read in any
	// case, because their configs protect records.
	names := slices.DeleteFunc(append(groups.names(true), groups.names(false)...), func(name string) bool {
		return !source.copiesGroup(def, name)
	})
	complete = true
	for size := 1; len(names) > 0 && (complete || groups[names[0]].Share); size = min(2*size, namesPerRequest) {
		var req wire.DescribeConfigsRequest
		for _, name := range names[:min(size, len(names))] {
			req.Resources = append(req.Resources,
				wire.DescribeConfigsRequestDescribeConfigsResource{ResourceType: metadata.GroupResource, ResourceName: name})
		}
		names = names[len(req.Resources):]

		var resp wire.DescribeConfigsResponse
		if err := l.call(&req, describeConfigsVersion, &resp); err != nil {
			return false, err
		}

		for _, r := range resp.Results {
			g, known := groups[r.ResourceName]
			if !known || r.ErrorCode != wire.None {
				complete = false
				continue
			}

			g.Configs = map[string]string{}
			for _, entry := range r.Configs {
				if config.Source(entry.ConfigSource) == config.SourceGroup && entry.Value != nil {
					g.Configs[entry.Name] = *entry.Value
				}
			}
			groups[r.ResourceName] = g
		}
	}
	return complete, nil
}
