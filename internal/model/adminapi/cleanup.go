package adminapi

// CleanupOperation takes a TopicQuery and returns a cleanup.Outlook for the partitions that the broker leads. It requires
// DESCRIBE_CONFIGS on the topic, because the result has the values of settings.
const CleanupOperation = "topic.cleanup"

// MaxCleanupPartitions limits the partitions that a broker examines for one CleanupOperation. The result lists the others as unexamined.
const MaxCleanupPartitions = 1000

// TopicQuery is the argument of an operation on one topic.
type TopicQuery struct {
	Topic string `json:"topic"`
}

// TopicName returns the topic on which the operation is authorized.
func (q TopicQuery) TopicName() string { return q.Topic }
