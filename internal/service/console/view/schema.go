package view

import (
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/records"
	"github.com/brolga-io/brolga/internal/client/records/codec"
)

// SchemaRegistry describes the schema registry of a cluster.
type SchemaRegistry struct {
	Configured    bool          `json:"configured" doc:"If false, all other fields are absent."`
	BuiltIn       bool          `json:"builtIn,omitempty" doc:"Whether the registry is part of this node or lab."`
	URL           string        `json:"url,omitempty" doc:"Without credentials. Absent if the built-in registry could not open its port."`
	Compatibility Compatibility `json:"compatibility,omitempty" doc:"The global level. Absent if it could not be read."`
	Mode          string        `json:"mode,omitempty" doc:"READWRITE, READONLY, READONLY_OVERRIDE or IMPORT. Absent if it could not be read."`
	Notice        string        `json:"notice,omitempty" doc:"Why the registry does not accept new schemas."`
	Denied        string        `json:"denied,omitempty" doc:"Why the current user cannot make changes, if that is known in advance."`
}

// NewSchemaRegistry is the external schema registry of a cluster to be added.
type NewSchemaRegistry struct {
	URL          string `json:"url" doc:"One URL, or several separated by commas."`
	Username     string `json:"username,omitempty" doc:"For HTTP basic authentication."`
	Password     string `json:"password,omitempty"`
	Certificates string `json:"certificates,omitempty" doc:"PEM certificates to trust instead of the public authorities."`
}

// Compatibility is a compatibility level.
type Compatibility string

// Values implements Enum.
func (Compatibility) Values() []string {
	return []string{"BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE", "NONE"}
}

// SubjectQuery selects a page of subjects.
type SubjectQuery struct {
	Search    string `json:"q,omitempty" doc:"Words that the name must contain, in any case."`
	Deleted   bool   `json:"deleted,omitempty" doc:"Include soft-deleted subjects."`
	NamesOnly bool   `json:"namesOnly,omitempty" doc:"Return only the names, which takes a single request to the registry."`
	Offset    int    `json:"offset,omitempty"`
	Limit     int    `json:"limit,omitempty" doc:"Default: 50, at most 100."`
}

// SubjectPage is a page of subjects, sorted by name.
type SubjectPage struct {
	Registry SchemaRegistry `json:"registry"`
	Total    int            `json:"total" doc:"Number of subjects without the search."`
	Matched  int            `json:"matched"`
	Subjects []SubjectRow   `json:"subjects"`
}

// SubjectRow summarizes a subject and its latest version.
type SubjectRow struct {
	Name          string            `json:"name"`
	Type          codec.SchemaType  `json:"type,omitempty"`
	Versions      int               `json:"versions,omitempty" doc:"Number of versions. Soft-deleted ones count only if the subject is deleted."`
	Latest        int               `json:"latest,omitempty" doc:"The latest version."`
	ID            int               `json:"id,omitempty" doc:"Schema ID of the latest version."`
	Compatibility Compatibility     `json:"compatibility,omitempty" doc:"The effective level."`
	Inherited     bool              `json:"inherited,omitempty" doc:"Whether the subject has no level of its own."`
	Deleted       bool              `json:"deleted,omitempty" doc:"Whether all versions are soft-deleted."`
	Topic         string            `json:"topic,omitempty" doc:"The existing topic that the subject is named after."`
	Part          codec.PayloadPart `json:"part,omitempty" doc:"The part of that topic's records that the subject describes."`
	Problem       string            `json:"problem,omitempty" doc:"Why the details are missing."`
}

// Subject is a subject with its versions.
type Subject struct {
	SubjectRow
	Registry SchemaRegistry         `json:"registry" doc:"Mode and notice are those that apply to this subject."`
	History  []codec.SubjectVersion `json:"history" doc:"All versions, oldest first."`
}

// SchemaText is a schema as it is registered.
type SchemaText struct {
	Type       codec.SchemaType  `json:"type,omitempty" doc:"Default: AVRO."`
	Schema     string            `json:"schema"`
	References []SchemaReference `json:"references,omitempty"`
}

// SchemaReference is a version that a schema depends on.
type SchemaReference struct {
	Name    string `json:"name" doc:"The Avro type name, Protobuf import path or JSON Schema URL."`
	Subject string `json:"subject"`
	Version int    `json:"version"`
}

// SchemaVersion is a version of a subject with its schema.
type SchemaVersion struct {
	codec.SubjectVersion
	SchemaText
	ID           int                    `json:"id"`
	GUID         string                 `json:"guid,omitempty"`
	Metadata     string                 `json:"metadata,omitempty" doc:"The version's metadata as JSON."`
	RuleSet      string                 `json:"ruleSet,omitempty" doc:"The version's rule set as JSON. The console does not run rules."`
	Messages     []string               `json:"messages" doc:"Full names of the Protobuf messages."`
	ReferencedBy []codec.SubjectVersion `json:"referencedBy" doc:"The versions that reference this one, for at most 100 schemas."`
	Problem      string                 `json:"problem,omitempty" doc:"Why messages or referencedBy may be incomplete."`
}

// ExampleQuery selects the Protobuf message of an example.
type ExampleQuery struct {
	Message string `json:"message,omitempty" doc:"Full name. Default: the first message."`
}

// SchemaExample is a generated record.
type SchemaExample struct {
	JSON string `json:"json"`
}

// NewSchema is a schema to register.
type NewSchema struct {
	SchemaText
	Normalize bool `json:"normalize,omitempty"`
}

// Registered is the result of registering a schema.
type Registered struct {
	jsontype.Done
	ID       int      `json:"id,omitempty" doc:"Absent in the dry run of a new version."`
	Version  int      `json:"version,omitempty"`
	Existing bool     `json:"existing,omitempty" doc:"Whether the subject already had this schema."`
	Blocked  string   `json:"blocked,omitempty" doc:"In a dry run, why the registry would reject the schema."`
	Reasons  []string `json:"reasons" doc:"In a dry run, the incompatibilities with earlier versions."`
}

// CompatibilityChange sets a compatibility level.
type CompatibilityChange struct {
	Compatibility Compatibility `json:"compatibility,omitempty" doc:"If absent, the subject inherits the global level."`
}

// SubjectDeletion deletes a subject or one of its versions.
type SubjectDeletion struct {
	Version   int  `json:"version,omitempty" doc:"Default: all versions."`
	Permanent bool `json:"permanent,omitempty" doc:"Remove the schemas, so that records written with them can no longer be decoded."`
}

// TopicSubjects lists the subjects that are named after a topic.
type TopicSubjects struct {
	Registry     SchemaRegistry `json:"registry"`
	KeySubject   string         `json:"keySubject" doc:"Name of the subject for keys, which may not exist."`
	ValueSubject string         `json:"valueSubject" doc:"Name of the subject for values, which may not exist."`
	Subjects     []SubjectRow   `json:"subjects" doc:"Those two subjects if they exist, and those named <topic>-<namespace>.<record>. At most 100."`
	ValueNamed   bool           `json:"valueNamed,omitempty" doc:"Whether the values are configured as Protobuf without a schema ID."`
}

// SchemaCheck is a schema to check against the newest records of a topic.
type SchemaCheck struct {
	SchemaText
	Part    codec.PayloadPart `json:"part,omitempty" doc:"Default: value."`
	Records int               `json:"records,omitempty" doc:"Number of records to check. Default: 1000, at most 100000."`
}

// SchemaCheckResult reports which records a schema could not read.
type SchemaCheckResult struct {
	Checked    int               `json:"checked"`
	Unreadable int               `json:"unreadable"`
	Null       int               `json:"null" doc:"Records whose key or value is null, which any schema can read."`
	Problems   []SchemaProblem   `json:"problems" doc:"The unreadable records by reason, most frequent first."`
	Groups     []manage.GroupRow `json:"groups" doc:"The groups that consume the topic."`
	Warnings   []string          `json:"warnings" doc:"Reasons why the result may be incomplete."`
}

// SchemaProblem describes the records that cannot be read for the same reason.
type SchemaProblem struct {
	Reason   string             `json:"reason"`
	SchemaID string             `json:"schemaId,omitempty" doc:"ID or GUID of the schema that the records were written with."`
	Count    int                `json:"count"`
	Examples []UnreadableRecord `json:"examples" doc:"The newest three."`
}

// UnreadableRecord is a record that failed a schema check.
type UnreadableRecord struct {
	records.RecordRef
	Data string `json:"data" doc:"The key or value, decoded with its own schema if possible. Truncated to about 1 KiB."`
}
