package metadata

import (
	"github.com/brolga-io/brolga/internal/model/wire"
)

// metadataVersions are the names of the metadata.version levels, starting at level 7. changed
// marks levels that alter the content of records, so that there is no downgrade across them.
var metadataVersions = []struct {
	name    string
	changed bool
}{
	{"3.3-IV3", true}, {"3.4-IV0", true}, {"3.5-IV0", false}, {"3.5-IV1", false},
	{"3.5-IV2", true}, {"3.6-IV0", false}, {"3.6-IV1", true}, {"3.6-IV2", true},
	{"3.7-IV0", true}, {"3.7-IV1", false}, {"3.7-IV2", true}, {"3.7-IV3", false},
	{"3.7-IV4", false}, {"3.8-IV0", false}, {"3.9-IV0", false}, {"4.0-IV0", false},
	{"4.0-IV1", true}, {"4.0-IV2", false}, {"4.0-IV3", false}, {"4.1-IV0", false},
	{"4.1-IV1", false}, {"4.2-IV0", false}, {"4.2-IV1", false}, {"4.3-IV0", true},
	{"4.4-IV0", false}, {"4.4-IV1", true}, {"4.4-IV2", true},
}

// MetadataVersionName returns Kafka's name of a level, such as 4.4-IV2, or "" for an unknown
// level.
func MetadataVersionName(level int16) string {
	i := int(level - MinMetadataVersion)
	if i < 0 || i >= len(metadataVersions) {
		return ""
	}
	return metadataVersions[i].name
}

// RecordsDiffer reports whether a downgrade of metadata.version from level high to low could lose metadata.
func RecordsDiffer(low, high int16) bool {
	for i, v := range metadataVersions {
		if level := MinMetadataVersion + int16(i); v.changed && low < level && level <= high {
			return true
		}
	}
	return false
}

// ScramSupported reports whether SCRAM credentials can be stored (KIP-900).
func ScramSupported(metadataVersion int16) bool { return metadataVersion >= 11 }

// DirectoriesSupported reports whether records have directory IDs (KIP-858).
func DirectoriesSupported(metadataVersion int16) bool { return metadataVersion >= 17 }

// TransactionsSupported reports whether transactions of metadata records are supported
// (KIP-868).
func TransactionsSupported(metadataVersion int16) bool { return metadataVersion >= 13 }

// DelegationTokensSupported reports whether delegation tokens can be stored.
func DelegationTokensSupported(metadataVersion int16) bool { return metadataVersion >= 14 }

// ControllersRegister reports whether controllers are registered (KIP-919).
func ControllersRegister(metadataVersion int16) bool { return metadataVersion >= 15 }

// ControllersUnregister reports whether the registration of a controller can be removed.
func ControllersUnregister(metadataVersion int16) bool { return metadataVersion >= 33 }

// CordonedDirsSupported reports whether brokers can cordon directories (KIP-1066).
func CordonedDirsSupported(metadataVersion int16) bool { return metadataVersion >= 30 }

// FlexibleCoordinatorRecords reports whether every Kafka release that supports the level can read the flexible versions
// of offset commits and transaction states (KIP-915).
func FlexibleCoordinatorRecords(metadataVersion int16) bool {
	return metadataVersion < MinMetadataVersion || metadataVersion >= 9 // an image without a level is not restricted
}

// RecordVersion returns the version in which to write a record at the given finalized metadata.version.
func RecordVersion(r wire.Record, metadataVersion int16) int16 {
	switch r := r.(type) {
	case *wire.RegisterBrokerRecord:
		return versionAtLevel(metadataVersion, 1, versionStep{8, 2}, versionStep{17, 3}, versionStep{30, 4})
	case *wire.BrokerRegistrationChangeRecord:
		return registrationChangeVersion(r)
	case *wire.PartitionRecord, *wire.PartitionChangeRecord:
		return versionAtLevel(metadataVersion, 0, versionStep{17, 1}, versionStep{23, 2})
	}
	return 0
}

// registrationChangeVersion returns the lowest version that can store the record. The code that filled in the record must have
// checked metadata.version.
func registrationChangeVersion(r *wire.BrokerRegistrationChangeRecord) int16 {
	switch {
	case r.CordonedLogDirs != nil:
		return 3
	case len(r.LogDirs) > 0:
		return 2
	case r.InControlledShutdown != 0:
		return 1
	}
	return 0
}

// versionStep is a metadata.version level and the record version that applies from that level.
type versionStep struct{ level, version int16 }

// versionAtLevel returns the record version of the last of the ascending steps that level has reached, or version if it has reached none.
func versionAtLevel(level, version int16, steps ...versionStep) int16 {
	for _, s := range steps {
		if level >= s.level {
			version = s.version
		}
	}
	return version
}
