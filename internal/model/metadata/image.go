package metadata

import (
	"iter"
	"strings"

	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// Image is the immutable cluster metadata as of EndOffset in the metadata log. The zero value is not valid; use Empty.
type Image struct {
	endOffset int64
	epoch     int32

	features     map[string]int16
	brokers      []*Broker
	controllers  []*Controller
	topicsByName tree[string, *Topic]
	topicsByID   tree[wire.UUID, *Topic]
	partitions   int // the number of partitions of all topics
	configBytes  int64
	configs      tree[Resource, *overrides]
	quotas       tree[string, *ClientQuota]
	acls         tree[wire.UUID, *ACL]
	aclIndex     *auth.Index // index over acls and roles
	roles        tree[auth.RoleMember, struct{}]
	scram        tree[ScramKey, *ScramCredential]
	tokens       tree[string, *DelegationToken]
	producerIDs  ProducerIDs
	schemas      schemaIDs
	remoteLogs   tree[PartitionID, *RemoteLog]
	storage      Storage
	backups      tree[wire.UUID, *Backup]
	restore      Restore
	restored     tree[wire.UUID, []string] // see SuspendedTopics
	mirrors      mirrors
	transaction  *transaction // nil unless a transaction is open
}

// ProducerIDs is the producer ID allocation state. All IDs below Next have been allocated, and the last block went to
// Broker in epoch BrokerEpoch.
type ProducerIDs struct {
	Next        int64
	Broker      int32
	BrokerEpoch int64
}

// Empty returns the image of an empty log.
func Empty() *Image {
	return &Image{
		epoch:        -1,
		topicsByName: newTree[string, *Topic](strings.Compare),
		topicsByID:   newTree[wire.UUID, *Topic](compareUUIDs),
		configs:      newTree[Resource, *overrides](compareResources),
		quotas:       newTree[string, *ClientQuota](strings.Compare),
		backups:      newTree[wire.UUID, *Backup](compareUUIDs),
		restored:     newTree[wire.UUID, []string](compareUUIDs),
		acls:         newTree[wire.UUID, *ACL](compareUUIDs),
		aclIndex:     new(auth.Index),
		roles:        newTree[auth.RoleMember, struct{}](compareRoleMembers),
		scram:        newTree[ScramKey, *ScramCredential](compareScramKeys),
		tokens:       newTree[string, *DelegationToken](strings.Compare),
		schemas:      newSchemaIDs(),
		mirrors:      newMirrors(),
		producerIDs:  ProducerIDs{Broker: -1, BrokerEpoch: -1},
		remoteLogs:   newTree[PartitionID, *RemoteLog](comparePartitionIDs),
	}
}

// EndOffset returns the exclusive end offset of the applied log.
func (i *Image) EndOffset() int64 { return i.endOffset }

// Offset returns the offset of the last applied record, or -1 if there is none. Brokers send it in their heartbeats.
func (i *Image) Offset() int64 { return i.endOffset - 1 }

// Epoch returns the epoch of the last applied record, or -1 if there is none.
func (i *Image) Epoch() int32 { return i.epoch }

// TopicByName returns a topic, or nil if it does not exist.
func (i *Image) TopicByName(name string) *Topic {
	t, _ := treeGet(&i.topicsByName, name)
	return t
}

// TopicByID returns a topic, or nil if it does not exist.
func (i *Image) TopicByID(id wire.UUID) *Topic {
	t, _ := treeGet(&i.topicsByID, id)
	return t
}

// Topics returns all topics, sorted by name.
func (i *Image) Topics() iter.Seq[*Topic] { return values(treeAll(&i.topicsByName)) }

// TopicsFrom returns the topics whose names sort at or after name, in order.
func (i *Image) TopicsFrom(name string) iter.Seq[*Topic] {
	return values(treeFrom(&i.topicsByName, name))
}

// TopicCount returns the number of topics.
func (i *Image) TopicCount() int { return i.topicsByName.len() }

// PartitionCount returns the number of partitions of all topics.
func (i *Image) PartitionCount() int { return i.partitions }

// Broker returns a registered broker, or nil if it does not exist.
func (i *Image) Broker(id int32) *Broker {
	if at, ok := findID(i.brokers, brokerID, id); ok {
		return i.brokers[at]
	}
	return nil
}

// Brokers returns all registered brokers, sorted by ID.
func (i *Image) Brokers() iter.Seq[*Broker] { return list(i.brokers) }

// BrokerCount returns the number of registered brokers, including fenced ones.
func (i *Image) BrokerCount() int { return len(i.brokers) }

// Controller returns a registered controller, or nil if it does not exist.
func (i *Image) Controller(id int32) *Controller {
	if at, ok := findID(i.controllers, controllerID, id); ok {
		return i.controllers[at]
	}
	return nil
}

// Controllers returns all registered controllers, sorted by ID.
func (i *Image) Controllers() iter.Seq[*Controller] { return list(i.controllers) }

// Config returns the resource's dynamic configs, without defaults or inherited values, or nil if there are none. The
// caller must not modify the map.
func (i *Image) Config(resourceType int8, name string) map[string]string {
	if c, ok := treeGet(&i.configs, Resource{resourceType, name}); ok {
		return c.values
	}
	return nil
}

// Configs returns all resources that have dynamic configs, sorted by type and name. The caller must not modify the
// maps.
func (i *Image) Configs() iter.Seq2[Resource, map[string]string] {
	return func(yield func(Resource, map[string]string) bool) {
		for resource, c := range treeAll(&i.configs) {
			if !yield(resource, c.values) {
				return
			}
		}
	}
}

// ConfigsOfType is like Configs for the resources of one type, by name.
func (i *Image) ConfigsOfType(resourceType int8) iter.Seq2[string, map[string]string] {
	return func(yield func(string, map[string]string) bool) {
		for resource, c := range treeFrom(&i.configs, Resource{Type: resourceType}) {
			if resource.Type != resourceType || !yield(resource.Name, c.values) {
				return
			}
		}
	}
}

// Feature returns the finalized level of a feature, or 0 if it is not finalized.
func (i *Image) Feature(name string) int16 { return i.features[name] }

// FinalizedFeatures returns the finalized feature levels. The caller must not modify the map.
func (i *Image) FinalizedFeatures() map[string]int16 { return i.features }

// ELREnabled reports whether partitions have eligible leader replicas (KIP-966).
func (i *Image) ELREnabled() bool { return i.features[ELRVersion] >= 1 }

// NextProducerID returns the first unallocated producer ID.
func (i *Image) NextProducerID() int64 { return i.producerIDs.Next }

// ACLs returns all access control entries, sorted by ID.
func (i *Image) ACLs() iter.Seq[*ACL] { return values(treeAll(&i.acls)) }

// ACL returns an access control entry, or nil if it does not exist.
func (i *Image) ACL(id wire.UUID) *ACL {
	acl, _ := treeGet(&i.acls, id)
	return acl
}

// ScramCredential returns a credential, or nil if there is none.
func (i *Image) ScramCredential(key ScramKey) *ScramCredential {
	c, _ := treeGet(&i.scram, key)
	return c
}

// ScramCredentialCount returns the number of mechanisms for which a user has a credential.
func (i *Image) ScramCredentialCount(user string) (count int) {
	for _, mechanism := range []int8{1, 2} {
		if i.ScramCredential(ScramKey{user, mechanism}) != nil {
			count++
		}
	}
	return count
}

// ScramCredentials returns all credentials, sorted by user and mechanism.
func (i *Image) ScramCredentials() iter.Seq[*ScramCredential] { return values(treeAll(&i.scram)) }

// ClientQuotas returns all entities with quotas, in a fixed order.
func (i *Image) ClientQuotas() iter.Seq[*ClientQuota] { return values(treeAll(&i.quotas)) }

// DelegationTokens returns all delegation tokens, sorted by ID.
func (i *Image) DelegationTokens() iter.Seq[*DelegationToken] { return values(treeAll(&i.tokens)) }

// DelegationToken returns a delegation token, or nil if it does not exist.
func (i *Image) DelegationToken(id string) *DelegationToken {
	t, _ := treeGet(&i.tokens, id)
	return t
}

// DelegationTokenCount returns the number of delegation tokens, including expired ones that have not been removed yet.
func (i *Image) DelegationTokenCount() int { return i.tokens.len() }

// Apply returns the image that results from applying recs, which end at endOffset, and the delta. An error means that
// the records are inconsistent with the image, because the log is corrupt or from an incompatible release. To follow a
// log, use an Editor instead, whose images share more memory.
func (i *Image) Apply(recs []wire.Record, endOffset int64, epoch int32) (*Image, *Delta, error) {
	e := NewEditor(i)
	for _, r := range recs {
		if err := e.Apply(r); err != nil {
			return nil, nil, err
		}
	}

	next, delta := e.Publish(endOffset, epoch)
	return next, delta, nil
}

func values[K, V any](seq iter.Seq2[K, V]) iter.Seq[V] {
	return func(yield func(V) bool) {
		for _, v := range seq {
			if !yield(v) {
				return
			}
		}
	}
}

func list[T any](l []T) iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, v := range l {
			if !yield(v) {
				return
			}
		}
	}
}
