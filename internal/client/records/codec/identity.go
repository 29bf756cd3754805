package codec

// Identity returns Schema with the schema's GUID, by which another registry can tell whether an ID stands for the same schema there.
// Text must be set.
func (d Decoded) Identity() *RecordSchema {
	identity := *d.Schema
	if identity.GUID == "" && d.framed.Schema != nil {
		identity.GUID = d.framed.Schema.GUID
	}
	return &identity
}
