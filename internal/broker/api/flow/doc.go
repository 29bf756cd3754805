// Package flow counts the records and bytes that each client writes to and reads from each topic on one broker.
//
// # Cost
//
// A connection's Session finds a Counter without locking or allocating, and counting uses atomic operations. The tracker's lock is
// needed only to create a counter, and a counter's own lock once per slot of the rate window. There is no goroutine: creating a
// counter and reporting remove the counters that have expired.
//
// # Memory
//
// Counters outlive their connections, so that short-lived clients are visible. Clients choose their IDs, so the memory is limited
// and divided among users, and no counter is ever evicted for another user's. Traffic that does not fit is still counted: per user
// and topic or, if that does not fit either, per topic.
package flow
