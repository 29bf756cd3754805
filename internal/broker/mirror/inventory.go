package mirror

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// maxInventoryBytes limits the JSON that is stored in the metadata.
const maxInventoryBytes = 32 << 10

// deniedBackoff multiplies the interval after an incomplete inventory, because the source logs every denied request.
const deniedBackoff = 20

// inventory is what the source has and the mirror does not copy. It is stored, because the source is gone when a failover reports it.
//
// Its JSON is kept in metadata.Mirror.Inventory, so the tags of its fields, and of those of groupConfig, must not change.
type inventory struct {
	Unmatched   []issue       `json:"Unmatched"` // the filters that match nothing
	ShareGroups []string      `json:"ShareGroups"`
	Configs     []groupConfig `json:"Configs"`
	// Complete is set if the source has revealed the configs of all groups, and they fit.
	Complete bool `json:"Complete"`
}

// groupConfig is a config that is set for a group in the source.
type groupConfig struct {
	Group string `json:"Group"`
	Key   string `json:"Key"`
	Value string `json:"Value"`
}

func inventoryOf(def *metadata.Mirror) (inv inventory) {
	_ = json.Unmarshal([]byte(def.Inventory), &inv) // without one, the result is incomplete
	return inv
}

// recordInventory updates the stored inventory from a snapshot. It reads the configs of groups only when they are due.
func (c *coordinator) recordInventory(def *metadata.Mirror, meta *sourceMetadata, snap *snapshot) error {
	inv := inventoryOf(def)
	var groups, shareGroups []string
	for _, g := range snap.copied {
		groups = append(groups, g.name)
		// A source that is going down no longer lists all of its groups.
		offline := g.unlisted && g.err != nil && !errors.Is(g.err, wire.GroupAuthorizationFailed)
		if g.isShareGroup() || (offline && slices.Contains(inv.ShareGroups, g.name)) {
			shareGroups = append(shareGroups, g.name)
		}
	}

	inv.Unmatched, inv.ShareGroups = c.client.unmatched(&def.MirrorSettings, meta, snap.groups), shareGroups
	if now := c.m.o.Sched.Now(); !now.Before(c.inventoryDue) {
		c.inventoryDue = now.Add(c.m.o.Config.DiscoveryInterval)
		// After a failure, the stored configs remain.
		err := c.client.withAny(func(l *link) error { return l.readGroupConfigs(groups, &inv) })
		if err == nil && !inv.Complete {
			c.inventoryDue = now.Add(deniedBackoff * c.m.o.Config.DiscoveryInterval)
		}
	}

	// An inventory that is too large loses its configs, and then everything. Either way it counts as incomplete.
	for _, fitting := range []inventory{inv, {Unmatched: inv.Unmatched, ShareGroups: shareGroups}, {}} {
		text, _ := json.Marshal(fitting) // strings and booleans always marshal
		if string(text) == def.Inventory {
			break
		}
		if len(text) <= maxInventoryBytes {
			return c.recordProgress(controller.MirrorProgress{Inventory: string(text)})
		}
	}
	return nil
}

// readGroupConfigs sets inv.Configs and inv.Complete, unless it fails.
func (l *link) readGroupConfigs(groups []string, inv *inventory) error {
	next := inventory{Unmatched: inv.Unmatched, ShareGroups: inv.ShareGroups, Complete: true}
	if !l.serves(wire.APIKeyConsumerGroupDescribe, 1) { // groups have configs from Kafka 4.0 on
		groups = nil
	}

	// The source logs each group that it denies, so the requests start small and end at the first error.
	for size := 1; len(groups) > 0 && next.Complete; size = min(2*size, namesPerRequest) {
		var req wire.DescribeConfigsRequest
		for _, name := range groups[:min(size, len(groups))] {
			req.Resources = append(req.Resources,
				wire.DescribeConfigsRequestDescribeConfigsResource{ResourceType: metadata.GroupResource, ResourceName: name})
		}
		groups = groups[len(req.Resources):]

		var resp wire.DescribeConfigsResponse
		if err := l.call(&req, describeConfigsVersion, &resp); err != nil {
			return err
		}

		for _, r := range resp.Results {
			next.Complete = next.Complete && r.ErrorCode == wire.None
			for _, entry := range r.Configs {
				if config.Source(entry.ConfigSource) == config.SourceGroup && entry.Value != nil {
					next.Configs = append(next.Configs, groupConfig{Group: r.ResourceName, Key: entry.Name, Value: *entry.Value})
				}
			}
		}
	}

	*inv = next
	return nil
}

// sharePositions returns PeerResponse.SharePositions for the groups that this broker coordinates. It omits writable topics.
func (m *Manager) sharePositions(req *PeerRequest) (issues []issue) {
	only, _ := newFilter(req.Topics) // the sender has checked them
	image := m.image.Load()
	def := cmp.Or(image.Mirror(req.Mirror), &metadata.Mirror{})
	for _, name := range inventoryOf(def).ShareGroups {
		topics, _ := m.o.Groups.SharedTopics(name) // MirroredGroups reports a coordinator that is unavailable
		for _, t := range topics {
			_, mirrored := localTopic(image, t.TopicName)
			if mirrored.Mirror == req.Mirror && mirrored.State.Attached() && only.selects(t.TopicName) {
				issues = append(issues, issue{Topic: t.TopicName, Group: name, Reason: adminapi.SharePositionLoss})
			}
		}
	}
	return issues
}

// losses describes what a failover lacks besides records and offsets. No remedy needs the source.
func (inv inventory) losses(image *metadata.Image) []issue {
	losses := inv.Unmatched
	for _, name := range inv.ShareGroups {
		if image.Config(metadata.GroupResource, name)[adminapi.ShareResetKey] != "earliest" {
			losses = append(losses, issue{Group: name, Reason: adminapi.ShareGroupLoss(name)})
		}
	}

	losses = append(losses, inv.configLosses(image)...)

	if !inv.Complete {
		losses = append(losses, issue{Reason: "the mirror could not read all groups and their configs, so more may use this cluster's " +
			"defaults, with which a share group skips its queued records; set their configs with brolga group alter"})
	}

	return append(losses,
		issue{Reason: "SCRAM users are not mirrored, so they cannot log in; " +
			"for each that brolga user list lacks, run brolga user create USER --mechanism MECHANISM"},
		issue{Reason: "ACLs, role members, quotas and delegation tokens are not mirrored, so clients may be denied or unthrottled; " +
			"create the missing ones with kafka-acls, brolga role add, kafka-configs and kafka-delegation-tokens"},
		issue{Reason: "deletion protection is not mirrored; share groups may repeat records; this cluster's broker settings apply; " +
			"the latest changes of topics and group configs may be missing; the configs of groups that never started, " +
			"and the topics and groups that the mirror's principal may not describe, are missing and cannot be named"})
}

// configLosses names the group configs of the source that this cluster lacks.
func (inv inventory) configLosses(image *metadata.Image) (losses []issue) {
	for _, c := range inv.Configs {
		// The remedy for a share group sets this key, so the source's value would contradict it.
		overruled := c.Key == adminapi.ShareResetKey && slices.Contains(inv.ShareGroups, c.Group)
		if !overruled && image.Config(metadata.GroupResource, c.Group)[c.Key] != c.Value {
			losses = append(losses, issue{Group: c.Group, Reason: "its configs are not mirrored, so this cluster's " + c.Key + " applies; " +
				adminapi.GroupConfigAdvice(c.Group, c.Key, c.Value)})
		}
	}
	return losses
}
