//go:build integration

package testbrokers

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// project is an application's directory.
type project struct {
	t        *testing.T
	dir, tmp string
	env      []string
}

func newProject(t *testing.T) *project {
	p := &project{t: t, dir: t.TempDir(), tmp: t.TempDir()}
	p.env = append(os.Environ(), "TMPDIR="+p.tmp, "ROOT="+harness.Root(t), "TESTDATA="+harness.Root(t)+"/test/packaging/testbrokers/testdata")
	t.Cleanup(func() {
		// The executable that the jar extracts is removed just after the JVM has exited.
		waittest.Eventually(t, func() error {
			if left, _ := filepath.Glob(filepath.Join(p.tmp, "brolga-*")); len(left) > 0 {
				return fmt.Errorf("left behind: %v", left)
			}
			return nil
		})
	})
	return p
}

// need sets a variable to the path of something that make deps installs.
func (p *project) need(variable, path string) {
	full := filepath.Join(harness.Root(p.t), path)
	if _, err := os.Stat(full); err != nil {
		harness.FailMissing(p.t, path)
	}
	p.env = append(p.env, variable+"="+full)
}

// run runs a shell script, which must succeed with output that matches want.
func (p *project) run(script, want string) {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/bin/sh", "-ec", script)
	cmd.Dir, cmd.Env, cmd.WaitDelay = p.dir, p.env, time.Second
	if out, err := cmd.CombinedOutput(); err != nil || !regexp.MustCompile(want).Match(out) {
		p.t.Fatalf("%s: %v, want output %q\n%s", script, err, want, out)
	}
}

// killOwner runs a program of the project that starts a broker and prints its process ID as JSON, and then kills the program.
func (p *project) killOwner(interpreter, program string) {
	s := start(p.t, exec.Command(filepath.Join(p.dir, interpreter), filepath.Join(p.dir, program)))
	check(p.t, s.cmd.Process.Kill())
	s.awaitGone(p.t)
}

// TestPackages installs the Python and npm packages and the jar offline, with neither Go nor brolga on the PATH, and runs the examples
// and the tests in testdata. It packages the binary under test, unless BROLGA_TEST_PACKAGES names a directory with packages.
func TestPackages(t *testing.T) {
	t.Parallel()
	packages := os.Getenv("BROLGA_TEST_PACKAGES")
	if packages == "" {
		p := newProject(t)
		packages = p.dir
		p.run(fmt.Sprintf(`cd "$ROOT"; go run ./deploy/testbroker -version 0.0.1-dev -notices LICENSE -binary %q -out %q`,
			harness.Binary(t), packages), "")
	}
	t.Run("pytest", func(t *testing.T) {
		t.Parallel()
		p := newProject(t)
		p.need("CLIENTS", "test/e2e/compat/python/venv")
		// The new environment borrows pip, pytest and the Kafka client.
		p.run(`cp "$ROOT"/examples/pytest/*.py "$TESTDATA"/pytest/*.py "$TESTDATA"/seed/* .
			"$CLIENTS/bin/python" -m venv --without-pip venv
			cd venv/lib/python*/site-packages
			echo "$CLIENTS"/lib/python*/site-packages >clients.pth`, "")
		p.env = append(p.env, "PATH="+p.dir+"/venv/bin", "PACKAGES="+packages)
		p.run(`python -m pip install --disable-pip-version-check --no-index --pre --find-links "$PACKAGES" brolga`, "Successfully installed")
		p.run("brolga version", `^brolga \d`)
		p.run("python -m pytest", `\b14 passed`)
		p.killOwner("venv/bin/python", "owner.py")
	})
	t.Run("node", func(t *testing.T) {
		t.Parallel()
		p := newProject(t)
		p.need("KAFKAJS", "test/e2e/compat/kafkajs/node_modules/kafkajs")
		p.need("TSC", "internal/service/console/ui/node_modules/.bin/tsc")
		p.run(`cp "$ROOT"/examples/node/*.mjs "$TESTDATA"/node/* "$TESTDATA"/seed/* .
			cp types.mts types.cts
			echo '{}' >package.json
			mkdir path
			ln -s "$(node -p process.execPath)" "$(command -v npm)" "$(command -v ln)" path`, "")
		p.env = append(p.env, "PATH="+p.dir+"/path", "PACKAGES="+packages, "npm_config_cache="+t.TempDir())
		platform := runtime.GOOS + "-" + strings.Replace(runtime.GOARCH, "amd64", "x64", 1)
		p.run(`npm install --offline --ignore-scripts --no-audit --no-fund "$PACKAGES"/brolga-*-`+platform+".tgz", "")
		p.run("node_modules/.bin/brolga version", `^brolga \d`)
		p.run(`ln -s "$KAFKAJS" node_modules; node --test`, `\bpass 12\b`)
		p.run(`"$TSC" --noEmit --strict --module nodenext --target es2022 --lib es2022 types.mts types.cts`, "")
		p.killOwner("path/node", "owner.mjs")
	})
	t.Run("junit", func(t *testing.T) {
		t.Parallel()
		p := newMavenProject(t, "junit", packages)
		p.run(`cp "$TESTDATA"/junit/* src/test/java; cp "$TESTDATA"/seed/* .`, "")
		p.run("mvn --offline -B test", "Tests run: 12, Failures: 0, Errors: 0, Skipped: 0")

		// A CI runner kills the whole process group. start makes the temporary directory the current one.
		report, err := os.ReadFile(filepath.Join(p.dir, "target/surefire-reports/TEST-ScenariosTest.xml"))
		check(t, err)
		classPath := regexp.MustCompile(`"surefire.test.class.path" value="([^"]*)"`).FindStringSubmatch(string(report))[1]
		owner := exec.Command("java", "-Djava.io.tmpdir=.", "-cp", classPath, "Owner")
		owner.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
		s := start(t, owner)
		check(t, syscall.Kill(-owner.Process.Pid, syscall.SIGKILL))
		s.awaitGone(t)
	})
	t.Run("spring-boot", func(t *testing.T) {
		harness.FullOnly(t)
		t.Parallel()
		newMavenProject(t, "spring-boot", packages).run("mvn --offline -B test", "Tests run: 5, Failures: 0, Errors: 0, Skipped: 0")
	})
}

// newMavenProject returns a copy of an example with the jar, and a PATH that has only what Maven needs.
func newMavenProject(t *testing.T, example, packages string) *project {
	p := newProject(t)
	p.need("STAMP", "test/e2e/compat/java/target/"+example+".stamp")
	p.run(fmt.Sprintf(`cp -R "$ROOT/examples/%[1]s/pom.xml" "$ROOT/examples/%[1]s/src" .
		cp %q/brolga-junit-*-%s-%s.jar brolga.jar
		mkdir path
		for program in mvn java cp dirname expr ls readlink tr uname; do ln -s "$(command -v $program)" path; done`,
		example, packages, runtime.GOOS, runtime.GOARCH), "")
	p.env = append(p.env, "PATH="+p.dir+"/path", "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Djava.io.tmpdir="+p.tmp)
	return p
}

func TestPackagingWithoutAJDKSaysSo(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.run(`CGO_ENABLED=0 go build -C "$ROOT" -o "$PWD/testbroker" ./deploy/testbroker`, "")
	// Any static Go program will do as the binary, and this one is small.
	p.run(`! PATH= ./testbroker -version 0.0.1 -binary testbroker -license "$ROOT/LICENSE" -notices "$ROOT/LICENSE" -out .`,
		"not the jar: install JDK 17")
}
