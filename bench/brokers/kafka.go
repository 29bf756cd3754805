package brokers

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// jvmOptions returns the options that Kafka's start scripts set, such as the heap size and garbage collector. The JARs
// from Maven do not include those scripts.
func jvmOptions() []string {
	return []string{"-Xmx1G", "-Xms1G", "-server", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20",
		"-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent", "-XX:MaxInlineLevel=15", "-Djava.awt.headless=true"}
}

// Kafka runs Apache Kafka from the JARs downloaded by scripts/deps.sh. As with brolga, each node is both broker and
// controller.
func Kafka(jars, logging string) Kind {
	return Kind{Name: "kafka", nodes: 1,
		prepare: func(at []Node) error { return formatKafka(jars, at) },
		args: func(at []Node, i int) []string {
			args := append([]string{"java"}, jvmOptions()...)
			return append(args, "-Dlog4j2.configurationFile="+logging, "-cp", filepath.Join(jars, "*"), "kafka.Kafka", at[i].properties())
		}}
}

// KafkaVersion extracts Kafka's version from the JAR file names.
func KafkaVersion(jars string) (string, error) {
	names, err := filepath.Glob(filepath.Join(jars, "kafka-server-[0-9]*.jar"))
	if err == nil && len(names) != 1 {
		err = fmt.Errorf("found %d Kafka server JARs in %s, want 1 (run make deps DEPS=kafka)", len(names), jars)
	}
	if err != nil {
		return "", err
	}
	version := strings.TrimPrefix(filepath.Base(names[0]), "kafka-server-")
	return strings.TrimSuffix(version, ".jar"), nil
}

// formatKafka writes the configuration files and formats the directories. This is excluded from Kafka's measured
// startup time, although brolga's startup time includes formatting.
func formatKafka(jars string, at []Node) error {
	for i, p := range at {
		settings := append(sharedSettings(len(at)), "advertised.listeners=PLAINTEXT://"+p.Addr+p.listener(), "log.dirs="+p.Dir)
		if err := writeConfig(at, i, settings); err != nil {
			return err
		}
		if _, err := os.Stat(filepath.Join(p.Dir, "meta.properties")); err == nil {
			continue
		}
		cmd := exec.Command("java", "-cp", filepath.Join(jars, "*"), "kafka.tools.StorageTool", "format", "-t", proctest.ClusterID,
			"-c", p.properties())
		if out, err := cmd.CombinedOutput(); err != nil {
			return errors.Join(fmt.Errorf("failed to format %s: %s", filepath.Base(p.Dir), out), err)
		}
	}
	return nil
}
