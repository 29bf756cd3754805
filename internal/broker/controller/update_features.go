package controller

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Kinds of upgrade (Kafka's FeatureUpdate.UpgradeType).
const (
	upgradeOnly     int8 = 1
	safeDowngrade   int8 = 2
	unsafeDowngrade int8 = 3
)

// UpdateFeatures atomically changes finalized feature levels (KIP-584, KIP-778, KIP-1022).
func (c *Controller) UpdateFeatures(_ Caller, req *wire.UpdateFeaturesRequest) (*wire.UpdateFeaturesResponse, error) {
	if i := slices.IndexFunc(req.FeatureUpdates, isKRaftUpgrade); i >= 0 && !req.ValidateOnly {
		// Upgrade kraft.version first, because it can fail even after validation and the other updates cannot be
		// undone.
		resp, err := c.updateFeatures(req, true)
		if err != nil || resp.ErrorCode != wire.None {
			return resp, err
		}

		// The validation has rejected the upgrade if there is no Quorum.
		if q := c.machine.Quorum; !q.Dynamic() {
			if err := q.MakeDynamic(); err != nil {
				text := "kraft.version was not upgraded: " + err.Error() + ". Try again when all voters are running"
				return &wire.UpdateFeaturesResponse{ErrorCode: wire.InvalidUpdateVersion, ErrorMessage: &text}, nil
			}
		}
	}
	return c.updateFeatures(req, req.ValidateOnly)
}

func isKRaftUpgrade(u wire.UpdateFeaturesRequestFeatureUpdateKey) bool {
	return u.Feature == metadata.KRaftVersion && u.MaxVersionLevel > 0
}

// updateFeatures makes the updates in one decision, except that it only validates an update of kraft.version.
func (c *Controller) updateFeatures(req *wire.UpdateFeaturesRequest, validateOnly bool) (*wire.UpdateFeaturesResponse, error) {
	return decide(c, func(d *decision) (*wire.UpdateFeaturesResponse, error) {
		resp := &wire.UpdateFeaturesResponse{}
		// Dependencies are checked against the levels after all updates, so that their order in the request does not matter.
		proposed := maps.Clone(d.image.FinalizedFeatures())
		for i := range req.FeatureUpdates {
			proposed[req.FeatureUpdates[i].Feature] = req.FeatureUpdates[i].MaxVersionLevel
		}

		for i := range req.FeatureUpdates {
			u := &req.FeatureUpdates[i]
			if apiErr := d.updateFeature(u, proposed); apiErr != nil {
				text := "The update failed for all features since the following feature had an error: " + *apiErr.text
				d.records = nil
				resp.ErrorCode, resp.ErrorMessage, resp.Results = apiErr.code, &text, nil
				return resp, nil
			}

			// Kafka sends the text NONE rather than a null message.
			none := wire.None.Name()
			resp.Results = append(resp.Results, wire.UpdateFeaturesResponseUpdatableFeatureResult{
				Feature: u.Feature, ErrorMessage: &none,
			})
		}

		if validateOnly {
			d.records = nil
		}
		return resp, nil
	})
}

// updateFeature adds the records for one feature update, or returns an error.
func (d *decision) updateFeature(update *wire.UpdateFeaturesRequestFeatureUpdateKey, proposed map[string]int16) *apiError {
	invalid := func(reason string) *apiError {
		return reject(wire.InvalidUpdateVersion, "Invalid update version %d for feature %s. %s", update.MaxVersionLevel, update.Feature, reason)
	}

	current := d.image.Feature(update.Feature)
	if update.Feature == metadata.KRaftVersion && d.Quorum != nil && d.Quorum.Dynamic() {
		current = 1 // the image does not have this level
	}

	switch {
	case update.UpgradeType < upgradeOnly || update.UpgradeType > unsafeDowngrade:
		return invalid("The controller does not support the given upgrade type.")
	case update.MaxVersionLevel < 0:
		return invalid("A feature version cannot be less than 0.")
	}
	if reason := d.levelUnsupported(update.Feature, update.MaxVersionLevel); reason != "" {
		return invalid(reason)
	}

	spec, known := metadata.LookupFeature(update.Feature)
	switch {
	case !known:
		return invalid("Feature " + update.Feature + " not found.")
	case update.MaxVersionLevel < current && update.UpgradeType == upgradeOnly:
		return invalid("Can't downgrade the version of this feature without setting the upgrade type to either safe or unsafe downgrade.")
	case update.MaxVersionLevel > current && update.UpgradeType != upgradeOnly:
		return invalid("Can't downgrade to a newer version.")
	case update.MaxVersionLevel == current:
		return nil
	case update.Feature == metadata.KRaftVersion:
		if reason := d.kraftVersionUnchangeable(update.MaxVersionLevel); reason != "" {
			return invalid(reason)
		}
		return nil // kraft.version is stored by the quorum
	case update.Feature == metadata.MetadataVersion:
		return d.updateMetadataVersion(current, update)
	case update.Feature == metadata.BrolgaVersion && update.MaxVersionLevel < current:
		return invalid("Can't downgrade the version of this feature.")
	case update.Feature == metadata.BrolgaVersion && update.MaxVersionLevel < metadata.OwnFormatsLevel:
		return invalid(fmt.Sprintf("The lowest level above 0 is %d.", metadata.OwnFormatsLevel))
	case update.Feature == metadata.BrolgaVersion:
		d.raiseBrolgaLevel(update.MaxVersionLevel)
		return d.tooLarge()
	case update.MaxVersionLevel > 0 && proposed[metadata.MetadataVersion] < spec.Needs:
		return invalid(fmt.Sprintf("%s could not be set to %d because it depends on %s level %d",
			update.Feature, update.MaxVersionLevel, metadata.MetadataVersion, spec.Needs))
	}

	d.add(&wire.FeatureLevelRecord{Name: update.Feature, FeatureLevel: update.MaxVersionLevel})
	if update.Feature == metadata.ELRVersion && update.MaxVersionLevel > 0 {
		d.agreeOnMinISR()
	}
	return nil
}

// kraftVersionUnchangeable returns the reason why kraft.version cannot be changed to the given level, or "" if it can.
func (d *decision) kraftVersionUnchangeable(level int16) string {
	switch {
	case level == 0:
		return "Can't downgrade the version of this feature."
	case d.Quorum == nil:
		return fmt.Sprintf("Local controller %d does not support this feature.", d.NodeID)
	}
	return ""
}

// updateMetadataVersion adds the record of a new metadata.version. A downgrade is allowed if
// no record would lose data.
func (d *decision) updateMetadataVersion(current int16, update *wire.UpdateFeaturesRequestFeatureUpdateKey) *apiError {
	if update.MaxVersionLevel < current && metadata.RecordsDiffer(update.MaxVersionLevel, current) {
		reason := "Refusing to perform the requested downgrade because it might delete metadata information."
		if update.UpgradeType == unsafeDowngrade {
			reason = "Unsafe metadata downgrade is not supported in this version."
		}
		return reject(wire.InvalidUpdateVersion, "Unsupported metadata.version downgrade from %d to %d. %s",
			current, update.MaxVersionLevel, reason)
	}
	d.add(&wire.FeatureLevelRecord{Name: update.Feature, FeatureLevel: update.MaxVersionLevel})
	return nil
}

// levelUnsupported returns a message naming a node that does not support the level, or "" if all nodes support it.
func (d *decision) levelUnsupported(feature string, level int16) string {
	local, _ := metadata.LookupFeature(feature) // an unknown feature is supported at level 0 only
	own := metadata.FeatureRange{Min: local.Min, Max: local.Max}
	if reason := unsupportedReason(own, level); reason != "" {
		return fmt.Sprintf("Local controller %d %s", d.NodeID, reason)
	}

	for b := range d.image.Brokers() {
		if reason := unsupportedReason(rangeOf(b.Features, feature), level); reason != "" {
			return fmt.Sprintf("Broker %d %s", b.ID, reason)
		}
	}

	for c := range d.image.Controllers() {
		if reason := unsupportedReason(rangeOf(c.Features, feature), level); c.ID != d.NodeID && reason != "" {
			return fmt.Sprintf("Controller %d %s", c.ID, reason)
		}
	}
	return ""
}

// rangeOf returns the levels that a node supports. A feature that it does not list is
// supported at level 0 only.
func rangeOf(features []metadata.FeatureRange, name string) metadata.FeatureRange {
	for _, feature := range features {
		if feature.Name == name {
			return feature
		}
	}
	return metadata.FeatureRange{}
}

func unsupportedReason(r metadata.FeatureRange, level int16) string {
	switch {
	case level >= r.Min && level <= r.Max:
		return ""
	case r.Max == 0:
		return "does not support this feature."
	}
	return fmt.Sprintf("only supports versions %d-%d", r.Min, r.Max)
}

// agreeOnMinISR makes min.insync.replicas the same for all brokers, as eligible leader
// replicas require (KIP-966).
func (d *decision) agreeOnMinISR() {
	if _, set := d.image.Config(metadata.BrokerResource, "")[minISRKey]; !set {
		value := cmp.Or(d.files().Values(minISRKey).Safest, d.Static.String(minISRKey))
		d.add(clusterConfig(minISRKey, value))
		d.recordOrigin(minISRKey, metadata.FromFiles+value)
	}

	for r, configs := range d.image.Configs() {
		if _, set := configs[minISRKey]; set && r.Type == metadata.BrokerResource && r.Name != "" {
			d.add(&wire.ConfigRecord{ResourceType: r.Type, ResourceName: r.Name, Name: minISRKey})
		}
	}
}
