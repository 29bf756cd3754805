package clusterrestore

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
)

const (
	// producerIDJump exceeds the number of producer IDs that the source can have allocated after the backup.
	producerIDJump = 1 << 32
	minISRKey      = "min.insync.replicas"
)

// Options selects what is restored, and to which brokers.
type Options struct {
	// Brokers are the IDs of the brokers that get replicas. There must be at least one.
	Brokers []int32
	// SourceURL is the store that has the backup, in the form of storage.url.
	SourceURL string
	// Topics selects topics by name; nil selects all. Internal topics and _schemas are always restored.
	Topics *regexp.Regexp
	// Lazy makes the cluster read from the source on demand, without writing to any store.
	Lazy bool
	// NoSecurity omits ACLs, roles and SCRAM credentials.
	NoSecurity bool
	// Defaults is the config.RetentionDefaults of the new brokers, or nil if that is unknown.
	Defaults map[string]string
	// HoldID names the hold on the backup, or is zero. It does not affect the plan's ID.
	HoldID wire.UUID
}

// Plan is the initial metadata of a restored cluster.
type Plan struct {
	// SourceClusterID is the ID of the cluster that took the backup.
	SourceClusterID string
	// Records are for controller.Options.Bootstrap. The last one is the wire.RestoreRecord.
	Records []wire.Record
	// Summary is not stored in the plan's file.
	Summary Summary
}

// Summary describes a plan to the operator.
type Summary struct {
	Topics, Partitions, ACLs, Users, Quotas int
	// Bytes is the size of the records, for one replica.
	Bytes int64
	// Downloads is the size of the records that each broker will download.
	Downloads map[int32]int64
	// Retention has the source's defaults that have become configs of the topics that inherited them.
	Retention map[string]string
	// Tiered lists the topics that use tiered storage.
	Tiered []string
	// Incomplete lists the partitions that do not reach the backup's checkpoint.
	Incomplete []string
	// Warnings describe how the restored cluster differs from the source.
	Warnings []string
}

// State returns the record that describes the restore. It belongs to the plan.
func (p *Plan) State() *wire.RestoreRecord { return p.Records[len(p.Records)-1].(*wire.RestoreRecord) }

// planner builds a Plan.
type planner struct {
	Options
	Plan
	backup *catalog.Descriptor
	state  wire.RestoreRecord // completed and added as the last record
	placer *placer
	// excluded, fewerReplicas and lowerMinISR list the topics that warnings refer to.
	excluded, fewerReplicas, lowerMinISR []string
	tables                               []string // the topics whose table.* configs were dropped
}

// NewPlan returns the plan that restores a backup. It does not access the store, and equal arguments give equal plans. It
// fails if this release does not support the backup's features, or if opts.Topics selects no topic.
func NewPlan(backup *catalog.Descriptor, opts Options) (*Plan, error) {
	opts.Brokers = slices.Compact(slices.Sorted(slices.Values(opts.Brokers)))
	if len(opts.Brokers) == 0 || opts.Brokers[0] < 0 {
		return nil, errors.New("invalid --brokers: expected one or more broker IDs, such as 1,2,3")
	}

	p := &planner{Options: opts, Plan: Plan{SourceClusterID: backup.ClusterID}, backup: backup, placer: newPlacer(backup.Image, opts.Brokers)}
	p.state = p.restoreRecord()
	p.Summary.Downloads, p.Summary.Retention = map[int32]int64{}, map[string]string{}

	if err := p.addFeatures(); err != nil {
		return nil, err
	}
	if err := p.addTopics(); err != nil {
		return nil, err
	}
	p.addConfigs()
	p.withholdSchedule()
	p.addPrincipals()
	p.addSchemaIDs()
	p.dropMirrors()

	p.add(&wire.ProducerIdsRecord{BrokerId: -1, BrokerEpoch: -1, NextProducerId: p.state.FirstProducerId})
	// The controller fills in the storage ID. It accepts new objects of the previous generation too, so one generation is skipped to keep this
	// cluster's objects above SourceGeneration.
	p.add(&wire.StorageRecord{Generation: p.state.SourceGeneration + 2, Version: 1})
	p.add(new(p.state))

	p.addWarnings()

	// The digest is taken while PlanId and HoldId are zero, so the hold does not affect the plan's ID.
	digest := sha256.Sum256(appendRecords(nil, p.Records))
	p.State().PlanId, p.State().HoldId = wire.UUID(digest[:16]), opts.HoldID
	return &p.Plan, nil
}

func (p *planner) add(r wire.Record) { p.Records = append(p.Records, r) }

func (p *planner) warn(format string, args ...any) {
	p.Summary.Warnings = append(p.Summary.Warnings, fmt.Sprintf(format, args...))
}

// restoreRecord returns the state of the restore. Its leader epoch and first producer ID are above all those in the backup, and its
// SourceGeneration is the highest generation there.
func (p *planner) restoreRecord() wire.RestoreRecord {
	backup := p.backup
	state := wire.RestoreRecord{
		BackupId:         backup.ID,
		BackupTimeMs:     backup.TimeMs,
		SourceUrl:        p.SourceURL,
		SourceId:         backup.StorageID,
		Lazy:             p.Lazy,
		SourceGeneration: max(backup.Generation, backup.Image.Storage().Generation),
		FirstProducerId:  backup.Image.NextProducerID() + producerIDJump,
	}

	for t := range backup.Image.Topics() {
		for _, partition := range t.Partitions() {
			state.LeaderEpoch = max(state.LeaderEpoch, partition.LeaderEpoch+1)
		}
	}
	for i := range backup.Partitions {
		log := &backup.Partitions[i].Log
		state.LeaderEpoch = max(state.LeaderEpoch, log.LastEpoch+1)
		state.SourceGeneration = max(state.SourceGeneration, log.Manifest.Generation)
	}
	return state
}

// addFeatures adds the source's feature levels, starting with metadata.version.
func (p *planner) addFeatures() error {
	levels := p.backup.Image.FinalizedFeatures()
	if levels[metadata.MetadataVersion] == 0 {
		return errors.New("invalid backup: it has no " + metadata.MetadataVersion)
	}

	p.add(&wire.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: levels[metadata.MetadataVersion]})
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		if !metadata.CanRead(name, levels[name]) {
			return fmt.Errorf("the backup uses level %d of the feature %s, which this release does not support; restore it with a newer "+
				"release", levels[name], name)
		}
		if name != metadata.MetadataVersion {
			p.add(&wire.FeatureLevelRecord{Name: name, FeatureLevel: levels[name]})
		}
	}
	return nil
}

func (p *planner) addTopics() error {
	matched := false
	for t := range p.backup.Image.Topics() {
		selected := p.Topics == nil || p.Topics.MatchString(t.Name)
		matched = matched || selected
		if !selected && !metadata.InternalTopic(t.Name) && t.Name != metadata.SchemasTopic {
			continue
		}
		if err := p.addTopic(t); err != nil {
			return err
		}
	}

	if p.Topics != nil && !matched {
		return errors.New("--topics matches no topic of the backup; the expression must match the whole name")
	}
	return nil
}

// addTopic adds a topic whose partitions have no leader. All replicas are in the ISR, because they are equally empty, so
// the controller elects the first one that starts.
func (p *planner) addTopic(topic *metadata.Topic) error {
	p.add(&wire.TopicRecord{Name: topic.Name, TopicId: topic.ID})
	configs, inherited := p.topicConfigs(topic.Name)
	p.add(&wire.RestoredTopicRecord{TopicId: topic.ID, Inherited: inherited})

	hasDirectories := metadata.DirectoriesSupported(p.backup.Image.Feature(metadata.MetadataVersion))
	excluded, fewerReplicas := false, false
	// A lazy copy still downloads the internal topics, because coordinators load only downloaded partitions.
	downloaded := !config.IsTiered(configs) && (!p.Lazy || metadata.InternalTopic(topic.Name))
	for number, old := range topic.Partitions() {
		key := metadata.PartitionID{TopicID: topic.ID, Partition: number}
		saved := p.backup.Partition(key)
		if saved == nil || !saved.Log.Valid() {
			return fmt.Errorf("invalid backup: it has no valid entry for %s-%d", topic.Name, number)
		}

		replicas := p.placer.place(old)
		record := &wire.PartitionRecord{
			TopicId:     topic.ID,
			PartitionId: number,
			Replicas:    replicas,
			Isr:         replicas,
			Leader:      metadata.NoLeader,
			LeaderEpoch: p.state.LeaderEpoch,
		}
		if hasDirectories {
			record.Directories = slices.Repeat([]wire.UUID{metadata.UnassignedDir}, len(replicas))
		}
		pointer := saved.Log.Record(key)
		pointer.Version = 1 // a descriptor has 0, which no pointer in the metadata may have
		p.add(record)
		p.add(&pointer)

		excluded = excluded || saved.Excluded
		fewerReplicas = fewerReplicas || len(replicas) < len(assigned(old))
		p.Summary.Partitions++
		p.Summary.Bytes += saved.Log.Bytes
		if downloaded {
			for _, broker := range replicas {
				p.Summary.Downloads[broker] += saved.Log.Bytes
			}
		}
		if saved.Incomplete {
			p.Summary.Incomplete = append(p.Summary.Incomplete, topic.Name+"-"+strconv.Itoa(int(number)))
		}
	}

	p.stopMirrorTopic(topic) // first, so that the topic's own configs replace the source's
	lowered := p.addResource(metadata.Resource{Type: metadata.TopicResource, Name: topic.Name}, configs)
	if len(lowered) > 0 {
		p.lowerMinISR = append(p.lowerMinISR, topic.Name)
	}
	if config.IsTrue(p.backup.Image.Config(metadata.TopicResource, topic.Name)["table.enable"]) {
		p.withhold(metadata.WithheldTables, topic.Name, topic.ID.String())
	}

	p.Summary.Topics++
	if config.IsTiered(configs) {
		p.Summary.Tiered = append(p.Summary.Tiered, topic.Name)
	}
	if excluded {
		p.excluded = append(p.excluded, topic.Name)
	}
	if fewerReplicas {
		p.fewerReplicas = append(p.fewerReplicas, topic.Name)
	}
	return nil
}

// topicConfigs returns a topic's configs, and the retention settings that it inherited from the source's server.properties, except
// those that it is known to inherit again. kept has the keys of those settings.
func (p *planner) topicConfigs(topic string) (configs map[string]string, kept []string) {
	own := p.backup.Image.Config(metadata.TopicResource, topic)
	if metadata.InternalTopic(topic) {
		return own, nil
	}

	configs = config.InheritedRetention(own, p.backup.Defaults)
	clusterWide := p.backup.Image.Config(metadata.BrokerResource, "") // these are restored too
	maps.DeleteFunc(configs, func(key, value string) bool {
		definition, _ := config.Topic(key)
		// A cluster-wide config takes precedence over the new brokers' server.properties.
		inherited, known := clusterWide[definition.Synonyms[0]]
		if !known {
			inherited, known = p.Defaults[key]
		}
		return known && inherited == value
	})

	maps.Copy(p.Summary.Retention, configs)
	kept = slices.Sorted(maps.Keys(configs))

	maps.Copy(configs, own)
	if config.DropTableConfigs(configs) {
		p.tables = append(p.tables, topic)
	}
	return configs, kept
}

// addConfigs adds the configs of groups and client metrics, the cluster-wide ones with their origins, the saved searches, and what the
// source still withheld from a restore of its own.
func (p *planner) addConfigs() {
	var brokers []string
	for resource, configs := range p.backup.Image.Configs() {
		switch {
		case resource.Type == metadata.GroupResource, resource.Type == metadata.ClientMetricsResource, resource.Type == metadata.SearchResource,
			resource.Type == metadata.ConfigOriginResource, resource.Type == metadata.WithheldResource:
			p.addResource(resource, configs)
		case resource.Type != metadata.BrokerResource: // addTopic adds the configs of topics, and the rest is not restored
		case resource.Name != "":
			brokers = append(brokers, resource.Name)
		default:
			for _, key := range p.addResource(resource, configs) {
				p.warn("The cluster-wide %s is lowered from %s to %d.", key, configs[key], len(p.Brokers))
			}
		}
	}

	if len(brokers) > 0 {
		p.warn("The dynamic configs of individual brokers are not restored: %s.", Abbreviate(brokers))
	}
}

// addResource adds the configs of one resource, and returns the keys whose values it has lowered to the number of brokers.
func (p *planner) addResource(resource metadata.Resource, configs map[string]string) (lowered []string) {
	for _, key := range slices.Sorted(maps.Keys(configs)) {
		value := configs[key]
		isSchedule := resource.Type == metadata.BrokerResource && slices.Contains(metadata.BackupKeys, key)
		if isSchedule || isThrottleKey(key) {
			continue
		}

		countsReplicas := key == minISRKey || key == "default.replication.factor"
		if n, err := strconv.Atoi(strings.TrimSpace(value)); countsReplicas && err == nil && n > len(p.Brokers) {
			value = strconv.Itoa(len(p.Brokers))
			lowered = append(lowered, key)
		}
		p.add(&wire.ConfigRecord{ResourceType: resource.Type, ResourceName: resource.Name, Name: key, Value: &value})
	}
	return lowered
}

// withholdSchedule keeps the source's backup schedule for `brolga restore finish`, so that a drill that ends before it takes no backups.
func (p *planner) withholdSchedule() {
	for _, key := range metadata.BackupKeys {
		value, set := p.backup.Image.Config(metadata.BrokerResource, "")[key]
		if !set {
			value, set = p.backup.Defaults[key]
		}
		if set && !p.Lazy {
			p.withhold(metadata.WithheldSchedule, key, value)
			p.warn("The source's %s=%s applies from brolga restore finish on, unless the new cluster sets that config itself.", key, value)
		}
	}
}

func (p *planner) withhold(name, key, value string) {
	p.add(&wire.ConfigRecord{ResourceType: metadata.WithheldResource, ResourceName: name, Name: key, Value: &value})
}

// isThrottleKey reports whether a key belongs to a reassignment, which ended with the source.
func isThrottleKey(key string) bool {
	return strings.Contains(key, ".replication.throttled.") || key == "replica.alter.log.dirs.io.max.bytes.per.second"
}

// addPrincipals adds the quotas, ACLs, roles and SCRAM credentials.
func (p *planner) addPrincipals() {
	users := map[string]bool{}
	// The records are copied, because the iterator reuses them.
	for r := range p.backup.Image.Records() {
		switch r := r.(type) {
		case *wire.ClientQuotaRecord:
			p.add(new(*r))
			p.Summary.Quotas++
		case *wire.AccessControlEntryRecord:
			if !p.NoSecurity {
				p.add(new(*r))
				p.Summary.ACLs++
			}
		case *wire.RoleMemberRecord:
			if !p.NoSecurity {
				p.add(new(*r))
			}
		case *wire.UserScramCredentialRecord:
			if !p.NoSecurity {
				p.add(new(*r))
				users[r.Name] = true
			}
		}
	}
	p.Summary.Users = len(users)
}

// addSchemaIDs adds the reservations of the schema registries.
func (p *planner) addSchemaIDs() {
	image := p.backup.Image
	for r := range image.SchemaRecords() {
		if t, ok := r.(*wire.SchemaTopicRecord); ok {
			// The metadata may be slightly newer than the records. Only an empty topic, as in a metadata export, counts as a loss.
			t.EndOffset = min(t.EndOffset, 1)
		}
		p.add(r)
	}
	if image.SkippedSchemaIDs() == 0 {
		p.add(&wire.SchemaIdsRecord{}) // the controller adds the gap to this record
	}
}

func (p *planner) addWarnings() {
	if len(p.tables) > 0 {
		p.warn("The table.* configs of these topics are not restored, so that this cluster does not write to the source's tables: %s.",
			Abbreviate(p.tables))
	}

	brokerCount := len(p.Brokers)
	if p.Defaults == nil && len(p.Summary.Retention) > 0 {
		p.warn("The defaults of the new brokers are unknown here, so the inherited settings become topic configs, which ignore later changes " +
			"of the defaults. brolga restore finish removes those that equal the default of every broker, so run it while all brokers are up.")
	}
	if len(p.fewerReplicas) > 0 {
		p.warn("The replication factor is lowered to %d for %s.", brokerCount, Abbreviate(p.fewerReplicas))
	}
	if len(p.lowerMinISR) > 0 {
		p.warn("%s is lowered to %d for %s.", minISRKey, brokerCount, Abbreviate(p.lowerMinISR))
	}
	if p.placer.ignoresRacks {
		p.warn("The source had racks, but replicas are placed without regard to them because the broker IDs differ. Run brolga cluster " +
			"rebalance after the restore.")
	}
	if len(p.excluded) > 0 {
		p.warn("These topics are restored empty because of backup.exclude.topics: %s.", Abbreviate(p.excluded))
	}
	if p.backup.Image.DelegationTokenCount() > 0 && !p.NoSecurity {
		p.warn("Delegation tokens are not restored. Their owners must create new ones.")
	}
}

// Abbreviate joins the first 20 names with commas, and counts the rest.
func Abbreviate(names []string) string { return wording.List(names, 20) }
