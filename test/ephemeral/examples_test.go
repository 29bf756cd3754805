//go:build integration

package ephemeral

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/test/harness"
)

// project is an application's directory.
type project struct {
	t        *testing.T
	dir, tmp string
	env      []string
}

func newProject(t *testing.T) *project {
	p := &project{t: t, dir: t.TempDir(), tmp: t.TempDir()}
	p.env = append(os.Environ(), "TMPDIR="+p.tmp, "ROOT="+harness.Root(t))
	t.Cleanup(func() {
		if left, _ := filepath.Glob(filepath.Join(p.tmp, "brolga-*")); len(left) > 0 {
			t.Errorf("left behind: %v", left)
		}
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
	ctx, cancel := context.WithTimeout(p.t.Context(), 5*patience)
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

// TestPackages installs the Python and npm packages offline, with neither Go nor brolga on the PATH, and runs the examples and
// the tests in testdata. It packages the binary under test, unless BROLGA_TEST_PACKAGES names a directory with packages.
func TestPackages(t *testing.T) {
	t.Parallel()
	packages := os.Getenv("BROLGA_TEST_PACKAGES")
	if packages == "" {
		p := newProject(t)
		packages = p.dir
		p.run(fmt.Sprintf(`cd "$ROOT"; go run -trimpath ./deploy/testbroker -version 0.0.1-dev -notices LICENSE -binary %q -out %q`,
			harness.Binary(t), packages), "")
	}
	t.Run("pytest", func(t *testing.T) {
		t.Parallel()
		p := newProject(t)
		p.need("CLIENTS", "test/compat/python/venv")
		// The new environment borrows pip, pytest and the Kafka client.
		p.run(`cp "$ROOT"/examples/pytest/*.py "$ROOT"/test/ephemeral/testdata/pytest/*.py "$ROOT"/test/ephemeral/testdata/seed/* .
			"$CLIENTS/bin/python" -m venv --without-pip venv
			cd venv/lib/python*/site-packages
			echo "$CLIENTS"/lib/python*/site-packages >clients.pth`, "")
		p.env = append(p.env, "PATH="+p.dir+"/venv/bin", "PACKAGES="+packages)
		p.run(`python -m pip install --disable-pip-version-check --no-index --pre --find-links "$PACKAGES" brolga`, "Successfully installed")
		p.run("brolga version", `^brolga \d`)
		p.run("python -m pytest", `\b10 passed`)
		p.killOwner("venv/bin/python", "owner.py")
	})
	t.Run("node", func(t *testing.T) {
		t.Parallel()
		p := newProject(t)
		p.need("KAFKAJS", "test/compat/kafkajs/node_modules/kafkajs")
		p.need("TSC", "internal/console/ui/node_modules/.bin/tsc")
		p.run(`cp "$ROOT"/examples/node/*.mjs "$ROOT"/test/ephemeral/testdata/node/* "$ROOT"/test/ephemeral/testdata/seed/* .
			cp types.mts types.cts
			echo '{}' >package.json
			mkdir path
			ln -s "$(node -p process.execPath)" "$(command -v npm)" "$(command -v ln)" path`, "")
		p.env = append(p.env, "PATH="+p.dir+"/path", "PACKAGES="+packages, "npm_config_cache="+t.TempDir())
		platform := runtime.GOOS + "-" + strings.Replace(runtime.GOARCH, "amd64", "x64", 1)
		p.run(`npm install --offline --ignore-scripts --no-audit --no-fund "$PACKAGES"/brolga-*-`+platform+".tgz", "")
		p.run("node_modules/.bin/brolga version", `^brolga \d`)
		p.run(`ln -s "$KAFKAJS" node_modules; node --test`, `\bpass 8\b`)
		p.run(`"$TSC" --noEmit --strict --module nodenext --target es2022 --lib es2022 types.mts types.cts`, "")
		p.killOwner("path/node", "owner.mjs")
	})
}

// TestJUnitExample also runs the example with a broker that fails to start, which the fixture must report instead of hanging.
func TestJUnitExample(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.need("STAMP", "test/compat/java/target/junit.stamp")
	p.env = append(p.env, "BROLGA="+harness.Binary(t), "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC")
	p.run(`cp -R "$ROOT/examples/junit/pom.xml" "$ROOT/examples/junit/src" .`, "")
	p.run("mvn --offline -B test", "Tests run: 1, Failures: 0, Errors: 0, Skipped: 0")
	if harness.Full() { // Maven is slow
		p.run("! BROLGA=false mvn --offline -B test", "brolga exited with code 1")
	}
}
