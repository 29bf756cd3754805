package metadata

import "fmt"

// Names of the features that have a finalized level (KIP-584, KIP-1022).
const (
	MetadataVersion    = "metadata.version"
	ELRVersion         = "eligible.leader.replicas.version"
	GroupVersion       = "group.version"
	ShareVersion       = "share.version"
	StreamsVersion     = "streams.version"
	TransactionVersion = "transaction.version"
	KRaftVersion       = "kraft.version"
)

// BrolgaVersion is the feature that gates every new metadata record, file format and inter-node message that is specific to
// brolga. Level 0 has the formats of commit 055cb387. A level cannot be lowered. See docs/releasing.md for adding one.
const BrolgaVersion = "brolga.version"

// The levels of BrolgaVersion.
const (
	// PrivateSearchesLevel stores the console's saved searches in SearchResource.
	PrivateSearchesLevel int16 = 1
	// HandoverLevel lets a follower dispute a leader that has lost records, and report that its disk is full.
	HandoverLevel int16 = 2
	// RepairLevel identifies the object store, allows remote logs to be repaired, and reserves schema IDs in the metadata.
	RepairLevel int16 = 3
	// RolesLevel stores roles in the metadata, and forwards the groups of a principal to the controller.
	RolesLevel int16 = 4
	// JournalLevel lets brokers with log.durability=fsync keep a journal in their data directories.
	JournalLevel = RolesLevel
	// MirrorLevel allows cluster mirroring. An earlier release would accept writes to the copies.
	MirrorLevel int16 = 5
	// LatestBrolgaLevel is the highest level that this release supports. New clusters start with it.
	LatestBrolgaLevel = MirrorLevel
)

// BrolgaLevel returns the finalized level of BrolgaVersion.
func (i *Image) BrolgaLevel() int16 { return i.Feature(BrolgaVersion) }

// CheckBrolgaFeatures returns an error if one of brolga's own features is finalized at a level that this release does not support.
func (i *Image) CheckBrolgaFeatures() error {
	for _, name := range []string{StorageVersion, BrolgaVersion} {
		if spec, _ := LookupFeature(name); i.Feature(name) > spec.Max {
			return fmt.Errorf("%s is %d", name, i.Feature(name))
		}
	}
	return nil
}

// The levels of metadata.version that this release supports: 3.3-IV3 to 4.4-IV2.
const (
	MinMetadataVersion  int16 = 7
	LastMetadataVersion int16 = 33
)

// FeatureSpec describes a feature of this release.
type FeatureSpec struct {
	Name string
	// Min and Max are the levels that this release supports.
	Min, Max int16
	// Since[i] is the lowest metadata.version at which new clusters default to level i+1. It is empty for
	// metadata.version itself.
	Since []int16
	// Needs is the lowest metadata.version at which a level above 0 is allowed.
	Needs int16
}

// featureSpecs is sorted by name and has the levels of Kafka 4.4. The controller finalizes brolga's features for every new cluster.
var featureSpecs = []FeatureSpec{
	{Name: StorageVersion, Max: BackupLevel},
	{Name: BrolgaVersion, Max: LatestBrolgaLevel},
	{Name: ELRVersion, Max: 1, Since: []int16{26}, Needs: 23},
	{Name: GroupVersion, Max: 1, Since: []int16{22}},
	{Name: KRaftVersion, Max: 1, Since: []int16{21}},
	{Name: MetadataVersion, Min: MinMetadataVersion, Max: LastMetadataVersion},
	{Name: ShareVersion, Max: 2, Since: []int16{28, 31}},
	{Name: StreamsVersion, Max: 1, Since: []int16{29}},
	{Name: TransactionVersion, Max: 2, Since: []int16{24, 24}},
}

// Features returns the features of this release, sorted by name. It includes kraft.version,
// although the metadata log never contains its level.
func Features() []FeatureSpec {
	return append([]FeatureSpec(nil), featureSpecs...)
}

// LookupFeature returns the feature with the given name.
func LookupFeature(name string) (FeatureSpec, bool) {
	for _, f := range featureSpecs {
		if f.Name == name {
			return f, true
		}
	}
	return FeatureSpec{}, false
}

// DefaultLevel returns the initial level of the feature in a cluster formatted with the given metadata.version.
func (f FeatureSpec) DefaultLevel(metadataVersion int16) int16 {
	if f.Name == MetadataVersion {
		return metadataVersion
	}
	level := int16(0)
	for i, since := range f.Since {
		if metadataVersion >= since {
			level = int16(i + 1)
		}
	}
	return level
}
