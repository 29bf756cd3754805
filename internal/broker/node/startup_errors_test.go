package node

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestForeignClusterIsRejected(t *testing.T) {
	t.Parallel()
	dirs := []string{t.TempDir(), t.TempDir()}
	for _, dir := range dirs {
		start(t, dir).stop()
	}
	_, err := tryStart(t, dirs[0]+","+dirs[1])
	if err == nil {
		t.Fatal("a node takes over the data of another cluster")
	}
	mustBeOneLine(t, err.Error(), "belongs to cluster")
}

func TestForeignNodeIsRejected(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	start(t, dir).stop()
	before, err := os.ReadFile(filepath.Join(dir, "meta.properties"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = tryStart(t, dir, "node.id=7")
	if err == nil {
		t.Fatal("a node takes over the data of another one")
	}
	mustBeOneLine(t, err.Error(), "7")
	if after, _ := os.ReadFile(filepath.Join(dir, "meta.properties")); !bytes.Equal(before, after) {
		t.Errorf("meta.properties was changed to %s", after)
	}
	start(t, dir).stop()
}

// TestLockedDirectoryIsRejected verifies that two processes cannot use the same directory.
func TestLockedDirectoryIsRejected(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir())
	defer n.stop()
	_, err := tryStart(t, n.dir)
	if err == nil {
		t.Fatal("two nodes share a directory")
	}
	mustBeOneLine(t, err.Error(), n.dir)
}

// TestUnknownKeysAreLogged verifies that unknown keys are listed in one INFO line and have no other effect.
func TestUnknownKeysAreLogged(t *testing.T) {
	t.Parallel()
	n := start(t, t.TempDir(), "jmx.port=9", "confluent.x=y", "zookeeper.connect=zoo:2181", "inter.broker.protocol.version=3.1")
	defer n.stop()
	want := fmt.Sprintf("INFO Ignoring unknown configuration keys: %v", []string{"confluent.x", "jmx.port"})
	if strings.Count(n.text.String(), "Ignoring") != 1 || !strings.Contains(n.text.String(), want) {
		t.Errorf("want one line %q:\n%s", want, n.text)
	}
}

// TestAllowEveryoneIfNoACLFound covers the three class names of Kafka's authorizer. A standalone node logs no warning.
func TestAllowEveryoneIfNoACLFound(t *testing.T) {
	t.Parallel()
	for _, class := range []string{
		"org.apache.kafka.metadata.authorizer.StandardAuthorizer", "kafka.security.authorizer.AclAuthorizer",
		"kafka.security.auth.SimpleAclAuthorizer",
	} {
		n := start(t, t.TempDir(), "authorizer.class.name="+class, "allow.everyone.if.no.acl.found=TRUE", "super.users=User:a;User:b")
		n.stop()
		if log := n.text.String(); strings.Contains(log, " WARN ") || strings.Contains(log, "Ignoring") {
			t.Errorf("%s: want no warning:\n%s", class, log)
		}
	}
}
