// Package tidy enforces the project's rules with tests: the layers in ARCHITECTURE.md, the
// documentation of each package, the length of files and functions, and forbidden words.
//
// Invariants: there is no list of exceptions. A rule that cannot be followed is changed here,
// for everybody.
//
// Concurrency: none; the tests only read the tree.
//
// It deliberately has no code of its own and checks no style that gofmt or vet already check.
// The command in summary condenses the output of go test.
package lint
