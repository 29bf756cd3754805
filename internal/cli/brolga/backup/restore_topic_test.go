package backup

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/process"
)

func TestRestoreTopicCommand(t *testing.T) {
	t.Parallel()
	broker := clitest.StartBroker(t, 1, "storage.url=file://"+t.TempDir(), "offsets.topic.num.partitions=1")
	run := func(tool func(*process.Env, []string) int, command string, wantCode int, want ...string) {
		t.Helper()
		env, stdout, stderr := clitest.Env("")
		args := append(strings.Fields(command), "--bootstrap-server", broker.Bootstrap)
		code := process.Run(env, func(env *process.Env) int { return tool(env, args) })
		output := stdout.String() + stderr.String()
		for _, text := range want {
			if code != wantCode || !strings.Contains(output, text) {
				t.Fatalf("%s exited with %d, want %d and %q:\n%s", command, code, wantCode, text, output)
			}
		}
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Bootstrap), kgo.UnknownTopicRetries(-1))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	admin := kadm.NewClient(client)
	if _, err := admin.CreateTopic(t.Context(), 1, 1, nil, "orders"); err != nil {
		t.Fatal(err)
	}
	if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Value: []byte("v")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	var offsets kadm.Offsets
	offsets.AddOffset("orders", 0, 1, -1)
	if err := admin.CommitAllOffsets(t.Context(), "billing", offsets); err != nil {
		t.Fatal(err)
	}

	run(runRestore, "topic orders --as copy", 1, "no backups")
	run(runBackup, "create nightly", 0, "nightly")
	run(runRestore, "topic orders", 1, "Topic orders already exists", "--as")
	run(runRestore, "topic orders --as copy --at 2001-01-01T00:00Z", 1, "Failed to select a backup")
	run(runRestore, "topic orders --as copy --at nightly", 0, "Restored topic orders as copy from backup nightly (1 partition, ")
	if _, err := admin.DeleteTopic(t.Context(), "orders"); err != nil {
		t.Fatal(err)
	}
	const deleted = "topic orders --deleted --with-offsets"
	run(runRestore, deleted, 0, "are not recovered", "Restored the offsets of 1 group: billing", "brolga restore finish")
	run(runRestore, deleted, 0, "had already been restored")
}
