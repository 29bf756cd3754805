package auth

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
	"unique"
)

// Limits on the groups of one principal. Exceeding them is an error, because a group that was left out could have a DENY.
const (
	MaxGroups     = 1000
	maxGroupBytes = 64 << 10
)

// maxNameBytes limits the name of a group or of a role's member.
const maxNameBytes = 512

// Groups is the immutable set of groups that an identity provider has reported for a user. Equal sets compare equal and
// share their memory. The zero value stands for a login that does not report groups, such as one with a password.
type Groups struct {
	names unique.Handle[string] // sorted, each followed by groupEnd
}

const groupEnd = "\n"

// NewGroups returns the set of the given names, which may be empty.
func NewGroups(names ...string) (Groups, error) {
	if len(names) > MaxGroups {
		return Groups{}, fmt.Errorf("there are more than %d groups", MaxGroups)
	}

	var text strings.Builder
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if !isValidName(name) {
			return Groups{}, fmt.Errorf("a group name must have 1 to %d bytes of UTF-8 and no control characters", maxNameBytes)
		}
		text.WriteString(name + groupEnd)
	}
	if text.Len() > maxGroupBytes {
		return Groups{}, fmt.Errorf("the group names exceed %d bytes", maxGroupBytes)
	}

	return Groups{unique.Make(text.String())}, nil
}

func isValidName(name string) bool {
	return name != "" && len(name) <= maxNameBytes && utf8.ValidString(name) && !strings.ContainsFunc(name, unicode.IsControl)
}

// Reported reports whether the set came from an identity provider, even if it is empty.
func (g Groups) Reported() bool { return g != Groups{} }

// All yields the names in sorted order.
func (g Groups) All() iter.Seq[string] {
	return func(yield func(string) bool) {
		for rest := g.Encode(); rest != ""; {
			var name string
			name, rest, _ = strings.Cut(rest, groupEnd)
			if !yield(name) {
				return
			}
		}
	}
}

// Encode returns the form in which the set is sent to other nodes.
func (g Groups) Encode() string {
	if !g.Reported() {
		return ""
	}
	return g.names.Value()
}

// DecodeGroups is the inverse of Encode for a reported set.
func DecodeGroups(text string) (Groups, error) {
	// Each name is followed by groupEnd, so the last part must be empty. With more than MaxGroups names, it holds the excess.
	names := strings.SplitN(text, groupEnd, MaxGroups+1)
	last := len(names) - 1
	if names[last] != "" {
		return Groups{}, errors.New("malformed list of groups")
	}
	return NewGroups(names[:last]...)
}
