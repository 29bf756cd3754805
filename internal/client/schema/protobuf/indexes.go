package protobuf

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// A record names its message by position, so every form of a schema must keep the positions that its sender counts.

// placeholderSuffix ends the name of an empty message that holds the position of a group or a map entry.
const placeholderSuffix = "_IndexPlaceholder"

// eachScope calls visit for the top level of a file, presented as a message, and then for every message, with the full
// name of the scope. visit may rearrange or replace the nested messages.
func eachScope(file *descriptorpb.FileDescriptorProto, visit func(protoreflect.FullName, *descriptorpb.DescriptorProto)) {
	var walk func(protoreflect.FullName, *descriptorpb.DescriptorProto)
	walk = func(name protoreflect.FullName, m *descriptorpb.DescriptorProto) {
		visit(name, m)
		for _, nested := range m.NestedType {
			walk(name.Append(protoreflect.Name(nested.GetName())), nested)
		}
	}
	top := &descriptorpb.DescriptorProto{NestedType: file.MessageType, EnumType: file.EnumType, Extension: file.Extension}
	walk(protoreflect.FullName(file.GetPackage()), top)
	file.MessageType = top.NestedType
}

func isEntry(m *descriptorpb.DescriptorProto) bool { return m.GetOptions().GetMapEntry() }

// skipEntries moves map entries behind the other messages, whose indexes then do not count them.
func skipEntries(file *descriptorpb.FileDescriptorProto) {
	eachScope(file, func(_ protoreflect.FullName, scope *descriptorpb.DescriptorProto) {
		entries := slices.DeleteFunc(slices.Clone(scope.NestedType), func(m *descriptorpb.DescriptorProto) bool { return !isEntry(m) })
		scope.NestedType = append(slices.DeleteFunc(scope.NestedType, isEntry), entries...)
	})
}

// holdPositions moves each group that precedes an ordinary message to the end and leaves a placeholder, because .proto
// text cannot give a group a position. If entries is set, it does the same with map entries.
func holdPositions(file *descriptorpb.FileDescriptorProto, entries bool) {
	eachScope(file, func(_ protoreflect.FullName, scope *descriptorpb.DescriptorProto) {
		groups := map[string]bool{}
		for _, field := range slices.Concat(scope.Field, scope.Extension) {
			if field.GetType() == descriptorpb.FieldDescriptorProto_TYPE_GROUP && file.Edition == nil {
				groups[string(protoreflect.FullName(field.GetTypeName()).Name())] = true
			}
		}

		// Only what has an ordinary message somewhere behind it affects an index.
		followed := false
		for i := len(scope.NestedType) - 1; i >= 0; i-- {
			switch m := scope.NestedType[i]; {
			case !groups[m.GetName()] && !isEntry(m):
				followed = true
			case followed && (entries || !isEntry(m)):
				scope.NestedType[i] = &descriptorpb.DescriptorProto{Name: new(m.GetName() + placeholderSuffix)}
				scope.NestedType = append(scope.NestedType, m)
			}
		}
	})
}

// addressable reports whether a message can be the type of a record. Map entries and groups cannot, because their
// positions depend on the form of the schema.
func addressable(m protoreflect.MessageDescriptor) bool {
	if m.IsMapEntry() || strings.HasSuffix(string(m.Name()), placeholderSuffix) {
		return false
	}
	if m.Syntax() != protoreflect.Proto2 {
		return true
	}

	// The field of a group is in the same scope as its message, and has the same name in lower case.
	name := protoreflect.Name(strings.ToLower(string(m.Name())))
	field := m.ParentFile().Extensions().ByName(name)
	if parent, ok := m.Parent().(protoreflect.MessageDescriptor); ok {
		field = cmp.Or(parent.Fields().ByName(name), parent.Extensions().ByName(name))
	}
	return field == nil || !isGroup(field) || field.Message() != m
}

// CountsMapEntries reports whether the index of some message counts a map entry that precedes it.
func (s *Schema) CountsMapEntries() bool { return countsEntries(s.file.Messages()) }

func countsEntries(messages protoreflect.MessageDescriptors) bool {
	preceded := false
	for _, m := range all(messages) {
		if (preceded && addressable(m)) || countsEntries(m.Messages()) {
			return true
		}
		preceded = preceded || m.IsMapEntry()
	}
	return false
}

// SerializedWithPlaceholders is like Serialized, but its message indexes are the same whether or not map entries count.
func (s *Schema) SerializedWithPlaceholders() string {
	file := protodesc.ToFileDescriptorProto(s.file)
	holdPositions(file, true)
	return serialize(file)
}

// Imported describes everything in the imported files that affects how a record is decoded.
func (s *Schema) Imported() string {
	if s.file.Imports().Len() == 0 {
		return ""
	}

	var lines []string
	var queue []protoreflect.MessageDescriptor
	s.EachMessage(func(name string, index []int) {
		m, _ := s.message(index)
		queue = append(queue, m)
		lines = append(lines, fmt.Sprint(name, index)) // they may be re-exported
	})

	seen, openEnded := map[protoreflect.Descriptor]bool{}, false
	for ; len(queue) > 0; queue = queue[1:] {
		m := queue[0]
		if seen[m] {
			continue
		}
		seen[m] = true
		openEnded = openEnded || m.FullName() == "google.protobuf.Any" || m.ExtensionRanges().Len() > 0
		for _, field := range all(m.Fields()) {
			if m.ParentFile() != s.file {
				lines = append(lines, signature(field))
			}
			if field.Message() != nil {
				queue = append(queue, field.Message())
			} else if enum := field.Enum(); enum != nil && enum.ParentFile() != s.file && !seen[enum] {
				seen[enum] = true
				for _, value := range all(enum.Values()) {
					lines = append(lines, fmt.Sprintln(enum.FullName(), enum.IsClosed(), value.Index(), value.Name(), value.Number()))
				}
			}
		}
	}

	slices.Sort(lines)

	// The field signatures above do not cover the contents of an Any or an extension.
	for _, name := range slices.Sorted(maps.Keys(s.sources)) {
		if openEnded && wellKnown(name) == nil { // a record can contain any imported type or extension
			lines = append(lines, name, s.sources[name])
		}
	}
	return strings.Join(lines, "\x00")
}

// signature describes the properties of a field that affect decoding.
func signature(field protoreflect.FieldDescriptor) string {
	var oneof protoreflect.Name
	if o := realOneof(field); o != nil {
		oneof = o.Name()
	}
	return fmt.Sprintln(field.FullName(), field.Number(), field.Cardinality(), field.Kind(), describe(field), field.JSONName(),
		field.HasPresence(), oneof, field.Default())
}
