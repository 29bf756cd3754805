package view

import "github.com/brolga-io/brolga/internal/client/jsontype"

// Backups is the state of a cluster's backups and restores.
type Backups struct {
	Unsupported bool            `json:"unsupported" doc:"Whether the brokers have no backups, as with Apache Kafka."`
	URL         string          `json:"url" doc:"The value of storage.url."`
	Unavailable string          `json:"unavailable,omitempty" doc:"Why no backup can be taken."`
	IntervalMs  jsontype.Int64  `json:"intervalMs" doc:"The value of backup.interval.ms; 0 if no backups are scheduled."`
	LastGood    jsontype.Millis `json:"lastGood,omitempty" doc:"The time of the newest complete, undamaged backup."`
	Backups     []Backup        `json:"backups" doc:"Newest first."`
	Jobs        []BackupJob     `json:"jobs" doc:"The unfinished jobs, preceded by the last finished one if it failed."`
	Restore     Restore         `json:"restore"`
	Warnings    []string        `json:"warnings" doc:"The brokers that did not report."`
}

// Backup is a registered backup.
type Backup struct {
	Name     string          `json:"name"`
	Named    bool            `json:"named" doc:"Whether an operator chose the name. Such a backup does not expire."`
	At       jsontype.Millis `json:"at" doc:"The time of the checkpoint."`
	Complete bool            `json:"complete" doc:"Whether it has every partition up to a consistent checkpoint."`
	Damaged  bool            `json:"damaged" doc:"Whether an object is known to be missing or corrupt."`
}

// BackupJob is the progress of taking a backup.
type BackupJob struct {
	ID             string          `json:"id"`
	Name           string          `json:"name,omitempty"`
	Started        jsontype.Millis `json:"started"`
	Phase          string          `json:"phase"`
	Attempt        int             `json:"attempt"`
	Partitions     int             `json:"partitions"`
	PartitionsDone int             `json:"partitionsDone"`
	UploadedBytes  jsontype.Int64  `json:"uploadedBytes"`
	Done           bool            `json:"done"`
	Error          string          `json:"error,omitempty" doc:"Why the last attempt failed."`
}

// Restore is the progress of the restores that are not finished.
type Restore struct {
	Source          string         `json:"source,omitempty" doc:"The store of the backup on which a restored cluster still depends."`
	Lazy            bool           `json:"lazy" doc:"Whether the cluster reads from the source on demand instead of downloading it."`
	SuspendedTopics int            `json:"suspendedTopics" doc:"The number of restored topics whose retention is suspended."`
	Partitions      int            `json:"partitions" doc:"The number of partitions that some replica has yet to download."`
	DownloadBytes   jsontype.Int64 `json:"downloadBytes" doc:"What the brokers have yet to download, in total."`
	CopyBytes       jsontype.Int64 `json:"copyBytes" doc:"What has yet to be copied from the source to the cluster's own store."`
	Errors          []string       `json:"errors" doc:"Why downloads or the copy are failing."`
}

// NewBackup asks for a backup.
type NewBackup struct {
	Name string `json:"name,omitempty" doc:"Optional. A named backup does not expire."`
}

// BackupTopicQuery selects the topics that BackupTopics lists.
type BackupTopicQuery struct {
	Backup string `json:"backup,omitempty" doc:"The name of a backup. By default, the deleted topics of all complete backups are listed."`
}

// BackupTopics lists topics that can be restored, sorted by name.
type BackupTopics struct {
	Topics []BackupTopic `json:"topics"`
}

// BackupTopic is a topic in a backup.
type BackupTopic struct {
	Name       string         `json:"name"`
	Partitions int            `json:"partitions"`
	Bytes      jsontype.Int64 `json:"bytes"`
	Deleted    bool           `json:"deleted" doc:"Whether the topic has been deleted since. Its name may have been reused."`
	Excluded   bool           `json:"excluded" doc:"Whether backup.exclude.topics left out its records."`
	Backup     Backup         `json:"backup"`
	ID         string         `json:"id" doc:"The topic ID, which tells apart the topics that have had the same name."`
}

// RestoreTopic asks for a topic of a backup to be restored.
type RestoreTopic struct {
	Backup      string `json:"backup" doc:"The name of the backup."`
	Topic       string `json:"topic" doc:"The name of the topic in the backup."`
	As          string `json:"as" doc:"The name of the new topic, which must not be in use."`
	WithOffsets bool   `json:"withOffsets,omitempty" doc:"Also restore the committed offsets of groups that have no members."`
}

// RestorePlan is the result of restoring a topic. Only a dry run sets Facts and Blocked.
type RestorePlan struct {
	jsontype.Done
	Facts   []RestoreFact `json:"facts" doc:"The plan, as brolga restore topic prints it."`
	Blocked string        `json:"blocked,omitempty" doc:"Why the restore would be rejected."`
}

// RestoreFact is one line of a RestorePlan.
type RestoreFact struct {
	Label string `json:"label"`
	Value string `json:"value"`
}

// RestoreFinish is the result of finishing a restore.
type RestoreFinish struct {
	jsontype.Done
	Deletions []string `json:"deletions" doc:"What retention will delete. Only a dry run sets it."`
}
