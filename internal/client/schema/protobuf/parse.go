// Package protobuf implements Protobuf schemas for package schema.
//
// A schema arrives as .proto text or as a base64 FileDescriptorProto. Either is compiled and printed in canonical form,
// and the canonical text is compiled again. Equal canonical text therefore implies equal behavior.
//
// A file is compiled by protoc's rules if possible, and otherwise by the wider rules of Confluent's registry.
package protobuf

import (
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/options"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// rootName is the file name that Confluent's registry and clients give to a schema.
const rootName = "default"

// Schema is a parsed Protobuf schema. It is immutable.
type Schema struct {
	file      protoreflect.FileDescriptor
	files     *protoregistry.Files // file and its imports
	types     *dynamicpb.Types
	symbols   symbols
	sources   map[string]string
	relaxed   bool // some file is not valid by protoc's rules
	misnamed  bool // protojson does not give some field its plainName
	canonical string
	steps     int // that compiling took
}

// Options are the settings of Parse. See schema.Source.
type Options struct{ Lenient, SkipMapEntries bool }

// Parse parses a schema whose imports are built in or in dependencies, by name. Any other import is taken to be empty.
func Parse(text string, dependencies map[string]string, opts Options) (*Schema, error) {
	s, err := compile(text, dependencies, opts)
	if err != nil {
		return nil, err
	}
	canonical, err := s.print(false)
	if err != nil {
		return nil, err
	}

	// The result is compiled from the canonical text, so that it does not depend on the form in which the schema was sent.
	if canonical != text {
		relaxed := s.relaxed
		s, err = compile(canonical, dependencies, opts)
		if err == nil && (relaxed || s.relaxed) { // the two sets of rules do not resolve the same options
			canonical, err = s.print(false)
		}
		if err != nil {
			return nil, err
		}
	}

	if strings.TrimSpace(canonical) == `syntax = "proto2";` { // the default syntax, and no declarations
		return nil, errEmpty
	}
	s.canonical, s.misnamed = canonical, hasMisnamedField(s.symbols)
	return s, nil
}

// Size estimates the memory that the schema retains besides its texts. The steps count both tokens and the lengths of full names.
func (s *Schema) Size() int {
	const overhead, bytesPerStep = 8 << 10, 64
	return overhead + bytesPerStep*s.steps
}

var errEmpty = errors.New("the schema is empty")

// compile compiles text and its imports. It does not set the canonical text of the result.
func compile(text string, dependencies map[string]string, opts Options) (*Schema, error) {
	if strings.TrimSpace(text) == "" {
		return nil, errEmpty
	}

	l := loader{sources: dependencies, loaded: map[string]*imported{rootName: nil}, files: new(protoregistry.Files), symbols: symbols{}}
	file, err := l.compile(rootName, text, opts)
	if err != nil {
		return nil, cleanError(err)
	}

	l.symbols.add(file.Messages(), file.Enums())
	return &Schema{
		file:    file,
		files:   l.files,
		types:   dynamicpb.NewTypes(l.files),
		symbols: l.symbols,
		sources: dependencies,
		relaxed: l.relaxed,
		steps:   l.budget.Spent(),
	}, nil
}

// cleanError removes the prefix of the Protobuf library, which varies its spelling on purpose.
func cleanError(err error) error {
	if err == nil || errors.Is(err, limit.ErrExceeded) {
		return err
	}
	text := strings.NewReplacer("proto: ", "", "proto:\u00a0", "").Replace(err.Error())
	if rest, ok := strings.CutPrefix(text, rootName+":"); ok && rest != "" && rest[0] != ' ' {
		text = "line " + rest
	}
	return errors.New(text)
}

// loader compiles a file and its imports. It calls protocompile's phases directly, on the calling goroutine, so that
// it can check limits between them.
type loader struct {
	sources       map[string]string
	loaded        map[string]*imported // nil while a file is being compiled
	files         *protoregistry.Files
	budget        limit.Budget
	symbols       symbols // of the imported files
	importFailed  bool    // an import has failed, which the relaxed rules cannot repair
	relaxed       bool    // a file has needed the relaxed rules
	missingImport string  // an import that is neither built in nor referenced
}

// imported is an import that has been compiled.
type imported struct {
	linker.File     // nil if protocompile cannot use the file
	paths       int // the number of import paths to the files that this one makes visible, including itself
}

// load compiles an import and its own imports, each only once. It fails if they are cyclic or nested too deeply.
func (l *loader) load(name string) (*imported, error) {
	if file, ok := l.loaded[name]; ok {
		if file == nil {
			return nil, fmt.Errorf("the import %q is cyclic", limit.Abbreviate(name))
		}
		return file, nil
	}

	if !l.budget.Enter() {
		return nil, l.budget.Err()
	}
	defer l.budget.Leave()

	l.loaded[name] = nil
	file, err := l.find(name)
	if err != nil {
		return nil, err
	}

	result := &imported{paths: 1}
	var imports linker.Files
	for i := range file.Imports().Len() {
		dependency, err := l.load(file.Imports().Get(i).Path())
		if err != nil {
			return nil, err
		}
		imports = append(imports, dependency.File)
		if file.Imports().Get(i).IsPublic {
			result.paths += dependency.paths
		}
	}

	// A file that has needed the relaxed rules may be unusable for protocompile. That is not an error here: parse rejects the files that
	// import it, and they get the relaxed rules too.
	if !slices.Contains(imports, nil) {
		if linked, err := linker.NewFile(file, imports); err == nil {
			result.File = linked
		}
	}

	l.symbols.add(file.Messages(), file.Enums())
	l.loaded[name] = result
	return result, nil
}

// find compiles and registers an import. One that is neither built in nor referenced becomes an empty file.
func (l *loader) find(name string) (protoreflect.FileDescriptor, error) {
	if file := wellKnown(name); file != nil {
		return file, l.files.RegisterFile(file)
	}

	text, ok := l.sources[name]
	if !ok {
		if text = builtIn(name); text == "" {
			l.missingImport = name // it often defines only options
			// An empty file costs almost no steps, so this bounds the number of them.
			l.budget.Spend(limit.Steps / limit.Dependencies / 2)
		}
	}
	return l.compile(name, text, Options{Lenient: true})
}

// compile turns text or a serialized descriptor into a validated descriptor, and registers it.
func (l *loader) compile(name, text string, opts Options) (protoreflect.FileDescriptor, error) {
	file, err := l.compileStandard(name, text, opts)
	if err == nil || l.importFailed || errors.Is(err, limit.ErrExceeded) {
		return file, err
	}
	// The compiler may stop at the new syntax of this edition before it reports the edition itself.
	if strings.HasPrefix(strings.ReplaceAll(Unformatted(text), "'", `"`), `edition = "2024"`) {
		return nil, errors.New("edition 2024 is unsupported; use edition 2023, proto3 or proto2")
	}
	return l.compileRelaxed(name, text, opts)
}

// prepareFile names a file, and puts its messages at the indexes that its sender uses.
func prepareFile(file *descriptorpb.FileDescriptorProto, name string, opts Options) {
	file.Name, file.SourceCodeInfo = &name, nil
	if opts.SkipMapEntries {
		skipEntries(file)
	}
	holdPositions(file, false)
}

// compileStandard compiles a file by protoc's rules.
func (l *loader) compileStandard(name, text string, opts Options) (protoreflect.FileDescriptor, error) {
	descriptor, err := l.deserialize(text)
	if descriptor == nil && err == nil {
		descriptor, err = l.parse(name, text)
	}
	if err != nil {
		return nil, err
	}

	prepareFile(descriptor, name, opts)
	file, err := protodesc.NewFile(descriptor, l.files)
	if err != nil {
		return nil, err
	}
	return file, l.files.RegisterFile(file)
}

// deserialize returns nil if text is not base64. No .proto statement is, because each has a semicolon or a brace.
func (l *loader) deserialize(text string) (*descriptorpb.FileDescriptorProto, error) {
	data, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil {
		return nil, nil
	}

	file := new(descriptorpb.FileDescriptorProto)
	scan := scanner{budget: &l.budget}
	if err = scan.message(nil, file.ProtoReflect().Descriptor(), data); err == nil {
		err = proto.Unmarshal(data, file)
	}
	if err != nil {
		return nil, fmt.Errorf("it is neither .proto text nor a serialized FileDescriptorProto: %w", err)
	}

	_, err = l.imports(file)
	return file, err
}

// imports loads the imports of a file and charges the cost of resolving its names.
func (l *loader) imports(file *descriptorpb.FileDescriptorProto) (linker.Files, error) {
	var files linker.Files
	paths := 1
	for _, name := range file.Dependency {
		dependency, err := l.load(name)
		if err != nil {
			l.importFailed = true
			return nil, err
		}
		files = append(files, dependency.File)
		paths = min(paths+dependency.paths, limit.Steps)
	}
	chargeNames(&l.budget, file, paths)
	return files, l.budget.Err()
}

// parse parses and links .proto text by protoc's rules.
func (l *loader) parse(name, text string) (*descriptorpb.FileDescriptorProto, error) {
	if err := checkText(text, &l.budget); err != nil {
		return nil, err
	}

	handler := reporter.NewHandler(nil)
	tree, err := parser.Parse(name, strings.NewReader(text), handler)
	if err != nil {
		return nil, err
	}
	entries, usesMeta := adapt(tree)
	parsed, err := parser.ResultFromAST(tree, true, handler)
	if err != nil {
		return nil, err
	}

	file := parsed.FileDescriptorProto()
	if usesMeta {
		importMeta(file)
	}
	imports, err := l.imports(file)
	if err != nil {
		return nil, err
	}
	if slices.Contains(imports, nil) {
		return nil, errors.New("an import is not valid by protoc's rules")
	}

	table := new(linker.Symbols)
	linked, err := linker.Link(parsed, imports, table, handler)
	if err != nil {
		return nil, err
	}
	if _, err = options.InterpretOptions(linked, handler); err == nil {
		err = linked.ValidateOptions(handler, table)
	}
	arrange(parsed, file.MessageType, entries)
	return file, err
}

// importMeta adds the import for Confluent's options, which its registry knows without one.
func importMeta(file *descriptorpb.FileDescriptorProto) {
	if file.GetPackage() != "confluent" && !slices.Contains(file.Dependency, metaImport) {
		file.Dependency = append(file.Dependency, metaImport)
	}
}

// adapt removes "option map_entry = true" from messages and returns those messages. protoc forbids the option, but
// Confluent's Java client prints maps that way. It also reports whether the file uses Confluent's options, and makes
// their names absolute, since Confluent recognizes them even in a package such as io.confluent.
func adapt(tree *ast.FileNode) (entries map[ast.Node]bool, usesMeta bool) {
	entries = map[ast.Node]bool{}
	// The visitors return no errors.
	_ = ast.Walk(tree, &ast.SimpleVisitor{
		DoVisitMessageNode: func(message *ast.MessageNode) error {
			message.Decls = slices.DeleteFunc(message.Decls, func(element ast.MessageElement) bool {
				option, ok := element.(*ast.OptionNode)
				if !ok || len(option.Name.Parts) != 1 || option.Name.Parts[0].Value() != "map_entry" {
					return false
				}
				entries[message] = option.Val.Value() == ast.Identifier("true")
				return true
			})
			return nil
		},
		DoVisitFieldReferenceNode: func(reference *ast.FieldReferenceNode) error {
			if name := strings.TrimPrefix(string(reference.Name.AsIdentifier()), "."); reference.IsExtension() && isMetaOption(name) {
				usesMeta = true
				reference.Name = ast.NewIdentNode("."+name, reference.Name.Start())
			}
			return nil
		},
	})
	return entries, usesMeta
}

// arrange marks explicit map entries, and moves the messages that map and group fields imply behind the others. The
// message indexes of Confluent's wire format count only the messages that are written out.
func arrange(parsed parser.Result, messages []*descriptorpb.DescriptorProto, entries map[ast.Node]bool) {
	var written, implied []*descriptorpb.DescriptorProto
	for _, message := range messages {
		arrange(parsed, message.NestedType, entries)
		node, ok := parsed.Node(message).(*ast.MessageNode)
		if !ok {
			implied = append(implied, message)
			continue
		}

		written = append(written, message)
		if entries[node] {
			message.Options = &descriptorpb.MessageOptions{MapEntry: proto.Bool(true)}
		}
	}
	copy(messages, append(written, implied...))
}

// Canonical returns the schema in the layout of Confluent's registry, without comments.
func (s *Schema) Canonical() string { return s.canonical }

// Normalized is like Canonical, but qualifies all type names and sorts imports, options, fields and enum values. If
// that text would exceed the size limit, it is Canonical.
func (s *Schema) Normalized() string {
	if text, err := s.print(true); err == nil {
		return text
	}
	return s.canonical
}

// Serialized returns the schema as a base64 FileDescriptorProto.
func (s *Schema) Serialized() string { return serialize(protodesc.ToFileDescriptorProto(s.file)) }

func serialize(file *descriptorpb.FileDescriptorProto) string {
	data, _ := proto.MarshalOptions{Deterministic: true, AllowPartial: true}.Marshal(file)
	return base64.StdEncoding.EncodeToString(data)
}

// messages returns the top-level messages. A file that only re-exports another one stands for that file.
func (s *Schema) messages() protoreflect.MessageDescriptors {
	if imports := s.file.Imports(); s.file.Messages().Len() == 0 && imports.Len() == 1 && imports.Get(0).IsPublic {
		return imports.Get(0).Messages()
	}
	return s.file.Messages()
}

// EachMessage calls visit with the full name and the index path of every message that can be the type of a record.
func (s *Schema) EachMessage(visit func(name string, index []int)) {
	var walk func(messages protoreflect.MessageDescriptors, parent []int)
	walk = func(messages protoreflect.MessageDescriptors, parent []int) {
		for i := range messages.Len() {
			if message := messages.Get(i); addressable(message) {
				index := append(slices.Clone(parent), i)
				visit(string(message.FullName()), index)
				walk(message.Messages(), index)
			}
		}
	}
	walk(s.messages(), nil)
}

// message returns the message with an index path. An empty path means the first message.
func (s *Schema) message(index []int) (message protoreflect.MessageDescriptor, err error) {
	if len(index) == 0 {
		index = []int{0}
	}

	messages := s.messages()
	for _, i := range index {
		if i < 0 || i >= messages.Len() || !addressable(messages.Get(i)) {
			return nil, fmt.Errorf("the schema has no message with index %s", limit.Abbreviate(fmt.Sprint(index)))
		}
		message = messages.Get(i)
		messages = message.Messages()
	}
	return message, nil
}

// RecordName returns the full name of a message, or "" if there is none with this index path.
func (s *Schema) RecordName(index []int) string {
	message, err := s.message(index)
	if err != nil {
		return ""
	}
	return string(message.FullName())
}

// list is one of protoreflect's lists of descriptors.
type list[T any] interface {
	Len() int
	Get(int) T
}

// all copies a list to a new slice.
func all[T any](l list[T]) []T {
	items := make([]T, l.Len())
	for i := range items {
		items[i] = l.Get(i)
	}
	return items
}
