package apply

import (
	"cmp"
	"encoding/json"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/client/schema"
)

// schemaEntry is an entry of the schemas section. Several entries for a subject are its versions, oldest first.
type schemaEntry struct {
	Subject string `yaml:"subject"`
	// Label identifies the entry in references. Version numbers cannot, because they differ between registries.
	Label         string      `yaml:"label,omitempty"`
	Type          string      `yaml:"type"`
	Compatibility string      `yaml:"compatibility,omitempty"`
	References    []reference `yaml:"references,omitempty"`
	Schema        string      `yaml:"schema"`
	Metadata      string      `yaml:"metadata,omitempty"` // JSON, like RuleSet
	RuleSet       string      `yaml:"ruleSet,omitempty"`

	file string // the path that Schema was read from, or ""
	line int
}

// reference names a schema that another one imports. Without a version or a label, it is the subject's last entry in the
// file or, failing that, its latest version in the registry.
type reference struct {
	Name    string `yaml:"name"`
	Subject string `yaml:"subject"`
	Version int    `yaml:"version,omitempty"`
	Label   string `yaml:"label,omitempty"`

	entry *schemaEntry // nil unless the file has the schema
	line  int
}

func (s *schemaEntry) schemaType() schema.Type { return schema.Type(strings.ToUpper(s.Type)) }

func parseSchema(o *object) *schemaEntry {
	o.require("subject")
	entry := &schemaEntry{
		Subject: o.text("subject"), Type: o.choice("type", schemaTypeNames), Schema: o.text("schema"), Label: o.text("label"),
		Compatibility: o.choice("compatibility", levelNames), References: entries(o, "references", "a reference", parseReference),
		Metadata: o.jsonObject("metadata"), RuleSet: o.jsonObject("ruleSet"), line: o.node.Line,
	}

	if o.has("file") == o.has("schema") {
		o.reject("file", `a schema requires either the field "file" or the field "schema"`)
	}
	if file := o.text("file"); file != "" {
		path, text, err := o.referredFile(file)
		entry.file = path
		if err != nil {
			o.reject("file", "failed to read the schema: %w", err)
		} else if len(text) == 0 {
			o.reject("file", "%s is empty", file)
		}
		entry.Schema = string(text)
		entry.Type = cmp.Or(entry.Type, map[string]string{".avsc": "avro", ".proto": "protobuf"}[filepath.Ext(file)])
	}
	if entry.Type == "" {
		o.require("type")
	}

	if entry.Compatibility != "" {
		o.define("the compatibility of subject", entry.Subject)
	}

	// A subject's entries must be in one file, so that the order of its versions does not depend on the names of files. Lines are numbered
	// across files (see sources), so first is below base if the subject is new, or if it is in an earlier file, which define rejects.
	if first := o.defined["subject "+entry.Subject]; first < o.source.base {
		o.define("subject", entry.Subject)
	}
	o.define("for subject "+entry.Subject+", label", entry.Label)
	return entry
}

func (o *object) jsonObject(field string) string {
	text := o.text(field)
	if text != "" && json.Unmarshal([]byte(text), new(map[string]any)) != nil {
		o.reject(field, "%s must be a string that contains a JSON object", field)
	}
	return text
}

func parseReference(o *object) reference {
	o.require("name", "subject")
	if o.has("version") && o.has("label") {
		o.reject("label", "a reference has either a version or a label")
	}
	return reference{
		Name: o.text("name"), Subject: o.text("subject"), Version: o.count("version", math.MaxInt32), Label: o.text("label"), line: o.node.Line,
	}
}

// linkSchemas resolves the references within the file, and parses the schemas that need no registry for that.
func (p *parser) linkSchemas(all []*schemaEntry) {
	sources := map[*schemaEntry]schema.Source{}
	for i, entry := range all {
		// A schema that is already registered may have mistakes. NewPlan is strict with the others.
		source := schema.Source{Type: entry.schemaType(), Text: entry.Schema, Lenient: true}
		// A schema can be parsed now only if the schemas that it imports are all in the file and have been parsed.
		complete := entry.Schema != "" && entry.Type != ""
		for j := range entry.References {
			ref := &entry.References[j]
			p.link(ref, all, i)
			imported, ok := sources[ref.entry]
			complete = complete && ok
			addDependency(&source, ref.Name, imported)
		}

		if !complete {
			continue
		}
		if _, err := schema.Parse(source); err != nil {
			p.addf(entry.line, "invalid %s schema for subject %s: %w", entry.Type, entry.Subject, err)
			continue
		}
		sources[entry] = source
	}
}

// link finds the entry that a reference of all[from] denotes.
func (p *parser) link(ref *reference, all []*schemaEntry, from int) {
	if ref.Version > 0 {
		return
	}

	subject := ref.qualified(all[from])
	for i, candidate := range slices.Backward(all) {
		if candidate.Subject != subject || (ref.Label != "" && ref.Label != candidate.Label) {
			continue
		}
		if i < from {
			ref.entry = candidate
		} else {
			p.addf(ref.line, "a schema must come after those that it references; move the entry on %s up", p.sources.describe(candidate.line))
		}
		return
	}

	if ref.Label != "" {
		p.addf(ref.line, "subject %s has no entry with the label %q", subject, ref.Label)
	}
}

// addDependency adds an imported schema after its own dependencies.
func addDependency(to *schema.Source, name string, imported schema.Source) {
	for _, d := range append(slices.Clone(imported.Dependencies), schema.Dependency{Name: name, Text: imported.Text}) {
		if !slices.ContainsFunc(to.Dependencies, func(other schema.Dependency) bool { return other.Name == d.Name }) {
			to.Dependencies = append(to.Dependencies, d)
		}
	}
}
