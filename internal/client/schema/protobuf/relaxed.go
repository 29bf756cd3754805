package protobuf

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/runtime/protoimpl"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// relaxedLinker links a file that protoc rejects by the rules of Java's runtime, which Confluent's registry and clients
// use. It requires only what makes records unambiguous: resolvable types, and unique names and numbers.
type relaxedLinker struct {
	*loader
	file   *descriptorpb.FileDescriptorProto
	parsed parser.Result                           // nil for a serialized descriptor
	local  map[protoreflect.FullName]proto.Message // the file's messages and enums
	uses   map[protoreflect.FullName]int           // the number of references to each type
	types  *dynamicpb.Types
	err    error
}

// compileRelaxed is like compileStandard, for a file that is not valid by protoc's rules.
func (l *loader) compileRelaxed(name, text string, opts Options) (protoreflect.FileDescriptor, error) {
	r := relaxedLinker{loader: l, local: map[protoreflect.FullName]proto.Message{}, uses: map[protoreflect.FullName]int{}}
	var err error
	if r.file, err = l.deserialize(text); err != nil {
		return nil, err
	}
	if r.file == nil {
		if r.parsed, err = l.parseDialect(name, text, opts.Lenient); err != nil {
			return nil, err
		}
		r.file = r.parsed.FileDescriptorProto()
	}

	prepareFile(r.file, name, opts)
	r.types = dynamicpb.NewTypes(l.files)
	r.header()
	// Each pass covers the whole file before the next begins: link needs all declared types, and checkEntries all their uses.
	for _, pass := range []func(protoreflect.FullName, *descriptorpb.DescriptorProto){r.declare, r.link, r.checkEntries} {
		eachScope(r.file, pass)
	}
	r.services()

	if err := cmp.Or(l.budget.Err(), r.err); err != nil {
		return nil, err
	}
	l.relaxed = true
	return r.build()
}

// fail records the first error, at the position of an element if it has one.
func (r *relaxedLinker) fail(at proto.Message, format string, args ...any) {
	if r.err != nil {
		return
	}
	r.err = fmt.Errorf(format, args...)
	if r.parsed != nil && r.parsed.Node(at) != nil {
		r.err = reporter.Error(r.parsed.FileNode().NodeInfo(r.parsed.Node(at)), r.err)
	}
}

// header checks the package, and removes repeated imports.
func (r *relaxedLinker) header() {
	file := r.file
	if !pathPattern().MatchString(file.GetPackage()) {
		r.fail(file, "invalid package %q", file.GetPackage())
	}
	if file.GetSyntax() == "" {
		file.Syntax = nil
	}

	// Public imports are given by position, which changes when a repeated one is removed.
	public := map[string]bool{}
	for _, i := range file.PublicDependency {
		if i >= 0 && int(i) < len(file.Dependency) {
			public[file.Dependency[i]] = true
		}
	}

	names, seen := file.Dependency, map[string]bool{}
	file.Dependency, file.PublicDependency, file.WeakDependency = nil, nil, nil
	for _, name := range names {
		if seen[name] {
			continue
		}
		seen[name] = true
		if public[name] {
			file.PublicDependency = append(file.PublicDependency, int32(len(file.Dependency)))
		}
		file.Dependency = append(file.Dependency, name)
	}

	r.interpret(protoreflect.FullName(file.GetPackage()), file.Options)
}

type element interface {
	proto.Message
	GetName() string
}

// checkNames checks that the names of elements are well formed and not taken, and takes them.
func checkNames[E element](r *relaxedLinker, taken map[string]bool, elements []E) {
	for _, e := range elements {
		if !namePattern().MatchString(e.GetName()) {
			r.fail(e, "invalid name %q", e.GetName())
		} else if taken[e.GetName()] {
			r.fail(e, "%s is already defined", e.GetName())
		}
		taken[e.GetName()] = true
	}
}

// declare checks the names in one scope, and records its messages and enums in r.local.
func (r *relaxedLinker) declare(scope protoreflect.FullName, message *descriptorpb.DescriptorProto) {
	types := map[string]bool{}
	checkNames(r, types, message.NestedType)
	checkNames(r, types, message.EnumType)
	checkNames(r, map[string]bool{}, slices.Concat(message.Field, message.Extension))
	checkNames(r, map[string]bool{}, message.OneofDecl)

	for _, nested := range message.NestedType {
		r.local[scope.Append(protoreflect.Name(nested.GetName()))] = nested
	}
	for _, enum := range message.EnumType {
		r.local[scope.Append(protoreflect.Name(enum.GetName()))] = enum
		checkNames(r, map[string]bool{}, enum.Value)
		if len(enum.Value) == 0 {
			r.fail(enum, "the enum %s has no values", enum.GetName())
		}
	}
}

// search returns the first full name for which found is true, from the innermost scope outwards, or "".
func search(scope protoreflect.FullName, name string, found func(protoreflect.FullName) bool) protoreflect.FullName {
	if absolute, ok := strings.CutPrefix(name, "."); ok {
		scope, name = "", absolute
	}
	for ; ; scope = scope.Parent() {
		if full := scope.Append(protoreflect.Name(name)); found(full) {
			return full
		}
		if scope == "" {
			return ""
		}
	}
}

// resolve makes the name of a type absolute, and reports whether it is an enum. It imports a built-in type if necessary.
func (r *relaxedLinker) resolve(at element, scope protoreflect.FullName, name *string) (enum bool) {
	if name == nil {
		r.fail(at, "%s has no type", at.GetName())
	}
	if r.err != nil || !r.budget.Spend(len(r.local)/64) { // the builder searches a list of the file's types
		return false
	}

	defined := func(full protoreflect.FullName) bool { return r.local[full] != nil || r.symbols[full] != nil }
	full := search(scope, *name, defined)
	if full == "" {
		if path := builtInPath(strings.TrimPrefix(*name, ".")); path != "" {
			_, r.err = r.load(path)
			r.file.Dependency = append(r.file.Dependency, path)
			full = search(scope, *name, defined)
		}
	}

	if full == "" {
		kind, hint := "field", ""
		if _, ok := at.(*descriptorpb.MethodDescriptorProto); ok {
			kind = "method"
		}
		if r.missingImport != "" {
			hint = fmt.Sprintf("; the import %q is not built in: add a reference with that name", limit.Abbreviate(r.missingImport))
		}
		r.fail(at, "%s %s: unknown type %s%s", kind, scope.Append(protoreflect.Name(at.GetName())), *name, hint)
	}

	*name = "." + string(full)
	r.uses[full]++
	if local := r.local[full]; local != nil {
		_, enum = local.(*descriptorpb.EnumDescriptorProto)
		return enum
	}
	message, ok := r.symbols[full].(protoreflect.MessageDescriptor)
	if ok && message.IsMapEntry() {
		r.fail(at, "%s is the entry of a map in another file", full)
	}
	return !ok
}

// resolveMessage is like resolve for a type that must be a message.
func (r *relaxedLinker) resolveMessage(at element, scope protoreflect.FullName, name *string) {
	if r.resolve(at, scope, name) {
		r.fail(at, "%s is not a message", *name)
	}
}

// link resolves the types and interprets the options in one scope, and checks that its field numbers are distinct.
func (r *relaxedLinker) link(scope protoreflect.FullName, message *descriptorpb.DescriptorProto) {
	numbers, jsonNames := map[int32]string{}, map[string]int{}
	for _, field := range message.Field {
		r.field(scope, field)
		if other, taken := numbers[field.GetNumber()]; taken {
			r.fail(field, "message %s: fields %s and %s have the same tag %d", scope, other, field.GetName(), field.GetNumber())
		}
		numbers[field.GetNumber()] = field.GetName()
		jsonNames[field.GetJsonName()]++
	}

	for _, field := range message.Field {
		if jsonNames[field.GetJsonName()] > 1 { // the values of such fields could not be told apart in JSON
			field.JsonName = field.Name
		}
	}

	for _, field := range message.Extension {
		r.field(scope, field)
		r.resolveMessage(field, scope, field.Extendee)
	}

	r.interpret(scope, message.Options)
	for _, oneof := range message.OneofDecl {
		r.interpret(scope, oneof.Options)
	}
	for _, enum := range message.EnumType {
		r.interpret(scope, enum.Options)
		for _, value := range enum.Value {
			r.interpret(scope, value.Options)
		}
	}
}

// field checks a field, and completes its label, type, JSON name, default value and options.
func (r *relaxedLinker) field(scope protoreflect.FullName, field *descriptorpb.FieldDescriptorProto) {
	if !protowire.Number(field.GetNumber()).IsValid() {
		r.fail(field, "field %s has the invalid tag %d", field.GetName(), field.GetNumber())
	}

	field.Label = field.GetLabel().Enum() // an absent label becomes optional
	switch kind := protoreflect.Kind(field.GetType()); {
	case !kind.IsValid() || !protoreflect.Cardinality(field.GetLabel()).IsValid():
		r.fail(field, "field %s has an invalid type or label", field.GetName())
	case kind == protoreflect.GroupKind:
		r.resolveMessage(field, scope, field.TypeName)
		group := protoreflect.FullName(strings.TrimPrefix(field.GetTypeName(), "."))
		isProto2 := cmp.Or(r.file.GetSyntax(), "proto2") == "proto2"
		belongsToField := group.Parent() == scope && strings.ToLower(string(group.Name())) == field.GetName()
		if !isProto2 || !belongsToField {
			r.fail(field, "field %s is an invalid group", field.GetName())
		}
	case field.Type != nil && kind != protoreflect.MessageKind && kind != protoreflect.EnumKind: // a scalar
		field.TypeName = nil
	case r.resolve(field, scope, field.TypeName): // an enum
		field.Type = descriptorpb.FieldDescriptorProto_TYPE_ENUM.Enum()
	default:
		field.Type = descriptorpb.FieldDescriptorProto_TYPE_MESSAGE.Enum()
	}

	if field.JsonName == nil {
		field.JsonName = new(defaultJSONName(protoreflect.Name(field.GetName())))
	}

	if field.Options == nil {
		return
	}
	// json_name and default are written like options, but belong in the field's descriptor.
	field.Options.UninterpretedOption = slices.DeleteFunc(field.Options.UninterpretedOption, func(o *descriptorpb.UninterpretedOption) bool {
		name, value := rawOption(o)
		switch {
		case name == "json_name" && o.StringValue != nil:
			field.JsonName = new(string(o.StringValue))
		case name != "default" || r.file.GetSyntax() == "proto3": // there, an absent field is zero
			return false
		case !strings.HasPrefix(value, `"`):
			field.DefaultValue = &value
		case field.GetType() == descriptorpb.FieldDescriptorProto_TYPE_BYTES: // the descriptor keeps the escapes of a bytes default
			field.DefaultValue = new(strings.TrimSuffix(value[1:], `"`))
		default:
			field.DefaultValue = new(string(o.StringValue))
		}
		return true
	})
	r.interpret(scope, field.Options)
}

// checkEntries turns a map entry that map<K, V> cannot express into an ordinary message, which has the same encoding.
// The message keeps its option as text. The name of an entry does not matter: Java does not derive it as protoc does.
func (r *relaxedLinker) checkEntries(scope protoreflect.FullName, m *descriptorpb.DescriptorProto) {
	repeated := map[string]bool{}
	for _, field := range m.Field {
		repeated[field.GetTypeName()] = field.GetLabel() == descriptorpb.FieldDescriptorProto_LABEL_REPEATED
	}

	for _, entry := range m.NestedType {
		name := scope.Append(protoreflect.Name(entry.GetName()))
		if isEntry(entry) && (r.uses[name] != 1 || !repeated["."+string(name)] || !isPair(entry)) {
			entry.Options = &descriptorpb.MessageOptions{UninterpretedOption: []*descriptorpb.UninterpretedOption{{
				Name:            []*descriptorpb.UninterpretedOption_NamePart{{NamePart: new("map_entry"), IsExtension: new(false)}},
				IdentifierValue: new("true"),
			}}}
		}
	}
}

// isPair reports whether a message has just the key and the value of a map.
func isPair(m *descriptorpb.DescriptorProto) bool {
	if len(m.Field) != 2 || len(m.NestedType)+len(m.EnumType)+len(m.Extension)+len(m.OneofDecl) > 0 {
		return false
	}
	for i, name := range []string{"key", "value"} {
		f := m.Field[i]
		if f.GetName() != name || int(f.GetNumber()) != i+1 || f.GetLabel() != descriptorpb.FieldDescriptorProto_LABEL_OPTIONAL {
			return false
		}
	}
	key := protoreflect.Kind(m.Field[0].GetType())
	return m.Field[0].TypeName == nil && key != protoreflect.BytesKind && key != protoreflect.FloatKind && key != protoreflect.DoubleKind
}

func (r *relaxedLinker) services() {
	checkNames(r, map[string]bool{}, r.file.Service)
	for _, service := range r.file.Service {
		scope := protoreflect.FullName(r.file.GetPackage()).Append(protoreflect.Name(service.GetName()))
		checkNames(r, map[string]bool{}, service.Method)
		r.interpret(scope, service.Options)
		for _, method := range service.Method {
			r.resolveMessage(method, scope, method.InputType)
			r.resolveMessage(method, scope, method.OutputType)
			r.interpret(scope, method.Options)
		}
	}
}

// interpret sets the options that are standard or imported and have a value of the right type. The others stay as text.
func (r *relaxedLinker) interpret(scope protoreflect.FullName, options proto.Message) {
	target := options.ProtoReflect()
	if !target.IsValid() || r.parsed == nil {
		return
	}

	pending := target.Descriptor().Fields().ByName("uninterpreted_option")
	items := all(target.Get(pending).List())
	target.Clear(pending)
	for _, item := range items {
		raw := item.Message().Interface().(*descriptorpb.UninterpretedOption)
		// The assignment a.(b).c = v is parsed as a{[b]{c:v}} in Protobuf's text format.
		var path []string
		for _, part := range raw.Name {
			name := part.GetNamePart()
			if part.GetIsExtension() {
				name = "[" + string(search(scope, name, r.isExtension)) + "]"
			}
			path = append(path, name)
		}

		_, value := rawOption(raw)
		values := []string{value}
		if text := string(raw.StringValue); text == "true" || text == "false" { // a boolean may be in quotes
			values = append(values, text)
		}

		parsed := target.New().Interface()
		valid := slices.ContainsFunc(values, func(value string) bool {
			text := strings.Join(path, "{") + ":" + value + strings.Repeat("}", len(path)-1)
			return prototext.UnmarshalOptions{AllowPartial: true, Resolver: r.types}.Unmarshal([]byte(text), parsed) == nil
		})
		if valid {
			proto.Merge(options, parsed)
		} else {
			target.Mutable(pending).List().Append(item)
		}
	}
}

func (r *relaxedLinker) isExtension(name protoreflect.FullName) bool {
	_, err := r.types.FindExtensionByName(name)
	return err == nil
}

// build makes the descriptor with the builder of generated code, because protodesc insists on protoc's rules. The
// builder panics on what it cannot represent, such as a default value of the wrong type.
func (r *relaxedLinker) build() (file protoreflect.FileDescriptor, err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("invalid declaration: %v", cause)
		}
	}()

	data, err := proto.MarshalOptions{AllowPartial: true}.Marshal(r.file)
	if err != nil {
		return nil, err
	}
	file = protoimpl.DescBuilder{RawDescriptor: data, FileRegistry: builderFiles{r.files, r.symbols}}.Build().File
	file.Imports() // completes the lazy initialization
	if r.files.RegisterFile(file) == nil {
		return file, nil
	}
	return file, r.files.RegisterFile(withoutEnums{file})
}

// builderFiles serves imports to the builder.
type builderFiles struct {
	*protoregistry.Files
	symbols symbols
}

func (f builderFiles) FindDescriptorByName(name protoreflect.FullName) (protoreflect.Descriptor, error) {
	return f.symbols[name], nil
}

// RegisterFile leaves the registration to build, which can handle a conflict.
func (builderFiles) RegisterFile(protoreflect.FileDescriptor) error { return nil }

// withoutEnums hides a file's enums from protoregistry, which requires their values to be unique in the package.
type withoutEnums struct{ protoreflect.FileDescriptor }

func (f withoutEnums) Enums() protoreflect.EnumDescriptors { return noEnums{f.FileDescriptor.Enums()} }

type noEnums struct{ protoreflect.EnumDescriptors }

func (noEnums) Len() int { return 0 }

// symbols holds messages and enums. Unlike in protoregistry, fields and enum values cannot hide them.
type symbols map[protoreflect.FullName]protoreflect.Descriptor

func (s symbols) add(messages protoreflect.MessageDescriptors, enums protoreflect.EnumDescriptors) {
	for i := range enums.Len() {
		s[enums.Get(i).FullName()] = enums.Get(i)
	}
	for i := range messages.Len() {
		m := messages.Get(i)
		s[m.FullName()] = m
		s.add(m.Messages(), m.Enums())
	}
}
