package api

import (
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// jsonText is a JSON document within an audit event.
type jsonText string

// MarshalJSON implements json.Marshaler.
func (t jsonText) MarshalJSON() ([]byte, error) { return []byte(t), nil }

// auditWriter converts protocol messages to JSON without their secrets. It omits all byte fields, which hold salts, password
// hashes and HMACs, and error messages, which may quote a rejected value.
type auditWriter struct {
	// limit is the size of a document after which lists are cut off, and truncated reports that this has happened.
	limit     int
	truncated bool
	// accepted is set if the change has passed validation. A rejected config could be a password under the wrong key.
	accepted   bool
	isResponse bool

	b            []byte
	brokerConfig bool // the current entry is the config resource of a broker
}

// document converts a message, in which the named lists are replaced with a selection of their entries.
func (w *auditWriter) document(message reflect.Value, lists []string, entries [][]reflect.Value) jsonText {
	selected := reflect.New(message.Type()).Elem()
	selected.Set(message)
	for i, name := range lists {
		if list := selected.FieldByName(name); list.IsValid() {
			list.Set(reflect.Append(reflect.Zero(list.Type()), entries[i]...))
		}
	}

	w.b = w.b[:0]
	w.value(selected)
	return jsonText(w.b)
}

// value appends any field of a message as JSON.
func (w *auditWriter) value(field reflect.Value) {
	field = reflect.Indirect(field)
	switch {
	case field.Kind() == reflect.Struct:
		w.object(field)
	case field.Kind() == reflect.Slice:
		w.list(field)
	case field.Kind() == reflect.String:
		text := logging.Clip(field.String())
		w.truncated = w.truncated || text != field.String()
		w.scalar(text)
	case field.Type() == reflect.TypeFor[wire.ErrorCode]():
		w.scalar(wire.ErrorCode(field.Int()).Name())
	case field.Type() == reflect.TypeFor[wire.UUID]():
		w.scalar(field.Interface().(wire.UUID).String())
	default:
		w.scalar(field.Interface())
	}
}

func (w *auditWriter) scalar(v any) {
	text, err := json.Marshal(v)
	if err != nil { // JSON has no infinity or NaN
		text = strconv.AppendQuote(nil, fmt.Sprint(v))
	}
	w.b = append(w.b, text...)
}

func (w *auditWriter) list(v reflect.Value) {
	w.b = append(w.b, '[')
	for i := range v.Len() {
		if len(w.b) > w.limit {
			w.truncated = true
			break
		}
		if i > 0 {
			w.b = append(w.b, ',')
		}
		w.value(v.Index(i))
	}
	w.b = append(w.b, ']')
}

// object appends a struct, with the first letter of each field name in lower case.
func (w *auditWriter) object(message reflect.Value) {
	isACL := message.FieldByName("PermissionType").IsValid()
	// In an ACL, ResourceType belongs to another enumeration. A resource precedes its configs, so isSecret can use its type.
	if kind := message.FieldByName("ResourceType"); kind.IsValid() && !isACL {
		w.brokerConfig = kind.Int() == int64(metadata.BrokerResource)
	}

	w.b = append(w.b, '{')
	begin := len(w.b)
	for i := range message.NumField() {
		name, field := message.Type().Field(i).Name, message.Field(i)
		if w.omits(name, field) {
			continue
		}

		if len(w.b) > begin {
			w.b = append(w.b, ',')
		}
		w.b = fmt.Appendf(w.b, `"%s%s":`, strings.ToLower(name[:1]), name[1:])
		switch {
		case name == "Value" && field.Kind() == reflect.Pointer && w.isSecret(message.FieldByName("Name").String()):
			w.scalar("[hidden]")
		case field.Kind() == reflect.Int8: // the protocol's enumerations
			w.scalar(enumName(name, int8(field.Int()), isACL))
		default:
			w.value(field)
		}
	}
	w.b = append(w.b, '}')
}

// omits reports whether a field is left out, because it may hold a secret, is empty or says nothing about the change.
func (w *auditWriter) omits(name string, field reflect.Value) bool {
	switch name {
	case "ErrorMessage", "CommittedMetadata", "ThrottleTimeMs", "TimeoutMs", "ValidateOnly", "TopicConfigErrorCode":
		return true
	case "Configs": // the response to CreateTopics lists all defaults
		return w.isResponse
	}
	switch field.Kind() {
	case reflect.Slice:
		return field.Len() == 0 || field.Type().Elem().Kind() == reflect.Uint8
	case reflect.Pointer, reflect.Array:
		return field.IsZero()
	}
	return false
}

// isSecret reports whether the value of a config must be hidden. An unknown key of a broker may be a plug-in's password.
func (w *auditWriter) isSecret(name string) bool {
	_, _, key := config.SplitListenerPrefix(name)
	def, known := config.Broker(key)
	return !w.accepted || def.Sensitive() || (w.brokerConfig && !known)
}

// auditEnums names the values of the protocol's enumerations, by field.
var auditEnums = map[string]map[int8]string{
	"PermissionType":  {int8(auth.Deny): "DENY", int8(auth.Allow): "ALLOW"},
	"PatternType":     {2: "MATCH", int8(auth.Literal): "LITERAL", int8(auth.Prefixed): "PREFIXED"},
	"ConfigOperation": {0: "SET", 1: "DELETE", 2: "APPEND", 3: "SUBTRACT"},
	"ElectionType":    {0: "PREFERRED", 1: "UNCLEAN"},
	"Mechanism":       {1: "SCRAM-SHA-256", 2: "SCRAM-SHA-512"},
	"ResourceType": {
		metadata.TopicResource: "Topic", metadata.BrokerResource: "Broker", metadata.BrokerLoggerResource: "BrokerLogger",
		metadata.ClientMetricsResource: "ClientMetrics", metadata.GroupResource: "Group",
	},
}

// enumName returns the name of an enumerated value, or its number.
func enumName(field string, value int8, isACL bool) string {
	field = strings.TrimSuffix(field, "Filter")
	switch {
	case !isACL: // the special cases below apply only to ACLs
	case value == 1: // in every enumeration of an ACL filter
		return "ANY"
	case field == "ResourceType":
		return auth.ResourceType(value).String()
	case field == "Operation":
		return auth.Operation(value).String()
	case field == "ResourcePatternType":
		field = "PatternType"
	}
	return cmp.Or(auditEnums[field][value], strconv.Itoa(int(value)))
}
