package harness

import (
	"os"
	"path/filepath"
	"testing"
)

// WordCount starts a Kafka Streams program that counts the words in a topic
// (test/e2e/compat/java/src/WordCount.java). state is its state directory.
func WordCount(t testing.TB, address, application, state, input, output string) *Process {
	t.Helper()
	return JavaProgram(t, "streams", "WordCount", address, application, state, input, output)
}

// SchemaStore starts the storage of a Schema Registry (test/e2e/compat/java/src/SchemaStore.java).
func SchemaStore(t testing.TB, address, topic string) *Process {
	t.Helper()
	return JavaProgram(t, "broker", "SchemaStore", address, topic)
}

// ConnectStandalone starts a standalone Kafka Connect with the properties files of the worker
// and the connectors.
func ConnectStandalone(t testing.TB, files ...string) *Process {
	t.Helper()
	file(t, "java/target/connect", "Kafka Connect")
	return start(t, java(t, "connect", "org.apache.kafka.connect.cli.ConnectStandalone", files...))
}

// ConnectDistributed starts a distributed worker of Kafka Connect with its properties file.
func ConnectDistributed(t testing.TB, properties string) *Process {
	t.Helper()
	file(t, "java/target/connect", "Kafka Connect")
	return start(t, java(t, "connect", "org.apache.kafka.connect.cli.ConnectDistributed", properties))
}

// MirrorMaker starts MirrorMaker 2 with its properties file.
func MirrorMaker(t testing.TB, properties string) *Process {
	t.Helper()
	return start(t, java(t, "mirror", "org.apache.kafka.connect.mirror.MirrorMaker", properties))
}

// JavaSource compiles and starts a program of one class, with the jars of a Maven profile.
func JavaSource(t testing.TB, profile, source string, args ...string) *Process {
	t.Helper()
	path := filepath.Join(t.TempDir(), "Main.java")
	if err := os.WriteFile(path, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	return start(t, java(t, profile, path, args...))
}

// JavaProgram starts a program from test/e2e/compat/java/src or test/e2e/apps/java/src with the jars
// of a Maven profile.
func JavaProgram(t testing.TB, profile, class string, args ...string) *Process {
	t.Helper()
	if _, err := os.Stat(filepath.Join(filepath.Dir(classPath(t, profile)), "driver-"+profile, class+".class")); err != nil {
		FailMissing(t, class)
	}
	return start(t, java(t, profile, class, args...))
}
