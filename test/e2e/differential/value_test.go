//go:build integration

package differential

import (
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// value is a message in a form that can be compared between brokers. It has either a text or children, whose keys are
// ".Field" in a struct and "[key]" in a list.
type value struct {
	text     string
	children map[string]*value
}

var usualDefaults = []string{"", "0", "-1", "-2147483648", "false", "null", "{}", "NONE"}

// String omits the fields that have a usual default value, to keep transcripts readable.
func (v *value) String() string {
	switch {
	case v == nil:
		return "absent"
	case v.children == nil && len(v.text) > 120:
		return fmt.Sprintf("%.60s… (%d bytes)", v.text, len(v.text))
	case v.children == nil:
		return v.text
	}
	var parts []string
	for _, key := range slices.Sorted(maps.Keys(v.children)) {
		text := v.children[key].String()
		switch name, isField := strings.CutPrefix(key, "."); {
		case !isField:
			parts = append(parts, text)
		case text == "-1" && strings.HasSuffix(name, "MemberEpoch"), !slices.Contains(usualDefaults, text):
			parts = append(parts, name+":"+text)
		}
	}
	return "{" + strings.Join(parts, " ") + "}"
}

// compare returns the fields below path that differ. code is the error code of the enclosing element.
func compare(path, code string, kafka, brolga *value) []Mismatch {
	if kafka == nil || brolga == nil || kafka.children == nil || brolga.children == nil {
		if kafka.String() == brolga.String() && kafka.text == brolga.text {
			return nil
		}
		return []Mismatch{{Field: path, Error: code, Kafka: kafka.String(), Brolga: brolga.String()}}
	}
	if own := kafka.children[".ErrorCode"].String(); own != "absent" && own != "NONE" && own == brolga.children[".ErrorCode"].String() {
		code = own
	}
	keys := slices.AppendSeq(slices.Collect(maps.Keys(kafka.children)), maps.Keys(brolga.children))
	slices.Sort(keys)
	var mismatches []Mismatch
	for _, key := range slices.Compact(keys) {
		mismatches = append(mismatches, compare(path+key, code, kafka.children[key], brolga.children[key])...)
	}
	return mismatches
}

// normalizer replaces what is arbitrary in one broker's messages: generated IDs, the current time, ports and the order of sets.
type normalizer struct {
	prefix  string            // the prefix of the sequence's names, which is removed
	aliases map[string]string // generated ID → its name
	counts  map[string]int
	client  string // the instance ID or else the client ID of the current request
}

func newNormalizer(prefix string) *normalizer {
	return &normalizer{prefix: prefix, aliases: map[string]string{}, counts: map[string]int{}}
}

// alias numbers the IDs of one kind in the order of their first appearance.
func (n *normalizer) alias(kind, id string) string {
	if n.aliases[id] == "" {
		n.counts[kind]++
		n.aliases[id] = fmt.Sprintf("%s#%d", kind, n.counts[kind])
	}
	return n.aliases[id]
}

func (n *normalizer) producer(id int64) string {
	if id <= 0 || id >= unknownProducerID {
		return fmt.Sprint(id)
	}
	return n.alias("producer", fmt.Sprint(id))
}

// The records of the test have timestamps before startTime, so every later one was read from a broker's clock.
var (
	startTime  = time.Now().UnixMilli()
	recordTime = startTime - time.Hour.Milliseconds()
)

func timestamp(ms int64) string {
	switch {
	case ms >= startTime && ms <= time.Now().UnixMilli():
		return "now"
	case ms >= recordTime && ms < startTime:
		return fmt.Sprintf("T+%d", ms-recordTime)
	}
	return fmt.Sprint(ms)
}

// generatedMemberID matches the member ID of a classic member: its client ID or instance ID, and a UUID.
var generatedMemberID = regexp.MustCompile(`^(?:.*-[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[\w-]{21}[AQgw])$`)

// sequenceName matches the names that belong to any sequence.
var sequenceName = regexp.MustCompile(`^seq\d+-`)

// memberKind returns the client ID or instance ID with which a member ID starts, except in Kafka's consumer groups.
func (n *normalizer) memberKind(id string) string {
	const uuidLength = 36
	if len(id) > uuidLength {
		return id[:len(id)-uuidLength-1]
	}
	return n.client
}

func (n *normalizer) text(s string) string {
	return strings.ReplaceAll(s, n.prefix, "")
}

func (n *normalizer) message(m wire.Message) *value {
	return n.convert("", reflect.ValueOf(m))
}

func (n *normalizer) convert(field string, v reflect.Value) *value {
	if (v.Kind() == reflect.Pointer || v.Kind() == reflect.Slice) && v.IsNil() {
		return &value{text: "null"}
	}
	switch typed := v.Interface().(type) {
	case wire.ErrorCode:
		return &value{text: typed.Name()}
	case wire.UUID:
		if typed.IsZero() {
			return &value{text: "0"}
		}
		if typed[0] == 1 && typed[1] == 0 && typed[2] == 0 { // see call.topicID
			return &value{text: "unknown-" + string(typed[15])}
		}
		return &value{text: n.alias("topic", typed.String())}
	case string:
		if field == "ClusterId" {
			return &value{text: n.alias("cluster", typed)}
		}
		if (field == "MemberId" || field == "Leader") && generatedMemberID.MatchString(typed) {
			return &value{text: n.alias(n.memberKind(typed), typed)}
		}
		return &value{text: n.text(typed)}
	case wire.FetchResponsePartitionData:
		irrelevant := func(t wire.FetchResponseAbortedTransaction) bool { return t.FirstOffset >= typed.LastStableOffset }
		typed.AbortedTransactions = slices.DeleteFunc(slices.Clone(typed.AbortedTransactions), irrelevant)
		return n.fields(reflect.ValueOf(typed))
	case []wire.ShareFetchResponseAcquiredRecords:
		return deliveries(typed)
	case []byte:
		return n.bytes(field, typed)
	}
	switch {
	case v.Kind() == reflect.Pointer:
		return n.convert(field, v.Elem())
	case v.Kind() == reflect.Slice:
		return n.list(field, v)
	case v.Kind() == reflect.Struct:
		return n.fields(v)
	case strings.Contains(field, "ProducerId"):
		return &value{text: n.producer(v.Int())}
	case field == "SessionId" && v.Int() != 0:
		return &value{text: n.alias("session", fmt.Sprint("session", v.Int()))}
	case field == "Port" && v.CanInt() && v.Int() > 0:
		return &value{text: "port"}
	case v.Kind() == reflect.Int64 && strings.Contains(field, "Time"):
		return &value{text: timestamp(v.Int())}
	}
	return &value{text: fmt.Sprint(v.Interface())}
}

func (n *normalizer) fields(v reflect.Value) *value {
	result := &value{children: map[string]*value{}}
	n.aliasTopic(v)
	for i := range v.NumField() {
		name := v.Type().Field(i).Name
		if name != "RecordsAt" && name != "RecordsSize" { // not part of the protocol
			result.children["."+name] = n.convert(name, v.Field(i))
		}
	}
	return result
}

// aliasTopic names the ID of a topic after the topic. The order of first appearance would be arbitrary in a list.
func (n *normalizer) aliasTopic(v reflect.Value) {
	id, name := v.FieldByName("TopicId"), reflect.Indirect(v.FieldByName("Name"))
	if id.IsValid() && name.IsValid() && !id.IsZero() {
		n.alias(n.text(name.String()), id.Interface().(wire.UUID).String())
	}
}

// identifyingFields are the fields by which clients look up the elements of a list.
var identifyingFields = []string{
	"Name", "Topic", "TopicName", "TopicId", "Index", "Partition", "PartitionIndex", "GroupId", "MemberId", "TransactionalId", "ProducerId",
	"ResourceType", "ResourceName", "PatternType", "Principal", "Operation", "PermissionType", "Key", "Entity", "EntityType",
	"SubtopologyId", "StatusCode", "UserEndpoint", "FirstOffset", "BatchIndex",
}

// orderedLists are the lists in which the position of an element has a meaning.
var orderedLists = []string{"Synonyms", "Protocols", "AcknowledgeTypes", "ReplicaNodes", "Ops"}

func (n *normalizer) list(field string, v reflect.Value) *value {
	result := &value{children: map[string]*value{}}
	position := 0
	for _, e := range elementsOf(v) {
		if n.foreign(e) {
			continue
		}
		element := n.convert(field, e)
		key := element.identity()
		if key == "" || slices.Contains(orderedLists, field) {
			key = fmt.Sprint(position)
			position++
		}
		if earlier := result.children["["+key+"]"]; earlier != nil && field == "Responses" && element.children[".Partitions"] != nil {
			// A fetch session rotates its partitions, and Kafka repeats a topic whose partitions are no longer adjacent.
			maps.Copy(earlier.children[".Partitions"].children, element.children[".Partitions"].children)
			continue
		}
		for result.children["["+key+"]"] != nil {
			key += "'"
		}
		result.children["["+key+"]"] = element
	}
	if v.Len() > 0 && len(result.children) == 0 {
		return &value{text: "null"} // like a list that was decoded without elements
	}
	return result
}

// elementsOf returns the elements of a slice. It sorts groups, so that their members' IDs appear in the same order for both brokers.
func elementsOf(v reflect.Value) (elements []reflect.Value) {
	for i := range v.Len() {
		elements = append(elements, v.Index(i))
	}
	if len(elements) > 0 && elements[0].Kind() == reflect.Struct && elements[0].FieldByName("GroupId").IsValid() {
		groupID := func(e reflect.Value) string { return e.FieldByName("GroupId").String() }
		slices.SortStableFunc(elements, func(a, b reflect.Value) int { return strings.Compare(groupID(a), groupID(b)) })
	}
	return elements
}

// foreign reports whether the element of a list belongs to another sequence.
func (n *normalizer) foreign(v reflect.Value) bool {
	if v.Kind() != reflect.Struct {
		return false
	}
	for _, field := range []string{"GroupId", "TransactionalId", "ResourceName"} {
		if name := v.FieldByName(field); name.Kind() == reflect.String && sequenceName.MatchString(name.String()) {
			return !strings.HasPrefix(name.String(), n.prefix)
		}
	}
	return false
}

func (v *value) identity() string {
	if v.children == nil {
		return v.text
	}
	var parts []string
	for _, field := range identifyingFields {
		child := v.children["."+field]
		if child == nil || child.String() == "" || child.text == "null" {
			continue
		}
		if (field == "TopicId" && len(parts) > 0) || (field == "ProducerId" && len(parts) > 0) {
			continue
		}
		parts = append(parts, child.String())
	}
	if v.children[".Principal"] != nil {
		parts = append(parts, v.children[".Host"].text)
	}
	return strings.Join(parts, " ")
}

// deliveries lists the delivery count of each offset. How adjacent offsets are grouped into ranges is arbitrary.
func deliveries(ranges []wire.ShareFetchResponseAcquiredRecords) *value {
	var offsets []string
	for _, r := range ranges {
		for offset := r.FirstOffset; offset <= r.LastOffset; offset++ {
			offsets = append(offsets, fmt.Sprintf("%d×%d", offset, r.DeliveryCount))
		}
	}
	return &value{text: "(" + strings.Join(offsets, " ") + ")"}
}

// bytes decodes record batches and the messages of the consumer protocol, which contain names and sets.
func (n *normalizer) bytes(field string, b []byte) *value {
	var embedded wire.Message
	var err error
	switch {
	case field == "Records":
		return n.batches(b)
	case strings.HasSuffix(field, "Metadata"):
		var subscription wire.ConsumerProtocolSubscription
		subscription, err = wire.DecodeSubscription(b)
		embedded = &subscription
	case strings.HasSuffix(field, "Assignment"):
		var assignment wire.ConsumerProtocolAssignment
		assignment, err = wire.DecodeAssignment(b)
		embedded = &assignment
	}
	if embedded == nil || err != nil {
		return &value{text: strings.Trim(fmt.Sprintf("%q", b), `"`)}
	}
	result := n.message(embedded)
	result.children[".Version"] = &value{text: fmt.Sprint(b[1])}
	return result
}

func (n *normalizer) batches(b []byte) *value {
	result := &value{children: map[string]*value{}}
	err := batch.ForEach(b, func(h batch.Header, raw []byte) error {
		result.children[fmt.Sprintf("[%03d]", len(result.children))] = n.convert("", reflect.ValueOf(summarize(h, raw)))
		return nil
	})
	if err != nil {
		result.children["[rest]"] = &value{text: "incomplete"}
	}
	return result
}

// batchSummary has the names that the normalizer recognizes.
type batchSummary struct {
	BaseOffset, ProducerId, MaxTimestamp int64
	LeaderEpoch, BaseSequence            int32
	ProducerEpoch                        int16
	Attributes                           string
	Contents                             string
}

func summarize(h batch.Header, raw []byte) batchSummary {
	return batchSummary{
		BaseOffset: h.BaseOffset, ProducerId: h.ProducerID, MaxTimestamp: h.MaxTimestamp, LeaderEpoch: h.PartitionLeaderEpoch,
		BaseSequence: h.BaseSequence, ProducerEpoch: h.ProducerEpoch, Attributes: fmt.Sprintf("%#x", h.Attributes), Contents: contents(h, raw),
	}
}

func contents(h batch.Header, raw []byte) string {
	r, err := batch.NewReader(raw, batch.OutputCap(len(raw)))
	if err != nil {
		return err.Error()
	}
	var records []string
	for r.Next() {
		record := r.Record()
		format := "%d %s %.8q=%.8q"
		if h.IsControl() {
			format = "%d %s %x=%x"
		}
		records = append(records, fmt.Sprintf(format, record.Offset, timestamp(record.Timestamp), record.Key, record.Value))
	}
	return "(" + strings.Join(records, ", ") + ")"
}
