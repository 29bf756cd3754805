package controller

import (
	"cmp"
	"fmt"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// recordMirrorGroups implements MirrorClient.RecordGroups.
func (d *decision) recordMirrorGroups(broker int32, req MirrorGroups) *apiError {
	if _, apiErr := d.coordinatedMirror(broker, req.Mirror, req.Version); apiErr != nil {
		return apiErr
	}

	stored := d.image.Config(metadata.MirrorResource, req.Mirror)
	alt := newAlteration(metadata.Resource{Type: metadata.MirrorResource, Name: req.Mirror}, stored)
	for _, g := range req.Groups {
		alt.set(g.Name, g.Document)
	}
	d.records = alt.records()
	return d.admitConfigs(alt) // a rejection discards the records
}

// adoptMirrorConfigs implements MirrorClient.AdoptConfigs.
func (d *decision) adoptMirrorConfigs(broker int32, req MirrorConfigs) (MirrorAdoption, *apiError) {
	d.caller = Caller{ClientID: "mirror " + req.Mirror, Broker: broker}
	reasons := make([]string, len(req.Configs))
	alt := new(alteration)
	for i, c := range req.Configs {
		if resource := (metadata.Resource{Type: c.Type, Name: c.Name}); resource != alt.resource {
			alt = newAlteration(resource, d.image.Config(c.Type, c.Name))
		}

		before, after := (*string)(nil), &c.Value
		if c.Unset {
			after = nil
		}
		if local, set := alt.old[c.Key]; set {
			before = &local
			if !c.Unset && local == c.Value {
				continue
			}
			if !c.Overwrite {
				reasons[i] = fmt.Sprintf("this cluster's %s=%s wins", c.Key, local)
				continue
			}
		}

		// Each config is checked together with those accepted so far, so that an invalid one does not take the others with it.
		alt.set(c.Key, after)
		if apiErr := cmp.Or(d.checkExists(alt.resource), d.checkAlteration(d.caller, alt), d.admitConfigs(alt)); apiErr != nil {
			alt.set(c.Key, before)
			reasons[i] = *apiErr.text
		} else if !req.ValidateOnly {
			d.add(&wire.ConfigRecord{ResourceType: c.Type, ResourceName: c.Name, Name: c.Key, Value: after})
		}
	}
	return MirrorAdoption{Offset: d.end + int64(len(d.records)), Reasons: reasons}, nil
}
