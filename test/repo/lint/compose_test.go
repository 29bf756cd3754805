package lint_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestComposeFilesPublishOnLoopback(t *testing.T) {
	published := regexp.MustCompile(`(?m)^ +- "?(\S*[\d}]:[\d$]\S*?)"?$`)
	for _, dir := range []string{"../../../", "../../../deploy/zookeeper-era/"} {
		for _, name := range []string{"docker-compose.yml", "docker-compose-multiple-kafka.yml"} {
			text, err := os.ReadFile(dir + name)
			ports := published.FindAllStringSubmatch(string(text), -1)
			if len(ports) == 0 {
				t.Fatalf("%s%s publishes no port: %v", dir, name, err)
			}
			for _, m := range ports {
				if !strings.HasPrefix(m[1], "127.0.0.1:") && !strings.HasPrefix(m[1], "${DOCKER_HOST_IP:-127.0.0.1}:") {
					t.Errorf("%s%s publishes %s on all interfaces", dir, name, m[1])
				}
			}
		}
	}
}

// TestTutorialComposeFiles verifies the container names, on which the lab's docker exec
// command depends. It also verifies that Compose builds the image, which is not published.
func TestTutorialComposeFiles(t *testing.T) {
	const command = "docker exec -ti tp-docker-kafka-kafka1-1 bash"
	if !strings.Contains(readTracked(t, "docs/tutorials/classroom-lab.md"), command) {
		t.Errorf("the page for students does not contain %q", command)
	}
	for _, name := range []string{"docker-compose.yml", "docker-compose-multiple-kafka.yml"} {
		text := readTracked(t, "deploy/zookeeper-era/"+name)
		for part, want := range map[string]int{
			"\nname:": 0, // rejected by Compose v1
			"container_name: tp-docker-kafka-kafka1-1\n": 1,
			"build: ../..":       1,
			"pull_policy: never": strings.Count(text, "image: brolga/brolga"),
		} {
			if got := strings.Count(text, part); got != want {
				t.Errorf("%s contains %q %d times, want %d", name, part, got, want)
			}
		}
	}
}

// Docker kills a container after 10 seconds by default, which may not be enough to sync the logs.
func TestComposeFilesLetBrokersSync(t *testing.T) {
	for _, dir := range []string{"", "deploy/zookeeper-era/"} {
		for _, name := range []string{"docker-compose.yml", "docker-compose-multiple-kafka.yml"} {
			text := readTracked(t, dir+name)
			if got, want := strings.Count(text, "stop_grace_period: 5m"), strings.Count(text, "hostname: kafka"); got == 0 || got != want {
				t.Errorf("%s%s sets the grace period of %d of %d brokers", dir, name, got, want)
			}
		}
	}
}
