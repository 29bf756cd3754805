package console

import (
	"slices"
)

// schemasTopic is where brolga's schema registry, and by default those of other vendors, store their schemas.
const schemasTopic = "_schemas"

// The consequences of changing schemasTopic.
const (
	losesSchemas = "Records that use a lost schema can no longer be decoded. Save the schemas first with brolga schema export."
	risksSchemas = "Unless cleanup.policy is compact, the registry rejects changes and retention deletes schemas. Unclean leader " +
		"elections can also lose schemas."
	splitsSchemas = "With more than one partition, the registry rejects all changes, and partitions cannot be removed."
	altersSchemas = "Records that the registry has not written can replace or delete schemas, and make brolga's registry read-only."
)

// schemasWarning returns a warning with the consequence of a change if it affects schemasTopic.
func schemasWarning(consequence string, topics ...string) []string {
	if !slices.Contains(topics, schemasTopic) {
		return nil
	}
	return []string{"Topic " + schemasTopic + " stores the schemas of the schema registry. " + consequence}
}
