//go:build integration

package docker

import (
	"errors"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

func TestToolContainerIsHealthy(t *testing.T) {
	for name, args := range map[string][]string{
		"sleep":                 {"brolga/brolga", "sleep", "600"},
		"tail":                  {"--init", "--read-only", "--entrypoint", "tail", "brolga/brolga", "-f", "/dev/null"},
		"help":                  {"brolga/brolga", "sh", "-c", "brolga server -h; exec sleep 600"},
		"terminal":              {"-it", "brolga/brolga", "bash"},
		"tools":                 {"-e", "KAFKA_BROKER_ID=ignored", "brolga/brolga", "sh", "-c", "cub; kafka-topics.sh --version; sleep 600"},
		"Bitnami's entry point": {"brolga/brolga", "/entrypoint.sh", "sleep", "600"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			awaitHealthy(t, startContainer(t, args...))
		})
	}
}

func TestContainerWithoutItsNodeIsNotHealthy(t *testing.T) {
	const entry, tail = "/etc/confluent/docker/run", " & exec tail -f /dev/null"
	for name, script := range map[string]string{
		"starting":              "KAFKA_ZOOKEEPER_CONNECT=localhost:1 KAFKA_LISTENERS=PLAINTEXT://:9092 exec start-kafka.sh",
		"died":                  "KAFKA_NUM_PARTITIONS=many " + entry + tail,
		"server died":           "brolga server /missing" + tail,
		"refused":               "KAFKA_LISTENERS=SSL://:1 kafka-server-start /etc/kafka/server.properties" + tail,
		"delayed":               "sleep 600 && " + entry,
		"delayed in a subshell": "(sleep 600 && /opt/bitnami/scripts/kafka/run.sh)" + tail,
		"delayed in a script":   "echo 'sleep 600; start-kafka.sh' >/dev/shm/start; exec sh /dev/shm/start",
		"script to be copied":   "until [ -f /start.sh ]; do sleep 1; done; /start.sh",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			id := startContainer(t, "brolga/brolga", "bash", "-c", script)

			var codes string
			waittest.Eventually(t, func() error {
				codes = strings.TrimSpace(must(t, "docker", "inspect", "--format", "{{range .State.Health.Log}}{{.ExitCode}}{{end}}", id))
				if codes == "" {
					return errors.New("no health check has finished")
				}
				return nil
			})
			if strings.Contains(codes, "0") {
				t.Errorf("a health check succeeded; the exit codes are %s", codes)
			}
		})
	}
}
