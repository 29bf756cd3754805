//go:build integration

package docker

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestMain(m *testing.M) {
	root, err := filepath.Abs(filepath.Join("..", "..", ".."))
	if err == nil {
		err = os.Chdir(root)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	if out, err := exec.Command("scripts/docker.sh", "start").CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "scripts/docker.sh start: %v: %s\n", err, out)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// needFile fails the test if a file that make deps creates is missing.
func needFile(t *testing.T, path string) {
	t.Helper()
	if _, err := os.Stat(path); err != nil {
		harness.FailMissing(t, path)
	}
}

// result is the output of a command.
type result struct {
	stdout, stderr string
	code           int
}

// run runs a command to completion.
func run(t *testing.T, stdin string, words ...string) result {
	t.Helper()
	const timeout = 5 * time.Minute // enough to build from source on a busy machine
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	c := exec.CommandContext(ctx, words[0], words[1:]...)
	c.Stdin, c.Stdout, c.Stderr = strings.NewReader(stdin), &stdout, &stderr
	err := c.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		t.Fatalf("%v: %v", words, err)
	}
	return result{stdout.String(), stderr.String(), c.ProcessState.ExitCode()}
}

// must runs a command, fails the test if it fails, and returns its output.
func must(t *testing.T, words ...string) string {
	t.Helper()
	r := run(t, "", words...)
	if r.code != 0 {
		t.Fatalf("%v ended with %d: %s%s", words, r.code, r.stdout, r.stderr)
	}
	return r.stdout
}

// runInContainer runs a command in a container, with these lines as its input.
func runInContainer(t *testing.T, container, stdin string, words ...string) result {
	t.Helper()
	return run(t, stdin, append([]string{"docker", "exec", "-i", container}, words...)...)
}

// project is a running compose project.
type project struct {
	*testing.T
	name    string
	compose []string
}

// up starts the containers of one or more compose files with new volumes. They are removed at
// the end of the test.
func up(t *testing.T, files ...string) *project {
	t.Helper()
	return upAs(t, "brolgalab", files...)
}

// upAs is like up, with a project name, so that several projects can run at the same time.
func upAs(t *testing.T, name string, files ...string) *project {
	t.Helper()
	p := &project{T: t, name: name, compose: []string{"docker-compose"}}
	if exec.Command("docker", "compose", "version").Run() == nil {
		p.compose = []string{"docker", "compose"}
	}
	p.compose = append(p.compose, "--project-name", name)
	for _, file := range files {
		p.compose = append(p.compose, "--file", file)
	}
	p.do("down", "--volumes")
	p.removeVolumes()
	t.Cleanup(func() {
		if t.Failed() {
			logs, _ := exec.Command(p.compose[0], append(p.compose[1:], "logs", "--no-color", "--tail", "40")...).CombinedOutput()
			t.Logf("%s", logs)
		}
		exec.Command(p.compose[0], append(p.compose[1:], "down", "--volumes", "--timeout", "5")...).Run()
		p.removeVolumes()
	})
	p.do("up", "--detach")
	return p
}

// removeVolumes removes volumes that the project's last file does not mention.
func (p *project) removeVolumes() {
	volumes, _ := exec.Command("docker", "volume", "ls", "--quiet", "--filter", "label=com.docker.compose.project="+p.name).Output()
	for volume := range strings.FieldsSeq(string(volumes)) {
		if out, err := exec.Command("docker", "volume", "rm", "--force", volume).CombinedOutput(); err != nil {
			p.Errorf("docker volume rm: %v: %s", err, out)
		}
	}
}

// useFile switches the project to another Compose file.
func (p *project) useFile(name string) { p.compose[len(p.compose)-1] = name }

func (p *project) do(words ...string) string {
	p.Helper()
	return must(p.T, append(append([]string{}, p.compose...), words...)...)
}

// awaitHealthy waits until the image's health check passes for each container.
func awaitHealthy(t *testing.T, containers ...string) {
	t.Helper()
	for _, c := range containers {
		waittest.Eventually(t, func() error {
			if state := health(t, c); state != "running healthy" {
				return fmt.Errorf("%s is %s", c, state)
			}
			return nil
		})
	}
}

func health(t *testing.T, container string) string {
	t.Helper()
	return strings.TrimSpace(must(t, "docker", "inspect", "--format", "{{.State.Status}} {{.State.Health.Status}}", container))
}

// stop runs docker stop. The process must exit within two seconds of SIGTERM, excluding the engine's own overhead.
func stop(t *testing.T, container string) {
	t.Helper()
	begun := time.Now()
	must(t, "docker", "stop", container)
	whole := time.Since(begun)
	signaled, ended := stopTimes(t, container, begun)
	took := ended.Sub(signaled)
	t.Logf("%s exited %s after SIGTERM; docker stop took %s", container, took.Round(time.Millisecond), whole.Round(time.Millisecond))
	if timeout := 2 * time.Second; took > timeout || took < 0 {
		t.Errorf("%s exited %s after SIGTERM: %s", container, took, must(t, "docker", "logs", "--timestamps", "--tail", "10", container))
	}
	if code := strings.TrimSpace(must(t, "docker", "inspect", "--format", "{{.State.ExitCode}}", container)); code != "0" {
		t.Errorf("%s ended with %s", container, code)
	}
}

// stopTimes returns the times at which the engine sent SIGTERM to a container and at which the container exited.
func stopTimes(t *testing.T, container string, since time.Time) (signaled, ended time.Time) {
	t.Helper()
	events := must(t, "docker", "events", "--since", fmt.Sprintf("%d", since.Unix()), "--until", fmt.Sprintf("%d", time.Now().Unix()+1),
		"--filter", "container="+container, "--filter", "event=kill", "--format", "{{.TimeNano}} {{.Actor.Attributes.signal}}")
	for line := range strings.Lines(events) {
		var nanos int64
		var signal int
		if n, err := fmt.Sscan(line, &nanos, &signal); n == 2 && err == nil && signal == int(syscall.SIGTERM) && nanos >= since.UnixNano() {
			signaled = time.Unix(0, nanos)
			break
		}
	}
	if signaled.IsZero() {
		t.Fatalf("%s got no SIGTERM: %q", container, events)
	}
	ended, err := time.Parse(time.RFC3339Nano, strings.TrimSpace(must(t, "docker", "inspect", "--format", "{{.State.FinishedAt}}", container)))
	if err != nil {
		t.Fatal(err)
	}
	return signaled, ended
}

// page fetches a console page.
func page(t *testing.T, url string) string {
	t.Helper()
	var body string
	waittest.Eventually(t, func() error {
		resp, err := http.Get(url)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		const timeout = 1 << 20
		b, err := io.ReadAll(io.LimitReader(resp.Body, timeout))
		if err != nil || resp.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s, %v: %s", url, resp.Status, err, b)
		}
		body = string(b)
		return nil
	})
	return body
}
