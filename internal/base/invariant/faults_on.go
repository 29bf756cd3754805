//go:build faults

package invariant

const faultsBuild = true
