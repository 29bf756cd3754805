package reassign

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/clitest"
)

// In ListPartitionReassignments, a null list of topics selects all of them, so an empty file must not become one.
func TestCancelWithoutPartitionsCancelsNothing(t *testing.T) {
	t.Parallel()
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "t"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(cluster.Close)
	cluster.ControlKey(kmsg.ListPartitionReassignments.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		cluster.KeepControl()
		resp := req.ResponseKind().(*kmsg.ListPartitionReassignmentsResponse)
		if req.(*kmsg.ListPartitionReassignmentsRequest).Topics == nil {
			moving := kmsg.ListPartitionReassignmentsResponseTopicPartition{Replicas: []int32{0, 1}, AddingReplicas: []int32{1}}
			topic := kmsg.ListPartitionReassignmentsResponseTopic{Topic: "t"}
			topic.Partitions = append(topic.Partitions, moving)
			resp.Topics = append(resp.Topics, topic)
		}
		return resp, nil, true
	})
	file := filepath.Join(t.TempDir(), "plan.json")
	if err := os.WriteFile(file, []byte(`{"version":1,"partitions":[]}`), 0o600); err != nil {
		t.Fatal(err)
	}

	env, stdout, stderr := clitest.Env("")
	Run(env, []string{
		"--bootstrap-server", cluster.ListenAddrs()[0], "--cancel", "--preserve-throttles", "--reassignment-json-file", file,
	})
	if want := "None of the specified partition reassignments are active."; !strings.Contains(stdout.String(), want) {
		t.Errorf("the output lacks %q:\n%s%s", want, stdout, stderr)
	}
}
