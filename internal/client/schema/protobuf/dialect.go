package protobuf

import (
	"errors"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/bufbuild/protocompile/ast"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
)

// Confluent's registry parses .proto text with Square Wire, whose grammar is wider than protoc's. This file rewrites
// that dialect so that protocompile can parse it, and undoes the rewriting in the resulting descriptor.

// Markers stand for what protoc's grammar lacks. They have no underscores, so they survive in derived names.
const (
	marker       = "Zq0marker"
	hyphenMarker = marker + "H" // a hyphen in a name
	digitMarker  = marker + "D" // precedes a part of a name that starts with a digit
	listMarker   = marker + "L" // the only member of a message that wraps a list of option values
)

func lazyRegexp(source string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(source) })
}

var (
	tokenPattern  = lazyRegexp(`^(?s:\s+|//[^\n]*|/\*.*?(?:\*/|$)|"(?:\\.|[^"\\])*"?|'(?:\\.|[^'\\])*'?|[\w.-]+|.)`)
	numberPattern = lazyRegexp(`^(0[xX][[:xdigit:]]+|\d*\.?\d+\.?([eE]-?\d*)?f?)$`)
	digitPattern  = lazyRegexp(`\b\d`)
	escapePattern = lazyRegexp(`(\\[abfnrtvxXuU0-7\\'"])|\\(.)`)
	namePattern   = lazyRegexp(`^[A-Za-z_][\w-]*$`)
	pathPattern   = lazyRegexp(`^(\w[\w-]*(\.[\w-]+)*)?$`)
)

// tokens splits text into pieces that add up to it. The second value is false for white space and comments.
func tokens(text string) iter.Seq2[string, bool] {
	return func(yield func(string, bool) bool) {
		for reader := new(strings.Reader); text != ""; {
			reader.Reset(text) // matching a string would cost time in proportion to the rest of the text
			token := text[:tokenPattern().FindReaderIndex(reader)[1]]
			text = text[len(token):]
			if !yield(token, token[0] > ' ' && !strings.HasPrefix(token, "//") && !strings.HasPrefix(token, "/*")) {
				return
			}
		}
	}
}

// Unformatted returns the tokens of text, which need not be valid, without comments and separated by single spaces.
func Unformatted(text string) string {
	var out strings.Builder
	for token, significant := range tokens(text) {
		if significant {
			out.WriteString(token)
			out.WriteByte(' ')
		}
	}
	return out.String()
}

// standardize rewrites text in protoc's grammar.
func standardize(text string) string {
	var out strings.Builder
	var previous string
	var closing []string // what ends each open square bracket
	reserving := false   // within a reserved statement, after its first name or number
	for token, significant := range tokens(text) {
		if !significant {
			out.WriteString(token)
			continue
		}

		quoted := token[0] == '"' || token[0] == '\''
		if token == ";" {
			reserving = false
		} else if previous == "reserved" && (quoted || numberPattern().MatchString(token)) {
			reserving = true
		}

		replacement := token
		switch {
		case quoted: // Wire drops the backslash of an unknown escape, and allows line breaks
			replacement = strings.ReplaceAll(escapePattern().ReplaceAllString(token, "$1$2"), "\n", `\n`)
		case token == "," && reserving: // it also mixes names and numbers
			replacement = "; reserved "
		case token == "[" && previous == "=": // protoc has lists only inside a message value
			replacement = "{" + listMarker + ":["
			closing = append(closing, "]}")
		case token == "[":
			closing = append(closing, "]")
		case token == "]" && len(closing) > 0:
			replacement, closing = closing[len(closing)-1], closing[:len(closing)-1]
		case token[0] != '-' && !numberPattern().MatchString(token): // a name or a symbol, but not a number or a sign
			replacement = strings.ReplaceAll(token, "-", hyphenMarker)
			replacement = digitPattern().ReplaceAllString(replacement, digitMarker+"$0")
		}

		out.WriteString(replacement)
		previous = token
	}
	return out.String()
}

// restore removes the markers from a descriptor.
func restore(m protoreflect.Message) {
	for _, field := range populated(m) {
		switch v := m.Get(field); {
		case field.Message() != nil && field.IsList():
			for _, item := range all(v.List()) {
				restore(item.Message())
			}
		case field.Message() != nil:
			restore(v.Message())
		case field.Kind() == protoreflect.StringKind && !field.IsList():
			text := strings.ReplaceAll(v.String(), hyphenMarker, "-")
			text = strings.ReplaceAll(text, digitMarker, "")
			m.Set(field, protoreflect.ValueOfString(text))
		}
	}

	if o, ok := m.Interface().(*descriptorpb.UninterpretedOption); ok {
		if o.AggregateValue != nil {
			o.AggregateValue = new(withoutSeparators(o.GetAggregateValue()))
		}
		// Unwrap a list. The descriptor has no field for one, so it is kept as an identifier, which rawOption returns verbatim.
		if list, ok := strings.CutPrefix(o.GetAggregateValue(), listMarker); ok {
			o.AggregateValue, o.IdentifierValue = nil, new(strings.TrimLeft(list, ": "))
		}
	}
}

// withoutSeparators removes the optional commas and semicolons between the members of an option's value. Like
// Confluent's registry, it adds the optional colon before a message.
func withoutSeparators(value string) string {
	var kept []string
	inList := []bool{false} // for each open bracket, whether it is a list's
	for token, significant := range tokens(value) {
		if token == "{" && !inList[len(inList)-1] && len(kept) > 0 && kept[len(kept)-1] != ":" {
			kept = append(kept, ":")
		}
		switch token {
		case "[", "{", "<":
			inList = append(inList, token == "[")
		case "]", "}", ">":
			inList = inList[:max(len(inList)-1, 1)]
		case ",", ";":
			significant = inList[len(inList)-1]
		}

		if last := len(kept) - 1; significant && last >= 0 && kept[last] == "-" { // Wire needs the sign next to its number
			kept[last] += token
		} else if significant {
			kept = append(kept, token)
		}
	}
	return strings.Join(kept, " ")
}

// ignoreHarmless drops the parser's complaints about declarations that do not affect records.
func ignoreHarmless(err reporter.ErrorWithPos) error {
	for _, harmless := range []string{"is already reserved", "in disallowed reserved range", "oneof must contain", "extend sections must"} {
		if strings.Contains(err.Unwrap().Error(), harmless) {
			return nil
		}
	}
	return err
}

// parseDialect parses text without resolving its names or options. If lenient is set, labels are not checked.
func (l *loader) parseDialect(name, text string, lenient bool) (parser.Result, error) {
	if strings.Contains(text, marker) {
		return nil, fmt.Errorf("the word %s is reserved", marker)
	}

	text = standardize(text)
	if err := checkText(text, &l.budget); err != nil {
		return nil, err
	}

	tree, err := parser.Parse(name, strings.NewReader(text), reporter.NewHandler(nil))
	if err != nil {
		return nil, err
	}

	entries, usesMeta := adapt(tree)
	parsed, err := parser.ResultFromAST(tree, false, reporter.NewHandler(reporter.NewReporter(ignoreHarmless, nil)))
	// ErrInvalidSource only says that there were complaints, all of which ignoreHarmless has dropped.
	if err != nil && !errors.Is(err, reporter.ErrInvalidSource) {
		return nil, err
	}

	file := parsed.FileDescriptorProto()
	restore(file.ProtoReflect())
	if usesMeta {
		importMeta(file)
	}
	arrange(parsed, file.MessageType, entries)

	if _, err := l.imports(file); err != nil {
		return nil, err
	}

	var invalid error
	eachScope(file, func(_ protoreflect.FullName, scope *descriptorpb.DescriptorProto) {
		separateEntries(parsed, scope)
		for _, field := range slices.Concat(scope.Field, scope.Extension) {
			node, ok := parsed.Node(field).(*ast.FieldNode)
			switch {
			case !ok || lenient || invalid != nil:
			// The parser leaves Syntax unset for proto2.
			case file.Syntax != nil && node.Label.Required:
				invalid = reporter.Errorf(tree.NodeInfo(node), "field %s: only proto2 allows the label required", field.GetName())
			case file.Syntax == nil && !node.Label.IsPresent() && field.OneofIndex == nil:
				invalid = reporter.Errorf(tree.NodeInfo(node), "field %s: proto2 requires a label, such as optional", field.GetName())
			}
		}
	})
	return parsed, invalid
}

// separateEntries renames the entry of a map field if another message has its name. The entries are the last nested
// messages, in the order of their fields.
func separateEntries(parsed parser.Result, scope *descriptorpb.DescriptorProto) {
	named := map[string][]*descriptorpb.DescriptorProto{}
	for _, m := range scope.NestedType {
		named[m.GetName()] = append(named[m.GetName()], m)
	}
	for _, field := range slices.Backward(scope.Field) {
		same := named[field.GetTypeName()]
		if _, isMap := parsed.Node(field).(*ast.MapFieldNode); isMap && len(same) > 1 {
			named[field.GetTypeName()] = same[:len(same)-1]
			field.TypeName = new(fmt.Sprintf("%s_%d", field.GetTypeName(), field.GetNumber()))
			same[len(same)-1].Name = new(field.GetTypeName())
		}
	}
}
