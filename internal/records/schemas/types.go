package schemas

// PayloadPart is the key or the value of a record.
type PayloadPart string

// Parts of a record.
const (
	PartKey   PayloadPart = "key"
	PartValue PayloadPart = "value"
)

// Values implements Enum.
func (PayloadPart) Values() []string { return []string{"key", "value"} }

// SchemaType is the language of a schema.
type SchemaType string

// Values implements Enum.
func (SchemaType) Values() []string { return []string{"AVRO", "PROTOBUF", "JSON"} }

// SubjectVersion identifies a version of a subject.
type SubjectVersion struct {
	Subject string `json:"subject"`
	Version int    `json:"version"`
	Deleted bool   `json:"deleted,omitempty" doc:"Whether the version is soft-deleted."`
}

// RecordSchema identifies the schema of a key or a value. When producing, id or guid takes precedence over subject and
// version.
type RecordSchema struct {
	ID       int        `json:"id,omitempty"`
	GUID     string     `json:"guid,omitempty"`
	Subject  string     `json:"subject,omitempty"`
	Version  int        `json:"version,omitempty" doc:"When producing, the default is the latest version."`
	Type     SchemaType `json:"type,omitempty" doc:"Ignored when producing."`
	Message  string     `json:"message,omitempty" doc:"Full name of the Protobuf message. When producing, the default is the first one."`
	InHeader bool       `json:"inHeader,omitempty" doc:"Whether the schema is identified by a header rather than by a prefix of the data."`
}
