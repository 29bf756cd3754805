package manage

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/model/adminapi"
)

// JobSelection selects the incomplete jobs of a share group that match all of its fields. An empty one selects those that are failing or
// running.
type JobSelection struct {
	Topic       string                 `json:"topic,omitempty"`
	Partition   *int32                 `json:"partition,omitempty"`
	Offset      *jsontype.Int64        `json:"offset,omitempty" doc:"One position, which gets an answer even if its job is complete or not reached."`
	Through     *jsontype.Int64        `json:"through,omitempty" doc:"The last offset to select."`
	Key         *string                `json:"key,omitempty" doc:"The stored bytes of the key."`
	KeyEncoding string                 `json:"keyEncoding,omitempty" doc:"base64 for a binary key."`
	State       adminapi.DeliveryState `json:"state,omitempty"`
	Holding     bool                   `json:"holding,omitempty" doc:"Selects the first jobs of the keys that hold up the most, in that order."`
	Limit       int                    `json:"limit,omitempty"`
	Seen        []SeenPartition        `json:"seen,omitempty" doc:"From a preview. Excludes whatever was written after it."`
}

// IsEmpty reports whether nothing is selected.
func (s *JobSelection) IsEmpty() bool {
	return s.Topic == "" && s.Partition == nil && s.Offset == nil && s.Through == nil && s.Key == nil && s.State == "" && !s.Holding
}

// SeenPartition is the end of a partition at the time of a search.
type SeenPartition struct {
	Topic     string         `json:"topic"`
	TopicID   string         `json:"topicId"`
	Partition int32          `json:"partition"`
	End       jsontype.Int64 `json:"end"`
}

// Job is a record with its state in a share group.
type Job struct {
	Topic       string                 `json:"topic"`
	Partition   int32                  `json:"partition"`
	Offset      jsontype.Int64         `json:"offset"`
	Key         *string                `json:"key"`
	KeyEncoding string                 `json:"keyEncoding,omitempty" doc:"base64 for a binary key."`
	Age         *jsontype.Millis       `json:"ageMs" doc:"The time since the record's timestamp."`
	State       adminapi.DeliveryState `json:"state"`
	Attempts    int                    `json:"attempts"`
	NextAttempt *jsontype.Millis       `json:"nextAttemptMs" doc:"Unix time at which the job's wait ends."`
	Failure     string                 `json:"lastFailure"`
	Worker      string                 `json:"worker" doc:"The client ID and the host of the member that holds the job."`
	Behind      int                    `json:"behind" doc:"The number of jobs that wait for this one, because they have its key."`

	order int64 // sorts jobs by time, but keeps the order of each partition
}

// JobCounts counts all incomplete offsets of the partitions that were searched.
type JobCounts struct {
	Running       int64 `json:"running"`
	Waiting       int64 `json:"waiting" doc:"Retrying or postponed."`
	Ready         int64 `json:"ready"`
	Blocked       int64 `json:"blocked"`
	Delayed       int64 `json:"delayed"`
	Uncommitted   int64 `json:"uncommitted" doc:"In or behind an open transaction."`
	DeadLettering int64 `json:"deadLettering"`
}

// JobList is the result of a search.
type JobList struct {
	Jobs            []Job           `json:"jobs" doc:"Oldest first."`
	More            bool            `json:"more" doc:"Whether the limit has cut off the list."`
	Unfinished      bool            `json:"unfinished" doc:"Whether the search ran out of time, so that jobs may be missing."`
	Counts          JobCounts       `json:"counts"`
	DeadLetterTopic string          `json:"deadLetterTopic"`
	Seen            []SeenPartition `json:"seen"`
}

// JobResult is the preview or the outcome of a retry or a skip.
type JobResult struct {
	jsontype.Done
	Jobs    []Job           `json:"jobs" doc:"The first of the jobs."`
	Changed int             `json:"changed" doc:"How many jobs were changed, or will be."`
	Seen    []SeenPartition `json:"seen" doc:"To be passed on from a preview to the change."`
	Problem string          `json:"problem,omitempty" doc:"Why the change was interrupted, and what became of the other jobs."`
}
