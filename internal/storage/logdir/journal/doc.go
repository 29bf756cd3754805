// Package journal makes the appends of many logs durable with one fsync. Each data directory has a journal while the broker runs
// with log.durability=fsync.
//
// The journal holds copies of record batches that are also in their segments, but may not have been synced there. It consists of
// two files that are filled alternately and grow with the load, and a checkpoint file that says where the live frames begin. After a
// crash, Read returns the batches, and the owner appends those that its logs have lost.
//
// DESIGN.md has the invariants and the format.
package journal
