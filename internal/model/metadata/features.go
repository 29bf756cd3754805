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

// BrolgaVersion is the only feature that is specific to brolga. At level 0, which an import from Apache Kafka leaves, nodes write
// nothing that Kafka cannot read. A level cannot be lowered. See RELEASING.md for adding one.
const BrolgaVersion = "brolga.version"

// The levels of BrolgaVersion above 0.
const (
	// OwnFormatsLevel allows brolga's own metadata records and files. Levels 1 to 5 cannot be selected.
	OwnFormatsLevel int16 = 6
	// KeyOrderLevel allows share.delivery.order=key, which a node of level 6 would ignore.
	KeyOrderLevel int16 = 7
	// DeletionProtectionLevel allows deletion.protection.enable, which a node of level 7 would ignore.
	DeletionProtectionLevel int16 = 8
	// LatestBrolgaLevel is the highest level that this release supports. New clusters start with it.
	LatestBrolgaLevel = DeletionProtectionLevel
)

// OwnFormatsFeatures lists, for operators, what is disabled unless Image.HasOwnFormats.
const OwnFormatsFeatures = "tiered storage, backups, mirroring, balancing, roles and group ACLs, the journal of log.durability=fsync, " +
	"key order in share groups, deletion protection, and the protection against reused schema IDs"

// EnableOwnFormats returns the arguments with which kafka-features raises BrolgaVersion to the latest level, which enables all features.
func EnableOwnFormats() string {
	return fmt.Sprintf("upgrade --feature %s=%d", BrolgaVersion, LatestBrolgaLevel)
}

// OwnFormatsRequired returns the sentences that tell an operator why something, such as "backups", is disabled and how to enable it.
func OwnFormatsRequired(what string) string {
	return "Cannot use " + what + " while the data stays readable by Apache Kafka. To end that permanently, run: " +
		"kafka-features --bootstrap-server HOST:PORT " + EnableOwnFormats()
}

// BrolgaLevel returns the finalized level of BrolgaVersion.
func (i *Image) BrolgaLevel() int16 { return i.Feature(BrolgaVersion) }

// HasOwnFormats reports whether the cluster may write what Apache Kafka cannot read.
func (i *Image) HasOwnFormats() bool { return i.BrolgaLevel() >= OwnFormatsLevel }

// CheckBrolgaFeatures returns an error if BrolgaVersion is finalized at a level of a newer release.
func (i *Image) CheckBrolgaFeatures() error {
	if i.BrolgaLevel() > LatestBrolgaLevel {
		return fmt.Errorf("%s is %d", BrolgaVersion, i.BrolgaLevel())
	}
	return nil
}

// CanRead reports whether this release can use metadata in which the feature is finalized at the given level.
func CanRead(feature string, level int16) bool {
	spec, _ := LookupFeature(feature) // an unknown feature has only level 0
	return level >= spec.Min && level <= spec.Max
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

// featureSpecs is sorted by name and has the levels of Kafka 4.4. The controller finalizes BrolgaVersion for every new cluster.
var featureSpecs = []FeatureSpec{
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
