package quorum

import (
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/raft/v3/tracker"
)

// Operators identify controllers by node ID, and a raft ID is easily mistaken for another controller's node ID. Log
// messages and errors therefore convert raft IDs with the functions in this file.

// nameOf returns the node ID for a raft ID without consulting the membership: "none" for 0, and "unknown" if it cannot
// be derived.
func nameOf(raftID uint64) string {
	switch {
	case raftID == 0:
		return "none"
	case raftID < firstJoined:
		return fmt.Sprint(raftID - InitialRaftID(0))
	}
	return "unknown" // derived from a directory ID; see JoinedRaftID
}

// name returns a controller's node ID.
func (ms members) name(raftID uint64) string {
	if m := ms.find(raftID); m != nil {
		return fmt.Sprint(m.NodeID)
	}
	return nameOf(raftID)
}

// voterIDs returns the sorted node IDs of the voters.
func (ms members) voterIDs() []int32 { return ms.nodeIDs(false) }

// learnerIDs returns the sorted node IDs of the learners.
func (ms members) learnerIDs() []int32 { return ms.nodeIDs(true) }

func (ms members) nodeIDs(learners bool) []int32 {
	ids := []int32{}
	for _, m := range ms {
		if m.Learner == learners {
			ids = append(ids, m.NodeID)
		}
	}
	slices.Sort(ids)
	return ids
}

// Name returns the node ID of a controller in the quorum.
func (q *Quorum) Name(raftID uint64) string {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.members.name(raftID)
}

// formatWithNodeIDs formats one of raft's log messages with node IDs in place of raft IDs. It relies on raft using the %x verb
// only for IDs.
func (ms members) formatWithNodeIDs(format string, args []any) string {
	args = slices.Clone(args)
	verb := 0
	for i := 0; i+1 < len(format); i++ {
		if format[i] != '%' {
			continue
		}
		i++
		if format[i] == '%' {
			continue
		}

		if id, ok := argument(args, verb).(uint64); ok && format[i] == 'x' {
			args[verb] = ms.name(id)
		}
		// Raft also prints whole configurations: as a tracker.Config, and at startup as a string of IDs after "[peers: [".
		if _, ok := argument(args, verb).(tracker.Config); ok || strings.HasSuffix(format[:i-1], "[peers: [") {
			args[verb] = fmt.Sprintf("voters=%v learners=%v", ms.voterIDs(), ms.learnerIDs())
		}
		verb++
	}

	return fmt.Sprintf(strings.ReplaceAll(format, "%x", "%v"), args...)
}

// argument returns args[i], or nil if there are too few.
func argument(args []any, i int) any {
	if i < len(args) {
		return args[i]
	}
	return nil
}
