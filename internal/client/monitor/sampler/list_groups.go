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
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// coordinatorCheckTimeout limits checkCoordinators, so that an unresponsive broker leaves time to describe the other groups.
const coordinatorCheckTimeout = 2 * time.Second

// listGroups fills in groups.Groups and groups.Incomplete. ListGroups succeeds even if a partition of __consumer_offsets is
// offline or moving, so a group that is no longer listed counts as deleted only if its coordinator is available.
func (s *Sampler) listGroups(ctx context.Context, groups, prev *Groups) error {
	if prev == nil {
		prev = &Groups{}
	}

	responded, failed := s.addListedGroups(ctx, groups, prev)
	if len(responded) == 0 {
		return errors.Join(failed, ctx.Err())
	}
	missing := s.checkCoordinators(ctx, s.missingGroups(groups, prev))
	if failed == nil && hasNilError(missing) {
		// The coordinator may have finished loading after it responded to ListGroups.
		responded, failed = s.addListedGroups(ctx, groups, prev)
	}

	groups.leaders = s.offsetsLeaders(ctx)
	leaderMissing := slices.ContainsFunc(groups.leaders, func(id int32) bool { return !slices.Contains(responded, id) })
	// A new leader may not know of its election yet.
	failingOver := prev.Incomplete && !slices.Equal(groups.leaders, prev.leaders)
	groups.Incomplete = failed != nil || leaderMissing || failingOver

	// Unless it is denied, a missing group keeps its previous state if its coordinator is unavailable or some broker has not responded.
	for name, err := range missing {
		s.Denials.Record(groupDenial(name), groups.At, err)
		if err == nil {
			err = failed
		}
		if err == nil || failure.Denied(err) || groups.Groups[name] != nil {
			continue
		}
		groups.Incomplete = true
		if was := prev.Get(name); was != nil {
			kept := *was
			kept.err, kept.unlisted = err, true
			groups.Groups[name] = &kept
		}
	}

	groups.completeAt = groups.At
	if groups.Incomplete {
		groups.completeAt = prev.completeAt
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
func (s *Sampler) addListedGroups(ctx context.Context, groups, prev *Groups) (responded []int32, failed error) {
	groups.Unanswered = nil
	for _, shard := range s.Client.RequestSharded(ctx, kmsg.NewPtrListGroupsRequest()) {
		err := shard.Err
		if err == nil {
			err = kerr.ErrorForCode(shard.Resp.(*kmsg.ListGroupsResponse).ErrorCode)
		}
		if err != nil {
			failed = err
			if shard.Meta.NodeID >= 0 {
				groups.Unanswered = append(groups.Unanswered, shard.Meta.NodeID)
			}
			continue
		}

		responded = append(responded, shard.Meta.NodeID)
		for _, listed := range shard.Resp.(*kmsg.ListGroupsResponse).Groups {
			// The groups of redrives are omitted, unless LoadGroups was given their names.
			redrive := strings.HasPrefix(listed.Group, adminapi.RedriveGroupPrefix) &&
				(listed.ProtocolType == "" || listed.ProtocolType == adminapi.RedriveProtocolType)
			if redrive && !slices.Contains(groups.requested, listed.Group) {
				continue
			}

			group := &Group{Name: listed.Group, Kind: strings.ToLower(listed.GroupType), State: listed.GroupState,
				ProtocolType: listed.ProtocolType, Coordinator: shard.Meta.NodeID}
			// The details stay as they were, unless this poll describes the group.
			if was := prev.Get(listed.Group); was != nil {
				group.Commits, group.At = was.Commits, was.At
				group.Progress, group.attemptedAt, group.membersHidden = was.Progress, was.attemptedAt, was.membersHidden
				if (was.Kind == KindStreams) == (group.Kind == KindStreams) { // only an empty group can change to or from this type
					group.Members, group.Topology, group.Assignor = was.Members, was.Topology, was.Assignor
				}
			}
			groups.Groups[listed.Group] = group
		}
	}
	return responded, failed
}

// missingGroups returns the groups of prev that are not in groups. Until its first complete list, a collector also expects the
// groups in the history.
func (s *Sampler) missingGroups(groups, prev *Groups) []string {
	var names []string
	if s.Collector == nil && prev.completeAt.IsZero() {
		_, names = s.Store.Names()
	}
	names = append(names, prev.Names...)

	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool {
		return groups.Groups[name] != nil || s.Denials.Recent(groupDenial(name), groups.At) != nil
	})
}

// checkCoordinators returns, for each group, nil if its coordinator is available and otherwise the error. Unlike
// offsetsLeaders, it requires only DESCRIBE on the group.
func (s *Sampler) checkCoordinators(ctx context.Context, names []string) map[string]error {
	ctx, cancel := context.WithTimeout(ctx, coordinatorCheckTimeout)
	defer cancel()
	fetched := s.Admin.FetchManyOffsets(ctx, names...)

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
func (s *Sampler) offsetsLeaders(ctx context.Context) []int32 {
	const topic = "__consumer_offsets"
	meta := s.Meta.Newest.Load()
	if meta == nil {
		meta = s.Meta.Fresh(ctx, s.Now, LiveAge)
	}

	if meta == nil || meta.Topics[topic] == nil {
		meta = s.Collecting().Meta.Newest.Load()
	}
	if meta == nil || meta.Topics[topic] == nil {
		return nil
	}

	var leaders []int32
	for _, p := range meta.Topics[topic].Partitions {
		leaders = append(leaders, p.Leader)
	}
	return leaders
}
