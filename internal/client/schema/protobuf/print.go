package protobuf

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// printer writes .proto text in the layout of Confluent's registry.
type printer struct {
	*Schema
	normalize      bool
	omitExtensions bool                           // also omits custom options other than Confluent's
	packages       map[protoreflect.FullName]bool // the packages of all files, and their parents
	out            strings.Builder
	indent         int
	budget         limit.Budget
	err            error
}

func (s *Schema) print(normalize bool) (string, error) {
	return s.printWith(&printer{normalize: normalize})
}

// WithoutExtensions returns the canonical text without extensions, extension ranges and custom options other than Confluent's.
func (s *Schema) WithoutExtensions() (string, error) {
	return s.printWith(&printer{omitExtensions: true})
}

// declared returns the extensions to write. The group of an omitted one becomes a message, which preserves the message indexes.
func (p *printer) declared(extensions protoreflect.ExtensionDescriptors) []protoreflect.FieldDescriptor {
	if p.omitExtensions {
		return nil
	}
	return all(extensions)
}

func (s *Schema) printWith(p *printer) (string, error) {
	p.Schema, p.packages = s, map[protoreflect.FullName]bool{}
	s.files.RangeFiles(func(file protoreflect.FileDescriptor) bool {
		for name := file.Package(); name != ""; name = name.Parent() {
			p.packages[name] = true
		}
		return true
	})

	p.header()
	file := s.file
	p.statements(p.options(file.Options(), file.Package()))
	p.definitions(file.Messages(), file.Enums(), p.declared(file.Extensions()))
	p.extensions(file.Extensions())
	p.section(file.Services().Len())
	for _, service := range all(file.Services()) {
		p.service(service)
	}
	return p.out.String(), p.err
}

// write appends text, indenting each line that it starts.
func (p *printer) write(parts ...string) {
	for _, part := range parts {
		for line := range strings.Lines(part) {
			if p.out.Len() > limit.SchemaSize {
				p.err = limit.Errorf("its canonical form is larger than %d bytes", limit.SchemaSize)
				return
			}
			if strings.HasSuffix(p.out.String(), "\n") {
				p.out.WriteString(strings.Repeat("  ", p.indent))
			}
			p.out.WriteString(line)
		}
	}
}

// section starts a group of n elements. The first one of a block ends the line with the opening brace, and the others
// leave an empty line, which has the indentation of the block's header.
func (p *printer) section(n int) {
	if n > 0 {
		indent := p.indent
		p.indent = max(indent-1, 0)
		p.write("\n")
		p.indent = indent
	}
}

// block writes a declaration with a body in braces. The body's first section ends the line of the header.
func (p *printer) block(header string, body func()) {
	if p.err != nil {
		return
	}
	p.write(header, " {")
	p.indent++
	body()
	p.indent--
	p.write("}\n")
}

// header writes the syntax or edition, the package and the imports.
func (p *printer) header() {
	switch syntax := p.file.Syntax(); {
	case syntax == protoreflect.Editions:
		edition := protodesc.ToFileDescriptorProto(p.file).GetEdition().String()
		p.write("edition = ", quote(strings.TrimPrefix(edition, "EDITION_")), ";\n")
	case syntax == protoreflect.Proto3 || !p.normalize:
		p.write("syntax = ", quote(syntax.String()), ";\n")
	}
	if p.file.Package() != "" {
		p.write("package ", string(p.file.Package()), ";\n")
	}

	var private, public []string
	for _, file := range all(p.file.Imports()) {
		if file.IsPublic {
			public = append(public, "import public "+quote(file.Path())+";\n")
		} else {
			private = append(private, "import "+quote(file.Path())+";\n")
		}
	}
	if p.normalize {
		slices.Sort(private)
		slices.Sort(public)
	}

	p.section(len(private) + len(public))
	p.write(append(private, public...)...)
}

// statements writes options as a section of option statements.
func (p *printer) statements(options []option) {
	p.section(len(options))
	for _, o := range options {
		p.write("option ", o.text, ";\n")
	}
}

// brackets formats the options of a field or an enum value.
func brackets(options []option) string {
	if len(options) == 0 {
		return ""
	}
	var texts []string
	for _, o := range options {
		texts = append(texts, o.text)
	}
	return " " + bracketList(texts)
}

// isGroup reports whether a field is written with proto2's group syntax.
func isGroup(field protoreflect.FieldDescriptor) bool {
	return field.Kind() == protoreflect.GroupKind && field.Syntax() == protoreflect.Proto2
}

// explicitEntries returns the number of leading messages that must be written out even if they are map entries,
// because omitting an entry would change the index of a later message.
func (p *printer) explicitEntries(messages protoreflect.MessageDescriptors, groups map[protoreflect.Descriptor]bool) int {
	for i := messages.Len() - 1; i >= 0; i-- {
		if message := messages.Get(i); !message.IsMapEntry() && !groups[message] {
			return i
		}
	}
	return 0
}

// groupsOf returns the messages that are declared by those of the fields that are groups.
func groupsOf(fields []protoreflect.FieldDescriptor) map[protoreflect.Descriptor]bool {
	groups := map[protoreflect.Descriptor]bool{}
	for _, field := range fields {
		if isGroup(field) {
			groups[field.Message()] = true
		}
	}
	return groups
}

// definitions writes the messages and enums of a scope that has the given fields and extensions.
func (p *printer) definitions(messages protoreflect.MessageDescriptors, enums protoreflect.EnumDescriptors,
	fields []protoreflect.FieldDescriptor,
) {
	groups := groupsOf(fields)
	explicit := p.explicitEntries(messages, groups)
	written := slices.DeleteFunc(all(messages), func(m protoreflect.MessageDescriptor) bool {
		return groups[m] || (m.IsMapEntry() && m.Index() >= explicit)
	})

	p.section(len(written) + enums.Len())
	for _, message := range written {
		p.block("message "+string(message.Name()), func() { p.message(message) })
	}
	for _, enum := range all(enums) {
		p.block("enum "+string(enum.Name()), func() { p.enum(enum) })
	}
}

// sorted sorts fields in place by number if p normalizes, and returns them.
func (p *printer) sorted(fields []protoreflect.FieldDescriptor) []protoreflect.FieldDescriptor {
	if p.normalize {
		slices.SortStableFunc(fields, func(a, b protoreflect.FieldDescriptor) int { return cmp.Compare(a.Number(), b.Number()) })
	}
	return fields
}

// realOneof returns the oneof of a field, or nil. It ignores the synthetic oneof that represents "optional" in proto3.
func realOneof(field protoreflect.FieldDescriptor) protoreflect.OneofDescriptor {
	if oneof := field.ContainingOneof(); oneof != nil && !oneof.IsSynthetic() {
		return oneof
	}
	return nil
}

// message writes the body of a message or a group.
func (p *printer) message(message protoreflect.MessageDescriptor) {
	var reserved [][2]int
	for _, r := range all(message.ReservedRanges()) {
		reserved = append(reserved, [2]int{int(r[0]), int(r[1]) - 1}) // a message's ranges exclude their end, unlike an enum's
	}
	p.reserved(reserved, int(protowire.MaxValidNumber), message.ReservedNames())
	p.statements(p.options(message.Options(), message.FullName()))

	members := append(all(message.Fields()), p.declared(message.Extensions())...)
	explicit := p.explicitEntries(message.Messages(), groupsOf(members))
	var plain []protoreflect.FieldDescriptor
	var oneofs []protoreflect.OneofDescriptor
	seen := map[protoreflect.OneofDescriptor]bool{}
	for _, field := range p.sorted(all(message.Fields())) {
		if oneof := realOneof(field); oneof == nil {
			plain = append(plain, field)
		} else if !seen[oneof] {
			seen[oneof] = true
			oneofs = append(oneofs, oneof)
		}
	}

	p.fields(plain, explicit)
	p.section(len(oneofs))
	for _, oneof := range oneofs {
		p.block("oneof "+string(oneof.Name()), func() {
			p.statements(p.options(oneof.Options(), message.FullName()))
			p.fields(all(oneof.Fields()), explicit)
		})
	}

	// The positions are sorted instead of the ranges, because a range's options are looked up by position.
	order := make([]int, message.ExtensionRanges().Len())
	if p.omitExtensions {
		order = nil
	}
	for i := range order {
		order[i] = i
	}
	if p.normalize {
		slices.SortFunc(order, func(a, b int) int {
			return cmp.Compare(message.ExtensionRanges().Get(a)[0], message.ExtensionRanges().Get(b)[0])
		})
	}
	p.section(len(order))
	for _, i := range order {
		r := message.ExtensionRanges().Get(i)
		p.write("extensions ", numberRange(int(r[0]), int(r[1])-1, int(protowire.MaxValidNumber)),
			brackets(p.options(message.ExtensionRangeOptions(i), message.FullName())), ";\n")
	}

	p.extensions(message.Extensions())
	p.definitions(message.Messages(), message.Enums(), members)
}

// numberRange formats an inclusive range. largest is the number that is written as "max".
func numberRange(first, last, largest int) string {
	switch last {
	case first:
		return fmt.Sprint(first)
	case largest:
		return fmt.Sprintf("%d to max", first)
	}
	return fmt.Sprintf("%d to %d", first, last)
}

// reserved writes inclusive ranges and names, one to a statement.
func (p *printer) reserved(ranges [][2]int, largest int, reservedNames protoreflect.Names) {
	names := all(reservedNames)
	if p.normalize {
		slices.SortFunc(ranges, func(a, b [2]int) int { return cmp.Compare(a[0], b[0]) })
		slices.Sort(names)
	}
	p.section(len(ranges) + len(names))
	for _, r := range ranges {
		p.write("reserved ", numberRange(r[0], r[1], largest), ";\n")
	}
	for _, name := range names {
		if p.file.Syntax() == protoreflect.Editions && name.IsValid() {
			p.write("reserved ", string(name), ";\n")
		} else {
			p.write("reserved ", quote(string(name)), ";\n")
		}
	}
}

// fields writes a section of fields. A map whose entry is among the first explicitEntries messages of its scope is written as a repeated
// field of that type.
func (p *printer) fields(fields []protoreflect.FieldDescriptor, explicitEntries int) {
	p.section(len(fields))
	for _, field := range p.sorted(fields) {
		if p.err != nil {
			return
		}

		label, typ := "", p.fieldType(field, field)
		switch {
		case field.IsMap() && field.Message().Index() >= explicitEntries:
			typ = "map<" + field.MapKey().Kind().String() + ", " + p.fieldType(field.MapValue(), field) + ">"
		case field.Cardinality() == protoreflect.Repeated,
			field.Syntax() == protoreflect.Proto2 && realOneof(field) == nil,
			field.Syntax() == protoreflect.Proto3 && field.HasOptionalKeyword():
			label = field.Cardinality().String() + " "
		}

		suffix := fmt.Sprintf(" = %d%s", field.Number(), brackets(p.fieldOptions(field)))
		if isGroup(field) {
			p.block(label+"group "+string(field.Message().Name())+suffix, func() { p.message(field.Message()) })
		} else {
			p.write(label, typ, " ", string(field.Name()), suffix, ";\n")
		}
	}
}

// fieldType returns the type of field as it is written at the position of another field.
func (p *printer) fieldType(field, at protoreflect.FieldDescriptor) string {
	switch {
	case field.Enum() != nil:
		return p.typeName(field.Enum(), at.FullName().Parent())
	case field.Message() != nil:
		return p.typeName(field.Message(), at.FullName().Parent())
	}
	return field.Kind().String()
}

// typeName returns the name that people usually write for a type: relative to the scope within the same package, and
// otherwise the full name. It falls back to a leading dot if that name would mean something else.
func (p *printer) typeName(target protoreflect.Descriptor, scope protoreflect.FullName) string {
	full := string(target.FullName())
	name, base := full, protoreflect.FullName("")
	if target.ParentFile().Package() == p.file.Package() {
		// base becomes the innermost scope that also encloses the target.
		for base = scope; base != "" && !strings.HasPrefix(full, string(base)+"."); {
			base = base.Parent()
		}
		name = strings.TrimPrefix(full, string(base)+".")
	}

	first, _, _ := strings.Cut(name, ".")
	const keywords = " double float int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string bytes " +
		"map group optional required repeated message enum oneof option reserved extend extensions stream "
	if p.normalize || strings.Contains(keywords, " "+first+" ") || p.shadowed(first, scope, base, false) {
		return "." + full
	}
	return name
}

// shadowed reports whether a scope from inner up to, but not including, outer defines name. Fields hide only options.
func (p *printer) shadowed(name string, inner, outer protoreflect.FullName, includeFields bool) bool {
	for scope := inner; scope != outer && scope != ""; scope = scope.Parent() {
		candidate := scope.Append(protoreflect.Name(name))
		found, _ := p.files.FindDescriptorByName(candidate)
		field, isField := found.(protoreflect.FieldDescriptor)
		ignored := isField && !includeFields && !field.IsExtension()
		if p.packages[candidate] || p.symbols[candidate] != nil || (found != nil && !ignored) {
			return true
		}
	}
	return false
}

// extensions writes one extend block for each extended message.
func (p *printer) extensions(extensions protoreflect.ExtensionDescriptors) {
	if p.omitExtensions {
		return
	}
	var order []protoreflect.MessageDescriptor
	fields := map[protoreflect.MessageDescriptor][]protoreflect.FieldDescriptor{}
	for _, field := range all(extensions) {
		extended := field.ContainingMessage()
		if fields[extended] == nil {
			order = append(order, extended)
		}
		fields[extended] = append(fields[extended], field)
	}

	p.section(len(order))
	for _, extended := range order {
		p.block("extend "+p.typeName(extended, fields[extended][0].FullName().Parent()), func() { p.fields(fields[extended], 0) })
	}
}

// enum writes the body of an enum.
func (p *printer) enum(enum protoreflect.EnumDescriptor) {
	var reserved [][2]int
	for _, r := range all(enum.ReservedRanges()) {
		reserved = append(reserved, [2]int{int(r[0]), int(r[1])})
	}
	p.reserved(reserved, math.MaxInt32, enum.ReservedNames())
	// The options and values start no section, so the header's line must be ended here unless a reservation has done that.
	if len(reserved)+enum.ReservedNames().Len() == 0 {
		p.section(1)
	}
	for _, o := range p.options(enum.Options(), enum.FullName().Parent()) {
		p.write("option ", o.text, ";\n")
	}

	values := all(enum.Values())
	if p.normalize {
		// The first value is the default, so it stays first, although Confluent moves it. Aliases keep their order too,
		// because a number is decoded as the first of its names.
		first := values[0].Number()
		rank := func(v protoreflect.EnumValueDescriptor) int64 {
			if v.Number() == first {
				return math.MinInt64
			}
			return int64(v.Number())
		}
		slices.SortStableFunc(values, func(a, b protoreflect.EnumValueDescriptor) int { return cmp.Compare(rank(a), rank(b)) })
	}

	for _, value := range values {
		options := p.options(value.Options(), enum.FullName().Parent())
		p.write(fmt.Sprintf("%s = %d%s;\n", value.Name(), value.Number(), brackets(options)))
	}
}

func (p *printer) service(service protoreflect.ServiceDescriptor) {
	argument := func(streaming bool, message protoreflect.MessageDescriptor) string {
		if streaming {
			return "(stream " + p.typeName(message, service.FullName()) + ")"
		}
		return "(" + p.typeName(message, service.FullName()) + ")"
	}
	p.block("service "+string(service.Name()), func() {
		p.statements(p.options(service.Options(), service.FullName()))
		p.section(service.Methods().Len())
		for _, method := range all(service.Methods()) {
			p.write("rpc ", string(method.Name()), " ", argument(method.IsStreamingClient(), method.Input()))
			p.write(" returns ", argument(method.IsStreamingServer(), method.Output()))
			if options := p.options(method.Options(), service.FullName()); len(options) > 0 {
				p.write(" {")
				p.indent++
				p.statements(options)
				p.indent--
				p.write("}")
			}
			p.write(";\n")
		}
	})
}
