// Package topicrestore restores one topic of a backup into the cluster that took the backup. It runs on the storage coordinator.
// It can also restore the offsets of the topic's groups, and lists the deleted topics that can be restored.
//
// The restored topic is a new one, which shares the backup's objects:
//
//  1. Check that the name is unused and that every object exists. Read the outcomes of the open transactions and, if
//     requested, the committed offsets from the backup's internal topics.
//  2. Upload a final segment for each partition (remotelog.Log.Adopt).
//  3. Have the controller create the topic and its manifest pointers in one batch. The brokers then serve the records from the
//     store, and download them unless the topic is tiered.
//  4. Commit the offsets.
//
// A failure before step 3 leaves only unreferenced objects. After it, repeating the request resumes at step 4: the topic ID
// starts with a hash of the backup and the names, by which the topic is recognized.
//
// Goroutines, timers and waits go through Options.Sched, so the package can run in the deterministic simulator.
package topicrestore
