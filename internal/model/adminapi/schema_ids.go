package adminapi

import (
	"github.com/brolga-io/brolga/internal/model/wire"
)

// The operations of a schema registry. They are authorized on the registry's topic instead of the cluster.
const (
	// SchemaStatusOperation takes a SchemaTopic and returns a SchemaStatus. Every broker serves it. It requires DESCRIBE.
	SchemaStatusOperation = "schema.status"
	// SchemaHighestOperation takes a SchemaTopic and returns HighestSchemaIDs. A mirror calls it on its source. It requires READ.
	SchemaHighestOperation = "schema.highest"
	// SchemaReserveOperation takes a SchemaReservation and returns a SchemaReserved. It requires WRITE.
	SchemaReserveOperation = "schema.reserve"
	// SchemaRecordOperation takes SchemaIDs and returns an empty document. It requires WRITE.
	SchemaRecordOperation = "schema.record"
	// SchemaCheckpointOperation takes a SchemaCheckpoint and returns an empty document. It requires WRITE.
	SchemaCheckpointOperation = "schema.checkpoint"
)

// MaxSchemaIDs is a number of SchemaIDs.IDs that always fits in MaxArgumentBytes.
const MaxSchemaIDs = 500

// SchemaTopic identifies a registry by its topic.
type SchemaTopic struct {
	Topic string `json:"topic"`
	// Principal is who the request is charged to. The node sets it.
	Principal string `json:"-"`
}

// TopicName returns the topic on which the operation is authorized.
func (t SchemaTopic) TopicName() string { return t.Topic }

// SchemaStatus is what the cluster metadata says about a registry.
type SchemaStatus struct {
	// Reserves is set if the cluster accepts the other operations. If not, the registry chooses IDs above Floor itself.
	Reserves bool  `json:"reserves"`
	Floor    int32 `json:"floor"`
	// TopicID and EndOffset are those of the last checkpoint.
	TopicID   wire.UUID `json:"topicId"`
	EndOffset int64     `json:"endOffset"`
	// Loss describes how the topic has lost schemas, such as "has been deleted". It is empty if it has not.
	Loss string `json:"loss,omitempty"`
	// Mirrored is set while the topic is a read-only copy of another cluster's.
	Mirrored bool `json:"mirrored,omitempty"`
}

// SchemaLog is a registry's topic at a moment when the registry had read all of it.
type SchemaLog struct {
	TopicID     wire.UUID `json:"topicId"`
	LeaderEpoch int32     `json:"leaderEpoch"`
	StartOffset int64     `json:"startOffset"`
	EndOffset   int64     `json:"endOffset"`
	// Owned is set if brolga's registry has created the topic or taken it over.
	Owned bool `json:"owned"`
}

// SchemaReservation asks for the ID of a schema that is about to be written. It is safe to repeat.
type SchemaReservation struct {
	SchemaTopic
	Log     SchemaLog `json:"log"`
	Context string    `json:"context"`
	// Highest is the highest ID that the registry has seen in the context.
	Highest int32 `json:"highest"`
	// ID is the ID that an import asks for, or 0 for a new one.
	ID int32 `json:"id,omitempty"`
	// Fingerprint is a hash of the schema. Original is that of an imported schema before it was reformatted.
	Fingerprint wire.UUID `json:"fingerprint"`
	Original    wire.UUID `json:"original"`
}

// SchemaReserved is the result of a reservation. A refusal is the error POLICY_VIOLATION.
type SchemaReserved struct {
	ID int32 `json:"id"`
}

// SchemaIDs reserves IDs that are already in the topic, such as those that another registry has assigned.
type SchemaIDs struct {
	SchemaTopic
	Context string     `json:"context"`
	Highest int32      `json:"highest"`
	IDs     []SchemaID `json:"ids"`
}

// SchemaID is an ID and a hash of its schema.
type SchemaID struct {
	ID          int32     `json:"id"`
	Fingerprint wire.UUID `json:"fingerprint"`
}

// SchemaCheckpoint states that all IDs in a log are reserved.
type SchemaCheckpoint struct {
	SchemaTopic
	Log SchemaLog `json:"log"`
	// AcceptLoss clears SchemaStatus.Loss.
	AcceptLoss bool `json:"acceptLoss,omitempty"`
}

// HighestSchemaIDs has the highest ID that may be in use for each context of a registry.
type HighestSchemaIDs struct {
	Contexts map[string]int32 `json:"contexts"`
}
