package records

import (
	"github.com/spf13/pflag"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/native/action"
	"github.com/brolga-io/brolga/internal/client/records/codec"
)

// namedType has the flags for Protobuf values without a schema ID.
type namedType struct {
	paths            []string
	subject, message string
}

func (n *namedType) addFlags(flags *pflag.FlagSet) {
	flags.StringVar(&n.message, "value-message", "", "full `name` of the Protobuf message of the values")
	flags.StringArrayVar(&n.paths, "proto", nil, "for values without a schema ID: a .proto `file` or directory; can be repeated")
	flags.StringVar(&n.subject, "proto-subject", "", "for values without a schema ID: the `subject` that defines --value-message")
}

// load returns the type, or nil if none of the flags is given.
func (n *namedType) load(c action.Call) (*codec.Encoder, error) {
	switch {
	case n.message == "" && n.subject == "" && n.paths == nil:
		return nil, nil
	case n.message == "" || (n.subject == "") == (n.paths == nil):
		return nil, native.Usagef("name the type with --value-message, and its source with either --proto or --proto-subject")
	case n.subject == "":
		return codec.ReadNamedType(n.paths, n.message)
	}

	registry, err := c.Cluster.Registry()
	if err != nil {
		return nil, err
	}

	ctx, cancel := c.RequestContext()
	defer cancel()
	named, err := registry.NamedType(ctx, n.subject, n.message)
	return named, withoutCode(err)
}
