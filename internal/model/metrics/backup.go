package metrics

// BackupState is a broker's view of the registered backups. Times are in seconds.
type BackupState struct {
	LastComplete   float64 // Unix time of the newest complete, undamaged backup, or 0
	Interval       float64 // backup.interval.ms
	Pause          float64 // how long this broker held its high watermarks during the last checkpoint
	Count, Damaged int
}

// Backup holds the metrics of backups. Nothing is reported unless State has a function.
type Backup struct {
	Failures, Retries Counter // counted by the storage coordinator
	UploadedBytes     Counter
	State             Source[BackupState]
}

func (b *Backup) collect(out *emitter) {
	state, ok := b.State.call()
	if !ok {
		return
	}

	out.value(out.desc("brolga_backup_last_complete_timestamp_seconds", "Checkpoint time of the newest complete, undamaged backup, or 0."),
		state.LastComplete)
	out.value(out.desc("brolga_backup_interval_seconds", "Interval between scheduled backups, or 0 if there are none."), state.Interval)
	out.value(out.desc("brolga_backup_pause_seconds", "Time for which the last checkpoint held this broker's high watermarks."), state.Pause)
	out.gauge("brolga_backup_count", "Registered backups.", state.Count)
	out.gauge("brolga_backup_damaged", "Registered backups with a missing or corrupt object.", state.Damaged)
	out.plainCounter("brolga_backup_failures_total", "Backup jobs that ended without a complete backup.", &b.Failures)
	out.plainCounter("brolga_backup_retries_total", "Backup attempts that failed and were repeated.", &b.Retries)
	out.plainCounter("brolga_backup_uploaded_bytes_total", "Bytes of record batches that this broker uploaded for backups.", &b.UploadedBytes)
}
