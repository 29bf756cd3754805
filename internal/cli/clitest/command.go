package clitest

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/process"
)

// RunBrolga runs the built binary and returns its output. It fails the test unless the exit code is 0.
func RunBrolga(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command(Binary(t), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("brolga %s: %v, want exit code 0\n%s", strings.Join(args, " "), err, out)
	}
	return string(out)
}

// WriteProperties writes a temporary server.properties file and returns its path.
func WriteProperties(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "server.properties")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// RunOwnCommand runs one of brolga's own commands in this process. change, if not nil, modifies its environment.
func RunOwnCommand(
	t *testing.T, run func(*process.Env, []string) int, change func(*process.Env), args ...string,
) (code int, stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	env := process.EnvWithOutput(&out, &errs)
	env.Getenv = func(name string) string {
		if name == "BROLGA_CONFIG_DIR" { // hides the user's profiles
			return os.DevNull
		}
		return os.Getenv(name)
	}
	if change != nil {
		change(env)
	}

	code = process.Run(env, func(env *process.Env) int { return run(env, args) })
	return code, out.String(), errs.String()
}
