// Package repo groups the checks of the repository itself: its conventions, generated pages and scripts, and whether its tests catch
// deliberate bugs. test/README.md says what each suite proves and how to run it.
package repo
