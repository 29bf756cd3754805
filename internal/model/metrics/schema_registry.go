package metrics

// SchemaRegistryCounts describes the schema registry of a node.
type SchemaRegistryCounts struct {
	// Subjects includes soft-deleted subjects. Bytes is the size of the stored schemas and configurations.
	Subjects, Bytes int
	// ReadOnly is true if the registry rejects changes because of the state of its topic.
	ReadOnly bool
}

func collectSchemaRegistry(out *emitter, source *Source[SchemaRegistryCounts]) {
	counts, ok := source.call()
	if !ok {
		return
	}

	out.gauge("brolga_schema_registry_subjects", "Number of subjects in the schema registry, including soft-deleted ones.", counts.Subjects)
	out.gauge("brolga_schema_registry_bytes", "Estimated memory of the schemas and configurations in the schema registry.", counts.Bytes)
	out.gauge("brolga_schema_registry_read_only", "1 if the schema registry rejects changes because of the state of its topic.",
		flag(counts.ReadOnly))
}
