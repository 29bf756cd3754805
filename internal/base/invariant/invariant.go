// Package invariant runs checks that are too costly for a release. They are enabled in every test binary, which includes the simulator,
// and in the build with the tag faults.
//
// A type puts its rules in a method named checkInvariants, which returns the first one that is broken. State behind a mutex uses a Mutex.
// Other state calls Check after each step.
package invariant

import (
	"sync"
	"testing"
)

// enabled is false in a release.
var enabled = faultsBuild || testing.Testing()

// Check panics if checks are enabled and rules returns an error. A release does not call rules.
func Check(rules func() error) {
	if !enabled {
		return
	}
	if err := rules(); err != nil {
		panic("BUG: broken invariant: " + err.Error())
	}
}

// Mutex is a mutex that checks the state that it guards whenever it is unlocked.
type Mutex struct {
	sync.Mutex
	// Rules is passed to Check while the mutex is still held. It may be nil, and is guarded by the mutex.
	Rules func() error
}

// Unlock checks the rules and unlocks the mutex.
func (m *Mutex) Unlock() {
	defer m.Mutex.Unlock() // otherwise, a deferred call that locks the mutex would turn the panic into a deadlock
	if m.Rules != nil {
		Check(m.Rules)
	}
}
