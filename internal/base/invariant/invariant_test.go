package invariant

import (
	"errors"
	"testing"
)

func TestUnlockPanicsIfARuleIsBroken(t *testing.T) {
	var broken error
	mu := Mutex{Rules: func() error { return broken }}
	step := func(err error) (panicked any) {
		defer func() { panicked = recover() }()
		mu.Lock()
		defer mu.Unlock()
		broken = err
		return nil
	}

	if got := step(nil); got != nil {
		t.Fatalf("a correct step panicked with %v", got)
	}
	if got, want := step(errors.New("two owners")), "BUG: broken invariant: two owners"; got != want {
		t.Errorf("got the panic %v, want %q", got, want)
	}
	if !mu.TryLock() {
		t.Error("the panic has left the mutex locked")
	}
}

func TestReleaseRunsNoChecks(t *testing.T) {
	enabled = false
	t.Cleanup(func() { enabled = true })
	Check(func() error {
		t.Error("the rules were checked")
		return nil
	})
}
