package metadata

// The internal topics (KIP-98, KIP-932) and the metadata log.
const (
	OffsetsTopic         = "__consumer_offsets"
	TransactionTopic     = "__transaction_state"
	ShareStateTopic      = "__share_group_state"
	ClusterMetadataTopic = "__cluster_metadata"
)

// maxTopicName is the maximum topic name length. It leaves space for "-<partition>" in a 255-byte file name.
const maxTopicName = 249

// InternalTopic reports whether the topic is marked as internal for clients.
func InternalTopic(name string) bool {
	return name == OffsetsTopic || name == TransactionTopic || name == ShareStateTopic
}

// InvalidTopicNameReason returns Kafka's error message for an invalid topic name, or "" if the name is valid. A valid name is
// safe to use in a file name.
func InvalidTopicNameReason(name string) string {
	switch {
	case name == "":
		return "Topic name is invalid: the empty string is not allowed"
	case name == ".", name == "..":
		return "Topic name is invalid: '" + name + "' is not allowed"
	case len(name) > maxTopicName:
		return "Topic name is invalid: the length of '" + name + "' is longer than the max allowed length 249"
	}

	for i := range len(name) {
		if !isTopicNameByte(name[i]) {
			return "Topic name is invalid: '" + name + "' contains one or more characters other than " +
				"ASCII alphanumerics, '.', '_' and '-'"
		}
	}
	return ""
}

func isTopicNameByte(c byte) bool {
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
		c == '.' || c == '_' || c == '-'
}
