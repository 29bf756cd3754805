package container

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// Environ is the environment of a container.
type Environ map[string]string

// ParseEnviron parses name=value entries, as from os.Environ; the last one wins.
func ParseEnviron(entries []string) Environ {
	e := Environ{}
	for _, entry := range entries {
		if name, value, ok := strings.Cut(entry, "="); ok && name != "" {
			e[name] = value
		}
	}
	return e
}

// has reports whether a variable is set to a non-empty value.
func (e Environ) has(name string) bool { return e[name] != "" }

// or returns the value of a variable, or fallback if it is empty.
func (e Environ) or(name, fallback string) string { return cmp.Or(e[name], fallback) }

// names returns the names of all variables, sorted.
func (e Environ) names() []string { return slices.Sorted(maps.Keys(e)) }
