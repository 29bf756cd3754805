package codec

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/base/textfile"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/records/serde"
	"github.com/brolga-io/brolga/internal/client/schema"
)

// TopicType says that the values of some topics are Protobuf of a named type, without a schema ID.
type TopicType struct {
	Topics *regexp.Regexp
	Type   *Encoder
}

// namedType returns the encoder without a schema ID for a message of s, which comes from source.
func namedType(s *schema.Schema, message, source string) (*Encoder, error) {
	var names []string
	for _, m := range s.Messages() {
		if m.Name == message {
			return &Encoder{schema: s, message: m.Index, named: true}, nil
		}
		names = append(names, m.Name)
	}
	return nil, fmt.Errorf("%s has no Protobuf message %.200q; it has [%s]", source, message, wording.Clip(strings.Join(names, ", "), 500))
}

// NamedType returns the Protobuf message with a full name in the latest version of a subject.
func (r *Registry) NamedType(ctx context.Context, subject, message string) (*Encoder, error) {
	e, err := r.Encoder(ctx, RecordSchema{Subject: subject}, subject)
	if err == nil {
		e, err = namedType(e.schema, message, "subject "+subject)
	}
	return e, Explain(err)
}

// ReadNamedType returns the Protobuf message with a full name in .proto files and directories of them. Imports are relative to those
// directories and to those of the named files. It fails if definitions differ. The paths must never come from a remote user.
func ReadNamedType(paths []string, message string) (found *Encoder, _ error) {
	var files, roots []string
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			path += "/" // makes it its own filepath.Dir, and follows a link
		}
		roots = append(roots, filepath.Dir(path))
		err := filepath.WalkDir(path, func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() && filepath.Ext(name) == ".proto" {
				files = append(files, name)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
	}

	// Only the files that may define the message are compiled, because a directory can have thousands.
	short := message[strings.LastIndexByte(message, '.')+1:]
	definition := regexp.MustCompile(`message\s+` + regexp.QuoteMeta(strings.ToValidUTF8(short, "")) + `\b`)
	missing := fmt.Errorf("no .proto file in %q has the Protobuf message %q", paths, message)
	var broken error // matters only if no other file has the message, because a name can occur in many packages
	for _, file := range files {
		text, err := textfile.Read(file)
		if err != nil {
			return nil, err
		}
		// A single file is compiled in any case, so that the error can list the messages that it has.
		if len(files) > 1 && !definition.Match(text) {
			continue
		}

		parsed, err := schema.Parse(schema.Source{Type: schema.Protobuf, Text: string(text), Dependencies: appendImports(nil, roots, text)})
		if err != nil {
			broken = fmt.Errorf("failed to compile %s (if it has imports, name the directory that they are relative to): %w", file, err)
			continue
		}

		encoder, err := namedType(parsed, message, file)
		switch {
		case err != nil:
			missing = err
		case found != nil && found.schema.Canonical() != parsed.Canonical():
			return nil, fmt.Errorf("both %s and another file define the message %s; name only one of them", file, message)
		default:
			found = encoder
		}
	}

	if found == nil {
		return nil, cmp.Or(broken, missing)
	}
	return found, nil
}

// appendImports appends the direct and indirect imports of a file. The compiler reports those that are missing, if it needs them.
func appendImports(found []schema.Dependency, roots []string, text []byte) []schema.Dependency {
	for _, match := range regexp.MustCompile(`\bimport\s*(?:public|weak)?\s*["'](.+?)["']`).FindAllSubmatch(text, -1) {
		name := string(match[1])
		if !fs.ValidPath(name) { // it could lead out of the roots
			continue
		}
		for _, root := range roots {
			imported, err := textfile.Read(filepath.Join(root, name))
			if err == nil && !slices.ContainsFunc(found, func(d schema.Dependency) bool { return d.Name == name }) {
				found = appendImports(append(found, schema.Dependency{Name: name, Text: string(imported)}), roots, imported)
			}
		}
	}
	return found
}

// Decode decodes data without a schema ID. e must be a named type.
func (e *Encoder) Decode(data []byte) (out Decoded) {
	out.Schema = &RecordSchema{Type: SchemaType(schema.Protobuf), Message: e.Message()}
	var err error
	if out.Text, err = serde.Convert(data, func(b []byte) ([]byte, error) { return e.schema.DecodeChecked(b, e.message) }); err != nil {
		out.Problem = fmt.Sprintf("Failed to decode as %s. %s", e.Message(), Sentence(err.Error()))
	}
	return out
}
