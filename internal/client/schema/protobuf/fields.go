package protobuf

// FieldNames returns the fields of all top-level messages.
func (s *Schema) FieldNames() (names []string) {
	for _, message := range all(s.file.Messages()) {
		for _, field := range all(message.Fields()) {
			names = append(names, string(field.Name()))
		}
	}
	return names
}
