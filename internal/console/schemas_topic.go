package console

// The consequences of changing schemasTopic.
const (
	losesSchemas = "Records that use a lost schema can no longer be decoded. Save the schemas first with brolga schema export."
	risksSchemas = "Unless cleanup.policy is compact, the registry rejects changes and retention deletes schemas. Unclean leader " +
		"elections can also lose schemas."
	splitsSchemas = "With more than one partition, the registry rejects all changes, and partitions cannot be removed."
)
