package sampler

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/records/budget"
)

// manualReadMemory is the budget for decoded records of a sampler that has a process to itself. A scan needs more than 32 MiB
// only if many partitions have large records, because it holds at least one record of each.
const manualReadMemory = 2 << 30

// OpenManual returns a sampler for a command, which needs a few exact answers instead of samples of everything. It must not be
// started or used concurrently. Its snapshots are those of the latest calls to LoadTopics, LoadEnds and LoadGroups, except that
// AwaitRefresh repeats LoadTopics.
func OpenManual(opts Options, now func() time.Time) (*Sampler, error) {
	opts.Reads = budget.NewReads(manualReadMemory)
	s, err := Open(context.Background(), "", opts, slog.New(slog.DiscardHandler), now)
	if err != nil {
		return nil, err
	}

	s.Meta = &Poller[clusterinfo.Metadata]{pollLoop: pollLoop{manual: true, timeout: s.Meta.timeout}}
	s.Ends = &Poller[Ends]{pollLoop: pollLoop{manual: true}}
	s.Groups = &Poller[Groups]{pollLoop: pollLoop{manual: true}}
	return s, nil
}

// LoadTopics requests the metadata of the named topics, or of all topics if there are no names. It never creates a topic.
func (s *Sampler) LoadTopics(ctx context.Context, names ...string) (*clusterinfo.Metadata, error) {
	setFetch(s.Meta, func(ctx context.Context, _ *clusterinfo.Metadata) (*clusterinfo.Metadata, error) {
		return s.fetchTopics(ctx, names...)
	})

	m, err := s.fetchTopics(ctx, names...)
	if err == nil {
		s.Meta.Newest.Store(m)
	}
	return m, err
}

func (s *Sampler) fetchTopics(ctx context.Context, names ...string) (*clusterinfo.Metadata, error) {
	resp, err := newMetadataRequest(names).RequestWith(ctx, s.Client)
	if err != nil {
		return nil, err
	}

	m := s.newMetadata(resp, nil)
	for _, t := range m.Topics {
		if failure.Denied(t.Problem) {
			t.Problem = failure.NeedOnTopic("DESCRIBE", t.Name)
		}
	}
	return m, nil
}

// LoadEnds requests the metadata and the offsets of the named topics. Without names, it returns nil.
func (s *Sampler) LoadEnds(ctx context.Context, topics ...string) (*Ends, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	if _, err := s.LoadTopics(ctx, topics...); err != nil {
		return nil, err
	}

	e, err := s.fetchEnds(ctx, nil)
	s.Ends.Newest.Store(e)
	return e, err
}

// LoadUsage requests the offsets of the topics of the latest LoadTopics, and the sizes of all replicas. The offsets can fail for single
// partitions, whereas the sizes are nil unless all brokers have reported them. The methods of a nil snapshot report everything as unknown.
// unanswered is set if the sizes are missing, unless the cluster only hides them.
func (s *Sampler) LoadUsage(ctx context.Context) (_ *Ends, _ *LogDirs, unanswered bool) {
	ends, _ := s.fetchEnds(ctx, nil) // nil on error
	dirs, err := s.fetchLogDirs(ctx, nil)
	if err != nil {
		return ends, nil, true
	}

	for _, b := range dirs.Brokers {
		if b.Err != nil {
			dirs = nil
			unanswered = unanswered || !failure.Hidden(b.Err)
		}
	}
	return ends, dirs, unanswered
}

// LoadGroups requests the metadata of all topics, and the members and offsets of the named groups or, without names, of all
// groups. A named group is missing from the result only if it does not exist; otherwise its Problem says why it is unknown.
func (s *Sampler) LoadGroups(ctx context.Context, names ...string) (*Groups, error) {
	if _, err := s.LoadTopics(ctx); err != nil {
		return nil, err
	}

	groups := &Groups{At: s.Now(), Groups: map[string]*Group{}, requested: names}
	if err := s.listGroups(ctx, groups, nil); err != nil {
		return nil, err
	}

	if len(names) > 0 {
		unlisted := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return groups.Groups[name] != nil })
		s.explainUnlisted(ctx, groups, unlisted)
		maps.DeleteFunc(groups.Groups, func(name string, _ *Group) bool { return !slices.Contains(names, name) })
	}
	groups.Names = slices.Sorted(maps.Keys(groups.Groups))

	listed := slices.DeleteFunc(slices.Clone(groups.Names), func(name string) bool { return groups.Groups[name].unlisted })
	for round := range slices.Chunk(listed, groupsPerRound) {
		s.describeGroups(ctx, groups, nil, round)
		// The client library asks any broker for the coordinators, and does not try another one if that one is unreachable.
		failed := slices.DeleteFunc(round, func(name string) bool { return !groups.Groups[name].unavailable() })
		if len(groups.Unanswered) > 0 && len(failed) > 0 {
			for _, name := range failed {
				groups.Groups[name].err = nil
			}
			s.describeGroups(ctx, groups, nil, failed)
		}
	}

	s.Groups.Newest.Store(groups)
	return groups, nil
}

// explainUnlisted adds to groups those of the named ones that may exist although no broker has listed them.
func (s *Sampler) explainUnlisted(ctx context.Context, groups *Groups, names []string) {
	if len(names) == 0 {
		return
	}
	if m, err := s.fetchTopics(ctx, "__consumer_offsets"); err == nil && len(m.Topics) == 0 {
		return // there are no groups, and asking for a coordinator would create the topic
	}

	fetched := s.Admin.FetchManyOffsets(ctx, names...)
	_, failed := s.addListedGroups(ctx, groups, nil) // a coordinator may have finished loading in the meantime

	for _, name := range names {
		err := fetched[name].Err
		if err == nil || errors.Is(err, kerr.GroupIDNotFound) {
			err = failed
		}
		if err != nil && groups.Groups[name] == nil {
			groups.Groups[name] = &Group{Name: name, err: err, unlisted: true}
		}
	}
}
