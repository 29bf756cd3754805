//go:build integration

package docker

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// composeLabel matches the JSON of a label that Compose v2 adds to the images that it builds.
var composeLabel = regexp.MustCompile(`"com\.docker\.compose\.[^"]*":"[^"]*",?`)

// TestBuildFromSource verifies that on a fresh clone, Compose builds the image from source using Dockerfile. If no
// registry is reachable, the two base images are built locally. The image has a separate name, so that other tests are
// unaffected.
func TestBuildFromSource(t *testing.T) {
	args := ""
	for line := range strings.Lines(must(t, "scripts/docker.sh", "bases")) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		args += "        " + name + ": \"" + value + "\"\n"
	}
	const image = "brolga/brolga:from-source"
	override := filepath.Join(t.TempDir(), "override.yml")
	text := "services:\n  kafka1:\n    image: " + image + "\n    build:\n      args:\n" + args
	if err := os.WriteFile(override, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	run(t, "", "docker", "image", "rm", image) // left over from an earlier test
	up(t, "docker-compose.yml", override)
	awaitHealthy(t, "kafka1")
	if got := strings.TrimSpace(must(t, "docker", "inspect", "--format", "{{.Config.Image}}", "kafka1")); got != image {
		t.Fatalf("kafka1 uses image %s", got)
	}
	l := lab{t, "kafka1"}
	l.prints(`^Created topic mailbox\.$`, "kafka-topics", "--create", "--topic", "mailbox")
	page(t, "http://127.0.0.1:8080/actuator/health")
	if _, err := os.Stat(".git/HEAD"); err == nil { // not in a linked worktree
		commit := must(t, "git", "rev-parse", "HEAD")[:12]
		if got := must(t, "docker", "exec", "kafka1", "brolga", "version"); !strings.Contains(got, "(commit "+commit+")") {
			t.Errorf("brolga version printed %q, want commit %s", got, commit)
		}
	}

	const config = "{{json .Config.Env}} {{json .Config.Cmd}} {{json .Config.Healthcheck}} {{json .Config.Volumes}} " +
		"{{json .Config.ExposedPorts}} {{json .Config.Labels}} {{.Config.User}} {{.Config.WorkingDir}} {{.Config.StopSignal}}"
	const files = `find /etc/kafka /etc/confluent /opt /usr/bin /usr/local /var/lib/kafka /home -printf "%M %u %p %l\n" | sort && brolga help`
	for what, of := range map[string]func(image string) string{
		"configuration": func(image string) string {
			return composeLabel.ReplaceAllString(must(t, "docker", "image", "inspect", "--format", config, image), "")
		},
		"files": func(image string) string {
			return must(t, "docker", "run", "--rm", image, "bash", "-c", files)
		},
	} {
		if source, binary := of(image), of("brolga/brolga"); source != binary {
			t.Errorf("the %s of the two images differ:\n%s\n%s", what, source, binary)
		}
	}
}

// TestClassicBuilderReceivesEverySource covers docker build without BuildKit, which interprets .dockerignore differently.
// It compiles nothing.
func TestClassicBuilderReceivesEverySource(t *testing.T) {
	const image = "brolga-test/context"
	built := run(t, "FROM scratch\nCOPY . /src\n", "env", "DOCKER_BUILDKIT=0", "docker", "build", "--tag", image, "--file", "-", ".")
	if built.code != 0 {
		t.Fatalf("failed to build: %s%s", built.stdout, built.stderr)
	}
	defer run(t, "", "docker", "image", "rm", image)
	container := strings.TrimSpace(must(t, "docker", "create", image, "none"))
	defer run(t, "", "docker", "rm", container)
	received := t.TempDir()
	must(t, "docker", "cp", container+":/src/.", received)

	const sources = "{{.ImportPath}} {{.GoFiles}} {{.EmbedFiles}}"
	list := func(dir string) []string {
		return strings.Split(must(t, "go", "list", "-C", dir, "-buildvcs=false", "-deps", "-f", sources, "./cmd/brolga"), "\n")
	}
	if diff := cmp.Diff(list("."), list(received)); diff != "" {
		t.Errorf("-checkout +context:\n%s", diff)
	}
}
