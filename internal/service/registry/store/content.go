package store

import (
	"crypto/md5"
	"encoding/binary"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/schema"
)

// Content is everything that a schema ID stands for.
type Content struct {
	Type       schema.Type `json:"schemaType,omitempty"`
	References []Reference `json:"references,omitempty"`
	Metadata   *Metadata   `json:"metadata,omitempty"`
	RuleSet    *RuleSet    `json:"ruleSet,omitempty"`
	Text       string      `json:"schema"`
}

// Reference names a schema that another one imports. Subject is relative to the context of the importing schema.
type Reference struct {
	Name    string `json:"name"`
	Subject string `json:"subject"`
	Version int32  `json:"version"`
}

// Metadata annotates a schema.
type Metadata struct {
	Tags       map[string][]string `json:"tags,omitempty"`
	Properties map[string]string   `json:"properties,omitempty"`
	Sensitive  []string            `json:"sensitive,omitempty"`
}

// RuleSet holds the rules that clients execute when they serialize and deserialize records.
type RuleSet struct {
	MigrationRules []Rule `json:"migrationRules,omitempty"`
	DomainRules    []Rule `json:"domainRules,omitempty"`
	EncodingRules  []Rule `json:"encodingRules,omitempty"`
	EnableAt       string `json:"enableAt,omitempty"`
}

// Rule is one rule of a RuleSet.
type Rule struct {
	Name      string            `json:"name"`
	Doc       string            `json:"doc,omitempty"`
	Kind      string            `json:"kind,omitempty"`
	Mode      string            `json:"mode,omitempty"`
	Type      string            `json:"type,omitempty"`
	Tags      []string          `json:"tags,omitempty"`
	Params    map[string]string `json:"params,omitempty"`
	Expr      string            `json:"expr,omitempty"`
	OnSuccess string            `json:"onSuccess,omitempty"`
	OnFailure string            `json:"onFailure,omitempty"`
	Disabled  bool              `json:"disabled"`
}

// GUID identifies a schema by its content, across contexts and registries.
type GUID [16]byte

// String formats the GUID as a UUID.
func (g GUID) String() string { return string(g.Append(nil)) }

// Append appends the GUID to b, formatted as a UUID.
func (g GUID) Append(b []byte) []byte {
	for _, part := range [][]byte{g[:4], g[4:6], g[6:8], g[8:10]} {
		b = append(hex.AppendEncode(b, part), '-')
	}
	return hex.AppendEncode(b, g[10:])
}

// ParseGUID parses a UUID, with or without hyphens.
func ParseGUID(text string) (GUID, bool) {
	b, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	if err != nil || len(b) != len(GUID{}) {
		return GUID{}, false
	}
	return GUID(b), true
}

// GUID returns the GUID that Confluent's registry derives for the content (Schema.updateHash). It is an MD5 hash that
// does not cover the type, so equal GUIDs do not prove equal content.
func (c *Content) GUID() GUID { return md5.Sum(c.appendAnnotations([]byte(c.Text))) }

// appendAnnotations appends the part of the GUID's input that follows the schema text.
func (c *Content) appendAnnotations(b []byte) []byte {
	add := func(texts ...string) {
		for _, text := range texts {
			b = append(b, text...)
		}
	}
	addMap := func(m map[string]string) {
		for _, key := range slices.Sorted(maps.Keys(m)) {
			add(key, m[key])
		}
	}

	for _, r := range c.References {
		add(r.Name, r.Subject)
		b = binary.BigEndian.AppendUint32(b, uint32(r.Version))
	}

	if m := c.Metadata; m != nil {
		add("\x01")
		for _, path := range slices.Sorted(maps.Keys(m.Tags)) {
			add(path)
			add(sortedSet(m.Tags[path])...)
		}
		addMap(m.Properties)
		add(sortedSet(m.Sensitive)...)
	}

	if s := c.RuleSet; s != nil {
		add("\x01")
		for _, r := range s.All() {
			add(r.Name, r.Doc, r.Kind, r.Mode, r.Type)
			add(sortedSet(r.Tags)...)
			addMap(r.Params)
			add(r.Expr, r.OnSuccess, r.OnFailure)
			if r.Disabled {
				add("\x01")
			}
		}
		add(s.EnableAt)
	}
	return b
}

func sortedSet(items []string) []string { return slices.Compact(slices.Sorted(slices.Values(items))) }

// Equal reports whether both have the same type, text, references, metadata and rules.
func (c *Content) Equal(other *Content) bool {
	return c.Type == other.Type && c.Text == other.Text && slices.Equal(c.References, other.References) &&
		c.Metadata.Equal(other.Metadata) && c.RuleSet.Equal(other.RuleSet)
}

// Property returns a property, or "". m may be nil.
func (m *Metadata) Property(name string) string {
	if m == nil {
		return ""
	}
	return m.Properties[name]
}

// WithProperty returns a copy in which a property is set, or removed if value is empty. m may be nil.
func (m *Metadata) WithProperty(name, value string) *Metadata {
	if m.Property(name) == value {
		return m
	}

	out := m.Merge(&Metadata{Properties: map[string]string{name: value}})
	if value == "" {
		delete(out.Properties, name)
	}
	return out
}

// Merge returns m overlaid with over, with sorted sets. Either may be nil; the result is nil if both are.
func (m *Metadata) Merge(over *Metadata) *Metadata {
	if m == nil && over == nil {
		return nil
	}

	out := &Metadata{Tags: map[string][]string{}, Properties: map[string]string{}}
	for _, layer := range []*Metadata{m, over} {
		if layer == nil {
			continue
		}
		for path, tags := range layer.Tags {
			out.Tags[path] = append([]string{}, sortedSet(tags)...)
		}
		maps.Copy(out.Properties, layer.Properties)
		out.Sensitive = sortedSet(append(out.Sensitive, layer.Sensitive...))
	}
	return out
}

// Equal reports whether both have the same entries. nil equals empty metadata.
func (m *Metadata) Equal(other *Metadata) bool {
	return m == other || string(Marshal(m.Merge(&Metadata{}))) == string(Marshal(other.Merge(&Metadata{})))
}

// All returns the rules of all phases. s may be nil.
func (s *RuleSet) All() []Rule {
	if s == nil {
		return nil
	}
	return slices.Concat(s.MigrationRules, s.DomainRules, s.EncodingRules)
}

// Merge returns s followed by over, whose rules replace those with the same name. Either may be nil; the result is nil
// if both are.
func (s *RuleSet) Merge(over *RuleSet) *RuleSet {
	if s == nil {
		return over
	}
	if over == nil {
		return s
	}

	merge := func(base, added []Rule) []Rule {
		replaced := map[string]bool{}
		for _, r := range added {
			replaced[r.Name] = true
		}
		return append(slices.DeleteFunc(slices.Clone(base), func(r Rule) bool { return replaced[r.Name] }), added...)
	}

	out := &RuleSet{
		MigrationRules: merge(s.MigrationRules, over.MigrationRules),
		DomainRules:    merge(s.DomainRules, over.DomainRules),
		EncodingRules:  merge(s.EncodingRules, over.EncodingRules),
		EnableAt:       over.EnableAt,
	}
	if out.EnableAt == "" {
		out.EnableAt = s.EnableAt
	}
	return out
}

// Equal reports whether both have the same rules. nil equals an empty rule set.
func (s *RuleSet) Equal(other *RuleSet) bool {
	return s == other || string(Marshal(s.Merge(&RuleSet{}))) == string(Marshal(other.Merge(&RuleSet{})))
}
