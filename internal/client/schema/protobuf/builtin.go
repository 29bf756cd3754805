package protobuf

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/apipb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/fieldmaskpb"
	"google.golang.org/protobuf/types/known/sourcecontextpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/typepb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const metaImport = "confluent/meta.proto"

// isMetaOption reports whether a full name is that of one of the options in metaImport.
func isMetaOption(name string) bool {
	return slices.Contains([]string{
		"confluent.file_meta", "confluent.message_meta", "confluent.field_meta", "confluent.enum_meta", "confluent.enum_value_meta",
	}, name)
}

func wellKnownFiles() []protoreflect.FileDescriptor {
	return []protoreflect.FileDescriptor{
		anypb.File_google_protobuf_any_proto,
		apipb.File_google_protobuf_api_proto,
		descriptorpb.File_google_protobuf_descriptor_proto,
		durationpb.File_google_protobuf_duration_proto,
		emptypb.File_google_protobuf_empty_proto,
		fieldmaskpb.File_google_protobuf_field_mask_proto,
		sourcecontextpb.File_google_protobuf_source_context_proto,
		structpb.File_google_protobuf_struct_proto,
		timestamppb.File_google_protobuf_timestamp_proto,
		typepb.File_google_protobuf_type_proto,
		wrapperspb.File_google_protobuf_wrappers_proto,
	}
}

// wellKnown returns one of the files in google/protobuf, or nil. References cannot replace them.
func wellKnown(name string) protoreflect.FileDescriptor {
	for _, file := range wellKnownFiles() {
		if file.Path() == name {
			return file
		}
	}
	return nil
}

// builtIn returns a definition of the other imports that Confluent's registry resolves without a reference, or "".
// The definitions have only what affects the wire format and JSON. They are compiled when a schema imports them,
// whereas generated Go packages would add to the start time of every command.
func builtIn(name string) string {
	const confluentType = `syntax = "proto3"; package confluent.type; `
	switch name {
	case metaImport:
		return `syntax = "proto3"; package confluent; import "google/protobuf/descriptor.proto";` +
			messageText("Meta", "string doc", "map<string, string> params", "repeated string tags", "repeated Rule rules") +
			messageText("Rule", "string name", "string doc", "string expr", "string sql") +
			metaExtension("File", "file") + metaExtension("Message", "message") + metaExtension("Field", "field") +
			metaExtension("Enum", "enum") + metaExtension("EnumValue", "enum_value")
	case "confluent/type/decimal.proto", "confluent/types/decimal.proto": // the Python client uses the second path
		return confluentType + messageText("Decimal", "bytes value", "uint32 precision", "int32 scale")
	case "confluent/type/variant.proto", "confluent/types/variant.proto":
		return confluentType + messageText("Variant", "bytes metadata", "bytes value")
	}

	if file, ok := strings.CutPrefix(name, "google/type/"); ok && googleType(file) != "" {
		return `syntax = "proto3"; package google.type; ` + googleType(file)
	}
	return ""
}

// builtInPath returns the built-in file that defines a top-level type, or "".
func builtInPath(typeName string) string {
	full := protoreflect.FullName(typeName)
	for _, file := range wellKnownFiles() {
		if file.Package() == full.Parent() && (file.Messages().ByName(full.Name()) != nil || file.Enums().ByName(full.Name()) != nil) {
			return file.Path()
		}
	}

	// The other files are named after their type.
	path := strings.NewReplacer(".", "/", "TimeZone", "datetime", "Period", "_period", "Text", "_text", "Number", "_number",
		"Address", "_address").Replace(typeName)
	if path = strings.ToLower(path) + ".proto"; builtIn(path) != "" {
		return path
	}
	return ""
}

// googleType returns the declarations of a file in google/type, or "".
func googleType(file string) string {
	switch file {
	case "calendar_period.proto":
		return enumText("CalendarPeriod", "CALENDAR_PERIOD_UNSPECIFIED DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR")
	case "color.proto":
		return `import "google/protobuf/wrappers.proto";` +
			messageText("Color", "float red", "float green", "float blue", "google.protobuf.FloatValue alpha")
	case "date.proto":
		return messageText("Date", "int32 year", "int32 month", "int32 day")
	case "datetime.proto":
		return `import "google/protobuf/duration.proto"; message DateTime {` +
			numbered("int32 year", "int32 month", "int32 day", "int32 hours", "int32 minutes", "int32 seconds", "int32 nanos") +
			`oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; } }` +
			messageText("TimeZone", "string id", "string version")
	case "dayofweek.proto":
		return enumText("DayOfWeek", "DAY_OF_WEEK_UNSPECIFIED MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY")
	case "decimal.proto":
		return messageText("Decimal", "string value")
	case "expr.proto":
		return messageText("Expr", "string expression", "string title", "string description", "string location")
	case "fraction.proto":
		return messageText("Fraction", "int64 numerator", "int64 denominator")
	case "interval.proto":
		return `import "google/protobuf/timestamp.proto";` +
			messageText("Interval", "google.protobuf.Timestamp start_time", "google.protobuf.Timestamp end_time")
	case "latlng.proto":
		return messageText("LatLng", "double latitude", "double longitude")
	case "localized_text.proto":
		return messageText("LocalizedText", "string text", "string language_code")
	case "money.proto":
		return messageText("Money", "string currency_code", "int64 units", "int32 nanos")
	case "month.proto":
		return enumText("Month", "MONTH_UNSPECIFIED JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER")
	case "phone_number.proto":
		return `message PhoneNumber {` + messageText("ShortCode", "string region_code", "string number") +
			`oneof kind { string e164_number = 1; ShortCode short_code = 2; } string extension = 3; }`
	case "postal_address.proto":
		return messageText("PostalAddress", "int32 revision", "string region_code", "string language_code", "string postal_code",
			"string sorting_code", "string administrative_area", "string locality", "string sublocality",
			"repeated string address_lines", "repeated string recipients", "string organization")
	case "quaternion.proto":
		return messageText("Quaternion", "double x", "double y", "double z", "double w")
	case "timeofday.proto":
		return messageText("TimeOfDay", "int32 hours", "int32 minutes", "int32 seconds", "int32 nanos")
	}
	return ""
}

func messageText(name string, fields ...string) string {
	return "message " + name + " {" + numbered(fields...) + "}"
}

// numbered numbers fields from 1.
func numbered(fields ...string) string {
	var text strings.Builder
	for i, field := range fields {
		fmt.Fprintf(&text, "%s = %d;", field, i+1)
	}
	return text.String()
}

// enumText numbers values from 0.
func enumText(name, values string) string {
	names := strings.Fields(values)
	return "enum " + name + " {" + names[0] + " = 0;" + numbered(names[1:]...) + "}"
}

// metaExtension declares one of Confluent's options, such as field_meta, under the field number 1088.
func metaExtension(options, element string) string {
	return fmt.Sprintf("extend google.protobuf.%sOptions { Meta %s_meta = 1088; }", options, element)
}
