package manage

import (
	"strings"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// withCompleteJobs corrects the effect of moving a share group's start offset. A reset also forgets which later jobs are complete, so those
// from the new offset on run again, and the earlier ones are not among the skipped.
func (r *reset) withCompleteJobs(p clusterinfo.TopicPartition, effect resetEffect) resetEffect {
	commit, bounds := r.group.Commits[p], r.bounds[p]
	start := records.Clamp(commit.Offset, bounds)
	if commit.ShareLag == nil || *commit.ShareLag >= bounds.End-start {
		return effect
	}

	passed, later, err := r.countCompleteJobs(p, start, max(start, r.after[p]))
	if err != nil { // as on Apache Kafka, where only their number is known
		later = min(bounds.End-start-*commit.ShareLag, bounds.End-max(start, r.after[p]))
		passed = bounds.End - start - *commit.ShareLag - later
		if effect.skipped > 0 {
			r.notes[p] = strings.TrimSpace(r.notes[p] + " The counts assume that the complete jobs are the latest ones.")
		}
	}
	return resetEffect{skipped: effect.skipped - jsontype.Int64(passed), repeated: effect.repeated + jsontype.Int64(later)}
}

// countCompleteJobs asks the leader how many offsets from start on are complete, before and from the offset split.
func (r *reset) countCompleteJobs(p clusterinfo.TopicPartition, start, split int64) (before, after int64, _ error) {
	_, topic, err := r.manager.FindTopic(r.op, p.Topic)
	if err != nil {
		return 0, 0, err
	}
	where := adminapi.JobPartition{Group: r.group.Name, Topic: p.Topic, TopicID: wire.UUID(topic.ID).String(), Partition: p.Partition}

	count := func(from, end int64) {
		before += max(min(end, split)-from, 0)
		after += max(end-max(from, split), 0)
	}
	for query := (adminapi.JobQuery{JobPartition: where, From: start}); ; {
		page, err := callLeader[adminapi.Jobs](r.op, adminapi.ListJobsOperation, where, query)
		if err != nil {
			return 0, 0, err
		}
		for _, span := range page.Spans {
			count(query.From, span.First)
			query.From = span.Last + 1
		}
		if !page.More {
			count(query.From, page.End)
			return before, after, nil
		}
	}
}
