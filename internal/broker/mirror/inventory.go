package mirror

import (
	"encoding/json"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/controller"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/mirrorgroup"
)

// maxInventoryBytes limits the JSON that is stored in the metadata.
const maxInventoryBytes = 32 << 10

// deniedBackoff multiplies the interval after an incomplete inventory, because the source logs every denied request.
const deniedBackoff = 20

// inventory is what a failover must report about the source. It is stored, because the source is gone by then.
//
// Its JSON is kept in metadata.Mirror.Inventory, so the tags of its fields, and of those of groupConfig, must not change.
type inventory struct {
	Unmatched []issue `json:"Unmatched"` // the filters that match nothing
	// Recorded is set if the source has revealed the configs of all groups, and recordGroups has stored them.
	Recorded bool `json:"Recorded,omitempty"`
	// ShareGroups and Configs describe the groups in the format of 0.1.0. They remain until Recorded is set.
	ShareGroups []string      `json:"ShareGroups,omitempty"`
	Configs     []groupConfig `json:"Configs,omitempty"`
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

// recordInventory updates the stored groups and the inventory from a snapshot. It reads the configs of groups only when they are due, or
// for a new share group.
func (c *coordinator) recordInventory(def *metadata.Mirror, meta *sourceMetadata, snap *snapshot) error {
	image, inv := c.m.image.Load(), inventoryOf(def)
	groups := recordedGroups(image, c.name)
	groups.update(image, snap, nil)

	known := c.shareGroups
	c.shareGroups = groups.names(true)
	if now := c.m.o.Sched.Now(); !now.Before(c.inventoryDue) || !slices.Equal(known, c.shareGroups) {
		c.inventoryDue = now.Add(c.m.o.Config.DiscoveryInterval)
		// After a failure, the stored configs remain.
		if complete, err := c.client.groupConfigs(def, groups); err == nil {
			inv.Recorded = complete
			if !complete {
				c.inventoryDue = now.Add(deniedBackoff * c.m.o.Config.DiscoveryInterval)
			}
		}
	}

	for name := range groups {
		if !c.client.copiesGroup(def, name) {
			groups[name] = mirrorgroup.State{} // which removes it
		}
	}

	inv.Recorded = c.recordGroups(groups) && inv.Recorded
	inv.Unmatched = c.client.unmatched(&def.MirrorSettings, meta, snap.groups)
	if inv.Recorded {
		inv.ShareGroups, inv.Configs = nil, nil
	}

	// An inventory that is too large loses the filters.
	for _, fitting := range []inventory{inv, {Recorded: inv.Recorded}} {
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

// groups converts ShareGroups and Configs. They have no start offsets, so the share groups begin at the oldest records.
func (inv inventory) groups() groupStates {
	configs := inv.Configs
	for _, name := range inv.ShareGroups {
		configs = append(configs, groupConfig{Group: name, Key: "share.auto.offset.reset", Value: "earliest"})
	}

	groups := groupStates{}
	for _, c := range configs {
		if groups[c.Group].Configs == nil {
			groups[c.Group] = mirrorgroup.State{Configs: map[string]string{}}
		}
		groups[c.Group].Configs[c.Key] = c.Value
	}
	return groups
}

// incompleteGroups is the warning about groups whose configs or start offsets may be missing.
const incompleteGroups = "the mirror could not read all groups and their configs, or could not store them, so some may use this " +
	"cluster's defaults, with which a share group may skip its queued records; set their configs with brolga group alter"

// losses describes what a failover lacks besides records and offsets. No remedy needs the source.
func (inv inventory) losses() []issue {
	losses := inv.Unmatched
	if !inv.Recorded {
		losses = append(losses, issue{Reason: incompleteGroups})
	}

	return append(losses,
		issue{Reason: "SCRAM users are not mirrored, so they cannot log in; " +
			"for each that brolga user list lacks, run brolga user create USER --mechanism MECHANISM"},
		issue{Reason: "ACLs, role members, quotas and delegation tokens are not mirrored, so clients may be denied or unthrottled; " +
			"create the missing ones with kafka-acls, brolga role add, kafka-configs and kafka-delegation-tokens"},
		issue{Reason: "share groups may repeat records; this cluster's broker settings apply; the latest changes of topics and group configs " +
			"may be missing; the topics and groups that the mirror's principal may not describe or list are missing and cannot be named"})
}
