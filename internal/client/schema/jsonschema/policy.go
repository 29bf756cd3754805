package jsonschema

import (
	"github.com/brolga-io/brolga/internal/client/schema/jsontree"
)

// tolerates reports whether the lenient policy applies and allows a kind of problem. That policy assumes that producers write
// only the properties that they declare, and that consumers skip those that they do not.
func (c *checker) tolerates(kind string) bool {
	switch kind {
	case "ADDITIONAL_PROPERTIES_NARROWED", "ADDITIONAL_PROPERTIES_REMOVED",
		"UNEVALUATED_PROPERTIES_NARROWED", "UNEVALUATED_PROPERTIES_REMOVED",
		"PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL", "OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL",
		"REQUIRED_PROPERTY_WITH_DEFAULT_ADDED_TO_OPEN_CONTENT_MODEL", "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL":
		return c.lenient
	}
	return false
}

// FieldNames returns the properties that the root declares.
func (s *Schema) FieldNames() []string {
	tree, err := jsontree.Parse(s.canonical)
	if err != nil {
		return nil
	}
	return tree.Get("properties").Names()
}
