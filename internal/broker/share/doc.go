// Package share implements record delivery and delivery state for share groups (KIP-932). Group membership is handled
// by package group. The package has three components:
//
//   - The Coordinator stores the state of share partitions in __share_group_state, in Kafka's record formats. The
//     leader of a partition of that topic coordinates the share partitions whose keys, group:topicId:partition, hash to
//     it.
//   - The Persister is the client that routes requests to the right coordinator.
//   - The Leader delivers records to members. For each partition that this broker leads, it tracks the in-flight
//     records (records.go) and persists their state through the Persister (writer.go).
//
// The package makes no authorization decisions and opens no files or connections.
//
// # Record life cycle
//
//	ShareFetch        fetch.go         a member's session looks for partitions with available records
//	                  read_keys.go     if the group keeps keys in order, the keys of the next records are read
//	                  claim.go         batches are read, and acquire.go locks their available records
//	                  delay.go         acquisition stops at the first batch that is not due
//	                  order.go         with key order, only the first incomplete record of each key is acquired
//	                  backlog.go       the other records of that key are kept as bare offsets
//	                  turns.go         keys take turns
//	                  sparse.go        batches are reduced to a few acquired records, with copies from the keys or record_cache.go
//	                  confirm.go       the response is sent once a write has shown that this broker is still the leader
//	ShareAcknowledge  results.go       acknowledge.go applies the member's acknowledgements
//	                  writer.go        the response is sent once the coordinator has stored them
//	lock timeout      partition.go     the record becomes available again
//	release           backoff.go       the record waits for the group's retry backoff, if any
//	                  postpone.go      or for as long as its member asks, without using an attempt
//	                  overdue.go       with key order, a record is retried beyond its attempts
//	reject or limit   dead_letters.go  the record is complete once its letter (dead_letter_batch.go) is stored
//	retention         deleted.go       incomplete records that are no longer in the log count as dropped
//	no member         resume.go        the coordinator reminds a new leader of the letters that are left
//	operator          list_jobs.go     a visit (visit.go) lists the incomplete records
//	                  change_jobs.go   or ends their waits, or dead-letters them
//	restore, mirror   progress.go      the copy of a partition gets its completed ranges
//
// # Invariants
//
//   - Only replay modifies a coordinator's state.
//   - A share partition's leader epoch and state epoch never decrease, nor does its start offset within a state epoch.
//   - Writes from an earlier leader or for an earlier state epoch are rejected.
//   - A record is acquired by at most one member at a time.
//   - An offset is skipped only if it was accepted or archived, or has no deliverable record. A record is never
//     redelivered after its acceptance was confirmed to the member.
//   - With key order, a record is delivered only once all earlier records with its key are stored as complete.
//   - Only a skip writes a blocked record that is incomplete, and the start offset never passes one.
//   - Waits are never persisted. A partition without sessions stays open while it would otherwise forget one.
//   - A new session never continues the state of a deleted group, and the leader discards that state within a minute (verify.go).
//   - There is no polling: any event that makes records available wakes the first waiting fetch.
//   - A failed record is complete only once its dead letter is stored, unless its group drops such records.
//
// invariants.go checks these rules after each step, except in a release. DESIGN.md gives the reasons for the design.
//
// # Concurrency
//
// The methods of Coordinator and Persister block and are safe for concurrent use. All work for a partition of
// __share_group_state runs on its shard's loop. The Leader has one mutex and one timer per share partition.
// The mutex is never held during I/O.
package share
