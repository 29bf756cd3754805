// Package lint contains the checks that no linter covers: the import rules and dependencies in ARCHITECTURE.md, links
// and test names in documents, the size of tracked files, and the conventions for panics and for waiting in tests. The
// other rules are in .golangci.yml.
//
// The tests read the files that git tracks and are skipped outside a git checkout.
package lint
