//go:build integration && linux

package resourcelimits

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// usual holds the field values with which requests pass validation, by the end of their site. Other strings are own.
var usual = map[string]any{
	"Acks": 1, "ResourceType": 2, "NumPartitions": 1, "Count": 2, "SessionEpoch": 0, "ReplicaId": -1, "BrokerIds": 1,
	"Topics.ReplicationFactor": 1, "SessionTimeoutMs": 60_000, "RebalanceTimeoutMs": 60_000, "TransactionTimeoutMs": 60_000,
	"TimeoutMs": 1000, "MaxBytes": 1 << 20, "PartitionMaxBytes": 1 << 20, "MaxRecords": 500, "BatchSize": 500,
	"ProtocolType": "consumer", "Configs.Name": "cleanup.policy", "Configs.Value": "delete", "Configs.Key": "cleanup.policy",
	"InitProducerId.TransactionalId": own, "ProcessId": own, "GroupId": own, "MemberId": own, "ProtocolName": own, "Topics.Name": own,
	"JoinGroup.MemberId": "", "OffsetCommit.MemberId": "", "TxnOffsetCommit.MemberId": "", "JoinGroup.GroupInstanceId": own,
	"Resources.Configs.Value": "compact,delete", "StateChangelogTopics.Name": own + "-changelog",
}

// optional matches the lists that are empty unless they are inflated, because a typical request is invalid with them.
var optional = regexp.MustCompile(`(Create\w+\.Topics\.Assignments|Heartbeat\.TopicPartitions|Tasks|Task(End)?Offsets|SourceTopicRegex|` +
	`Repartition\w+|CopartitionGroups|TopicConfigs|ForgottenTopicsData|ShareFetch.*Batches|Filters?|ConfigurationKeys)$`)

// lookUp returns the value for the longest end of a site that has one, or nil.
func (g *generator) lookUp(site string) any {
	for more := true; more; _, site, more = strings.Cut(site, ".") {
		if value := cmp.Or(g.known[site], usual[site]); value != nil {
			return value
		}
	}
	return nil
}

// fill sets v, a part of a message.
func (g *generator) fill(v reflect.Value, site string) {
	switch v.Kind() {
	case reflect.Struct:
		if m, ok := v.Addr().Interface().(interface{ SetDefaults() }); ok {
			m.SetDefaults()
		}
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() {
				g.fill(v.Field(i), site+"."+f.Name)
			}
		}
	case reflect.Pointer:
		if v.Type().Elem().Kind() == reflect.Struct || g.lookUp(site) != nil || g.inflates(site) {
			v.Set(reflect.New(v.Type().Elem()))
			g.fill(v.Elem(), site)
		}
	case reflect.String:
		v.SetString(g.str(site, fmt.Sprint(cmp.Or[any](g.lookUp(site), own))))
	case reflect.Array:
		if id, ok := g.lookUp(site).(wire.UUID); ok {
			v.Set(reflect.ValueOf(id))
		}
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		if value, ok := g.lookUp(site).(int); ok {
			v.SetInt(int64(value))
		}
		if v.Kind() == reflect.Int32 && !strings.HasSuffix(site, "Ms") {
			v.SetInt(g.number(site, v.Int()))
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			v.SetBytes(g.embedded(site))
			return
		}
		v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		if g.inflates(site) || !optional.MatchString(site) {
			g.each(site, func() {
				v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
				g.fill(v.Index(v.Len()-1), site)
			})
		}
	}
}

// embedded returns the document in a field that the protocol declares as bytes.
func (g *generator) embedded(site string) []byte {
	var m wire.Message
	switch path.Ext(site) {
	case ".Metadata":
		m = new(wire.ConsumerProtocolSubscription)
	case ".Assignment":
		m = new(wire.ConsumerProtocolAssignment)
	case ".Records":
		return g.batch(site)
	default:
		return []byte(g.str(site, ""))
	}
	const version = 3
	g.fill(reflect.ValueOf(m).Elem(), site)
	return m.Append(wire.AppendInt16(nil, version), version)
}

func (g *generator) batch(site string) []byte {
	now := time.Now().UnixMilli()
	b := kmsg.RecordBatch{Magic: 2, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1, FirstTimestamp: now, MaxTimestamp: now}
	g.each(site, func() {
		r := kmsg.Record{OffsetDelta: b.NumRecords, Key: []byte(g.str(site+".Key", "k")), Value: []byte(g.payload(site + ".Value"))}
		g.fill(reflect.ValueOf(&r.Headers).Elem(), site+".Headers")
		r.Length = int32(len(r.AppendTo(nil)) - 1)
		b.Records = r.AppendTo(b.Records)
		b.NumRecords++
	})
	const lengthEnd, crcEnd = 12, 21
	b.LastOffsetDelta = b.NumRecords - 1
	encoded := b.AppendTo(nil)
	b.Length = int32(len(encoded) - lengthEnd)
	b.CRC = int32(crc32.Checksum(encoded[crcEnd:], crc32.MakeTable(crc32.Castagnoli)))
	return b.AppendTo(nil)
}

func (g *generator) request(key int16) wire.Request {
	api, _ := wire.LookupAPI(key)
	req := wire.NewRequest(key)
	if key == wire.APIKeyAdmin {
		req = new(wire.AdminRequest)
	}
	g.fill(reflect.ValueOf(req).Elem(), api.Name)
	return req
}

// plain returns a request in which nothing is inflated.
func (n *node) plain(key int16) wire.Request { return newGenerator(shape{}, n.known).request(key) }

// acquire obtains the group membership or the transaction that the fields of a request refer to.
func (n *node) acquire(key int16) {
	has := func(field string) bool { return reflect.ValueOf(n.plain(key)).Elem().FieldByName(field).IsValid() }
	switch {
	case has("ProducerId") && key != wire.APIKeyInitProducerId, has("Transactions"):
		var resp wire.InitProducerIdResponse
		n.until("there is a producer ID", func() bool {
			return n.ask("tenant", n.plain(wire.APIKeyInitProducerId), 1, &resp) && resp.ErrorCode == wire.None
		})
		n.known["ProducerId"] = int(resp.ProducerId)
		n.known["V3AndBelowProducerId"] = int(resp.ProducerId)
		n.ask("tenant", n.plain(wire.APIKeyAddOffsetsToTxn), 1, nil)
	case has("GenerationId"), has("Members"):
		var resp wire.JoinGroupResponse
		n.until("the group has a member", func() bool {
			return n.ask("tenant", n.plain(wire.APIKeyJoinGroup), 3, &resp) && resp.ErrorCode == wire.None
		})
		n.known["MemberId"] = resp.MemberId
		n.known["GenerationId"] = int(resp.GenerationId)
	}
}

// kafkaTargets returns the APIs that a node lists, and the private ones that clients can call.
func kafkaTargets(n *node) (all []target) {
	var listed wire.ApiVersionsResponse
	if !n.ask("admin", &wire.ApiVersionsRequest{}, 0, &listed) {
		n.t.Fatal("failed to list the APIs")
	}
	newest := map[int16]int16{wire.APIKeyAdmin: 0}
	for _, api := range listed.ApiKeys {
		newest[api.ApiKey] = api.MaxVersion
	}
	displays := regexp.MustCompile(`Describe|^List|^Metadata|^(Offset)?Fetch`)
	for _, key := range slices.Sorted(maps.Keys(newest)) {
		api, _ := wire.LookupAPI(key)
		all = append(all, target{
			name: api.Name, key: key, displays: displays.MatchString(api.Name),
			variants: slices.Compact([]int{int(newest[key]), int(api.MinVersion)}), // old versions have names instead of IDs
			prepare:  func(n *node, _ string) { n.acquire(key) },
			build: func(g *generator) input {
				req, version := g.request(key), int16(g.variant)
				return input{len(req.Append(nil, version)), func(n *node, user string) { n.ask(user, req, version, nil) }}
			},
		})
	}
	return all
}
