package main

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

// kafkaKind runs Apache Kafka from the JARs downloaded by scripts/deps.sh. As with brolga, each node is both broker and
// controller.
func kafkaKind(jars, logging string) kind {
	return kind{name: "kafka", nodes: 1, auto: true,
		prepare: func(at []nodeConfig) error { return formatKafka(jars, at) },
		args: func(at []nodeConfig, i int) []string {
			args := append([]string{"java"}, jvmOptions()...)
			return append(args, "-Dlog4j2.configurationFile="+logging, "-cp", filepath.Join(jars, "*"), "kafka.Kafka", at[i].properties())
		}}
}

// kafkaVersion extracts Kafka's version from the JAR file names.
func kafkaVersion(jars string) (string, error) {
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
func formatKafka(jars string, at []nodeConfig) error {
	for i, p := range at {
		settings := append(sharedSettings(len(at)), "advertised.listeners=PLAINTEXT://"+p.addr+p.listener(), "log.dirs="+p.dir)
		if err := writeConfig(at, i, settings); err != nil {
			return err
		}
		if _, err := os.Stat(filepath.Join(p.dir, "meta.properties")); err == nil {
			continue
		}
		cmd := exec.Command("java", "-cp", filepath.Join(jars, "*"), "kafka.tools.StorageTool", "format", "-t", proctest.ClusterID,
			"-c", p.properties())
		if out, err := cmd.CombinedOutput(); err != nil {
			return errors.Join(fmt.Errorf("failed to format %s: %s", filepath.Base(p.dir), out), err)
		}
	}
	return nil
}

// sharedSettings returns the settings applied to both brolga and Kafka. All other settings have the same defaults in
// both.
func sharedSettings(nodes int) []string {
	internal := min(nodes, 3)
	return []string{
		fmt.Sprint("num.partitions=", partitions),
		fmt.Sprint("offsets.topic.replication.factor=", internal),
		fmt.Sprint("transaction.state.log.replication.factor=", internal),
		fmt.Sprint("transaction.state.log.min.isr=", min(nodes, 2)),
		fmt.Sprint("share.coordinator.state.topic.replication.factor=", internal),
		fmt.Sprint("share.coordinator.state.topic.min.isr=", min(nodes, 2)),
		"group.initial.rebalance.delay.ms=0",
		// Delete the logs of deleted topics promptly. With the default one-minute delay, deletion would disturb a later
		// measurement.
		"log.segment.delete.delay.ms=500",
	}
}
