package controller

import (
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

// removeBroker removes the broker from the ISRs and leaderships of the matching partitions, because its process or
// directory is unavailable. If intact is set, its replicas remain eligible to lead; otherwise they may lack
// acknowledged records. It returns true if the changes do not all fit into the batch.
func (d *decision) removeBroker(broker int32, intact bool, match func(p *metadata.Partition) bool) (more bool) {
	return d.changeLeavingBroker(broker, func(p *metadata.Partition) bool {
		listed := p.Leader == broker || slices.Contains(p.ISR, broker) || (!intact && slices.Contains(p.ELR, broker))
		return listed && match(p)
	}, func(c *partitionChange) {
		c.leavingBroker = broker
		if c.hasSingleReplica() {
			return
		}

		// The brokers that have requested a shutdown leave the ISR in the same step; see awaitOtherShutdowns.
		c.excludeStopping = true
		c.isr = slices.DeleteFunc(slices.Clone(c.isr), func(b int32) bool { return b == broker || d.wantsShutdown(b) })
		if !intact {
			c.incomplete = broker
		}
	})
}

// removeWipedReplicas is like removeBroker, for replicas whose directory no longer exists. Such a replica is not even
// kept as the last known leader, because electing it would make the other replicas truncate their data.
func (d *decision) removeWipedReplicas(broker int32, match func(p *metadata.Partition) bool) (more bool) {
	return d.changeLeavingBroker(broker, func(p *metadata.Partition) bool {
		listed := p.Leader == broker || slices.Contains(p.ISR, broker) ||
			slices.Contains(p.ELR, broker) || slices.Contains(p.LastKnownELR, broker)
		return listed && match(p)
	}, func(c *partitionChange) {
		c.leavingBroker = broker
		if c.hasSingleReplica() {
			return
		}
		c.isr = without(c.isr, broker)
		c.incomplete, c.wiped = broker, broker
	})
}

// changeLeavingBroker is like changePartitionsOf, for changes that take partitions away from the broker. If they need
// several batches, the broker stays active in the image until the last one. An election in between could give it back the
// partitions of the earlier batches, and the operation would never end, so such elections wait. The wait is limited to a
// session timeout after the latest batch, because the operation may be abandoned.
func (d *decision) changeLeavingBroker(broker int32, match func(p *metadata.Partition) bool, prepare func(c *partitionChange)) (more bool) {
	more = d.changePartitionsOf(broker, match, prepare)
	if !d.active(broker) {
		return more
	}

	s := d.session(d.image.Broker(broker))
	s.leavingUntilMs = 0
	if more {
		s.leavingUntilMs = d.Runtime.MonotonicMs() + d.sessionTimeoutMs()
		d.retryElectionsSoon()
	}
	return more
}

// leaving reports whether an operation has taken some partitions away from the broker and needs further batches.
func (d *decision) leaving(broker int32) bool {
	s := d.sessions[broker]
	return s != nil && s.leavingUntilMs > 0 && d.Runtime.MonotonicMs() < s.leavingUntilMs
}

// electForLeaderless elects the broker as leader of the leaderless partitions for which it is eligible. The broker must
// be unfenced already or by this decision. It returns true if the changes do not all fit into the batch.
func (d *decision) electForLeaderless(broker int32) (more bool) {
	return d.changePartitionsOf(broker, func(p *metadata.Partition) bool {
		return p.Leader == metadata.NoLeader
	}, func(c *partitionChange) { c.joiningBroker = broker })
}

// changePartitions applies prepare to each matching partition and adds a record if that
// changes it. It returns true when the batch is full. It scans all partitions, so use it only
// for rare events.
func (d *decision) changePartitions(match func(p *metadata.Partition) bool, prepare func(c *partitionChange)) (more bool) {
	for t := range d.image.Topics() {
		for id, p := range t.Partitions() {
			if match(p) && !d.changePartition(t, id, p, prepare) {
				return true
			}
		}
	}
	return false
}

// changePartitionsOf is like changePartitions, but only visits the partitions of one broker.
func (d *decision) changePartitionsOf(broker int32, match func(p *metadata.Partition) bool, prepare func(c *partitionChange)) (more bool) {
	d.partitionsOf(broker, func(t *metadata.Topic, id int32, p *metadata.Partition) bool {
		more = match(p) && !d.changePartition(t, id, p, prepare)
		return !more
	})
	return more
}

// changePartition adds the record of a change, if there is one. It returns false if the batch has no room for that record.
func (d *decision) changePartition(t *metadata.Topic, id int32, p *metadata.Partition, prepare func(c *partitionChange)) bool {
	settings := d.electionSettings(t.Name)
	c := &d.changing
	c.begin(d, settings, t.ID, id, p)
	c.unclean = settings.unclean
	prepare(c)

	r := c.record()
	if r == nil {
		return true
	}
	if d.batchFull() {
		return false
	}
	d.add(r)
	return true
}

// leads reports whether the broker leads any partition.
func (d *decision) leads(broker int32) (found bool) {
	d.partitionsOf(broker, func(_ *metadata.Topic, _ int32, p *metadata.Partition) bool {
		found = p.Leader == broker
		return !found
	})
	return found
}

func everyPartition(*metadata.Partition) bool { return true }
