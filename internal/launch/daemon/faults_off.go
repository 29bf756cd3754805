//go:build !faults

package daemon

import "github.com/brolga-io/brolga/internal/broker/node"

// faultsVariable is unused: only builds with the faults tag inject faults.
const faultsVariable = ""

// enableFaults does nothing.
func enableFaults(string, *node.Options) (func(), error) { return func() {}, nil }
