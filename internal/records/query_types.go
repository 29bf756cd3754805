package records

import "github.com/brolga-io/brolga/internal/records/serde"

// Deserializers selects how keys and values are decoded for display, search, columns and export.
type Deserializers struct {
	KeyDeserializer   Deserializer `json:"keyDeserializer,omitempty" doc:"Default: auto, unless the cluster is configured with another."`
	ValueDeserializer Deserializer `json:"valueDeserializer,omitempty" doc:"Default: auto, unless the cluster is configured with another."`
}

// Deserializer is the name of a deserializer. auto detects the format of each record.
type Deserializer string

// Values implements Enum.
func (Deserializer) Values() []string { return append(serde.Names(), serde.Schema) }
