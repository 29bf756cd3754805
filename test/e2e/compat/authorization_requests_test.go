//go:build integration

package compat

import (
	"encoding/binary"
	"hash/crc32"
	"reflect"
	"strings"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// names holds the resource names used by the requests of the authorization matrix.
type names struct {
	topic, group, txn string
	topicID           [16]byte
}

// authzRequest is a request together with a label that distinguishes it from other requests of the same API.
type authzRequest struct {
	what string
	kmsg.Request
}

// authzRequests returns requests of an API that refer to a topic, a group and a transactional ID. For an authorized principal,
// each either succeeds or fails with an error unrelated to authorization. None removes anything that a later request
// needs.
func authzRequests(key int16, n names) []authzRequest {
	build := func(what string, change func(kmsg.Request)) authzRequest {
		req := kmsg.RequestForKey(key)
		n.fill(reflect.ValueOf(req).Elem())
		change(req)
		return authzRequest{what, req}
	}
	var all []authzRequest
	add := func(what string, change func(kmsg.Request)) { all = append(all, build(what, change)) }
	switch key {
	case 0:
		add("", func(r kmsg.Request) { r.(*kmsg.ProduceRequest).TransactionID = nil })
		add("in a transaction", func(r kmsg.Request) {
			p := &r.(*kmsg.ProduceRequest).Topics[0].Partitions[0]
			p.Records = transactional(batch(sequence{id: 77}, "x"))
		})
	case 10:
		add("of a group", func(kmsg.Request) {})
		add("of a transaction", func(r kmsg.Request) {
			q := r.(*kmsg.FindCoordinatorRequest)
			q.CoordinatorType, q.CoordinatorKey, q.CoordinatorKeys = 1, n.txn, []string{n.txn}
		})
	case 22:
		add("with a transaction", func(kmsg.Request) {})
		add("without", func(r kmsg.Request) { r.(*kmsg.InitProducerIDRequest).TransactionalID = nil })
	case 32, 33, 44:
		for _, c := range []struct {
			kind kmsg.ConfigResourceType
			name string
		}{{kmsg.ConfigResourceTypeTopic, n.topic}, {kmsg.ConfigResourceTypeBroker, "1"}, {kmsg.ConfigResourceTypeGroupConfig, n.group}} {
			add(c.kind.String(), func(r kmsg.Request) {
				switch r := r.(type) {
				case *kmsg.DescribeConfigsRequest:
					r.Resources[0].ResourceType, r.Resources[0].ResourceName, r.Resources[0].ConfigNames = c.kind, c.name, nil
				case *kmsg.AlterConfigsRequest:
					r.Resources[0].ResourceType, r.Resources[0].ResourceName, r.Resources[0].Configs = c.kind, c.name, nil
				case *kmsg.IncrementalAlterConfigsRequest:
					r.Resources[0].ResourceType, r.Resources[0].ResourceName, r.Resources[0].Configs = c.kind, c.name, nil
				}
			})
		}
	case 3:
		add("by name", func(r kmsg.Request) { r.(*kmsg.MetadataRequest).Topics[0].TopicID = [16]byte{} })
		add("of all", func(r kmsg.Request) { r.(*kmsg.MetadataRequest).Topics = nil })
	default:
		add("", func(r kmsg.Request) { n.makeHarmless(r) })
	}
	return all
}

// makeHarmless sets request fields so that the request has no side effects.
func (n names) makeHarmless(r kmsg.Request) {
	gone, member := n.topic+"-gone", "AAAAAAAAAAAAAAAAAAAAAg"
	switch r := r.(type) {
	case *kmsg.JoinGroupRequest:
		r.SessionTimeoutMillis = 1 // rejected immediately
	case *kmsg.DeleteGroupsRequest:
		r.Groups = []string{n.group + "-gone"}
	case *kmsg.SyncGroupRequest:
		r.Protocol = &n.group // the request is invalid without a protocol
	case *kmsg.OffsetCommitRequest:
		r.Generation = -1
	case *kmsg.CreateTopicsRequest:
		r.Topics[0].Topic, r.Topics[0].NumPartitions, r.Topics[0].ReplicationFactor = gone, 1, 1
		r.Topics[0].Configs, r.Topics[0].ReplicaAssignment = nil, nil
	case *kmsg.DeleteTopicsRequest:
		r.TopicNames, r.Topics[0].Topic, r.Topics[0].TopicID = []string{gone}, &gone, [16]byte{}
	case *kmsg.CreatePartitionsRequest:
		r.Topics[0].Count, r.Topics[0].Assignment = 5, nil
	case *kmsg.AlterPartitionAssignmentsRequest:
		r.Topics[0].Partitions[0].Replicas = nil
	case *kmsg.WriteTxnMarkersRequest:
		r.Markers[0].Topics[0].Partitions = []int32{77}
	case *kmsg.CreateACLsRequest:
		c := &r.Creations[0]
		c.ResourceType, c.ResourceName, c.ResourcePatternType, c.Principal, c.Host, c.Operation, c.PermissionType = 2,
			"z", 3, "User:nobody", "*", 3, 3
	case *kmsg.DeleteACLsRequest:
		f, noUser := &r.Filters[0], "User:nobody"
		f.ResourceType, f.ResourceName, f.ResourcePatternType, f.Principal, f.Host, f.Operation, f.PermissionType = 1, nil, 1, &noUser, nil, 1, 1
	case *kmsg.DescribeACLsRequest:
		noUser := "User:nobody"
		r.ResourceType, r.ResourceName, r.ResourcePatternType, r.Principal, r.Host, r.Operation, r.PermissionType = 1, nil, 1, &noUser, nil, 1, 1
	case *kmsg.DescribeClientQuotasRequest:
		r.Components = nil
	case *kmsg.AlterClientQuotasRequest:
		r.Entries = []kmsg.AlterClientQuotasRequestEntry{quotaEntry("user=nobody", quotaOp{Key: "producer_byte_rate", Value: 1})}
	case *kmsg.DescribeUserSCRAMCredentialsRequest:
		r.Users[0].Name = "nobody" // Kafka never responds to an unauthorized request for all users
	case *kmsg.AlterUserSCRAMCredentialsRequest:
		r.Upsertions, r.Deletions[0].Name, r.Deletions[0].Mechanism = nil, "nobody", 1
	case *kmsg.ListGroupsRequest:
		r.StatesFilter, r.TypesFilter = nil, nil
	case *kmsg.ListTransactionsRequest:
		r.ProducerIDFilters, r.StateFilters = nil, nil
	case *kmsg.UnregisterBrokerRequest:
		r.BrokerID = 99
	case *kmsg.AddRaftVoterRequest:
		r.ClusterID, r.VoterID = nil, 99
	case *kmsg.RemoveRaftVoterRequest:
		r.ClusterID, r.VoterID = nil, 99
	case *kmsg.AlterReplicaLogDirsRequest:
		r.Dirs[0].Dir = "/nowhere"
	case *kmsg.ConsumerGroupHeartbeatRequest:
		r.MemberID, r.MemberEpoch = member, 5 // an unknown member
	case *kmsg.ShareGroupHeartbeatRequest:
		r.MemberID, r.MemberEpoch = member, 5
	case *kmsg.StreamsGroupHeartbeatRequest:
		r.MemberID, r.MemberEpoch = member, 5
	case *kmsg.ShareFetchRequest:
		r.MemberID, r.Topics[0].Partitions[0].AcknowledgementBatches = &member, nil // no records have been delivered yet
		r.MaxRecords, r.BatchSize = 10, 10
	case *kmsg.ShareAcknowledgeRequest:
		r.MemberID, r.ShareSessionEpoch = &member, 1
		r.Topics[0].Partitions[0].AcknowledgementBatches[0].AcknowledgeTypes = []int8{1}
	case *kmsg.AlterShareGroupOffsetsRequest:
		r.GroupID += "-shares"
	case *kmsg.DescribeTopicPartitionsRequest:
		r.Cursor = nil
	}
}

// fill sets the fields of a request based on their names, with one element in each array.
func (n names) fill(v reflect.Value) {
	if m := v.Addr().MethodByName("Default"); m.IsValid() {
		m.Call(nil)
	}
	text := map[string]string{
		"Topic": n.topic, "Group": n.group, "Groups": n.group, "GroupID": n.group, "GroupIDs": n.group, "CoordinatorKey": n.group,
		"CoordinatorKeys":      n.group,
		"SubscribedTopicNames": n.topic,
		"TransactionalID":      n.txn, "TransactionID": n.txn, "TransactionalIDs": n.txn, "ProtocolType": "consumer", "MemberID": "",
	}
	for i := range v.NumField() {
		f, name := v.Field(i), v.Type().Field(i).Name
		value, named := text[name]
		switch {
		case name == "UnknownTags", strings.HasPrefix(name, "ForgottenTopics"), name == "Version":
		case name == "TopicID":
			f.Set(reflect.ValueOf(n.topicID))
		case name == "Records":
			f.SetBytes(batch(sequence{id: -1, epoch: -1, first: -1}, "x"))
		case f.Kind() == reflect.String && named:
			f.SetString(value)
		case f.Type() == reflect.TypeFor[*string]() && named && name != "MemberID":
			f.Set(reflect.ValueOf(&value))
		case f.Type() == reflect.TypeFor[[]string]() && named:
			f.Set(reflect.ValueOf([]string{value}))
		case f.Type() == reflect.TypeFor[[]int32]():
			f.Set(reflect.ValueOf([]int32{0}))
		case f.Kind() == reflect.Slice && f.Type().Elem().Kind() == reflect.Struct:
			f.Set(reflect.MakeSlice(f.Type(), 1, 1))
			n.fill(f.Index(0))
		case f.Kind() == reflect.Struct:
			n.fill(f)
		case name == "ValidateOnly", name == "IncludeAuthorizedOperations", name == "IncludeTopicAuthorizedOperations",
			name == "IncludeClusterAuthorizedOperations":
			f.SetBool(true)
		case name == "Acks", name == "Timestamp":
			f.SetInt(-1)
		case name == "TimeoutMillis", name == "TransactionTimeoutMillis", name == "PartitionMaxBytes", name == "MaxBytes":
			f.SetInt(10_000)
		}
	}
}

// transactional marks a batch as part of a transaction.
func transactional(raw []byte) []byte {
	const attributes, inTransaction = 21, 0x10
	binary.BigEndian.PutUint16(raw[attributes:], inTransaction)
	binary.BigEndian.PutUint32(raw[17:], crc32.Checksum(raw[attributes:], crc32.MakeTable(crc32.Castagnoli)))
	return raw
}
