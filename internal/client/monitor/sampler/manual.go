package sampler

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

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
func OpenManual(o Options, now func() time.Time) (*Sampler, error) {
	o.Reads = budget.NewReads(manualReadMemory)
	k, err := Open(context.Background(), "", o, slog.New(slog.DiscardHandler), now)
	if err != nil {
		return nil, err
	}

	k.Meta = &Poller[clusterinfo.Metadata]{manual: true, timeout: k.Meta.timeout}
	k.Ends = &Poller[Ends]{manual: true}
	k.Groups = &Poller[Groups]{manual: true}
	return k, nil
}

// LoadTopics requests the metadata of the named topics, or of all topics if there are no names. It never creates a topic.
func (k *Sampler) LoadTopics(ctx context.Context, names ...string) (*clusterinfo.Metadata, error) {
	k.Meta.fetch = func(ctx context.Context, _ *clusterinfo.Metadata) (*clusterinfo.Metadata, error) {
		return k.fetchTopics(ctx, names...)
	}

	m, err := k.fetchTopics(ctx, names...)
	if err == nil {
		k.Meta.Newest.Store(m)
	}
	return m, err
}

func (k *Sampler) fetchTopics(ctx context.Context, names ...string) (*clusterinfo.Metadata, error) {
	req := kmsg.NewPtrMetadataRequest()
	for _, name := range names {
		req.Topics = append(req.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	resp, err := req.RequestWith(ctx, k.Client)
	if err != nil {
		return nil, err
	}

	m := k.newMetadata(resp, nil)
	for _, t := range m.Topics {
		if failure.Denied(t.Problem) {
			t.Problem = failure.NeedOnTopic("DESCRIBE", t.Name)
		}
	}
	return m, nil
}

// LoadEnds requests the metadata and the offsets of the named topics. Without names, it returns nil.
func (k *Sampler) LoadEnds(ctx context.Context, topics ...string) (*Ends, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	if _, err := k.LoadTopics(ctx, topics...); err != nil {
		return nil, err
	}

	e, err := k.fetchEnds(ctx, nil)
	k.Ends.Newest.Store(e)
	return e, err
}

// LoadUsage requests the offsets of the topics of the latest LoadTopics, and the sizes of all replicas. A snapshot that it fails to get
// in full is nil, whose methods report everything as unknown. unanswered is set unless the cluster only hides the sizes.
func (k *Sampler) LoadUsage(ctx context.Context) (_ *Ends, _ *LogDirs, unanswered bool) {
	e, _ := k.fetchEnds(ctx, nil) // nil on error
	d, err := k.fetchLogDirs(ctx, nil)
	if err != nil {
		return e, nil, true
	}

	for _, b := range d.Brokers {
		if b.Err != nil {
			d, unanswered = nil, unanswered || !failure.Hidden(b.Err)
		}
	}
	return e, d, unanswered
}

// LoadGroups requests the metadata of all topics, and the members and offsets of the named groups or, without names, of all
// groups. A named group is missing from the result only if it does not exist; otherwise its Problem says why it is unknown.
func (k *Sampler) LoadGroups(ctx context.Context, names ...string) (*Groups, error) {
	if _, err := k.LoadTopics(ctx); err != nil {
		return nil, err
	}

	g := &Groups{At: k.Now(), Groups: map[string]*Group{}, requested: names}
	if err := k.listGroups(ctx, g, nil); err != nil {
		return nil, err
	}

	if len(names) > 0 {
		k.explainUnlisted(ctx, g, slices.DeleteFunc(slices.Clone(names), func(name string) bool { return g.Groups[name] != nil }))
		maps.DeleteFunc(g.Groups, func(name string, _ *Group) bool { return !slices.Contains(names, name) })
	}
	g.Names = slices.Sorted(maps.Keys(g.Groups))

	listed := slices.DeleteFunc(slices.Clone(g.Names), func(name string) bool { return g.Groups[name].unlisted })
	for round := range slices.Chunk(listed, groupsPerRound) {
		k.describeGroups(ctx, g, nil, round)
		// The client library asks any broker for the coordinators, and does not try another one if that one is unreachable.
		failed := slices.DeleteFunc(round, func(name string) bool { return !g.Groups[name].unavailable() })
		if len(g.Unanswered) > 0 && len(failed) > 0 {
			for _, name := range failed {
				g.Groups[name].err = nil
			}
			k.describeGroups(ctx, g, nil, failed)
		}
	}

	k.Groups.Newest.Store(g)
	return g, nil
}

// explainUnlisted adds those of the groups to g that may exist although no broker has listed them.
func (k *Sampler) explainUnlisted(ctx context.Context, g *Groups, names []string) {
	if len(names) == 0 {
		return
	}
	if m, err := k.fetchTopics(ctx, "__consumer_offsets"); err == nil && len(m.Topics) == 0 {
		return // there are no groups, and asking for a coordinator would create the topic
	}

	fetched := k.Admin.FetchManyOffsets(ctx, names...)
	_, failed := k.addListedGroups(ctx, g, nil) // a coordinator may have finished loading in the meantime

	for _, name := range names {
		err := fetched[name].Err
		if err == nil || errors.Is(err, kerr.GroupIDNotFound) {
			err = failed
		}
		if err != nil && g.Groups[name] == nil {
			g.Groups[name] = &Group{Name: name, err: err, unlisted: true}
		}
	}
}
