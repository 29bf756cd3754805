// Package protobuf implements Protobuf schemas for package schema.
//
// A schema arrives as .proto text or as a base64 FileDescriptorProto. Either is compiled and printed in canonical form,
// and the canonical text is compiled again. Equal canonical text therefore implies equal behavior.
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

	"github.com/brolga-io/brolga/internal/schema/limit"
)

// rootName is the file name that Confluent's registry and clients give to a schema.
const rootName = "default"

// Schema is a parsed Protobuf schema. It is immutable.
type Schema struct {
	file      protoreflect.FileDescriptor
	files     *protoregistry.Files // file and its imports
	types     *dynamicpb.Types
	canonical string
}

// Parse parses a schema whose imports are built in or in dependencies, by name. If lenient is set, it skips the checks
// that protoc makes but Confluent's registry does not, and keeps options that are not defined.
func Parse(text string, dependencies map[string]string, lenient bool) (*Schema, error) {
	s, err := compile(text, dependencies, lenient)
	if err != nil {
		return nil, err
	}
	canonical, err := s.print(false)
	if err != nil {
		return nil, err
	}
	if canonical != text {
		if s, err = compile(canonical, dependencies, lenient); err != nil {
			return nil, err
		}
	}
	if strings.TrimSpace(canonical) == `syntax = "proto2";` { // the default syntax, and no declarations
		return nil, errEmpty
	}
	s.canonical = canonical
	return s, nil
}

var errEmpty = errors.New("the schema is empty")

func compile(text string, dependencies map[string]string, lenient bool) (*Schema, error) {
	if strings.TrimSpace(text) == "" {
		return nil, errEmpty
	}
	l := loader{sources: dependencies, loaded: map[string]*imported{rootName: nil}, files: new(protoregistry.Files)}
	file, err := l.compile(rootName, text, lenient)
	if err != nil {
		return nil, cleanError(err)
	}
	return &Schema{file: file, files: l.files, types: dynamicpb.NewTypes(l.files)}, nil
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
	sources map[string]string
	loaded  map[string]*imported // nil while a file is being compiled
	files   *protoregistry.Files
	budget  limit.Budget
	broken  bool // an import has failed, which a lenient parse cannot repair
}

type imported struct {
	linker.File
	paths int // the number of import paths to the files that this one makes visible, including itself
}

// load returns an imported file.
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
	result.File, err = linker.NewFile(file, imports)
	l.loaded[name] = result
	return result, err
}

func (l *loader) find(name string) (protoreflect.FileDescriptor, error) {
	if file := wellKnown(name); file != nil {
		return file, l.files.RegisterFile(file)
	}
	text, ok := l.sources[name]
	if !ok {
		if text = builtIn(name); text == "" {
			return nil, fmt.Errorf("the import %q is not built in: add a reference with that name", limit.Abbreviate(name))
		}
	}
	return l.compile(name, text, true)
}

// compile turns text or a serialized descriptor into a validated descriptor, and registers it.
func (l *loader) compile(name, text string, lenient bool) (protoreflect.FileDescriptor, error) {
	descriptor, err := l.deserialize(text)
	if descriptor == nil && err == nil {
		descriptor, err = l.parse(name, text, false)
		if err != nil && lenient && !l.broken && !errors.Is(err, limit.ErrExceeded) {
			descriptor, err = l.parse(name, text, true)
		}
	}
	if err != nil {
		return nil, err
	}
	descriptor.Name, descriptor.SourceCodeInfo = &name, nil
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
			l.broken = true
			return nil, err
		}
		files, paths = append(files, dependency.File), min(paths+dependency.paths, limit.Steps)
	}
	chargeNames(&l.budget, file, paths)
	return files, l.budget.Err()
}

func (l *loader) parse(name, text string, lenient bool) (*descriptorpb.FileDescriptorProto, error) {
	tokens, err := checkText(text, &l.budget)
	if err != nil {
		return nil, err
	}
	handler := reporter.NewHandler(nil)
	tree, err := parser.Parse(name, strings.NewReader(text), handler)
	if err != nil {
		return nil, err
	}
	entries, usesMeta := adapt(tree)
	parsed, err := parser.ResultFromAST(tree, !lenient, handler)
	if err != nil {
		return nil, err
	}
	file := parsed.FileDescriptorProto()
	// Confluent's registry knows its own options without an import.
	if usesMeta && file.GetPackage() != "confluent" && !slices.Contains(file.Dependency, metaImport) {
		file.Dependency = append(file.Dependency, metaImport)
	}
	imports, err := l.imports(file)
	if err != nil {
		return nil, err
	}
	if lenient && !l.budget.Spend(tokens*tokens/5000) { // lenient interpretation copies an element's options for each option
		return nil, l.budget.Err()
	}
	symbols := new(linker.Symbols)
	if lenient {
		handler = reporter.NewHandler(reporter.NewReporter(ignoreUndefinedOptions, nil))
	}
	linked, err := linker.Link(parsed, imports, symbols, handler)
	if err != nil && (linked == nil || !errors.Is(err, reporter.ErrInvalidSource)) {
		return nil, err
	}
	if lenient {
		_, err = options.InterpretOptionsLenient(linked)
	} else if _, err = options.InterpretOptions(linked, handler); err == nil {
		err = linked.ValidateOptions(handler, symbols)
	}
	arrange(parsed, file.MessageType, entries)
	return file, err
}

func ignoreUndefinedOptions(err reporter.ErrorWithPos) error {
	if strings.Contains(err.Unwrap().Error(), ": unknown extension ") {
		return nil
	}
	return err
}

// adapt removes "option map_entry = true" from messages and returns those messages. protoc forbids the option, but
// Confluent's Java client prints maps that way. It also reports whether the file uses Confluent's options, and makes
// their names absolute, since Confluent recognizes them even in a package such as io.confluent.
func adapt(tree *ast.FileNode) (entries map[ast.Node]bool, usesMeta bool) {
	entries = map[ast.Node]bool{}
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
			if name := strings.TrimPrefix(string(reference.Name.AsIdentifier()), "."); reference.IsExtension() && metaOption(name) {
				usesMeta, reference.Name = true, ast.NewIdentNode("."+name, reference.Name.Start())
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
func (s *Schema) Serialized() string {
	data, _ := proto.MarshalOptions{Deterministic: true, AllowPartial: true}.Marshal(protodesc.ToFileDescriptorProto(s.file))
	return base64.StdEncoding.EncodeToString(data)
}

// messages returns the top-level messages. A file that only re-exports another one stands for that file.
func (s *Schema) messages() protoreflect.MessageDescriptors {
	if imports := s.file.Imports(); s.file.Messages().Len() == 0 && imports.Len() == 1 && imports.Get(0).IsPublic {
		return imports.Get(0).Messages()
	}
	return s.file.Messages()
}

// EachMessage calls visit with the full name and the index path of every message other than a map entry.
func (s *Schema) EachMessage(visit func(name string, index []int)) {
	var walk func(messages protoreflect.MessageDescriptors, parent []int)
	walk = func(messages protoreflect.MessageDescriptors, parent []int) {
		for i := range messages.Len() {
			if message := messages.Get(i); !message.IsMapEntry() {
				index := append(slices.Clone(parent), i)
				visit(string(message.FullName()), index)
				walk(message.Messages(), index)
			}
		}
	}
	walk(s.messages(), nil)
}

func (s *Schema) message(index []int) (message protoreflect.MessageDescriptor, err error) {
	if len(index) == 0 {
		index = []int{0}
	}
	messages := s.messages()
	for _, i := range index {
		if i < 0 || i >= messages.Len() {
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

func all[T any](l list[T]) []T {
	items := make([]T, l.Len())
	for i := range items {
		items[i] = l.Get(i)
	}
	return items
}
