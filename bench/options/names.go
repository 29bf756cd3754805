package options

import (
	"fmt"
	"slices"
	"strings"
)

// matchesRow reports whether a name selects a row. A row is selected by its full name and by any prefix that ends before
// a hyphen: latency-produce-p50 is also selected by latency-produce and by latency.
func matchesRow(name, row string) bool {
	return row == name || strings.HasPrefix(row, name+"-")
}

// Selects reports whether any of the names selects a row. An empty list selects every row.
func Selects(names []string, row string) bool {
	return len(names) == 0 || slices.ContainsFunc(names, func(name string) bool { return matchesRow(name, row) })
}

// CheckNames returns an error if a name selects none of the available rows.
func CheckNames(names, available []string) error {
	for _, name := range names {
		if !slices.ContainsFunc(available, func(row string) bool { return matchesRow(name, row) }) {
			return fmt.Errorf("unknown benchmark %q; use one of these names or a prefix of it:\n  %s", name,
				strings.Join(slices.Sorted(slices.Values(available)), "\n  "))
		}
	}
	return nil
}
