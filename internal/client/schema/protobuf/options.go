package protobuf

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// option is one option assignment, with the name by which it is sorted.
type option struct{ name, text string }

// options formats the options of an element in the order of their field numbers, or of their names when normalizing.
// Options in a serialized descriptor that no import defines have no name and are dropped.
func (p *printer) options(source proto.Message, scope protoreflect.FullName) []option {
	if p.err != nil || !source.ProtoReflect().IsValid() {
		return nil
	}

	// Custom options are unknown fields until they are decoded with the schema's extensions.
	decoded := source.ProtoReflect().New()
	data, err := proto.MarshalOptions{AllowPartial: true}.Marshal(source)
	if err == nil {
		err = (&scanner{budget: &p.budget, types: p.types}).message(nil, decoded.Descriptor(), data)
	}
	if err == nil {
		err = proto.UnmarshalOptions{AllowPartial: true, Resolver: p.types}.Unmarshal(data, decoded.Interface())
	}
	if err != nil {
		p.err = fmt.Errorf("invalid options in %s: %w", limit.Abbreviate(string(scope)), cleanError(err))
		return nil
	}

	var options []option
	for _, field := range populated(decoded) {
		key, name := string(field.Name()), string(field.Name())
		if field.IsExtension() {
			key, name = string(field.FullName()), "("+p.optionName(field, scope)+")"
		} else if name == "uninterpreted_option" {
			options = append(options, p.uninterpreted(decoded.Get(field).List())...)
			continue
		}
		for _, value := range p.values(field, decoded.Get(field)) {
			options = append(options, option{key, p.charge(name + " = " + value)})
		}
	}

	// Only custom options are in parentheses.
	options = slices.DeleteFunc(options, func(o option) bool {
		return p.omitExtensions && strings.HasPrefix(o.text, "(") && !strings.HasPrefix(strings.TrimLeft(o.text, "(."), "confluent.")
	})
	return p.sortOptions(options)
}

// charge accounts for building text, which can be much larger than the descriptor. It returns "" over the limit.
func (p *printer) charge(text string) string {
	if !p.budget.Spend(len(text) / 16) {
		p.err = p.budget.Err()
		return ""
	}
	return text
}

func (p *printer) sortOptions(options []option) []option {
	if p.normalize {
		slices.SortStableFunc(options, func(a, b option) int { return cmp.Compare(a.name, b.name) })
	}
	return options
}

// optionName returns the name of a custom option, with a leading dot if the scope would give it another meaning. Confluent's options need
// none, because adapt makes their names absolute.
func (p *printer) optionName(extension protoreflect.FieldDescriptor, scope protoreflect.FullName) string {
	name := string(extension.FullName())
	if first, _, _ := strings.Cut(name, "."); !isMetaOption(name) && p.shadowed(first, scope, "", true) {
		return "." + name
	}
	return name
}

// fieldOptions also includes default and json_name, which are written like options but stored in the field's descriptor.
func (p *printer) fieldOptions(field protoreflect.FieldDescriptor) []option {
	options := p.options(field.Options(), field.FullName().Parent())
	if field.HasDefault() {
		value := formatScalar(field, field.Default())
		if named := field.DefaultEnumValue(); named != nil {
			value = string(named.Name())
		}
		options = append(options, option{"default", "default = " + value})
	}
	if !field.IsExtension() && field.JSONName() != defaultJSONName(field.Name()) {
		options = append(options, option{"json_name", "json_name = " + quote(field.JSONName())})
	}
	return p.sortOptions(options)
}

// defaultJSONName returns the JSON name of a field without the option json_name, such as orderId for order_id.
func defaultJSONName(name protoreflect.Name) string {
	words := strings.Split(string(name), "_")
	for i, word := range words {
		if i > 0 && word != "" {
			words[i] = strings.ToUpper(word[:1]) + word[1:]
		}
	}
	return strings.Join(words, "")
}

// populated returns the fields of m that are set, in the order of their numbers.
func populated(m protoreflect.Message) []protoreflect.FieldDescriptor {
	var fields []protoreflect.FieldDescriptor
	m.Range(func(field protoreflect.FieldDescriptor, _ protoreflect.Value) bool {
		fields = append(fields, field)
		return true
	})
	slices.SortFunc(fields, func(a, b protoreflect.FieldDescriptor) int { return cmp.Compare(a.Number(), b.Number()) })
	return fields
}

// values formats each element of a repeated field, each entry of a map, or a single value.
func (p *printer) values(field protoreflect.FieldDescriptor, v protoreflect.Value) []string {
	var texts []string
	switch {
	case field.IsMap():
		v.Map().Range(func(key protoreflect.MapKey, value protoreflect.Value) bool {
			texts = append(texts, enclose("{", "}", []string{
				"key: " + formatScalar(field.MapKey(), key.Value()), "value: " + p.value(field.MapValue(), value),
			}))
			return true
		})
		slices.Sort(texts) // the order of Range is undefined
	case field.IsList():
		for _, item := range all(v.List()) {
			texts = append(texts, p.value(field, item))
		}
	default:
		texts = append(texts, p.value(field, v))
	}
	return texts
}

// value formats a scalar, or a message in Protobuf's text format.
func (p *printer) value(field protoreflect.FieldDescriptor, v protoreflect.Value) string {
	if field.Message() == nil {
		return p.charge(formatScalar(field, v))
	}

	var members []string
	for _, member := range populated(v.Message()) {
		texts := p.values(member, v.Message().Get(member))
		if member.Cardinality() == protoreflect.Repeated && (len(texts) > 1 || !p.normalize) {
			texts = []string{enclose("[", "]", texts)}
		}
		members = append(members, p.charge(member.TextName()+": "+texts[0]))
	}

	if p.normalize {
		slices.Sort(members)
	}
	return p.charge(enclose("{", "}", members))
}

// enclose puts each item on an indented line between two brackets.
func enclose(left, right string, items []string) string {
	if len(items) == 0 {
		return left + "\n" + right
	}
	return left + strings.ReplaceAll("\n"+strings.Join(items, ",\n"), "\n", "\n  ") + "\n" + right
}

// bracketList puts items in square brackets, on separate lines if there are several.
func bracketList(items []string) string {
	if len(items) == 1 {
		return "[" + items[0] + "]"
	}
	return enclose("[", "]", items)
}

func formatScalar(field protoreflect.FieldDescriptor, v protoreflect.Value) string {
	switch field.Kind() {
	case protoreflect.StringKind:
		return quote(v.String())
	case protoreflect.BytesKind:
		return quote(string(v.Bytes()))
	case protoreflect.FloatKind:
		return formatFloat(v.Float(), 32)
	case protoreflect.DoubleKind:
		return formatFloat(v.Float(), 64)
	case protoreflect.EnumKind:
		if value := field.Enum().Values().ByNumber(v.Enum()); value != nil {
			return string(value.Name())
		}
	}
	return v.String()
}

func formatFloat(f float64, bits int) string {
	switch {
	case math.IsNaN(f):
		return "nan"
	case math.IsInf(f, 1):
		return "inf"
	case math.IsInf(f, -1):
		return "-inf"
	case f == 0 && math.Signbit(f):
		return "-0.0"
	}
	return strconv.FormatFloat(f, 'g', -1, bits)
}

// quote returns s as a string literal. It writes octal escapes for invalid UTF-8, for U+FFFD, and for the characters below U+0020 that
// have no short escape.
func quote(s string) string {
	const special, escapes = "\a\b\f\n\r\t\v\\'\"", `abfnrtv\'"`
	out := []byte{'"'}
	for s != "" {
		r, size := utf8.DecodeRuneInString(s)
		if i := strings.IndexByte(special, s[0]); i >= 0 {
			out = append(out, '\\', escapes[i])
		} else if r < ' ' || r == utf8.RuneError {
			out, size = fmt.Appendf(out, `\%03o`, s[0]), 1
		} else {
			out = append(out, s[:size]...)
		}
		s = s[size:]
	}
	return string(append(out, '"'))
}

// uninterpreted formats the options that could not be resolved.
func (p *printer) uninterpreted(items protoreflect.List) []option {
	var options []option
	for _, item := range all(items) {
		name, value := rawOption(item.Message().Interface().(*descriptorpb.UninterpretedOption))
		if p.normalize && strings.HasPrefix(value, "{") {
			value = p.sortMembers(value)
		}
		options = append(options, option{name, name + " = " + value})
	}
	return options
}

// sortMembers sorts the members of every message in the text of an option's value.
func (p *printer) sortMembers(value string) string {
	stack := [][]string{nil} // the parts of each open bracket, starting with the bracket
	for token, significant := range tokens(value) {
		switch top := len(stack) - 1; {
		case !significant:
		case token == "{" || token == "[" || token == "<":
			stack = append(stack, []string{token})
		case top > 0 && (token == "}" || token == "]" || token == ">"):
			parts := slices.Concat(stack[top][:1], sortedMembers(stack[top][1:]), []string{token})
			stack[top-1] = append(stack[top-1], p.charge(strings.Join(parts, " ")))
			stack = stack[:top]
		default:
			stack[top] = append(stack[top], token)
		}
	}
	return strings.Join(slices.Concat(stack...), " ")
}

// sortedMembers sorts a sequence of name, colon and value by name. Anything else, such as a list, keeps its order.
func sortedMembers(parts []string) []string {
	members := slices.Collect(slices.Chunk(parts, 3))
	if slices.ContainsFunc(members, func(m []string) bool { return len(m) < 3 || m[1] != ":" }) {
		return parts
	}
	slices.SortStableFunc(members, func(a, b []string) int { return cmp.Compare(a[0], b[0]) })
	return slices.Concat(members...)
}

// rawOption returns the two sides of an option assignment as text.
func rawOption(raw *descriptorpb.UninterpretedOption) (name, value string) {
	var parts []string
	for _, part := range raw.Name {
		if part.GetIsExtension() {
			parts = append(parts, "("+part.GetNamePart()+")")
		} else {
			parts = append(parts, part.GetNamePart())
		}
	}

	value = raw.GetIdentifierValue()
	switch {
	case raw.PositiveIntValue != nil:
		value = fmt.Sprint(raw.GetPositiveIntValue())
	case raw.NegativeIntValue != nil:
		value = fmt.Sprint(raw.GetNegativeIntValue())
	case raw.DoubleValue != nil:
		value = formatFloat(raw.GetDoubleValue(), 64)
	case raw.AggregateValue != nil:
		value = "{ " + raw.GetAggregateValue() + " }"
	case raw.IdentifierValue == nil:
		value = quote(string(raw.StringValue))
	}
	return strings.Join(parts, "."), value
}
