// Package gc deletes the objects that no remote log or backup refers to. Nothing else deletes data objects:
// retention, topic deletion and the expiry of backups only drop references, and failed uploads never create one.
//
// A run commits a new generation, exports the metadata image unless there is a recent backup, and marks everything that
// is reachable from the image's manifest pointers and registered backups, the published backups and the holds, in that
// order. It then lists the store. An unmarked object becomes a candidate, and is deleted if a run at least one interval
// and one generation later still finds it unmarked. An object that the store refuses to delete is reported, and left to the next run.
//
// # Invariants
//
//   - An object is a candidate only if its generation is below G-1, where G is the generation in the image that was
//     marked. The controller rejects pointers to new objects that old, so an unreachable object never becomes reachable
//     again. A collector with a stale image, such as a deposed coordinator, is therefore harmless.
//   - The exception is a repair, so nothing is deleted while a pointer is stale or a manifest has a placeholder.
//   - Nothing is deleted unless every descriptor and manifest was read. Those of backups are immutable, so a
//     coordinator reads them only once.
//   - A published backup is kept whether or not it is registered, so it survives a rollback of the metadata.
//   - Nothing is deleted while the store has an ownership token that is not in this cluster's metadata. Such a token
//     was written by a clone of the cluster, or before the metadata was rolled back, and the objects that look
//     unreferenced may be the other side's data. A clone is not detected while the original stays stopped.
//   - The export is replaced before anything is deleted, so the newest export refers only to objects that exist.
//
// # Concurrency
//
// A Collector has no timers. Its owner calls Step in a loop, and all waits go through Options.Sched, so it can run in the
// deterministic simulator. Status and Claim may be called concurrently with Step.
package gc
