package view

// DeadLetterQuery selects a page of dead letters, the newest first.
type DeadLetterQuery struct {
	Search string `json:"q,omitempty" doc:"Text that must occur in key, value or a header, any case."`
	Limit  int    `json:"limit,omitempty" doc:"Default: 50."`
	Cursor string `json:"cursor,omitempty" doc:"next or previous of an earlier page; the other fields must be as they were."`
	Deserializers
}

// DeadLetterPage is a page of dead letters.
type DeadLetterPage struct {
	Letters  []DeadLetter `json:"letters"`
	Next     string       `json:"next,omitempty"`
	Previous string       `json:"previous,omitempty"`
	Progress Progress     `json:"progress"`
	Total    Int64        `json:"total" doc:"Offsets in the topic, at most as many records."`
	SentBack Int64        `json:"sentBack" doc:"How many of them were sent back."`
	Memory   string       `json:"memory" doc:"The group whose committed offsets say what was sent back."`
	Problem  string       `json:"problem,omitempty" doc:"Why it is not known what was sent back."`
}

// DeadLetter is a record that could not be processed.
type DeadLetter struct {
	Partition int32   `json:"partition"`
	Offset    Int64   `json:"offset"`
	Timestamp Int64   `json:"timestamp" doc:"Milliseconds since 1970; -1: none."`
	Key       Payload `json:"key"`
	Value     Payload `json:"value"`
	Origin    *Origin `json:"origin" doc:"null: no header says where it comes from."`
	SentBack  bool    `json:"sentBack"`
}

// Origin says where a dead letter comes from and why it is one.
type Origin struct {
	By        OriginKind `json:"by"`
	Topic     string     `json:"topic"`
	Partition int32      `json:"partition" doc:"-1 if unknown."`
	Offset    Int64      `json:"offset" doc:"-1 if unknown."`
	Reader    string     `json:"reader,omitempty" doc:"The connector or group that gave up."`
	Error     string     `json:"error,omitempty" doc:"Class of the exception."`
	Message   string     `json:"message,omitempty"`
	Trace     string     `json:"trace,omitempty" doc:"Its stack trace, at most 16 KiB."`
	Attempts  int        `json:"attempts,omitempty" doc:"Deliveries to a share group."`
}

// OriginKind is the software that wrote a dead letter.
type OriginKind string

// Values returns all values.
func (OriginKind) Values() []string { return []string{"connect", "spring", "share", "streams"} }

// Redrive sends dead letters back to where they come from. Without records it sends all that are
// there when it begins.
type Redrive struct {
	Records []RecordRef `json:"records,omitempty" doc:"Only these, at most 1000."`
	Search  string      `json:"q,omitempty" doc:"Only those with this text in key, value or a header."`
	Again   bool        `json:"again,omitempty" doc:"Also those that were sent back before."`
	ByKey   bool        `json:"byKey,omitempty" doc:"Choose the partition by key instead of the one that a record was in."`
	Deserializers
}

// RedriveEvent is a line of the response to a redrive. Exactly one field is set.
type RedriveEvent struct {
	Progress *RedriveProgress `json:"progress,omitempty" doc:"About four a second."`
	End      *RedriveEnd      `json:"end,omitempty" doc:"The last line of one that came to its end."`
	Error    *Problem         `json:"error,omitempty" doc:"The last line of one that did not."`
}

// RedriveProgress counts dead letters.
type RedriveProgress struct {
	Seen    Int64        `json:"seen" doc:"Looked at so far."`
	Total   Int64        `json:"total" doc:"To look at, at most."`
	Sent    Int64        `json:"sent" doc:"Sent back; with dryRun: that would be."`
	Before  Int64        `json:"before" doc:"Left out, because they were sent back before."`
	Failed  Int64        `json:"failed"`
	Targets []TopicCount `json:"targets" doc:"Where to, at most 100 topics."`
	Reasons []TopicCount `json:"reasons" doc:"Why some failed, at most 20 reasons."`
}

// TopicCount is a name and how many records belong to it.
type TopicCount struct {
	Name  string `json:"name"`
	Count Int64  `json:"count"`
}

// RedriveEnd is the result of a redrive.
type RedriveEnd struct {
	Done
	RedriveProgress
}
