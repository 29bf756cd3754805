package codec

import "github.com/brolga-io/brolga/internal/client/schema"

// Identity returns Schema with the schema's GUID, by which another registry can tell whether an ID stands for the same schema there.
// Text must be set.
func (d Decoded) Identity() *RecordSchema {
	identity := *d.Schema
	if identity.GUID == "" && d.framed.Schema != nil {
		identity.GUID = d.framed.Schema.GUID
	}
	return &identity
}

// Renumber replaces the ID at the start of *data, which Decode has seen, with the one that this registry has for the GUID of identity.
// It reports whether there is one. The caller must decode the result to see whether it means the same.
func (d *Decoder) Renumber(data *[]byte, key bool, identity *RecordSchema) bool {
	guid, _ := parseID(0, identity.GUID)
	if !guid.IsGUID() || identity.InHeader || d.registry == nil {
		return false
	}

	found, _ := d.find(lookupKey{guid, d.registry.SubjectOf(d.topic, key)}, budgetKey{key, likely})
	if found != nil {
		_, rest, _ := schema.Unframe(*data, nil) // rest includes Protobuf's message index, so the ID is written as for Avro
		*data = append(schema.Avro.AppendID(nil, schema.ID{Number: int32(found.usage.number)}, nil), rest...)
	}
	return found != nil
}
