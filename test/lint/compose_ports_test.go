package lint_test

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestComposeFilesPublishOnLoopback(t *testing.T) {
	published := regexp.MustCompile(`(?m)^ +- "?(\S*\d+:\d+)"?$`)
	for _, dir := range []string{"../../", "../../deploy/zookeeper-era/"} {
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
