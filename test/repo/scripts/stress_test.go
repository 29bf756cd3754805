//go:build integration

package scripts

import "testing"

func TestStressRepeatsChangedTests(t *testing.T) {
	t.Parallel()
	r := newRepository(t)
	r.write("scripts/stress.sh", r.original("scripts/stress.sh"))
	// The race detector needs a C compiler, so a script stands in for go test -c. Its test binary fails in the third run.
	r.write("bin/go", "#!/bin/bash\n"+`echo go "$@"; install -D bin/binary "${@: -1}"`)
	r.write("bin/binary", "#!/bin/sh\n"+`echo "$@" "--- PASS: TestB (0s)"; echo >>runs; [ $(wc -l <runs) != 3 ]`)
	r.write("p/p_test.go", "package p\n\nvar table = 1\n\nfunc TestA() {\n\ta()\n}\n\nfunc TestB() {\n\tb()\n}\n")
	r.run(0, "git add -A; git commit -qm first; git checkout -qb change; scripts/stress.sh 1", "No test has changed")
	r.run(1, "sed -i 's/b()/c()/' p/p_test.go; git commit -qam second; scripts/stress.sh 600",
		"-race", "-test.run ^(TestB)$", "FAILED in run 3", "!NOT STRESSED")
	r.run(0, "scripts/stress.sh 1", "No failure in")
	r.write("q/q_test.go", "//go:build integration\n\npackage q\n\nfunc TestMain() {}\n\nfunc TestNew() {}\n")
	r.write("bin/binary", "#!/bin/sh\n")
	r.run(0, "sed -i s/1/2/ p/p_test.go; scripts/stress.sh 1",
		"./p: TestA TestB\n", "./q: TestNew\n", "-tags integration", "NOT STRESSED: ./q TestNew")
	r.run(0, "git add -A; git commit -qm third; sed -i 's/Main() {/&setUp()/' q/q_test.go; scripts/stress.sh 1 HEAD", "./q: TestNew\n")
	r.run(0, `printf '\nfunc TestC() {\n}\n' >>p/p_test.go; scripts/stress.sh 1 HEAD`, "./p: TestC\n")
	r.run(2, "scripts/stress.sh 5m", "invalid time")
}
