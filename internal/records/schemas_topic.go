package records

import "slices"

// SchemasTopic is where brolga's schema registry, and by default those of other vendors, store their schemas.
const SchemasTopic = "_schemas"

// AltersSchemas is the consequence of producing to schemasTopic.
const AltersSchemas = "Records that the registry has not written can replace or delete schemas, and make brolga's registry read-only."

// SchemasWarning returns a warning with the consequence of a change if it affects schemasTopic.
func SchemasWarning(consequence string, topics ...string) []string {
	if !slices.Contains(topics, SchemasTopic) {
		return nil
	}
	return []string{"Topic " + SchemasTopic + " stores the schemas of the schema registry. " + consequence}
}
