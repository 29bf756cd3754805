package group

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/sampler"
)

func TestOlderLeaderLeavesTheOutcomesUnknown(t *testing.T) {
	var commit sampler.Commit
	if err := json.Unmarshal([]byte(`{"ready": 1, "archived": 140}`), &commit.Queue); err != nil {
		t.Fatal(err)
	}
	queues, rows := queuesOf([]manage.QueuePartition{manage.QueueRow(clusterinfo.TopicPartition{Topic: "jobs"}, commit)})
	if q := queues[0]; q.DeadLettered != nil || q.Dropped != nil {
		t.Errorf("got %+v, want unknown counts", q)
	}
	if got, want := strings.Join(rows[0], " "), "jobs 0 1 0 0 0 - - Dead-lettered and dropped are unknown"; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
