package share

import (
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// A new leader learns of a share partition only from a member. If none is connected, it would never write the dead letters that its
// predecessor has left, so the coordinator reminds it for as long as the stored state has any.

// reminderIntervalMs is the time between reminders.
const reminderIntervalMs = 10_000

// reminderTimer is the timer key for reminders.
type reminderTimer struct{}

// ResumeOperation is the operation of the Admin API that calls Leader.Resume. It requires CLUSTER_ACTION.
const ResumeOperation = "queues.resume"

// Unfinished is a share partition with records that wait for their dead letters.
type Unfinished struct {
	Group     string    `json:"group"`
	Topic     wire.UUID `json:"topic"`
	Partition int32     `json:"partition"`
}

func hasArchiving(batches stateBatches) bool {
	return slices.ContainsFunc(batches, func(b stateBatch) bool { return state(b.state) == archiving })
}

// scheduleReminder starts the timer, unless it is running. It stops once no letters are left, so that an idle coordinator stays idle.
func (m *machine) scheduleReminder() {
	if m.reminding || m.opts.Remind == nil {
		return
	}

	m.reminding = true
	m.Shard.Schedule(reminderTimer{}, reminderIntervalMs, m.Decision(nil, func(*shard.Operation) {
		m.reminding = false
		var all []Unfinished
		for key, stored := range m.states {
			if hasArchiving(stored.merged()) {
				all = append(all, Unfinished{key.group, key.topic, key.partition})
			}
		}

		if len(all) > 0 {
			m.opts.Remind(all)
			m.scheduleReminder()
		}
	}))
}

// Resume opens a share partition that this broker leads. It stays open until its dead letters are written.
func (l *Leader) Resume(u Unfinished) {
	key := partitionKey{u.Group, u.Topic, u.Partition}
	source, err := l.opts.Find(u.Topic, u.Partition)
	if err != nil || l.existing(key) != nil {
		return // the next reminder finds the current leader
	}
	if p, _, err := l.partition(key, source); err == nil {
		p.leave(new(member)) // a session that ends at once
	}
}
