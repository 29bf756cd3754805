package adminapi

// The operations on the jobs of a share partition, which its leader serves. Each requires READ on the topic. Listing also requires DESCRIBE
// on the group, and the others READ.
const (
	// ListJobsOperation returns the Jobs for a JobQuery.
	ListJobsOperation = "jobs.list"
	// RetryJobsOperation ends the waits of the jobs in a JobChange, and returns a JobProgress.
	RetryJobsOperation = "jobs.retry"
	// SkipJobsOperation adds the jobs in a JobChange to a skip, and returns a JobProgress. They are not delivered while the skip lasts.
	SkipJobsOperation = "jobs.skip"
	// ContinueSkipOperation dead-letters the next jobs of the skip in a JobChange, and returns a JobProgress. The client repeats it until
	// that is Done. A skip that is not continued ends after a few seconds, and leaves the rest as ordinary jobs.
	ContinueSkipOperation = "jobs.continue"
)

const (
	// MaxChangedJobs limits the offsets of a JobChange, so that it fits into MaxArgumentBytes.
	MaxChangedJobs = 1500
	// MaxSkippedJobs limits the offsets of a skip.
	MaxSkippedJobs = 300_000
)

// DeliveryState is the state of a job.
type DeliveryState string

// The states of a job. A leader reports only those of incomplete jobs.
const (
	DeliveryRunning       DeliveryState = "running"
	DeliveryRetrying      DeliveryState = "retrying"  // it waits for its backoff
	DeliveryPostponed     DeliveryState = "postponed" // it waits without having used an attempt
	DeliveryReady         DeliveryState = "ready"
	DeliveryBlocked       DeliveryState = "blocked" // by an earlier job with its key
	DeliveryQueued        DeliveryState = "queued"  // with key order, it is beyond the limits up to which keys are read
	DeliveryDelayed       DeliveryState = "delayed"
	DeliveryDeadLettering DeliveryState = "dead-lettering"
	DeliveryComplete      DeliveryState = "complete"
	DeliveryNotReached    DeliveryState = "not-reached" // it is not written or not committed yet, or the group has no position
	DeliveryAbsent        DeliveryState = "absent"      // the offset has a marker, or an aborted or compacted record
	// DeliveryFailing is no state, but selects the jobs whose last delivery has failed.
	DeliveryFailing DeliveryState = "failing"
)

// IncompleteValues returns DeliveryFailing and the states of incomplete jobs.
func (DeliveryState) IncompleteValues() []string {
	return []string{"failing", "running", "retrying", "postponed", "ready", "blocked", "queued", "delayed", "dead-lettering"}
}

// Values returns DeliveryFailing and all states.
func (s DeliveryState) Values() []string {
	return append(s.IncompleteValues(), "complete", "not-reached", "absent")
}

// JobPartition names a share partition. The topic's ID keeps a change from reaching a new topic with the same name.
type JobPartition struct {
	Group     string `json:"group"`
	Topic     string `json:"topic"`
	TopicID   string `json:"topicId"`
	Partition int32  `json:"partition"`
}

// Of returns p, for the arguments that embed it.
func (p JobPartition) Of() JobPartition { return p }

// JobQuery selects the incomplete offsets from From on. If Notable is set, it selects only those that have been tried or block others.
type JobQuery struct {
	JobPartition
	From    int64 `json:"from"`
	Notable bool  `json:"notable"`
}

// Jobs is a page of the incomplete offsets of a share partition. Some may have no record, which only reading the log reveals.
type Jobs struct {
	Spans []JobSpan `json:"spans"` // in offset order
	More  bool      `json:"more"`  // there are spans after these
	// End is the end of the offsets that the group can read, which is with read_committed if Committed is set.
	End       int64        `json:"end"`
	Committed bool         `json:"committed"`
	Ordered   bool         `json:"ordered"`
	Status    *QueueStatus `json:"status"`
	// NoLetters says in sentences why a skip would be refused, or is "". Uncopied is set if its letters would only identify their records.
	NoLetters string `json:"noLetters,omitempty"`
	Uncopied  bool   `json:"uncopied,omitempty"`
}

// JobSpan is the offsets from First to Last, which have the same state.
type JobSpan struct {
	First    int64         `json:"first"`
	Last     int64         `json:"last"`
	State    DeliveryState `json:"state"`
	Attempts int16         `json:"attempts,omitempty"` // includes a delivery that is running
	WaitMs   int64         `json:"waitMs,omitempty"`   // until the next attempt
	Failure  string        `json:"failure,omitempty"`  // why the last delivery has failed
	Member   string        `json:"member,omitempty"`   // the ID of the member that holds them
	Behind   int           `json:"behind,omitempty"`   // the number of jobs that a single offset blocks
}

// JobChange names jobs to retry or to skip.
type JobChange struct {
	JobPartition
	Offsets []int64 `json:"offsets,omitempty"` // ascending, also from one request of a skip to the next
	Skip    string  `json:"skip,omitempty"`    // a name that the client chooses for its skip
}

// JobProgress counts the jobs of a retry, or those of a skip so far. The others were complete or, in a retry, not waiting.
type JobProgress struct {
	Selected int `json:"selected"`
	Changed  int `json:"changed"`
	Running  int `json:"running"` // these were left alone
	// Pending jobs will never be delivered again, but their letters are not stored yet.
	Pending int  `json:"pending,omitempty"`
	Done    bool `json:"done"`
}
