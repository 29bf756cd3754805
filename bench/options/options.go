package options

import (
	"cmp"
	"flag"
	"fmt"
	"os"
)

// Common holds the flags shared by the subcommands.
type Common struct {
	Brolga, Dir string
	Pairs       int
	Flags       *flag.FlagSet
}

// New returns the options of the named subcommand, which may add its own to Flags, or preset Pairs, before it calls Parse.
func New(name string) *Common {
	return &Common{Flags: flag.NewFlagSet(name, flag.ContinueOnError)}
}

// Parse parses the arguments and verifies that the brolga binary exists.
func (o *Common) Parse(args []string) error {
	o.Flags.StringVar(&o.Brolga, "brolga", "bin/brolga", "path to the brolga binary")
	o.Flags.StringVar(&o.Dir, "dir", os.TempDir(), "parent directory for broker data")
	o.Flags.IntVar(&o.Pairs, "pairs", cmp.Or(o.Pairs, 5), "number of interleaved measurements per row")
	if err := o.Flags.Parse(args); err != nil {
		return err
	}
	if _, err := os.Stat(o.Brolga); err != nil {
		return fmt.Errorf("%w (run make build)", err)
	}
	return nil
}
