package sampler

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records"
)

// coordinatorCheckTimeout limits checkCoordinators, so that an unresponsive broker leaves time to describe the other groups.
const coordinatorCheckTimeout = 2 * time.Second

// listGroups fills in g.Groups and g.Incomplete. ListGroups succeeds even if a partition of __consumer_offsets is offline
// or moving, so a group that is no longer listed counts as deleted only if its coordinator is available.
func (k *Sampler) listGroups(ctx context.Context, g, prev *Groups) error {
	if prev == nil {
		prev = &Groups{}
	}

	responded, failed := k.addListedGroups(ctx, g, prev)
	if len(responded) == 0 {
		return errors.Join(failed, ctx.Err())
	}
	missing := k.checkCoordinators(ctx, k.missingGroups(g, prev))
	if failed == nil && hasNilError(missing) {
		// The coordinator may have finished loading after it responded to ListGroups.
		responded, failed = k.addListedGroups(ctx, g, prev)
	}

	g.leaders = k.offsetsLeaders(ctx)
	g.Incomplete = failed != nil ||
		slices.ContainsFunc(g.leaders, func(id int32) bool { return !slices.Contains(responded, id) }) ||
		(prev.Incomplete && !slices.Equal(g.leaders, prev.leaders)) // a new leader may not know of its election yet

		// Unless it is denied, a missing group keeps its previous state if its coordinator is unavailable or some broker has not responded.
	for name, err := range missing {
		k.Denials.Record(GroupDenial(name), g.At, err)
		if err == nil {
			err = failed
		}
		if err == nil || failure.Denied(err) || g.Groups[name] != nil {
			continue
		}
		g.Incomplete = true
		if was := prev.Get(name); was != nil {
			kept := *was
			kept.err, kept.unlisted = err, true
			g.Groups[name] = &kept
		}
	}

	g.completeAt = g.At
	if g.Incomplete {
		g.completeAt = prev.completeAt
	}
	return nil
}

func hasNilError(errs map[string]error) bool {
	for _, err := range errs {
		if err == nil {
			return true
		}
	}
	return false
}

// addListedGroups sends ListGroups to all online brokers. It returns those that responded and the error of any other.
func (k *Sampler) addListedGroups(ctx context.Context, g, prev *Groups) (responded []int32, failed error) {
	g.Unanswered = nil
	for _, shard := range k.Client.RequestSharded(ctx, kmsg.NewPtrListGroupsRequest()) {
		err := shard.Err
		if err == nil {
			err = kerr.ErrorForCode(shard.Resp.(*kmsg.ListGroupsResponse).ErrorCode)
		}
		if err != nil {
			failed = err
			if shard.Meta.NodeID >= 0 {
				g.Unanswered = append(g.Unanswered, shard.Meta.NodeID)
			}
			continue
		}

		responded = append(responded, shard.Meta.NodeID)
		for _, l := range shard.Resp.(*kmsg.ListGroupsResponse).Groups {
			// The groups of redrives are omitted, unless LoadGroups was given their names.
			redrive := strings.HasPrefix(l.Group, records.RedriveGroupPrefix) &&
				(l.ProtocolType == "" || l.ProtocolType == records.RedriveProtocolType)
			if redrive && !slices.Contains(g.requested, l.Group) {
				continue
			}

			s := &Group{Name: l.Group, Kind: strings.ToLower(l.GroupType), State: l.GroupState,
				ProtocolType: l.ProtocolType, Coordinator: shard.Meta.NodeID}
			// The details stay as they were, unless this poll describes the group.
			if was := prev.Get(l.Group); was != nil {
				s.Commits, s.At = was.Commits, was.At
				s.Progress, s.asked, s.membersHidden = was.Progress, was.asked, was.membersHidden
				if (was.Kind == "streams") == (s.Kind == "streams") { // only an empty group can change to or from this type
					s.Members, s.Topology, s.Assignor = was.Members, was.Topology, was.Assignor
				}
			}
			g.Groups[l.Group] = s
		}
	}
	return responded, failed
}

// missingGroups returns the groups of prev that are not in g. Until its first complete list, a collector also expects the
// groups in the history.
func (k *Sampler) missingGroups(g, prev *Groups) []string {
	var names []string
	if k.Collector == nil && prev.completeAt.IsZero() {
		_, names = k.Store.Names()
	}
	names = append(names, prev.Names...)

	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		return g.Groups[name] != nil || k.Denials.Recent(GroupDenial(name), g.At) != nil
	})
}

// checkCoordinators returns, for each group, nil if its coordinator is available and otherwise the error. Unlike
// offsetsLeaders, it requires only DESCRIBE on the group.
func (k *Sampler) checkCoordinators(ctx context.Context, names []string) map[string]error {
	ctx, cancel := context.WithTimeout(ctx, coordinatorCheckTimeout)
	defer cancel()
	fetched := k.Admin.FetchManyOffsets(ctx, names...)

	errs := make(map[string]error, len(names))
	for _, name := range names {
		switch r, ok := fetched[name]; {
		case !ok:
			errs[name] = kerr.CoordinatorNotAvailable
		case errors.Is(r.Err, kerr.GroupIDNotFound):
			errs[name] = nil
		default:
			errs[name] = r.Err
		}
	}
	return errs
}

// offsetsLeaders returns the leader of each partition of __consumer_offsets, or -1 if it is offline. It returns nil if
// the topic does not exist or neither this principal nor the collector may describe it.
func (k *Sampler) offsetsLeaders(ctx context.Context) []int32 {
	const topic = "__consumer_offsets"
	m := k.Meta.Newest.Load()
	if m == nil {
		m = k.Meta.Fresh(ctx, k.Now, LiveAge)
	}

	if m == nil || m.Topics[topic] == nil {
		m = k.Collecting().Meta.Newest.Load()
	}
	if m == nil || m.Topics[topic] == nil {
		return nil
	}

	var leaders []int32
	for _, p := range m.Topics[topic].Partitions {
		leaders = append(leaders, p.Leader)
	}
	return leaders
}
