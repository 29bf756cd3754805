//go:build integration

package scripts

import "testing"

func TestOnlyPackagesThatRunNoProgramAreCached(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	for _, path := range []string{"go.mod", "go.sum", "scripts/go-test.sh"} {
		r.write(path, r.original(path))
	}
	r.write("plain/x_test.go", `package x; import "testing"; func TestX(*testing.T) {}`)
	r.write("runs/x_test.go", `package x; import ("os/exec"; "testing")
		func TestX(t *testing.T) { if exec.Command("cat", "input").Run() != nil { t.Fail() } }`)
	r.run(0, "touch runs/input; scripts/go-test.sh --cached ./...")
	r.run(1, "rm runs/input; scripts/go-test.sh --cached ./...", "plain (cached)", "FAIL: runs TestX")
	r.run(0, "RAPID_SEED=2 scripts/go-test.sh --cached ./plain", "!(cached)")
	r.run(0, "scripts/go-test.sh ./plain", "!(cached)")
}
