package adminapi

// Operations on backups and restores. Except where noted, they must be sent to the storage coordinator, which
// BackupStatus names; other brokers respond with NOT_COORDINATOR.
const (
	// BackupStatusOperation returns a BackupStatus. Every broker serves it, without accessing the store. It requires DESCRIBE
	// on the cluster.
	BackupStatusOperation = "backup.status"
	// BackupCreateOperation takes a CreateBackup, starts a backup and returns its BackupJob at once. A repeated request for the
	// same name returns the job that is running or waiting. It requires ALTER.
	BackupCreateOperation = "backup.create"
	// BackupDeleteOperation takes a BackupQuery, deletes that backup and returns an empty object. It requires ALTER.
	BackupDeleteOperation = "backup.delete"
	// BackupCheckOperation takes a CheckBackups and returns CheckedBackups. The coordinator checks the backups in its own store,
	// and sets or clears their damage flags. It requires ALTER, and fails with THROTTLING_QUOTA_EXCEEDED while another one runs.
	BackupCheckOperation = "backup.check"
	// BackupTopicsOperation takes a BackupQuery and returns BackupTopics. It requires ALTER, and lists only the topics that the
	// caller may describe.
	BackupTopicsOperation = "backup.topics"
	// RestoreTopicOperation takes a RestoreTopic and returns a RestoredTopic. It requires ALTER, READ on the original topic and
	// CREATE on the new one.
	RestoreTopicOperation = "restore.topic"
	// RestorePlanOperation takes a RestoreTopic and returns a RestorePlan. It changes nothing, but requires the same permissions.
	RestorePlanOperation = "restore.plan"
	// RestoreSpaceOperation returns a RestoreSpace. Every broker serves it. It requires CLUSTER_ACTION.
	RestoreSpaceOperation = "restore.space"
	// RestoreExpiryOperation returns a RestoreExpiry. Every broker serves it. It requires ALTER, and names only the topics that the
	// caller may describe.
	RestoreExpiryOperation = "restore.expiry"
	// RestoreStatusOperation returns a RestoreStatus. Every broker serves it, without accessing the store. It requires DESCRIBE.
	RestoreStatusOperation = "restore.status"
	// RestoreFinishOperation resumes retention and offset expiry for all restored topics, and returns a RestoreFinished. Every
	// broker serves it. It requires ALTER.
	RestoreFinishOperation = "restore.finish"
)

// Backup describes a backup. Times are in Unix milliseconds.
type Backup struct {
	ID string `json:"id"`
	// Name selects the backup in commands. It is derived from the time and the ID unless Named is set.
	Name  string `json:"name"`
	Named bool   `json:"named,omitempty"`
	// TimeMs is the time of the checkpoint.
	TimeMs int64 `json:"timeMs"`
	// Complete is set if the backup has every partition up to a consistent checkpoint.
	Complete bool `json:"complete"`
	// Damaged is set if an object of the backup is known to be missing or corrupt.
	Damaged bool `json:"damaged,omitempty"`
}

// BackupStatus is one broker's view of the cluster's backups.
type BackupStatus struct {
	// URL is the broker's storage.url, or empty if it has none.
	URL       string `json:"url"`
	StorageID string `json:"storageId,omitempty"`
	// Coordinator is the broker that takes backups, or -1. Only that broker sets Jobs and ScheduledSinceMs.
	Coordinator int32 `json:"coordinator"`
	// IntervalMs is backup.interval.ms; 0 means that no backups are scheduled.
	IntervalMs int64 `json:"intervalMs"`
	// ScheduledSinceMs is when this broker became responsible for scheduled backups, or when IntervalMs last changed.
	ScheduledSinceMs int64 `json:"scheduledSinceMs,omitempty"`
	// Unavailable explains why no backup can be taken, or is empty.
	Unavailable string `json:"unavailable,omitempty"`
	// Backups are the registered backups, oldest first.
	Backups []Backup `json:"backups"`
	// Jobs are the unfinished jobs and the last few finished ones, oldest first.
	Jobs []BackupJob `json:"jobs,omitempty"`
}

// CreateBackup asks for a backup whose checkpoint is later than the request.
type CreateBackup struct {
	// Name is optional. A named backup never expires.
	Name string `json:"name,omitempty"`
}

// BackupJob is the progress of taking one backup.
type BackupJob struct {
	// ID identifies the job, not the backup.
	ID        string `json:"id"`
	Name      string `json:"name,omitempty"`
	StartedMs int64  `json:"startedMs"`
	// Phase describes the current step, such as "uploading".
	Phase string `json:"phase"`
	// Attempt counts from 1.
	Attempt        int   `json:"attempt"`
	Partitions     int   `json:"partitions"`
	PartitionsDone int   `json:"partitionsDone"`
	UploadedBytes  int64 `json:"uploadedBytes"`
	// PauseMicros is the longest time for which a broker held its high watermarks during the last checkpoint.
	PauseMicros int64 `json:"pauseMicros,omitempty"`
	Done        bool  `json:"done"`
	// Backup is the result of a finished job. It is nil if nothing was saved.
	Backup *Backup `json:"backup,omitempty"`
	// Error explains why the last attempt failed, or why the backup is incomplete.
	Error string `json:"error,omitempty"`
	// Warning describes acknowledged records that even a complete backup may lack.
	Warning string `json:"warning,omitempty"`
}

// BackupQuery selects a backup.
type BackupQuery struct {
	// Name is a Backup.Name. For BackupTopicsOperation, it may be empty, which selects the deleted topics of all complete
	// backups, each in the newest backup that has it.
	Name string `json:"name"`
}

// MaxChecked is the number of IDs, and of suspects, that fit into the arguments of one BackupCheckOperation.
const MaxChecked = 500

// CheckBackups asks for a check that the objects of backups exist.
type CheckBackups struct {
	// IDs are values of Backup.ID. Those that are not registered are ignored.
	IDs []string `json:"ids"`
	// Suspects names objects of these backups that seem to be corrupt. The coordinator reads them in full.
	Suspects []string `json:"suspects,omitempty"`
}

// CheckedBackups is the result of BackupCheckOperation.
type CheckedBackups struct {
	Backups []CheckedBackup `json:"backups"`
}

// CheckedBackup is the state of a backup in the cluster's store.
type CheckedBackup struct {
	ID string `json:"id"`
	// Problem describes the damage, or is empty if there is none.
	Problem string `json:"problem,omitempty"`
	// Repaired is set if one copy of the descriptor was replaced with the other.
	Repaired bool `json:"repaired,omitempty"`
}

// BackupTopics lists topics that can be restored, sorted by name.
type BackupTopics struct {
	Topics []BackupTopic `json:"topics"`
}

// BackupTopic is a topic in a backup.
type BackupTopic struct {
	Topic      string `json:"topic"`
	Partitions int    `json:"partitions"`
	Bytes      int64  `json:"bytes"`
	// Deleted is set if the cluster no longer has a topic with this one's ID.
	Deleted bool `json:"deleted,omitempty"`
	// Excluded is set if the backup has none of the topic's records because of backup.exclude.topics.
	Excluded bool   `json:"excluded,omitempty"`
	Backup   Backup `json:"backup"`
	// TopicID tells apart the topics that have had the same name.
	TopicID string `json:"topicId,omitempty"`
}

// RestoreTopic asks for a topic of a backup to be restored under an unused name.
type RestoreTopic struct {
	Topic string `json:"topic"`
	// At is a Backup.Name, or a time that selects the last complete backup up to then. By default, the newest complete backup
	// is used.
	At string `json:"at,omitempty"`
	// Deleted selects the newest complete backup that has a deleted topic of this name. With At, it only requires that
	// the topic in that backup has been deleted.
	Deleted bool `json:"deleted,omitempty"`
	// As is the name of the new topic. By default it is Topic.
	As string `json:"as,omitempty"`
	// WithOffsets also restores the committed offsets of groups that have no members.
	WithOffsets bool `json:"withOffsets,omitempty"`
	// SkipDiskCheck restores the topic even if the brokers lack the space to download it.
	SkipDiskCheck bool `json:"skipDiskCheck,omitempty"`
	// AllowDamaged restores the topic even if some of its objects are missing or corrupt.
	AllowDamaged bool `json:"allowDamaged,omitempty"`
}

// RestoredTopic is the result of restoring a topic.
type RestoredTopic struct {
	Topic      string `json:"topic"`
	Partitions int    `json:"partitions"`
	Bytes      int64  `json:"bytes"`
	Backup     Backup `json:"backup"`
	// Groups are the groups whose offsets were restored.
	Groups []string `json:"groups,omitempty"`
	// Warnings describe what was not restored, such as the offsets of a group that has members.
	Warnings []string `json:"warnings,omitempty"`
}

// RestoreStatus is one broker's view of the restores that are not finished.
type RestoreStatus struct {
	// SourceURL and BackupTimeMs are set while a restored cluster depends on its backup.
	SourceURL    string `json:"sourceUrl,omitempty"`
	BackupTimeMs int64  `json:"backupTimeMs,omitempty"`
	Lazy         bool   `json:"lazy,omitempty"`
	// SuspendedTopics is the number of topics whose retention is suspended until RestoreFinishOperation.
	SuspendedTopics int `json:"suspendedTopics"`
	// WithheldSchedule is set while the source's backup schedule waits for RestoreFinishOperation.
	WithheldSchedule bool `json:"withheldSchedule,omitempty"`
	// WithheldTables names the topics that had a table in the source, and whose table.enable no operator has set or removed since.
	WithheldTables []string `json:"withheldTables,omitempty"`
	// Partitions is the number of partitions in the cluster that some replica has not yet downloaded.
	Partitions int `json:"partitions"`
	// DownloadBytes is the size of the records that this broker has yet to download.
	DownloadBytes int64 `json:"downloadBytes"`
	// CopyBytes is the size of the source's objects that the storage coordinator has yet to copy.
	CopyBytes int64 `json:"copyBytes,omitempty"`
	// Error describes why a download or the copy is failing, or is empty.
	Error string `json:"error,omitempty"`
}

// RestoreFinished is the result of RestoreFinishOperation.
type RestoreFinished struct {
	// Topics is the number of topics whose retention has resumed.
	Topics int `json:"topics"`
}
