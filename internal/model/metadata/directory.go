package metadata

import (
	"encoding/binary"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Directory ids with a special meaning (KIP-858).
var (
	// MigratingDir is used for records that predate directory IDs.
	MigratingDir = wire.UUID{}
	// UnassignedDir means that the broker has not chosen a directory for the replica yet.
	UnassignedDir = wire.UUID{15: 1}
	// LostDir means that the replica's directory has failed.
	LostDir = wire.UUID{15: 2}
)

// ReservedDir reports whether id is one of the 100 reserved directory IDs. As in Kafka's DirectoryId, the low 64 bits
// are compared as a signed number.
func ReservedDir(id wire.UUID) bool {
	return binary.BigEndian.Uint64(id[:8]) == 0 && int64(binary.BigEndian.Uint64(id[8:])) < 100
}
