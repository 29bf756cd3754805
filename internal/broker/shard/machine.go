package shard

// Machine is a shard's state machine. All methods run on the shard's loop.
type Machine interface {
	// Replay applies one record. It is the only method that may modify replicated state, and must depend only on that
	// state and its arguments. The record's slices are only valid during the call. An error during a load aborts the
	// load; an error for a newly appended record is a bug in the machine.
	Replay(offset int64, r Record) error

	// Loaded is called when the whole log has been replayed. It builds the soft state, such as timers, and may call
	// Schedule and Submit.
	Loaded(nowMs int64)

	// Unloaded is called when leadership ends or a load fails. It must drop all state and fail pending requests with
	// err. The shard has already canceled the timers.
	Unloaded(err error)
}

// Result is the outcome of a decision.
type Result struct {
	// Records are appended as one batch and replayed. Without any, the decision is a read.
	Records []Record
	// Done, if not nil, is called once on the loop. It receives nil once all records visible to the decision are
	// committed, or an error from this package or the log. It must not block.
	Done func(err error)
	// Applied, if not nil, is called on the loop once the records have been replayed or rejected. It must not block.
	Applied func()
}

// Decide reads the current state and returns the records to append. It must not modify replicated state, and may modify
// soft state only in ways that remain correct if the append fails. nowMs is the wall-clock time in milliseconds.
type Decide func(nowMs int64) Result
