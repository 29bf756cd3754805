package wire

import "time"

// Postponement is the value of ShareFetchRequest.Postponement. It turns a release into one that uses no delivery attempt. A failure is
// isolated if the member's previous job has succeeded. The leader disregards a success from before the record's previous failure, because
// each of many idle members would otherwise blame the same record for an outage.
type Postponement int8

// The kinds of postponement.
const (
	NotPostponed Postponement = iota
	// PostponedFreely never uses an attempt.
	PostponedFreely
	// PostponedIsolated uses an attempt from an hour after the record's first such postponement, but keeps its wait.
	PostponedIsolated
	// PostponedDoubtfully is an ordinary release from an hour after the record's first postponement of any kind.
	PostponedDoubtfully
	// ReleasedIsolated is an ordinary release, or PostponedDoubtfully if the leader disregards the success.
	ReleasedIsolated
)

// MaxRetryAfter limits ShareFetchRequest.RetryAfterMs.
const MaxRetryAfter = time.Hour

// The tags of the fields in private/tagged/ShareFetchRequest.json and ShareFetchResponse.json, for clients with another codec.
const (
	TagWantsPostponing  = 10000
	TagPostponement     = 10001
	TagRetryAfterMs     = 10002
	TagFailureReason    = 10003
	TagSinceSuccessMs   = 10004
	TagOffersPostponing = 10000
)
