package group

import (
	"cmp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/broker/shard"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// ListGroups lists the groups that this broker coordinates, sorted by ID. It supports versions 0–5: version 4 adds a
// state filter and version 5 a type filter, both case-insensitive. While a partition is loading it returns
// COORDINATOR_LOAD_IN_PROGRESS instead of an incomplete list.
func (c *Coordinator) ListGroups(req *wire.ListGroupsRequest) *wire.ListGroupsResponse {
	filter := listFilter{states: lowered(req.StatesFilter), types: lowered(req.TypesFilter)}
	if filter.states["not_ready"] { // Kafka's name for this state in filters
		filter.states[strings.ToLower(notReadyState)] = true
	}

	var replies []*shard.Reply[[]wire.ListGroupsResponseListedGroup]
	for _, p := range c.partitions.All() {
		r := shard.NewReply[[]wire.ListGroupsResponseListedGroup](c.opts.Runtime)
		p.Run(r, func(op *shard.Operation) {
			r.Value = p.Machine.list(&filter)
			op.Respond(r)
		})
		replies = append(replies, r)
	}

	resp := &wire.ListGroupsResponse{}
	for _, pending := range replies {
		groups, code := pending.Wait()
		switch code {
		case wire.None:
			resp.Groups = append(resp.Groups, groups...)
		case wire.NotCoordinator: // the partition has moved, so its groups are no longer this broker's
		default:
			resp.ErrorCode = code
		}
	}
	if resp.ErrorCode != wire.None {
		resp.Groups = nil
	}

	slices.SortFunc(resp.Groups, func(a, b wire.ListGroupsResponseListedGroup) int {
		return cmp.Compare(a.GroupId, b.GroupId)
	})
	return resp
}

// listFilter selects the groups to list. An empty set selects all.
type listFilter struct {
	states, types map[string]bool
}

// lowered returns the names as a set, trimmed and in lower case.
func lowered(names []string) map[string]bool {
	set := make(map[string]bool, len(names))
	for _, name := range names {
		set[strings.ToLower(strings.TrimSpace(name))] = true
	}
	return set
}

func (f *listFilter) selects(s *groupStatus) bool {
	stateMatches := len(f.states) == 0 || f.states[strings.ToLower(s.state)]
	typeMatches := len(f.types) == 0 || f.types[s.groupType]
	return stateMatches && typeMatches
}

// list lists the groups of the partition.
func (m *machine) list(f *listFilter) []wire.ListGroupsResponseListedGroup {
	var listed []wire.ListGroupsResponseListedGroup
	add := func(id string) {
		if s := m.groupKind(id).status(); f.selects(&s) {
			listed = append(listed, wire.ListGroupsResponseListedGroup{
				GroupId: id, ProtocolType: s.protocolType, GroupState: s.state, GroupType: s.groupType,
			})
		}
	}

	// A classic group can be in the soft state, in the log, or in both.
	for id := range m.groups {
		add(id)
	}
	for id, stored := range m.state.groups {
		if stored.exists && m.groups[id] == nil {
			add(id)
		}
	}
	return listed
}
