package store

import (
	"bytes"
	"crypto/md5"
	"encoding/base64"
	"encoding/json"
	"errors"
	"math"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/tidwall/gjson"

	"github.com/brolga-io/brolga/internal/client/schema"
)

// Record types, the keytype of a key.
const (
	schemaRecord        = "SCHEMA"
	configRecord        = "CONFIG"
	modeRecord          = "MODE"
	contextRecord       = "CONTEXT"
	deleteSubjectRecord = "DELETE_SUBJECT"
	clearSubjectRecord  = "CLEAR_SUBJECT"
	// noopRecord is ignored by other registries. With a context and an ID in its key, it records a retired ID.
	noopRecord = "NOOP"
)

// maxDepth is the nesting of JSON that gjson, which is recursive, may parse without a previous check of the depth.
const maxDepth = 1000

var errMalformed = errors.New("malformed record")

// key is the decoded key of a record.
type key struct {
	kind    string
	subject string // the context for contextRecord and noopRecord
	number  int32  // the version for schemaRecord, the ID for noopRecord
}

// Marshal returns the JSON of a value that is known to be encodable, without escaping HTML characters.
func Marshal(v any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		panic("BUG: " + err.Error())
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

// AppendString appends text as a JSON string.
func AppendString(b []byte, text string) []byte {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return append(b, Marshal(text)...)
		}
	}
	return append(append(append(b, '"'), text...), '"')
}

// append appends the key as Confluent's registry writes it.
func (k key) append(b []byte) []byte {
	b = AppendString(append(b, `{"keytype":`...), k.kind)
	switch {
	case k.kind == schemaRecord:
		b = AppendString(append(b, `,"subject":`...), k.subject)
		return append(strconv.AppendInt(append(b, `,"version":`...), int64(k.number), 10), `,"magic":1}`...)
	case k.kind == contextRecord:
		b = AppendString(append(b, `,"tenant":"default","context":`...), k.subject)
	case k.kind == noopRecord:
		b = AppendString(append(b, `,"context":`...), k.subject)
		b = strconv.AppendInt(append(b, `,"id":`...), int64(k.number), 10)
	case k.subject != "":
		b = AppendString(append(b, `,"subject":`...), k.subject)
	}
	return append(b, `,"magic":0}`...)
}

// parseObject validates a JSON object. Loading uses gjson, because encoding/json is several times slower.
func parseObject(text string) (gjson.Result, error) {
	// Unlike gjson, encoding/json limits the depth, so it checks the few texts that could be too deep first.
	mayBeDeep := len(text) > maxDepth && strings.Count(text, "[")+strings.Count(text, "{") > maxDepth
	if (mayBeDeep && !json.Valid([]byte(text))) || !gjson.Valid(text) {
		return gjson.Result{}, errMalformed
	}

	object := gjson.Parse(text)
	if !object.IsObject() {
		return object, errMalformed
	}
	return object, nil
}

// toInt32 returns a JSON number as a non-negative int32, or -1.
func toInt32(r gjson.Result) int32 {
	if r.Type != gjson.Number || r.Num < 0 || r.Num > math.MaxInt32 {
		return -1
	}
	return int32(r.Num)
}

// decodeKey returns the fields that it could read even if the key is malformed.
func decodeKey(text string) (k key, err error) {
	object, err := parseObject(text)
	object.ForEach(func(name, value gjson.Result) bool {
		switch name.Str {
		case "keytype":
			k.kind = value.Str
		case "subject", "context":
			k.subject = value.Str
		case "version", "id":
			k.number = toInt32(value)
		}
		return true
	})

	if k.kind == schemaRecord && k.number < 1 {
		err = errMalformed
	}
	return k, err
}

// Version is a schema registered under a subject. It is immutable, apart from Digests.
type Version struct {
	Subject    string
	Number, ID int32
	Deleted    bool
	GUID       GUID
	// Timestamp is the time of the record in Unix milliseconds.
	Timestamp  int64
	Type       schema.Type
	References []Reference
	// Literal is the schema text as a JSON string, with quotes.
	Literal string
	// Digests caches hashes of the parsed schema for the caller.
	Digests *atomic.Pointer[Digests]

	offset int64
	raw    string // the record's value, with any fields that are not known here; Literal is a part of it
	// metadata and ruleSet are parts of raw too. Decoded, they can be ten times as large.
	metadata, ruleSet string
	charge            charge
}

// Digests are the SHA-256 hashes of a schema's canonical and normalized text, and of what it imports.
type Digests struct{ Canonical, Normalized, Imported [32]byte }

// Text returns the schema text.
func (v *Version) Text() string { return gjson.Parse(v.Literal).Str }

// Metadata decodes the version's metadata, which may be nil.
func (v *Version) Metadata() *Metadata { return decodeValid[Metadata](v.metadata) }

// RuleSet decodes the version's rules, which may be nil.
func (v *Version) RuleSet() *RuleSet { return decodeValid[RuleSet](v.ruleSet) }

// Annotated reports whether the version has metadata or rules.
func (v *Version) Annotated() bool { return v.metadata != "" || v.ruleSet != "" }

// Size estimates the memory that the version retains.
func (v *Version) Size() int { return int(v.charge.Bytes) }

func decodeValid[T any](text string) *T {
	if text == "" {
		return nil
	}
	var value *T
	_ = json.Unmarshal([]byte(text), &value) // decodeVersion has checked it
	return value
}

// Content returns the version's content.
func (v *Version) Content() *Content {
	return &Content{Type: v.Type, References: v.References, Metadata: v.Metadata(), RuleSet: v.RuleSet(), Text: v.Text()}
}

func (v *Version) key() key { return key{schemaRecord, v.Subject, v.Number} }

// decodeVersion decodes the value of a schemaRecord. scratch is a reusable buffer. If the value is malformed, the
// version is returned anyway, with its ID if that could be read and -1 otherwise.
func decodeVersion(k key, raw string, scratch *[]byte) (*Version, error) {
	version := &Version{Subject: k.subject, Number: k.number, ID: -1, Type: schema.Avro, Digests: new(atomic.Pointer[Digests]), raw: raw}
	object, err := parseObject(raw)
	if err != nil {
		return version, err
	}

	version.charge = chargeOf(k, raw)
	var annotations Content
	var text string
	var storedGUID []byte
	object.ForEach(func(name, value gjson.Result) bool {
		switch name.Str {
		case "id":
			version.ID = toInt32(value)
		case "schema":
			if value.Type == gjson.String {
				text, version.Literal = value.Str, value.Raw
			}
		case "schemaType":
			if value.Str != "" {
				version.Type = schema.Type(value.Str)
			}
		case "deleted":
			version.Deleted = value.Bool()
		case "md5":
			storedGUID, _ = base64.StdEncoding.DecodeString(value.Str) // derived below if it is invalid
		case "references":
			if value.Raw != "[]" {
				err = errors.Join(err, json.Unmarshal([]byte(value.Raw), &version.References))
			}
		case "metadata":
			err = errors.Join(err, json.Unmarshal([]byte(value.Raw), &annotations.Metadata))
			version.metadata = value.Raw
		case "ruleSet":
			err = errors.Join(err, json.Unmarshal([]byte(value.Raw), &annotations.RuleSet))
			version.ruleSet = value.Raw
		}
		return true
	})
	if version.ID < 0 || version.Literal == "" {
		return version, errMalformed
	}

	if len(storedGUID) == len(version.GUID) {
		version.GUID = GUID(storedGUID)
	} else {
		annotations.References = version.References
		*scratch = annotations.appendAnnotations(append((*scratch)[:0], text...))
		version.GUID = md5.Sum(*scratch)
	}
	return version, err
}

// Config is the configuration of a subject or a context. Zero fields are inherited.
type Config struct {
	Alias              string    `json:"alias,omitempty"`
	AliasForDeks       string    `json:"aliasForDeks,omitempty"`
	Normalize          *bool     `json:"normalize,omitempty"`
	ValidateFields     *bool     `json:"validateFields,omitempty"`
	ValidateNewSchemas *bool     `json:"validateNewSchemas,omitempty"`
	ValidateRules      *bool     `json:"validateRules,omitempty"`
	Level              string    `json:"compatibilityLevel,omitempty"`
	Policy             string    `json:"compatibilityPolicy,omitempty"`
	CompatibilityGroup string    `json:"compatibilityGroup,omitempty"`
	DefaultMetadata    *Metadata `json:"defaultMetadata,omitempty"`
	OverrideMetadata   *Metadata `json:"overrideMetadata,omitempty"`
	DefaultRuleSet     *RuleSet  `json:"defaultRuleSet,omitempty"`
	OverrideRuleSet    *RuleSet  `json:"overrideRuleSet,omitempty"`

	raw string // the record's value, with any fields that are not known here
}

// Fields are the members of a JSON object.
type Fields = map[string]json.RawMessage

// fieldsOf returns the members of a stored value, or an empty map for "".
func fieldsOf(raw string) Fields {
	fields := Fields{}
	_ = json.Unmarshal([]byte(raw), &fields) // validated when the record was applied
	return fields
}
