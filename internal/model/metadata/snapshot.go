package metadata

import (
	"iter"
	"maps"
	"slices"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// Records returns the records that rebuild the image from Empty, in a deterministic order. They form the content of a
// snapshot. Each record is only valid until the next iteration.
func (i *Image) Records() iter.Seq[wire.Record] {
	return func(yield func(wire.Record) bool) {
		// Each method returns false once yield has, which skips the rest.
		_ = i.writeFeatures(yield) && i.writeNodes(yield) && i.writeTopics(yield) && i.writeConfigs(yield) &&
			i.writeQuotas(yield) && i.writeProducerIDs(yield) && i.writeSecurity(yield) && i.writeStorage(yield) &&
			i.writeSchemaIDs(yield) && i.writeMirrors(yield) && i.writeTransaction(yield)
	}
}

// writeFeatures must come first, because metadata.version determines how the other records are read.
func (i *Image) writeFeatures(yield func(wire.Record) bool) bool {
	if level := i.features[MetadataVersion]; level != 0 {
		if !yield(&wire.FeatureLevelRecord{Name: MetadataVersion, FeatureLevel: level}) {
			return false
		}
	}

	for _, name := range slices.Sorted(maps.Keys(i.features)) {
		if name == MetadataVersion {
			continue
		}
		if !yield(&wire.FeatureLevelRecord{Name: name, FeatureLevel: i.features[name]}) {
			return false
		}
	}
	return true
}

func (i *Image) writeNodes(yield func(wire.Record) bool) bool {
	for _, b := range i.brokers {
		if !yield(b.record()) {
			return false
		}
	}
	for _, c := range i.controllers {
		if !yield(c.record()) {
			return false
		}
	}
	return true
}

func (b *Broker) record() *wire.RegisterBrokerRecord {
	record := &wire.RegisterBrokerRecord{
		BrokerId:             b.ID,
		BrokerEpoch:          b.Epoch,
		IncarnationId:        b.IncarnationID,
		Rack:                 b.Rack,
		Fenced:               b.Fenced,
		InControlledShutdown: b.InControlledShutdown,
		LogDirs:              b.LogDirs,
		CordonedLogDirs:      b.CordonedLogDirs,
	}
	for _, p := range b.Endpoints {
		record.EndPoints = append(record.EndPoints, wire.RegisterBrokerRecordBrokerEndpoint{
			Name: p.Name, Host: p.Host, Port: p.Port, SecurityProtocol: p.Protocol,
		})
	}
	for _, f := range b.Features {
		record.Features = append(record.Features, wire.RegisterBrokerRecordBrokerFeature{
			Name: f.Name, MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max,
		})
	}
	return record
}

func (c *Controller) record() *wire.RegisterControllerRecord {
	r := &wire.RegisterControllerRecord{ControllerId: c.ID, IncarnationId: c.IncarnationID}
	for _, p := range c.Endpoints {
		r.EndPoints = append(r.EndPoints, wire.RegisterControllerRecordControllerEndpoint{
			Name: p.Name, Host: p.Host, Port: p.Port, SecurityProtocol: p.Protocol,
		})
	}
	for _, f := range c.Features {
		r.Features = append(r.Features, wire.RegisterControllerRecordControllerFeature{
			Name: f.Name, MinSupportedVersion: f.Min, MaxSupportedVersion: f.Max,
		})
	}
	return r
}

func (i *Image) writeTopics(yield func(wire.Record) bool) bool {
	part := new(wire.PartitionRecord) // reused for all partitions
	for t := range i.Topics() {
		if !yield(&wire.TopicRecord{Name: t.Name, TopicId: t.ID}) {
			return false
		}
		for p, from := range t.Partitions() {
			from.FillRecord(part, t.ID, p)
			if !yield(part) {
				return false
			}
		}
	}
	return true
}

// FillRecord fills r with the record that creates the partition. r shares the partition's slices.
func (p *Partition) FillRecord(r *wire.PartitionRecord, topic wire.UUID, id int32) {
	*r = wire.PartitionRecord{
		TopicId:                topic,
		PartitionId:            id,
		Replicas:               p.Replicas,
		Isr:                    p.ISR,
		AddingReplicas:         p.AddingReplicas,
		RemovingReplicas:       p.RemovingReplicas,
		Leader:                 p.Leader,
		LeaderEpoch:            p.LeaderEpoch,
		PartitionEpoch:         p.PartitionEpoch,
		LeaderRecoveryState:    p.LeaderRecoveryState,
		Directories:            p.Directories,
		EligibleLeaderReplicas: p.ELR,
		LastKnownElr:           p.LastKnownELR,
	}
}

func (i *Image) writeConfigs(yield func(wire.Record) bool) bool {
	for resource, values := range i.Configs() {
		for _, key := range slices.Sorted(maps.Keys(values)) {
			value := values[key]
			r := &wire.ConfigRecord{ResourceType: resource.Type, ResourceName: resource.Name, Name: key, Value: &value}
			if !yield(r) {
				return false
			}
		}
	}
	return true
}

func (i *Image) writeQuotas(yield func(wire.Record) bool) bool {
	for q := range i.ClientQuotas() {
		var entity []wire.ClientQuotaRecordEntityData
		for _, p := range q.Entity {
			entity = append(entity, wire.ClientQuotaRecordEntityData{EntityType: p.Type, EntityName: p.Name})
		}
		for _, key := range slices.Sorted(maps.Keys(q.Values)) {
			if !yield(&wire.ClientQuotaRecord{Entity: entity, Key: key, Value: q.Values[key]}) {
				return false
			}
		}
	}
	return true
}

func (i *Image) writeProducerIDs(yield func(wire.Record) bool) bool {
	ids := i.producerIDs
	return ids.Next == 0 || yield(&wire.ProducerIdsRecord{
		BrokerId: ids.Broker, BrokerEpoch: ids.BrokerEpoch, NextProducerId: ids.Next,
	})
}

func (i *Image) writeSecurity(yield func(wire.Record) bool) bool {
	// Members come first, so that no prefix of the records has the ACLs without the members that a DENY applies to.
	for m := range i.RoleMembers() {
		if !yield(&wire.RoleMemberRecord{Role: m.Role, Member: m.Member}) {
			return false
		}
	}

	for a := range i.ACLs() {
		r := &wire.AccessControlEntryRecord{
			Id: a.ID, ResourceType: a.ResourceType, ResourceName: a.ResourceName, PatternType: a.PatternType,
			Principal: a.Principal, Host: a.Host, Operation: a.Operation, PermissionType: a.Permission,
		}
		if !yield(r) {
			return false
		}
	}

	for c := range i.ScramCredentials() {
		r := &wire.UserScramCredentialRecord{
			Name: c.User, Mechanism: c.Mechanism, Iterations: c.Iterations,
			Salt: c.Salt, StoredKey: c.StoredKey, ServerKey: c.ServerKey,
		}
		if !yield(r) {
			return false
		}
	}

	for t := range i.DelegationTokens() {
		r := &wire.DelegationTokenRecord{
			TokenId: t.ID, Owner: t.Owner, Requester: t.Requester, Renewers: t.Renewers,
			IssueTimestamp: t.IssueTimeMs, MaxTimestamp: t.MaxTimeMs, ExpirationTimestamp: t.ExpiryTimeMs,
		}
		if !yield(r) {
			return false
		}
	}
	return true
}

// writeTransaction writes the open transaction, if any. It must come last, because only the transaction's own records
// may follow it. Kafka cannot load such a snapshot, but only a restore leaves a transaction open between batches.
func (i *Image) writeTransaction(yield func(wire.Record) bool) bool {
	if i.transaction == nil {
		return true
	}

	begin := &wire.BeginTransactionRecord{}
	if i.transaction.name != "" {
		begin.Name = &i.transaction.name
	}
	if !yield(begin) {
		return false
	}

	for _, stored := range i.transaction.records() {
		r, _, err := wire.DecodeMetadataRecord(stored)
		if err != nil {
			panic("BUG: cannot decode a record buffered in a transaction: " + err.Error())
		}
		if !yield(r) {
			return false
		}
	}
	return true
}
