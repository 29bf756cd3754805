//go:build integration

package docker

import (
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// TestTestcontainersLibraries runs Testcontainers for Java, Python and Node.js in every way that they start Kafka: as
// Apache's image (JVM or native), and as Confluent's with KRaft, an embedded ZooKeeper or an external one. For
// Confluent's image, the libraries interpret the tag as a version and start versions before 7.4 differently.
func TestTestcontainersLibraries(t *testing.T) {
	const image = "brolga/brolga"
	for _, tag := range []string{":7.6.0", ":7.3.0"} {
		must(t, "docker", "tag", image, image+tag)
	}
	modules, err := filepath.Abs("test/e2e/compat/kafkajs/node_modules")
	if err != nil {
		t.Fatal(err)
	}
	// Prevent the libraries from pulling helper images: one cleans up after killed tests, and another finds the
	// engine's host from within a container. Ports are published on this host.
	env := []string{"env", "TESTCONTAINERS_RYUK_DISABLED=true", "TESTCONTAINERS_HOST_OVERRIDE=localhost", "NODE_PATH=" + modules}
	const jars, python = "test/e2e/compat/java/target/", "test/e2e/compat/python/venv/bin/python"
	for _, c := range []struct {
		library string
		needs   string
		there   []string // command that succeeds if the library is installed
		run     []string
		want    string
	}{
		{"java", jars + "driver-testcontainers", []string{"java", "-version"},
			[]string{"java", "-cp", jars + "driver-testcontainers:" + jars + "testcontainers/*", "Containers"},
			"apache/kafka: t-0@0\napache/kafka-native: t-0@0\nconfluentinc/cp-kafka: t-0@0\nZooKeeper: t-0@0\nKRaft: t-0@0\n" +
				"KRaft before 7.4: t-0@0\n"},
		{"python", python, []string{python, "-W", "ignore", "-c", "import testcontainers.kafka"},
			[]string{python, "-W", "ignore", "test/packaging/docker/testdata/containers.py"},
			"ZooKeeper ZooKeeper\nKRaft KRaft\n"},
		{"node", modules, []string{"node", "-e", "require('@testcontainers/kafka')"},
			[]string{"node", "test/packaging/docker/testdata/containers.js"},
			"ZooKeeper ZooKeeper\nKRaft KRaft\nKRaft-before-7.4 KRaft-before-7.4\nZooKeeper-elsewhere ZooKeeper-elsewhere\n"},
	} {
		t.Run(c.library, func(t *testing.T) {
			t.Parallel()
			needFile(t, c.needs)
			if r := run(t, "", slices.Concat(env, c.there)...); r.code != 0 {
				t.Fatal("the library is not installed; run make deps: ", r.stderr)
			}
			r := run(t, "", slices.Concat(env, c.run, []string{image})...)
			if got := regexp.MustCompile(` after \d+ ms`).ReplaceAllString(r.stdout, ""); got != c.want || r.code != 0 {
				t.Errorf("ended with %d and printed %q %s", r.code, r.stdout, r.stderr)
			}
		})
	}
}
