package apply

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// maxFileBytes limits the file and each file that it refers to.
const maxFileBytes = 32 << 20

// Kind is a kind of resource, and the name of its section in the file.
type Kind string

// The kinds of resources.
const (
	Configs Kind = "configs"
	Topics  Kind = "topics"
	Users   Kind = "users"
	Roles   Kind = "roles"
	ACLs    Kind = "acls"
	Quotas  Kind = "quotas"
	Schemas Kind = "schemas"
)

// Kinds returns all kinds of resources.
func Kinds() []Kind { return []Kind{Configs, Topics, Users, Roles, ACLs, Quotas, Schemas} }

// File is a validated file, including the passwords and schemas that it refers to.
type File struct {
	name     string
	sections map[Kind]int // the line of each section that is present
	document
}

// document has the layout of the file. The struct tags serve only Export.
type document struct {
	Configs map[string]string `yaml:"configs,omitempty"`
	Topics  []topic           `yaml:"topics,omitempty"`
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

// Load reads and validates a file of at most 32 MiB. Paths in it are relative to its directory, and lookupEnv, such as
// os.LookupEnv, provides passwords. The error lists all problems, each on a line of the form "path:line: message".
func Load(path string, lookupEnv func(string) (string, bool)) (*File, error) {
	in, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	return Read(in, path, lookupEnv)
}

// Read is like Load for a file that is already open, such as standard input.
func Read(in io.Reader, path string, lookupEnv func(string) (string, bool)) (*File, error) {
	text, err := readLimited(in)
	if err != nil {
		return nil, fmt.Errorf("failed to read %s: %w", path, err)
	}
	p := &parser{problems: problems{file: path}, lookupEnv: lookupEnv}
	p.readFile = func(name string) ([]byte, error) {
		if !filepath.IsAbs(name) {
			name = filepath.Join(filepath.Dir(path), name)
		}
		f, err := os.Open(name)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		return readLimited(f)
	}
	return p.parse(text)
}

func readLimited(in io.Reader) ([]byte, error) {
	text, err := io.ReadAll(io.LimitReader(in, maxFileBytes+1))
	if len(text) > maxFileBytes {
		return nil, fmt.Errorf("the file is larger than %d MiB", maxFileBytes>>20)
	}
	return text, err
}

func (p *parser) parse(text []byte) (*File, error) {
	root := p.root(text)
	if root == nil {
		return nil, p.err()
	}
	p.defined = map[string]int{}
	f := &File{name: p.file, sections: map[Kind]int{}}
	top := p.object(root, "the file")
	for _, kind := range Kinds() {
		if n := top.take(string(kind)); n != nil {
			f.sections[kind] = n.Line
		}
	}
	f.Configs = top.settings("configs", checkClusterConfig)
	f.Topics = entries(top, "topics", "a topic", parseTopic)
	f.Users = entries(top, "users", "a user", parseUser)
	f.Roles = entries(top, "roles", "a role", parseRole)
	f.ACLs = entries(top, "acls", "an ACL", parseACL)
	f.Quotas = entries(top, "quotas", "a quota", parseQuota)
	f.Schemas = entries(top, "schemas", "a schema", parseSchema)
	p.linkSchemas(f.Schemas)
	top.rejectUnknown()
	if err := p.err(); err != nil {
		return nil, err
	}
	return f, nil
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
		switch {
		case errors.Is(err, io.EOF):
			if root == nil {
				p.addf(1, "the file is empty")
			}
			return root
		case err != nil:
			p.addSyntaxError(err)
			return nil
		case expandedBytes(&doc) > maxFileBytes:
			p.addf(doc.Line, "the file is larger than %d MiB with its aliases expanded", maxFileBytes>>20)
			return nil
		case isNull(doc.Content[0]):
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
		p.addf(line, "invalid YAML: %s", message)
	}
}

// problems collects errors with their positions, so that the user can fix all of them at once.
type problems struct {
	file  string
	found []problem
}

type problem struct {
	line int // 0 if unknown
	err  error
}

func (p *problems) addf(line int, format string, args ...any) {
	p.found = append(p.found, problem{line, fmt.Errorf(format, args...)})
}

func (p *problems) err() error {
	slices.SortStableFunc(p.found, func(a, b problem) int { return cmp.Compare(a.line, b.line) })
	var all []error
	for _, f := range p.found {
		all = append(all, fmt.Errorf("%s: %w", position(p.file, f.line), f.err))
	}
	return errors.Join(all...)
}

func position(file string, line int) string {
	if line == 0 {
		return file
	}
	return fmt.Sprintf("%s:%d", file, line)
}
