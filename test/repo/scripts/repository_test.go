//go:build integration

package scripts

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// repository is a temporary Git repository.
type repository struct {
	*testing.T
	dir string
	env []string
}

func newRepository(t *testing.T) *repository {
	t.Helper()
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	for _, program := range []string{"bash", "git", "make", "tar", "flock", "setsid", "timeout"} {
		if err := exec.Command(program, "--version").Run(); err != nil { // BusyBox lacks this option too
			t.Skipf("needs %s: %v", program, err)
		}
	}
	// Git hooks and make pass their settings on in the environment.
	env := slices.DeleteFunc(os.Environ(), func(variable string) bool {
		prefixes := []string{"GIT_", "MAKE", "BROLGA", "RAPID_", "FORCE=", "SEED", "GOMAXPROCS=", "GOGC=", "GOMEMLIMIT="}
		return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(variable, prefix) })
	})
	r := &repository{T: t, dir: t.TempDir()}
	r.env = slices.Concat(env, []string{
		"GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_NOSYSTEM=1", "BROLGA_TIERS_LOCK=" + r.dir + "/bin/lock",
		"PATH=" + r.dir + "/bin:" + os.Getenv("PATH"),
	})
	for _, path := range []string{".gitignore", "scripts/go-env.sh"} {
		r.write(path, r.original(path))
	}
	r.run(0, "git init -q && git checkout -q -b main && git config user.name test && git config user.email test@example.com")
	return r
}

func (r *repository) check(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// original returns a file of the project.
func (r *repository) original(path string) string {
	r.Helper()
	text, err := os.ReadFile(filepath.Join("../../..", path))
	r.check(err)
	return string(text)
}

// write creates an executable file.
func (r *repository) write(path, text string) {
	r.Helper()
	// A process that a parallel test forks would inherit the open file, which could then not be executed.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	path = filepath.Join(r.dir, path)
	r.check(os.MkdirAll(filepath.Dir(path), 0o755))
	r.check(os.WriteFile(path, []byte(text), 0o755))
}

// job is a running shell command.
type job struct {
	*repository
	cmd *exec.Cmd
	log string
}

func (r *repository) start(command string) job {
	r.Helper()
	log, err := os.Create(filepath.Join(r.TempDir(), "log"))
	r.check(err)
	defer log.Close()
	// Besides catching a hang, timeout passes signals on to the whole process group, like a terminal.
	cmd := exec.CommandContext(r.Context(), "timeout", "10m", "bash", "-c", command)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.Dir, cmd.Env = r.dir, r.env
	cmd.Stdout, cmd.Stderr = log, log
	r.check(cmd.Start())
	return job{r, cmd, log.Name()}
}

// run runs a shell command, and checks it like finish.
func (r *repository) run(code int, command string, want ...string) {
	r.Helper()
	r.start(command).finish(code, want...)
}

func (j job) output() string {
	text, err := os.ReadFile(j.log)
	j.check(err)
	return string(text)
}

func (j job) await(text string) {
	j.Helper()
	waittest.Until(j, "the output has "+text, func() bool { return strings.Contains(j.output(), text) })
}

// finish checks the exit code, and that the output contains each text, or lacks it if it starts with "!".
func (j job) finish(code int, want ...string) {
	j.Helper()
	if err := j.cmd.Wait(); j.cmd.ProcessState.ExitCode() != code {
		j.Fatalf("%s: got %v, want exit code %d:\n%s", j.cmd, err, code, j.output())
	}
	for _, w := range want {
		if text, absent := strings.CutPrefix(w, "!"); strings.Contains(j.output(), text) == absent {
			j.Fatalf("%s: want %q in:\n%s", j.cmd, w, j.output())
		}
	}
}
