package backup

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/model/config"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// storeWithIncompleteBackup returns the URL of a store with the backup "partial", which lacks the records of two topics.
func storeWithIncompleteBackup(t *testing.T) string {
	t.Helper()
	d := &catalog.Descriptor{Backup: metadata.Backup{ID: wire.UUID{1}, Name: "partial"}, StorageID: wire.UUID{2}, ClusterID: "source"}
	records := []wire.Record{&wire.FeatureLevelRecord{Name: metadata.MetadataVersion, FeatureLevel: metadata.LastMetadataVersion}}
	for i, name := range []string{"orders", "orders-archive"} {
		id := wire.UUID{byte(i + 1)}
		records = append(records, &wire.TopicRecord{Name: name, TopicId: id}, &wire.PartitionRecord{TopicId: id, Replicas: []int32{1, 2}})
		d.Partitions = append(d.Partitions, catalog.Partition{Key: metadata.PartitionID{TopicID: id}, Incomplete: true})
	}
	var err error
	if d.Image, _, err = metadata.Empty().Apply(records, 1, 1); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := catalog.Publish(t.Context(), objstore.NewDir(dir, time.Minute), d); err != nil {
		t.Fatal(err)
	}
	return "file://" + dir
}

func TestRestoreClusterUsesAnIncompleteBackupOnlyByName(t *testing.T) {
	t.Parallel()
	file := clitest.WriteProperties(t,
		"process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://127.0.0.1:9092\nlog.dirs="+t.TempDir())
	url := storeWithIncompleteBackup(t)
	for _, c := range []struct {
		args string
		code int
		want []string
	}{
		{"", 1, []string{"only incomplete backups"}},
		{"--at 2100-01-01", 1, []string{"only incomplete backups"}},
		{"--at partial --topics (", 2, []string{"Invalid --topics"}},
		{"--at partial --topics order", 1, []string{"matches no topic"}},
		{"--at partial --topics orders", 0, []string{
			"1 topic, 1 partition", "The backup is incomplete", "missing from these partitions: orders-0.", "lowered to 1 for orders.",
		}},
	} {
		env, out := process.SystemEnv(), new(bytes.Buffer)
		env.Stdout, env.Stderr = out, out
		args := append([]string{"cluster", file, "--from", url, "--lazy"}, strings.Fields(c.args)...)
		code := process.Run(env, func(env *process.Env) int { return runRestore(env, args) })
		for _, want := range c.want {
			if code != c.code || !strings.Contains(out.String(), want) {
				t.Errorf("%q: exit code %d, want %d and %q in\n%s", c.args, code, c.code, want, out)
			}
		}
	}
}

// A node that is started with another configuration than it was prepared with would not find its plan.
func TestRestoreClusterSaysHowToStartTheNode(t *testing.T) {
	t.Parallel()
	url, dirs := storeWithIncompleteBackup(t), "log.dirs="+t.TempDir()
	file := clitest.WriteProperties(t, "process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://127.0.0.1:9092")
	for want, args := range map[string][]string{
		"brolga server " + file + " --override " + dirs + "\n": {file},
		"Start each container":                                 nil,
	} {
		env, out := process.SystemEnv(), new(bytes.Buffer)
		env.Stdout, env.Stderr = out, out
		env.ContainerConfig = func() (config.Properties, map[string]string, error) { return config.Standalone(), nil, nil }
		args = append([]string{"cluster", "--from", url, "--lazy", "--at", "partial", "--override", dirs}, args...)
		if code := process.Run(env, func(env *process.Env) int { return runRestore(env, args) }); code != 0 ||
			!strings.Contains(out.String(), want) {
			t.Errorf("exit code %d, want 0 and %q in\n%s", code, want, out)
		}
	}
}

func TestRestoreClusterMentionsOtherNodesOnlyIfThereAreAny(t *testing.T) {
	t.Parallel()
	url := storeWithIncompleteBackup(t)
	for _, c := range []struct {
		voters, brokers string
		others          bool
	}{
		{"1@127.0.0.1:9093", "1", false},
		{"1@127.0.0.1:9093", "1,2", true},
		{"1@127.0.0.1:9093,2@127.0.0.1:9094", "1", true},
	} {
		file := clitest.WriteProperties(t, "process.roles=broker,controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n"+
			"listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093\ncontroller.quorum.voters="+c.voters+"\nlog.dirs="+t.TempDir())
		env, out := process.SystemEnv(), new(bytes.Buffer)
		env.Stdout, env.Stderr = out, out
		args := []string{"cluster", file, "--from", url, "--lazy", "--at", "partial", "--brokers", c.brokers}
		code := process.Run(env, func(env *process.Env) int { return runRestore(env, args) })
		if code != 0 || strings.Contains(out.String(), "every other node") != c.others {
			t.Errorf("%+v: exit code %d with\n%s", c, code, out)
		}
	}
}
