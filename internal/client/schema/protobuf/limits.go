package protobuf

import (
	"strings"

	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/brolga-io/brolga/internal/client/schema/limit"
)

// maxNesting is the depth limit of messages in a record and of brackets and dotted names in a schema. It is the
// default of the Java and C++ runtimes.
const maxNesting = 100

// checkText bounds the depth and the size of the syntax tree before it is built.
func checkText(text string, budget *limit.Budget) error {
	tokens := 0
	depth, dots, longest := 0, 0, 0
	// skipTo returns the position of the last byte of the next end, or len(text).
	skipTo := func(i int, end string) int {
		if n := strings.Index(text[i:], end); n >= 0 {
			return i + n + len(end) - 1
		}
		return len(text)
	}

	for i := 0; i < len(text); i++ {
		c := text[i]
		switch {
		case c <= ' ':
			continue
		case strings.HasPrefix(text[i:], "//"):
			i = skipTo(i, "\n")
		case strings.HasPrefix(text[i:], "/*"):
			i = skipTo(i+2, "*/")
		case c == '"' || c == '\'':
			for i++; i < len(text) && text[i] != c && text[i] != '\n'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
		case c == '{' || c == '[' || c == '<':
			depth, dots = depth+1, 0
		case c == '}' || c == ']' || c == '>':
			depth = max(depth-1, 0)
		case c == '=' || c == ';' || c == ',' || c == ':':
			dots = 0
		case c == '.': // each part of a dotted name counts as a level
			dots++
		default:
			start := i
			for i+1 < len(text) && wordByte(c) && wordByte(text[i+1]) {
				i++
			}
			longest = max(longest, i-start)
		}

		if c == '=' || c == '{' { // the parser builds the full name of each element several times
			budget.Spend(depth * longest / 16)
		}
		tokens++
		if depth+dots > maxNesting {
			return limit.Errorf("nested more than %d levels deep", maxNesting)
		}
	}

	budget.Spend(5 * tokens)
	return budget.Err()
}

func wordByte(c byte) bool {
	return c == '_' || ('0' <= c && c <= '9') || ('a' <= c && c <= 'z') || ('A' <= c && c <= 'Z')
}

// chargeNames charges the cost of linking a file. Every element stores its full name, and a reference is looked up in
// every enclosing scope along each of the given number of import paths.
func chargeNames(budget *limit.Budget, file *descriptorpb.FileDescriptorProto, paths int) {
	c := nameCharger{budget: budget, paths: paths}
	scopes := 2 + strings.Count(file.GetPackage(), ".")
	top := &descriptorpb.DescriptorProto{NestedType: file.MessageType, EnumType: file.EnumType, Extension: file.Extension}
	c.scope(top, len(file.GetPackage()), scopes)
	c.elements(0, 1+len(file.GetOptions().GetUninterpretedOption()), len(file.GetPackage()), scopes)

	for _, service := range file.Service {
		references := len(service.GetOptions().GetUninterpretedOption())
		for _, method := range service.Method {
			references += 2 + len(method.GetOptions().GetUninterpretedOption()) // the input and output types, and the options
		}
		c.elements(1+len(service.Method), references, len(file.GetPackage())+len(service.GetName()), scopes)
	}
}

type nameCharger struct {
	budget *limit.Budget
	paths  int
}

// elements charges for declaring elements and for resolving references in a scope whose full name has prefix bytes. A reference may be
// looked up in the given number of scopes.
func (c nameCharger) elements(elements, references, prefix, scopes int) {
	c.budget.Spend(elements*prefix/16 + references*scopes*(c.paths+prefix/16)/8)
}

// scope charges for a message and everything that is nested in it.
func (c nameCharger) scope(message *descriptorpb.DescriptorProto, prefix, scopes int) {
	prefix += len(message.GetName())
	elements := len(message.Field) + len(message.Extension) + len(message.OneofDecl) + len(message.NestedType) + len(message.EnumType)
	references := len(message.Extension) + len(message.GetOptions().GetUninterpretedOption())
	for _, fields := range [][]*descriptorpb.FieldDescriptorProto{message.Field, message.Extension} {
		for _, field := range fields {
			references += len(field.GetOptions().GetUninterpretedOption())
			if field.TypeName != nil {
				references++
			}
		}
	}

	for _, enum := range message.EnumType {
		elements += len(enum.Value)
		references += len(enum.GetOptions().GetUninterpretedOption())
		for _, value := range enum.Value {
			references += len(value.GetOptions().GetUninterpretedOption())
		}
	}

	c.elements(elements, references, prefix, scopes)
	for _, nested := range message.NestedType {
		if c.budget.Err() == nil {
			c.scope(nested, prefix, scopes+1)
		}
	}
}
