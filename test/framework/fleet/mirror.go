package fleet

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// NewSource prepares a cluster to mirror from, whose ID differs from that of other fleets. It runs a release of Kafka, or brolga if
// that is empty. Releases before 4.0 use a ZooKeeper server, which is already running.
func NewSource(t testing.TB, release harness.KafkaRelease, n int, overrides ...string) *Fleet {
	t.Helper()
	f := New(t, n, overrides...)
	f.ClusterID, f.Kafka = "c291cmNlLWNsdXN0ZXItMQ", release
	if release == "" || release == harness.KafkaPinned {
		return f
	}
	zookeeper := release.StartZooKeeper(t)
	for _, node := range f.Nodes {
		node.Controller = ""
		node.Set("process.roles=", "node.id=", "controller.quorum.voters=", "controller.listener.names=", fmt.Sprint("broker.id=", node.ID),
			"listeners=PLAINTEXT://"+node.Address, "zookeeper.connect="+zookeeper, "zookeeper.connection.timeout.ms=60000")
	}
	return f
}

// ConfigureMirror writes the connection file of a mirror that may copy everything into the mirror.config.dir that the nodes share,
// and returns its path. Properties are additional key=value lines.
func (f *Fleet) ConfigureMirror(t testing.TB, name, bootstrap string, properties ...string) string {
	t.Helper()
	file := filepath.Join(f.Nodes[0].Get("mirror.config.dir"), name+".properties")
	lines := append([]string{"bootstrap.servers=" + bootstrap, "mirror.topics=.*", "mirror.groups=.*"}, properties...)
	if err := proctest.WriteConfig(file, lines); err != nil {
		t.Fatal(err)
	}
	return file
}

// TryMirror runs `brolga mirror` with space-separated arguments and returns its output. The error is nil if the command exits with
// code and its output matches all the regular expressions in want.
func (f *Fleet) TryMirror(t testing.TB, code int, args string, want ...string) (string, error) {
	t.Helper()
	r := harness.BrolgaTools().Run(t, "", "brolga", strings.Fields("mirror "+args+" --bootstrap-server "+f.Bootstrap())...)
	output := r.Stdout + r.Stderr
	missing := slices.DeleteFunc(slices.Clone(want), func(expr string) bool { return regexp.MustCompile(expr).MatchString(output) })
	if r.Code != code || len(missing) > 0 {
		return output, fmt.Errorf("brolga mirror %s: exit code %d, want %d; missing %q in:\n%s", args, r.Code, code, missing, output)
	}
	return output, nil
}

// Mirror is like TryMirror, but fails the test.
func (f *Fleet) Mirror(t testing.TB, code int, args string, want ...string) string {
	t.Helper()
	output, err := f.TryMirror(t, code, args, want...)
	if err != nil {
		t.Fatal(err)
	}
	return output
}

// AwaitMirror repeats TryMirror until it succeeds.
func (f *Fleet) AwaitMirror(t testing.TB, code int, args string, want ...string) {
	t.Helper()
	waittest.EventuallyEvery(t, 500*time.Millisecond, func() error {
		_, err := f.TryMirror(t, code, args, want...)
		return err
	})
}
