package group

import (
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/shard"
)

// backupMembers finds the members that came from the backup from which the cluster was restored. They belonged to another
// cluster, so restarted applications should not wait for their sessions to expire. It is soft state.
type backupMembers struct {
	// end is the offset at which the backup's records end, once endKnown is set.
	end      int64
	endKnown bool
	// found is set once the replay has reached end. ids then holds the members at that offset, by group.
	found bool
	ids   map[string]map[string]bool
}

// findBackupMembers must be called before the record at offset is replayed, until backup.found is set.
func (m *machine) findBackupMembers(offset int64) {
	backup := &m.backup
	if !backup.endKnown && m.restoredEnd != nil {
		backup.end, backup.endKnown = m.restoredEnd(m.partition), true
	}

	backup.found = offset >= backup.end
	if !backup.found {
		return
	}

	backup.ids = map[string]map[string]bool{}
	for id, stored := range m.state.groups {
		members := map[string]bool{}
		if stored.meta != nil {
			for i := range stored.meta.Members {
				members[stored.meta.Members[i].MemberId] = true
			}
		}
		if stored.consumer != nil {
			for member := range stored.consumer.members {
				members[member] = true
			}
		}
		if len(members) > 0 {
			backup.ids[id] = members
		}
	}
}

// backupMembersKey is the timer key for removing a group's members from the backup.
type backupMembersKey string

// removeBackupMembers schedules the removal of the members from the backup that are still in their groups.
func (m *machine) removeBackupMembers() {
	for _, id := range slices.Sorted(maps.Keys(m.backup.ids)) {
		m.removeMembersAfter(0, id, m.backup.ids[id])
	}
	m.backup.ids = nil
}

// removeMembersAfter removes those of the members that are still in the group after delayMs.
func (m *machine) removeMembersAfter(delayMs int64, id string, members map[string]bool) {
	m.Shard.Schedule(backupMembersKey(id), delayMs, m.Decision(nil, func(op *shard.Operation) {
		if g := m.modernGroup(id); g != nil {
			leaving := slices.DeleteFunc(slices.Clone(g.sortedMembers()), func(mem *consumerMember) bool { return !members[mem.id] })
			if len(leaving) == 0 {
				return
			}
			g.groupChange(op).leave(leaving...)
			op.Then(func(err error) {
				if err != nil { // usually, the other replicas have not joined the ISR yet
					m.removeMembersAfter(retryMs, id, members)
				}
			})
			return
		}

		g := m.groups[id]
		if g == nil {
			return
		}
		leaving := slices.DeleteFunc(slices.Clone(g.members.list), func(mem *member) bool { return !members[mem.id] })
		for _, mem := range leaving {
			g.removeMember(op, mem)
		}
		if len(leaving) > 0 {
			g.afterRemoval(op, "its members came from a backup")
			m.forgetIfIdle(g)
		}
	}))
}
