package protobuf

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// Incompatibilities returns the reasons why reader cannot replace writer, by the rules of Confluent's SchemaDiff. The
// reasons call the schemas readerName and writerName. The error reports an exceeded limit.
func Incompatibilities(reader, writer *Schema, readerName, writerName string) ([]string, error) {
	c := checker{reader: readerName, writer: writerName, results: map[[2]protoreflect.MessageDescriptor]bool{}}
	if reader.file.Package() != writer.file.Package() {
		c.report("PACKAGE_CHANGED", "#/")
	}
	c.definitions(reader.messages(), writer.messages())
	return c.reasons, c.budget.Err()
}

// checker collects the reasons why one schema cannot replace another.
type checker struct {
	reader, writer string
	results        map[[2]protoreflect.MessageDescriptor]bool // a pair that is being compared counts as compatible
	reasons        []string
	problems       int // also counts those beyond the limit on reasons
	budget         limit.Budget
}

func (c *checker) report(kind, path string) {
	c.problems++
	if len(c.reasons) == limit.Reasons {
		return
	}

	var format string // the arguments are the path, the reader and the writer
	switch kind {
	case "PACKAGE_CHANGED":
		format = "The package at '%s' in the %s schema does not match the package in the %s schema"
	case "MESSAGE_REMOVED":
		format = "The %[2]s schema is missing a MESSAGE type at path '%[1]s' in the %[3]s schema"
	case "FIELD_KIND_CHANGED":
		format = "The type of a field at path '%s' in the %s schema does not match the %s schema"
	case "FIELD_SCALAR_KIND_CHANGED":
		format = "The kind of a SCALAR field at path '%s' in the %s schema does not match its kind in the %s schema"
	case "FIELD_NAMED_TYPE_CHANGED":
		format = "The type of a MESSAGE field at path '%s' in the %s schema does not match its type in the %s schema"
	case "FIELD_NUMERIC_LABEL_CHANGED":
		format = "The label for a NUMERIC field at path '%s' in the %s schema does not match its label in the %s schema"
	case "REQUIRED_FIELD_ADDED":
		format = "A required field at path '%s' in the %s schema is missing in the %s schema"
	case "REQUIRED_FIELD_REMOVED":
		format = "The %[2]s schema is missing a required field at path: '%[1]s' in the %[3]s schema"
	case "ONEOF_FIELD_REMOVED":
		format = "The %[2]s schema is missing a oneof field at path '%[1]s' in the %[3]s schema"
	case "MULTIPLE_FIELDS_MOVED_TO_ONEOF":
		format = "Multiple fields in the oneof at path '%s' in the %s schema are outside a oneof in the %s schema"
	case "FIELD_MOVED_TO_EXISTING_ONEOF":
		format = "A field in the oneof at path '%s' in the %s schema is outside an existing oneof in the %s schema"
	}
	c.reasons = append(c.reasons, fmt.Sprintf(`{errorType:"%s", description:"%s"}`, kind, fmt.Sprintf(format, path, c.reader, c.writer)))
}

// localName returns the name of a type within its package.
func localName(d protoreflect.Descriptor) string {
	return strings.TrimPrefix(string(d.FullName())[len(d.ParentFile().Package()):], ".")
}

func pathOf(m protoreflect.MessageDescriptor) string {
	return "#/" + strings.ReplaceAll(limit.Truncate(localName(m), 500), ".", "/")
}

func fieldPath(field protoreflect.FieldDescriptor) string {
	if oneof := realOneof(field); oneof != nil {
		return fmt.Sprintf("%s/%d", oneofPath(oneof), field.Number())
	}
	return fmt.Sprintf("%s/%d", pathOf(field.ContainingMessage()), field.Number())
}

func oneofPath(oneof protoreflect.OneofDescriptor) string {
	return pathOf(oneof.Parent().(protoreflect.MessageDescriptor)) + "/" + limit.Abbreviate(string(oneof.Name()))
}

// definitions compares messages by name. Their order does not matter, because indexes refer to the writer's schema.
func (c *checker) definitions(readers, writers protoreflect.MessageDescriptors) {
	for _, writer := range all(writers) {
		switch reader := readers.ByName(writer.Name()); {
		// The entry of a map is compared with its field, and a placeholder only holds a position.
		case writer.IsMapEntry() || strings.HasSuffix(string(writer.Name()), placeholderSuffix):
		case reader == nil:
			c.report("MESSAGE_REMOVED", pathOf(writer))
		default:
			c.message(reader, writer)
		}
	}
}

// message compares two messages once and reports whether they are compatible.
func (c *checker) message(reader, writer protoreflect.MessageDescriptor) bool {
	pair := [2]protoreflect.MessageDescriptor{reader, writer}
	if compatible, known := c.results[pair]; known {
		return compatible
	}

	if !c.budget.Spend(reader.Fields().Len()+writer.Fields().Len()) || !c.budget.Enter() {
		return true // Incompatibilities returns the budget's error
	}
	defer c.budget.Leave()

	c.results[pair] = true
	before := c.problems
	c.oneofs(reader, writer)

	for _, written := range all(writer.Fields()) {
		if read := reader.Fields().ByNumber(written.Number()); read != nil {
			if kind := c.field(read, written); kind != "" {
				c.report(kind, fieldPath(read))
			}
		} else if written.Cardinality() == protoreflect.Required {
			c.report("REQUIRED_FIELD_REMOVED", fieldPath(written))
		}
	}

	for _, number := range all(reader.RequiredNumbers()) {
		if writer.Fields().ByNumber(number) == nil {
			c.report("REQUIRED_FIELD_ADDED", fieldPath(reader.Fields().ByNumber(number)))
		}
	}
	c.definitions(reader.Messages(), writer.Messages())

	c.results[pair] = c.problems == before
	return c.results[pair]
}

// oneofs reports the fields that have entered or left a oneof in a way that loses values.
func (c *checker) oneofs(reader, writer protoreflect.MessageDescriptor) {
	// Fields that a writer could set together must not become alternatives.
	for _, oneof := range all(reader.Oneofs()) {
		// An origin is a oneof of the writer, or one of its fields that is in none.
		origins, independent := map[protoreflect.Descriptor]bool{}, 0
		for _, field := range all(oneof.Fields()) {
			switch written := writer.Fields().ByNumber(field.Number()); {
			case written == nil: // a new field
			case realOneof(written) != nil:
				origins[realOneof(written)] = true
			default:
				origins[written] = true
				independent++
			}
		}
		if independent > 1 {
			c.report("MULTIPLE_FIELDS_MOVED_TO_ONEOF", oneofPath(oneof))
		} else if len(origins) > 1 {
			c.report("FIELD_MOVED_TO_EXISTING_ONEOF", oneofPath(oneof))
		}
	}

	// A oneof can be removed as a whole, but a reader cannot distinguish a removed member from an unset oneof.
	for _, oneof := range all(writer.Oneofs()) {
		removed := slices.DeleteFunc(all(oneof.Fields()), func(field protoreflect.FieldDescriptor) bool {
			return reader.Fields().ByNumber(field.Number()) != nil
		})
		remains := len(removed) < oneof.Fields().Len() || reader.Oneofs().ByName(oneof.Name()) != nil
		if remains && !oneof.IsSynthetic() {
			for _, field := range removed {
				c.report("ONEOF_FIELD_REMOVED", fieldPath(field))
			}
		}
	}
}

// field returns the kind of incompatibility between two fields with the same number, or "".
func (c *checker) field(read, written protoreflect.FieldDescriptor) string {
	switch {
	case read.IsMap() != written.IsMap() || (read.Message() == nil) != (written.Message() == nil):
		return "FIELD_KIND_CHANGED"
	case read.IsMap():
		if kind := c.field(read.MapKey(), written.MapKey()); kind != "" {
			return kind
		}
		return c.field(read.MapValue(), written.MapValue())
	case read.Message() != nil && read.Kind() != written.Kind():
		return "FIELD_KIND_CHANGED"
	case read.Message() != nil && (localName(read.Message()) != localName(written.Message()) || !c.message(read.Message(), written.Message())):
		return "FIELD_NAMED_TYPE_CHANGED"
	case family(read.Kind()) != family(written.Kind()):
		return "FIELD_SCALAR_KIND_CHANGED"
	// A list of numbers can be packed into one value, which a singular field cannot read.
	case numeric(read) && read.Cardinality() != written.Cardinality() && ((labeled(read) && labeled(written)) || written.IsPacked()):
		return "FIELD_NUMERIC_LABEL_CHANGED"
	case read.Cardinality() == protoreflect.Required && written.Cardinality() != protoreflect.Required:
		return "REQUIRED_FIELD_ADDED"
	}
	return ""
}

// labeled reports whether a field is declared as optional, required or repeated.
func labeled(field protoreflect.FieldDescriptor) bool {
	return field.Cardinality() != protoreflect.Optional || field.HasOptionalKeyword()
}
