package avro

// FieldNames returns the fields of the root, if that is a record.
func (s *Schema) FieldNames() (names []string) {
	for _, f := range s.root.fields {
		names = append(names, f.name)
	}
	return names
}
