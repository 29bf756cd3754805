package txn

import "github.com/brolga-io/brolga/internal/broker/shard"

// sweepIDs is the number of transactional IDs checked in one step of expiration. Other requests run between steps.
const sweepIDs = 1_000

// sweepKey is the timer key for transactional ID expiration.
type sweepKey struct{}

// scheduleSweep schedules the next expiration pass.
func (m *machine) scheduleSweep() {
	m.Shard.Schedule(sweepKey{}, m.opts.Config.ExpirationCheckMs, m.Decision(nil, func(op *shard.Operation) {
		for id := range m.ids {
			m.sweep = append(m.sweep, id)
		}
		m.sweepBatch(op)
	}))
}

// sweepBatch deletes the expired IDs among the next sweepIDs. A forward jump of the wall clock does not expire IDs.
func (m *machine) sweepBatch(op *shard.Operation) {
	nowMs := min(op.NowMs, m.Runtime.SteadyMs())
	n := min(sweepIDs, len(m.sweep))
	for _, id := range m.sweep[:n] {
		tx := m.ids[id]
		if tx == nil || tx.status == ongoing || tx.status.isPreparing() {
			continue
		}
		if nowMs-tx.updatedMs < m.opts.Config.ExpirationMs {
			continue
		}

		op.Append(tombstone(id))
		if soft := m.softStates[id]; soft != nil && len(soft.waiting) == 0 {
			delete(m.softStates, id)
		}
	}

	m.sweep = m.sweep[n:]
	if len(m.sweep) == 0 {
		m.sweep = nil
		m.scheduleSweep()
		return
	}
	m.Shard.Schedule(sweepKey{}, 0, m.Decision(nil, m.sweepBatch))
}
