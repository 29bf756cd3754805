package sampler

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/client/monitor/healthcheck"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/health"
)

// redrives has the progress of the redrives of the topics that health.QueueDeadLetters names, by topic. The leaders that report
// the letters do not know about it.
type redrives map[string]redriveProgress

type redriveProgress struct {
	committed map[int32]kadm.OffsetResponse // all letters before these offsets have been redriven
	deniedAt  time.Time
}

// redriveDenialPause is how long a denied request is not repeated, because brokers log each one.
const redriveDenialPause = 5 * time.Minute

func (s *Sampler) fetchRedrives(ctx context.Context, prev *redrives) (*redrives, error) {
	if prev == nil {
		prev = &redrives{}
	}

	all, groups := redrives{}, []string{}
	probed := healthcheck.Snapshot{Now: s.Now(), Probe: s.Probes.Newest.Load()}
	for _, problem := range probed.Observe(nil).Queues.Value {
		topic := problem.DeadLetterTopic
		if _, seen := all[topic]; seen || problem.Name != health.QueueDeadLetters {
			continue
		}
		all[topic] = (*prev)[topic] // a failed request must not bring the finding back
		if s.Now().Sub(all[topic].deniedAt) > redriveDenialPause {
			groups = append(groups, adminapi.RedriveGroupPrefix+topic)
		}
	}
	if len(groups) == 0 {
		return &all, nil
	}

	for group, response := range kadm.NewClient(s.Client).FetchManyOffsets(ctx, groups...) {
		switch topic := group[len(adminapi.RedriveGroupPrefix):]; {
		case response.Err == nil:
			all[topic] = redriveProgress{committed: response.Fetched[topic]}
		case errors.Is(response.Err, kerr.GroupAuthorizationFailed):
			all[topic] = redriveProgress{deniedAt: s.Now()}
		}
	}
	return &all, nil
}

// withoutRedriven returns the problems, except for dead letters in a topic whose records have all been redriven.
func (s *Sampler) withoutRedriven(problems []health.QueueProblem) []health.QueueProblem {
	all, ends := s.redrives.Newest.Load(), s.Ends.Newest.Load()
	if all == nil || ends == nil {
		return problems
	}
	return slices.DeleteFunc(slices.Clone(problems), func(p health.QueueProblem) bool {
		return p.Name == health.QueueDeadLetters && (*all)[p.DeadLetterTopic].covers(ends.Topics[p.DeadLetterTopic])
	})
}

// covers reports whether a redrive has taken place, and has left no record in a topic with these partitions.
func (r redriveProgress) covers(partitions []PartitionEnds) bool {
	for number, ends := range partitions {
		if ends.End < 0 || max(r.committed[int32(number)].At, ends.Start) < ends.End {
			return false
		}
	}
	return len(r.committed) > 0 && len(partitions) > 0
}
