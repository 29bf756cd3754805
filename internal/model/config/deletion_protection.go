package config

// DeletionProtectionKey is the topic config that makes the cluster reject DeleteTopics and DeleteRecords. No broker config provides a
// default, so a topic's overrides alone say whether it is protected.
const DeletionProtectionKey = "deletion.protection.enable"

// Messages about DeletionProtectionKey.
const (
	// DeletionProtectedMessage says why a topic or its records cannot be deleted.
	DeletionProtectedMessage = "The topic is protected by deletion.protection.enable=true. " +
		"To delete it or its records, remove that config first."
	// DeleteRecordsPolicyMessage explains POLICY_VIOLATION in a response to DeleteRecords, which has no message.
	DeleteRecordsPolicyMessage = "Records cannot be deleted from a topic that has deletion.protection.enable=true or " +
		"cleanup.policy=compact, or that is a read-only mirror."
	// NoDefaultProtectionMessage rejects the key among a broker's configs. There, an unknown key would be accepted and ignored.
	NoDefaultProtectionMessage = "deletion.protection.enable is a topic config without a cluster-wide default. Set it on each topic. " +
		"To disable DeleteTopics for all topics, set delete.topic.enable=false."
)

// IsDeletionProtected reports whether a topic's overrides protect it from deletion.
func IsDeletionProtected(overrides map[string]string) bool {
	return IsTrue(overrides[DeletionProtectionKey])
}

// checkNoDefaultProtection rejects a configuration whose author expects all topics to be protected.
func (s *Static) checkNoDefaultProtection() error {
	if IsDeletionProtected(s.unknownValues) {
		return invalid(NoDefaultProtectionMessage)
	}
	return nil
}
