package group

import (
	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// sweepGroups and sweepRecords limit the groups checked and the records written in one step of offset expiration. Other
// requests run between steps.
const (
	sweepGroups  = 1_000
	sweepRecords = 1_000
)

// expiryKey is the timer key for offset expiration.
type expiryKey struct{}

// expirySweep is an offset expiration pass in progress, with the groups still to check.
type expirySweep struct {
	left []string
}

// scheduleExpiry schedules the next offset expiration pass.
func (m *machine) scheduleExpiry() {
	m.Shard.Schedule(expiryKey{}, m.config.OffsetsRetentionCheckIntervalMs, m.Decision(nil, func(op *shard.Operation) {
		for id := range m.state.groups {
			m.expiry.left = append(m.expiry.left, id)
		}
		m.sweep(op)
	}))
}

// sweep expires offsets for the next batch of groups, and schedules another step if groups remain.
func (m *machine) sweep(op *shard.Operation) {
	batch := tombstones{op: op, bytes: batchOverheadBytes, limit: m.maxBytes()}
	// Taking the earlier clock keeps a forward jump of the wall clock from expiring everything at once.
	nowMs := min(op.NowMs, m.Runtime.SteadyMs())
	for visited := 0; len(m.expiry.left) > 0 && visited < sweepGroups && !batch.full; visited++ {
		id := m.expiry.left[0]
		m.expireGroup(id, nowMs, &batch)
		// A group that has filled the batch stays in the list, for the next step to finish.
		if !batch.full {
			m.expiry.left = m.expiry.left[1:]
		}
	}

	if n := batch.offsets; n > 0 {
		m.log.Info("Removing expired offsets", "count", n)
		op.Then(func(err error) {
			if err == nil {
				m.metrics.ExpiredOffsets.Add(int64(n))
			}
		})
	}

	if len(m.expiry.left) == 0 {
		m.expiry.left = nil
		m.scheduleExpiry()
		return
	}
	m.Shard.Schedule(expiryKey{}, 0, m.Decision(nil, m.sweep))
}

// expireGroup deletes the expired offsets of a group, and the group if it is empty and has
// none left.
func (m *machine) expireGroup(id string, nowMs int64, batch *tombstones) {
	group, stored := m.groupKind(id), m.state.group(id)
	if stored == nil {
		return // deleted since the pass began, or it has only pending offsets
	}

	// kept is only compared with 0. Pending offsets keep the group alive too.
	kept := len(stored.pending)
	for topic, partitions := range stored.offsets {
		tracksRedrives := id == adminapi.RedriveGroupPrefix+topic // dead letters can outlast offsets, and would be sent again
		if tracksRedrives || group.subscribesTo(topic) || m.keptForMirror(topic, nowMs) || m.topics().RetentionSuspended(topic) {
			kept += len(partitions)
			continue
		}
		for partition, offset := range partitions {
			if stored.pending.has(topic, partition) || !m.expired(group, offset, nowMs) {
				kept++
			} else if !batch.offset(id, topic, partition) {
				return
			}
		}
	}

	if kept == 0 && group.idle() {
		group.tombstones(batch) // if they do not fit, the batch is full and the next step returns to this group
	}
}

// expired reports whether an offset has exceeded its retention. An explicit expiry time, which old clients can set,
// takes precedence.
func (m *machine) expired(g groupKind, offset *committedOffset, nowMs int64) bool {
	since, counts := g.retainedSince(offset)
	switch {
	case !counts:
		return false
	case offset.expireMs != noExpiry:
		return nowMs >= offset.expireMs
	}
	return nowMs-since >= m.config.OffsetsRetentionMs
}

// tombstones collects tombstones for one batch.
type tombstones struct {
	op      *shard.Operation
	bytes   int // size of the batch so far
	limit   int
	offsets int  // number of offset tombstones
	full    bool // something did not fit
}

// offset adds the tombstone of an offset, unless the batch is full.
func (b *tombstones) offset(groupID, topic string, partition int32) bool {
	if !b.add(offsetTombstone(groupID, topic, partition)) {
		return false
	}
	b.offsets++
	return true
}

// add adds the records, either all or none, and reports whether they fit into the batch.
func (b *tombstones) add(records ...shard.Record) bool {
	size := 0
	for _, r := range records {
		size += recordBytes(r)
	}
	// An empty batch takes anything, so that every step makes progress.
	if n := len(b.op.Records); n > 0 && (b.bytes+size > b.limit || n >= sweepRecords) {
		b.full = true
		return false
	}

	b.bytes += size
	for _, r := range records {
		b.op.Append(r)
	}
	return true
}
