package adminapi

// Operations on tiered storage.
const (
	// StorageStatusOperation takes a StorageStatusQuery and returns a StorageStatus. It requires DESCRIBE on the cluster,
	// and does not access the store.
	StorageStatusOperation = "storage.status"
	// StorageCheckOperation writes, reads, lists and deletes a test object, and returns a StorageCheck. It requires ALTER.
	StorageCheckOperation = "storage.check"
	// StorageClaimOperation removes the ownership tokens of other clusters, so that garbage collection resumes. It must
	// be sent to the storage coordinator, requires ALTER and returns an empty object.
	StorageClaimOperation = "storage.claim"
	// StorageAcceptLossOperation takes an AcceptLoss and returns a Loss. It must be sent to the partition leader and
	// requires ALTER.
	StorageAcceptLossOperation = "storage.accept-loss"
)

// MaxStoragePartitions limits StorageStatus.Partitions.
const MaxStoragePartitions = 10_000

// StorageStatusQuery selects the partitions that a StorageStatus lists.
type StorageStatusQuery struct {
	// Topic selects all partitions of one topic. If it is empty, only partitions with a problem are listed.
	Topic string `json:"topic,omitempty"`
	// Test starts a test of the store if it has not been used recently. The broker sets it for requests from clients.
	Test bool `json:"-"`
}

// StorageStatus is one broker's view of tiered storage. Times are in Unix milliseconds.
type StorageStatus struct {
	// URL is the broker's storage.url, or empty if it has none.
	URL string `json:"url"`
	// StorageID names the cluster's directory in the store. It is empty until a topic is tiered.
	StorageID string `json:"storageId,omitempty"`
	// Error describes why requests to the store have been failing since ErrorSinceMs. It is empty if they succeed.
	Error        string `json:"error,omitempty"`
	ErrorSinceMs int64  `json:"errorSinceMs,omitempty"`
	// Testing is set while it is not yet known whether an idle store works. Ask again shortly.
	Testing bool `json:"testing,omitempty"`
	// BacklogBytes is the size of the closed segments, of both leaders and followers, that are not yet in the store.
	BacklogBytes int64 `json:"backlogBytes"`
	// Coordinator is the broker that runs garbage collection, or -1. Only that broker sets Collection.
	Coordinator int32       `json:"coordinator"`
	Collection  *Collection `json:"collection,omitempty"`
	// Topics has the totals of the tiered partitions that this broker leads, sorted by name.
	Topics []TieredTopic `json:"topics"`
	// Partitions lists replicas on this broker, as selected by the query.
	Partitions []TieredPartition `json:"partitions"`
}

// TieredSizes are the sizes of one or more tiered partitions, in bytes. Records that are uploaded but not yet evicted
// count as both local and remote.
type TieredSizes struct {
	LocalBytes  int64 `json:"localBytes"`
	RemoteBytes int64 `json:"remoteBytes"`
	// LagBytes is the size of the closed segments that are due for upload.
	LagBytes int64 `json:"lagBytes"`
	// LagMs is how long the oldest of those segments has been waiting.
	LagMs int64 `json:"lagMs"`
}

// TieredTopic sums up the partitions of a topic that one broker leads.
type TieredTopic struct {
	Topic      string `json:"topic"`
	Partitions int    `json:"partitions"`
	TieredSizes
}

// TieredPartition is one replica of a tiered partition.
type TieredPartition struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Leader    bool   `json:"leader"`
	// The remote log covers StartOffset up to RemoteEndOffset, and the local log LocalStartOffset up to EndOffset.
	StartOffset      int64 `json:"startOffset"`
	RemoteEndOffset  int64 `json:"remoteEndOffset"`
	LocalStartOffset int64 `json:"localStartOffset"`
	EndOffset        int64 `json:"endOffset"`
	TieredSizes
	// Problem describes why the replica cannot upload, evict or serve records. It is empty if there is no problem.
	Problem string `json:"problem,omitempty"`
	// Damaged is set if the problem is missing or corrupt data, which retrying will not fix.
	Damaged bool `json:"damaged,omitempty"`
}

// Collection is the state of garbage collection.
type Collection struct {
	// CompletedMs is when the last run on this broker completed, or 0.
	CompletedMs int64 `json:"completedMs"`
	// Error describes why the last run failed, or is empty.
	Error string `json:"error,omitempty"`
	// Contested is set while deletion is suspended because another cluster has written to the same directory.
	Contested bool `json:"contested,omitempty"`
	// MissingObjects is the number of referenced objects that the last run did not find. Damaged names up to 100 of the
	// references to them, as TOPIC-N, "backup NAME" or "hold OBJECT".
	MissingObjects int      `json:"missingObjects,omitempty"`
	Damaged        []string `json:"damaged,omitempty"`
}

// StorageCheck is the result of a broker's test of its store.
type StorageCheck struct {
	// URL is the broker's storage.url, or empty if it has none.
	URL string `json:"url"`
	// Error names the step that failed and the setting to correct. It is empty if the test passed.
	Error      string `json:"error,omitempty"`
	DurationMs int64  `json:"durationMs"`
}

// AcceptLoss asks a leader to find the unreadable part of a remote log, and to abandon it.
type AcceptLoss struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	// ConfirmedOffset is 0 for a dry run. Otherwise it is the Loss.To of a dry run, and the operation fails if the result
	// would now be different.
	ConfirmedOffset int64 `json:"confirmedOffset,omitempty"`
	// Reupload is the Loss.Reupload of a dry run. It confirms the operation even if ConfirmedOffset is 0.
	Reupload bool `json:"reupload,omitempty"`
}

// Loss is the range of offsets, excluding To, that is abandoned by raising the log start offset. From equals To if all
// records are readable.
type Loss struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
	// Reupload is set if the records from To on are damaged too, but the leader has them and uploads them again. This may
	// be all that is needed, with From equal to To.
	Reupload bool `json:"reupload,omitempty"`
	// Reason describes the missing or corrupt data.
	Reason string `json:"reason,omitempty"`
}
