package group

import (
	"cmp"
	"crypto/sha256"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// A task of a streams group is represented as a topicPartition, so that assignments, ownership and reconciliation are
// shared with consumer groups. The topic ID holds the task's role in its first byte, followed by a hash of the
// subtopology ID. A hash, unlike an index, can be computed when a compacted log has the assignment before the topology.

// taskRole is the role in which a member runs a task.
type taskRole byte

const (
	activeTask taskRole = iota
	standbyTask
	warmupTask // never assigned, but defined by the protocol and the record formats
)

// subtopologyKey returns the topic ID of the subtopology's active tasks.
func subtopologyKey(id string) (key wire.UUID) {
	sum := sha256.Sum256([]byte(id))
	copy(key[1:], sum[:])
	return key
}

func (p topicPartition) role() taskRole { return taskRole(p.topic[0]) }

// as returns the same task in another role.
func (p topicPartition) as(role taskRole) topicPartition {
	p.topic[0] = byte(role)
	return p
}

// taskIDs is the common form of the protocol's and the records' lists of tasks.
type taskIDs = struct {
	SubtopologyId string // named as in the generated types
	Partitions    []int32
}

// tasksOf converts lists of active, standby and warm-up tasks to an assignment.
func tasksOf[T ~taskIDs](active, standby, warmup []T) assignment {
	var tasks []assignedPartition
	for role, list := range [...][]T{active, standby, warmup} {
		for _, item := range list {
			ids := taskIDs(item)
			key := subtopologyKey(ids.SubtopologyId)
			for _, number := range ids.Partitions {
				tasks = append(tasks, assignedPartition{topicPartition{key, number}.as(taskRole(role)), 0})
			}
		}
	}
	return newAssignment(tasks)
}

// subtopologyTasks holds a member's tasks of one subtopology and role.
type subtopologyTasks struct {
	id    string
	tasks assignment
}

// bySubtopology returns the tasks that have the role, sorted by subtopology ID.
func (t *streamsTopology) bySubtopology(a assignment, role taskRole) []subtopologyTasks {
	var list []subtopologyTasks
	for _, tasks := range a.topics {
		if s := t.byKey[tasks[0].as(activeTask).topic]; s != nil && tasks[0].role() == role {
			list = append(list, subtopologyTasks{s.SubtopologyId, tasks})
		}
	}
	slices.SortFunc(list, func(a, b subtopologyTasks) int { return cmp.Compare(a.id, b.id) })
	return list
}

// taskLists converts an assignment to lists of active, standby and warm-up tasks. They are never nil.
func taskLists[T ~taskIDs](t *streamsTopology, a assignment) (active, standby, warmup []T) {
	list := func(role taskRole) []T {
		out := []T{}
		for _, s := range t.bySubtopology(a, role) {
			out = append(out, T(taskIDs{s.id, s.tasks.numbers()}))
		}
		return out
	}
	return list(activeTask), list(standbyTask), list(warmupTask)
}

// reconcileTasks is reconcile for tasks. In addition, a member changes the role of a task without giving it up in between,
// because closing a task discards its in-memory state: a standby task stays assigned until the active task replaces
// it, and an active task is revoked in the same step in which its standby task is assigned.
func reconcileTasks(
	current memberAssignment, targetEpoch int32, target, reported assignment, hasReported bool, free func(p topicPartition) bool,
) memberAssignment {
	if current.state == memberStable && current.epoch == targetEpoch {
		return current
	}

	// A task that is about to become active is added to the target in its present role, so that reconcile does not revoke it.
	promoting, _ := current.partitions.split(func(p topicPartition) bool { return p.role() != activeTask && target.has(p.as(activeTask)) })
	next := reconcile(current, targetEpoch, target.with(promoting), reported, hasReported, free)

	// Once the active task has been granted, it replaces the other role.
	granted := next.partitions
	next.partitions, _ = granted.split(func(p topicPartition) bool { return p.role() == activeTask || !granted.has(p.as(activeTask)) })

	// If the target demotes an active task, the standby task is assigned now, and not only after the revocation.
	var demoted assignment
	for _, p := range next.revoking {
		if standby := p.as(standbyTask); p.role() == activeTask && target.has(standby) && !granted.has(standby) {
			demoted = append(demoted, assignedPartition{standby, 0})
		}
	}
	next.partitions = next.partitions.with(demoted)
	return next
}

// promoted returns the reported tasks, with the active task in place of each standby task that has been promoted. The
// member has not applied the promotion yet, or has missed the response, and still holds the task's state.
func (a *memberAssignment) promoted(reported assignment) assignment {
	list := slices.Clone(reported)
	for i, p := range list {
		if active := p.as(activeTask); !a.holds(p.topicPartition) && a.holds(active) {
			list[i].topicPartition = active
		}
	}
	return newAssignment(list)
}

// holds reports whether the partition is assigned or not yet revoked.
func (a *memberAssignment) holds(p topicPartition) bool {
	return a.partitions.has(p) || a.revoking.has(p)
}

// taskFree returns a function that reports whether the member may start a task. An active task has one owner in the
// group, and a process runs a task at most once, because its members share a state directory.
func (c *groupChange) taskFree(mem *consumerMember) func(p topicPartition) bool {
	var inProcess map[topicPartition]bool // built on first use
	return func(p topicPartition) bool {
		if p.role() == activeTask && !c.free(p, mem.id) {
			return false
		}

		if inProcess == nil {
			inProcess = map[topicPartition]bool{}
			for other := range c.each {
				if other.id != mem.id && other.streams.ProcessId == mem.streams.ProcessId {
					for _, held := range slices.Concat(other.current.partitions, other.current.revoking) {
						inProcess[held.as(activeTask)] = true
					}
				}
			}
		}
		return !inProcess[p.as(activeTask)]
	}
}
