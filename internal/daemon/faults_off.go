//go:build !faults

package daemon

import "github.com/brolga-io/brolga/internal/node"

// faultsVariable is unused: only builds with the tag faults inject faults.
const faultsVariable = ""

// misbehave does nothing.
func misbehave(string, *node.Options) (func(), error) { return func() {}, nil }
