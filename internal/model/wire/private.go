package wire

//go:generate go run ./gen -out .

// PrivateAPIKeys is the lowest key of the APIs that are specific to brolga. ApiVersions never lists them to Kafka clients, and
// Kafka's keys are far lower.
const PrivateAPIKeys int16 = 10000

// The client software names for which ApiVersions lists private APIs.
const (
	// NodeSoftwareName is sent by nodes, which see all of them.
	NodeSoftwareName = "brolga-node"
	// AdminSoftwareName is sent by brolga's tools, which see APIKeyAdmin.
	AdminSoftwareName = "brolga-admin"
)

// NodeClientPrefix starts the client IDs of nodes, such as brolga-node-1-fetcher. Any client can claim one, so it grants no permission.
const NodeClientPrefix = "brolga-node-"

// Limits that the controller applies to private requests.
const (
	// MaxLogEnds is the maximum number of partitions in a ReportLogEndsRequest.
	MaxLogEnds = 10_000
	// MaxRemoteLogUpdates is the maximum number of updates in an UpdateRemoteLogsRequest.
	MaxRemoteLogUpdates = 1000
)

// newAnyMetadataRecord is like NewMetadataRecord, but includes brolga's record types.
func newAnyMetadataRecord(recordType int16) Record {
	if record := NewMetadataRecord(recordType); record != nil {
		return record
	}
	return newPrivateRecord(recordType)
}
