package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Edit is a decision that the balancer makes. Its changes form one batch and are not visible in Image, so it must
// change each partition at most once. It is valid only during the call to Controller.Edit.
type Edit struct{ d *decision }

// balancerEdit names an Edit in the log of slow events.
type balancerEdit struct{}

// Edit runs fn on the controller's loop and waits until its changes are committed. fn must not block. If it returns an
// error, nothing changes.
func (c *Controller) Edit(fn func(Edit) error) error {
	// The error of fn bypasses decide, which would report it as NOT_CONTROLLER unless it is a *wire.Error.
	var own error
	_, err := decide(c, func(d *decision) (balancerEdit, error) {
		if own = fn(Edit{d}); own != nil {
			d.records = nil
		}
		return balancerEdit{}, nil
	})
	if err != nil {
		return err
	}
	return own
}

// Image returns the metadata before the edit.
func (e Edit) Image() *metadata.Image { return e.d.image }

// SetConfig sets a config without validating it. An empty value deletes it.
func (e Edit) SetConfig(r metadata.Resource, key, value string) {
	record := &wire.ConfigRecord{ResourceType: r.Type, ResourceName: r.Name, Name: key}
	if value != "" {
		record.Value = &value
	}
	e.d.add(record)
}

// change returns an empty change of an existing partition.
func (e Edit) change(t *metadata.Topic, partition int32) *partitionChange {
	c := &e.d.changing
	c.begin(e.d, e.d.electionSettings(t.Name), t.ID, partition, t.Partition(partition))
	return c
}

// apply adds the record of a change, unless nothing changes.
func (e Edit) apply(c *partitionChange) {
	if r := c.record(); r != nil {
		e.d.add(r)
	}
}

// Reassign starts to move a partition to distinct, registered brokers. If that adds no replica, the first one is
// elected at once if it is in sync.
func (e Edit) Reassign(t *metadata.Topic, partition int32, target []int32) {
	c := e.change(t, partition)
	c.retarget(target)
	c.preferred = len(c.adding) == 0
	e.apply(c)
}

// ElectPreferred makes a partition's first replica its leader if it is in sync.
func (e Edit) ElectPreferred(t *metadata.Topic, partition int32) {
	c := e.change(t, partition)
	c.preferred = true
	e.apply(c)
}

// Revert cancels a partition's reassignment, and restores the order of the original replicas. It returns false and
// changes nothing if the partition depends on its new replicas, either to reach min.insync.replicas or because only
// they have all acknowledged records.
func (e Edit) Revert(t *metadata.Topic, partition int32, original []int32) bool {
	c := e.change(t, partition)
	if c.cancelReassignment(t.Name) != nil {
		return false
	}
	if len(c.isr) < len(c.from.ISR) && len(c.isr) < c.effectiveMinISR() {
		return false
	}

	slices.SortStableFunc(c.replicas, func(a, b int32) int { return slices.Index(original, a) - slices.Index(original, b) })
	e.apply(c)
	return true
}

// Settle applies the current broker modes to the leaders: it moves leadership away from brokers in maintenance, and to
// those of the given brokers that are preferred and in sync. It returns true if the changes did not fit into the batch.
func (e Edit) Settle(preferred []int32) (more bool) {
	return e.d.electPreferred(func(id int32) bool { return slices.Contains(preferred, id) })
}

// UnregisterIfStopped removes the registrations of a node whose broker is fenced and sends no heartbeats, and reports
// whether it did. The broker must not have replicas, and the node must not be a voter.
func (e Edit) UnregisterIfStopped(id int32) bool {
	b := e.d.image.Broker(id)
	if b == nil || !b.Fenced || e.d.sessionAlive(b) {
		return false
	}

	e.d.add(&wire.UnregisterBrokerRecord{BrokerId: id, BrokerEpoch: b.Epoch})
	e.d.adoptFilesNext()
	if e.d.image.Controller(id) != nil && metadata.ControllersUnregister(e.d.image.Feature(metadata.MetadataVersion)) {
		e.d.add(&wire.UnregisterControllerRecord{ControllerId: id})
	}
	return true
}

// modeOf returns a broker's mode.
func (d *decision) modeOf(id int32) metadata.BrokerMode {
	if !d.modesRead {
		d.modes, d.modesRead = d.image.BrokerModes(), true
	}
	return d.modes.Of(id)
}

func (d *decision) inMaintenance(id int32) bool { return d.modeOf(id) == metadata.Maintenance }

// recommissionIfNew returns a decommissioned broker ID to service if it registers with none of its former directories,
// because it then belongs to a new machine.
func (d *decision) recommissionIfNew(req *wire.BrokerRegistrationRequest) {
	former := d.image.BrokerModes().Directories(req.BrokerId)
	if len(former) > 0 && !slices.ContainsFunc(req.LogDirs, func(dir wire.UUID) bool { return slices.Contains(former, dir.String()) }) {
		// A record without a value deletes the broker's mode.
		d.add(&wire.ConfigRecord{ResourceType: metadata.BalancerResource, ResourceName: metadata.BrokerModesName, Name: brokerName(req.BrokerId)})
	}
}
