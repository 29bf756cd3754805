package history

import (
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// Linearizability checks I17: the changes of each resource can be put in a total order in which each change observes
// the state that it reported, and no change precedes one that ended before it began. No acknowledged change is missing.
// A change without a response may take effect at any time after its start, or never.
func Linearizability(h *History) []string {
	var f found
	changes := map[string][]Change{}
	var names []string
	for _, c := range h.Changes {
		if c.Outcome == Failed {
			continue
		}
		if changes[c.Resource] == nil {
			names = append(names, c.Resource)
		}
		changes[c.Resource] = append(changes[c.Resource], c)
	}
	for _, name := range names {
		if c := unexplained(changes[name]); c != nil {
			f.add("%s: no order of its %d changes explains %v of %q by %s, invoked at %v and ended at %v",
				name, len(changes[name]), c.Op, c.Value, c.Client, c.Invoked, c.Ended)
		}
	}
	return f
}

func (op ChangeOp) String() string {
	return [...]string{"the write", "the creation", "the removal", "the read", "the existence check"}[op]
}

// apply applies a change to the value of a resource. It returns false if the value contradicts
// the change.
func (c *Change) apply(value string) (string, bool) {
	switch c.Op {
	case Write:
		return c.Value, true
	case Create:
		return c.Value, value == ""
	case Remove:
		return "", value != ""
	case Exists:
		return value, value != ""
	}
	return value, value == c.Value
}

// register applies the changes of a resource one by one. A change without a response may never
// have happened; it is then placed at the end, where its result does not matter.
var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, _ any) (ok bool, next any) {
		c := input.(Change)
		value, ok := c.apply(state.(string))
		if !ok && c.Outcome == Unknown {
			return true, state
		}
		return ok, value
	},
}

// searchTimeout is the timeout for finding a linearization. A timeout is reported as a violation, because the history
// has not been shown to be valid.
const searchTimeout = time.Minute

// unexplained returns a change that does not fit into any order, or nil.
func unexplained(changes []Change) *Change {
	operations := make([]porcupine.Operation, len(changes))
	for i, c := range changes {
		operations[i] = porcupine.Operation{ClientId: i, Input: c, Call: int64(c.Invoked), Return: int64(c.Ended)}
		if c.Outcome == Unknown {
			operations[i].Return = math.MaxInt64
		}
	}
	result, info := porcupine.CheckOperationsVerbose(register, operations, searchTimeout)
	if result == porcupine.Ok {
		return nil
	}
	var longest []int
	for _, order := range info.PartialLinearizations()[0] {
		if len(order) > len(longest) {
			longest = order
		}
	}
	for i := range changes {
		if changes[i].Outcome == OK && !slices.Contains(longest, i) {
			return &changes[i]
		}
	}
	return &changes[0]
}
