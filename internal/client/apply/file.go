package apply

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Kind is a kind of resource, and the name of its section in the file.
type Kind string

// The kinds of resources.
const (
	Configs Kind = "configs"
	Topics  Kind = "topics"
	Groups  Kind = "groups"
	Users   Kind = "users"
	Roles   Kind = "roles"
	ACLs    Kind = "acls"
	Quotas  Kind = "quotas"
	Schemas Kind = "schemas"
)

// Kinds returns all kinds of resources.
func Kinds() []Kind { return []Kind{Configs, Topics, Groups, Users, Roles, ACLs, Quotas, Schemas} }

// File holds the validated resources of one or more YAML files, including the passwords and schemas that they refer to.
type File struct {
	name     string
	sources  sources
	sections map[Kind]int // the first line of each section that is present
	document
}

// document has the layout of the file. The yaml tags serve only Export. The json tag keeps the Digest of a file without groups.
type document struct {
	Configs map[string]string `yaml:"configs,omitempty"`
	Topics  []topic           `yaml:"topics,omitempty"`
	Groups  []group           `yaml:"groups,omitempty" json:",omitempty"`
	Users   []user            `yaml:"users,omitempty"`
	Roles   []role            `yaml:"roles,omitempty"`
	ACLs    []aclEntry        `yaml:"acls,omitempty"`
	Quotas  []quotaEntry      `yaml:"quotas,omitempty"`
	Schemas []*schemaEntry    `yaml:"schemas,omitempty"`
}

// HasSchemas reports whether applying the file requires a schema registry.
func (f *File) HasSchemas() bool { return len(f.Schemas) > 0 }

// Digest identifies the resources in the file. It does not depend on comments, formatting or passwords.
func (f *File) Digest() string {
	text, _ := json.Marshal(f.document) // it consists of strings and numbers
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

func (f *File) has(kind Kind) bool { return f.sections[kind] > 0 }

// parse validates YAML files and merges them. The error lists all problems.
func (p *parser) parse(files ...source) (*File, error) {
	p.defined = map[string]int{}
	merged := &File{sections: map[Kind]int{}}

	base := 1
	for _, file := range files {
		file.base = base
		base += len(file.text) + 2 // more than it has lines
		p.source = file
		p.sources = append(p.sources, file)
		if root := p.root(file.text); root != nil {
			merged.add(p.object(root, "the file"))
		}
	}

	p.linkSchemas(merged.Schemas)
	if err := p.err(); err != nil {
		return nil, err
	}

	merged.sources = p.sources
	merged.name = merged.sources.String()
	return merged, nil
}

// add adds the sections of one YAML file.
func (f *File) add(top *object) {
	for _, kind := range Kinds() {
		if n := top.take(string(kind)); n != nil && !f.has(kind) {
			f.sections[kind] = n.Line
		}
	}

	configs := top.settings("configs", checkClusterConfig)
	for _, key := range sortedKeys(configs) {
		section := object{parser: top.parser, node: top.take("configs")}
		section.define("config", key)
	}
	if f.Configs == nil {
		f.Configs = configs
	} else {
		maps.Copy(f.Configs, configs)
	}

	f.Topics = append(f.Topics, entries(top, "topics", "a topic", parseTopic)...)
	f.Groups = append(f.Groups, entries(top, "groups", "a group", parseGroup)...)
	f.Users = append(f.Users, entries(top, "users", "a user", parseUser)...)
	f.Roles = append(f.Roles, entries(top, "roles", "a role", parseRole)...)
	f.ACLs = append(f.ACLs, entries(top, "acls", "an ACL", parseACL)...)
	f.Quotas = append(f.Quotas, entries(top, "quotas", "a quota", parseQuota)...)
	f.Schemas = append(f.Schemas, entries(top, "schemas", "a schema", parseSchema)...)
	top.rejectUnknown()
}

// renumber adds base to the lines of n and of the nodes below it.
func renumber(n *yaml.Node, base int) {
	n.Line += base
	for _, child := range n.Content {
		renumber(child, base)
	}
}

// root returns the only document in text, or nil after reporting why there is none.
func (p *parser) root(text []byte) *yaml.Node {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	var root *yaml.Node
	for {
		var doc yaml.Node
		err := decoder.Decode(&doc)
		if err == nil {
			err = doc.Decode(new(any)) // rejects duplicate keys, and aliases that are cyclic or expand excessively
		}
		renumber(&doc, p.source.base)

		switch {
		case errors.Is(err, io.EOF):
			if root == nil {
				p.addf(p.source.base+1, "the file is empty")
			}
			return root
		case err != nil:
			p.addSyntaxError(err)
			return nil
		case expandedBytes(&doc) > maxFileBytes:
			p.addf(doc.Line, "the file is larger than %d MiB with its aliases expanded", maxFileBytes>>20)
			return nil
		case isNull(doc.Content[0]): // an empty document, such as one after a trailing ---, is ignored
		case root != nil:
			p.addf(doc.Line, "the file has a second YAML document; remove the --- and merge their sections")
			return nil
		default:
			root = doc.Content[0]
		}
	}
}

// addSyntaxError reports an error of the YAML library, which provides line numbers only as text.
func (p *parser) addSyntaxError(err error) {
	messages := []string{strings.TrimPrefix(err.Error(), "yaml: ")}
	if several, ok := errors.AsType[*yaml.TypeError](err); ok {
		messages = several.Errors
	}
	for _, message := range messages {
		line := 0
		if _, err := fmt.Sscanf(message, "line %d:", &line); err == nil {
			_, message, _ = strings.Cut(message, ": ")
		}
		p.addf(p.source.base+line, "invalid YAML: %s", message)
	}
}

// problems collects errors with their positions, so that the user can fix all of them at once.
type problems struct {
	sources sources
	found   []problem
}

type problem struct {
	line int // 0 if unknown
	err  error
}

func (p *problems) addf(line int, format string, args ...any) {
	p.found = append(p.found, problem{line, fmt.Errorf(format, args...)})
}

// err returns the problems in the order of their lines, or nil if there are none.
func (p *problems) err() error {
	slices.SortStableFunc(p.found, func(a, b problem) int { return cmp.Compare(a.line, b.line) })
	var all []error
	for _, f := range p.found {
		all = append(all, fmt.Errorf("%s: %w", position(p.sources.locate(f.line)), f.err))
	}
	return errors.Join(all...)
}

// position returns "file:line", or only the file if the line is 0.
func position(file string, line int) string {
	if line == 0 {
		return file
	}
	return fmt.Sprintf("%s:%d", file, line)
}
