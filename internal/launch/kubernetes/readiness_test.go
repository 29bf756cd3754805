package kubernetes

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

func TestProbes(t *testing.T) {
	var fenced atomic.Bool
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if fenced.Load() {
			http.Error(w, "the broker is fenced", http.StatusServiceUnavailable)
		}
	}))
	defer node.Close()
	r := newReadiness(node.URL)
	want := func(path string, status int, body string) {
		t.Helper()
		w := httptest.NewRecorder()
		if r.handler().ServeHTTP(w, httptest.NewRequest("GET", path, nil)); w.Code != status || !strings.Contains(w.Body.String(), body) {
			t.Errorf("%s: got %d %q, want %d %q", path, w.Code, w.Body, status, body)
		}
	}
	want("/healthz", 200, "ok")
	want("/readyz", 503, "starting")
	r.set(errors.New("catching up"))
	want("/readyz", 503, "catching up")
	r.set(nil)
	want("/readyz", 200, "ok")
	fenced.Store(true)
	want("/readyz", 503, "fenced")
	want("/healthz", 200, "ok")
}

func topicWith(partitions ...kmsg.MetadataResponseTopicPartition) *kmsg.MetadataResponse {
	return &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: new("t"), Partitions: partitions}}}
}

func TestOnlyOwnLaggingReplicasDelayReadiness(t *testing.T) {
	const self = 1
	for name, c := range map[string]struct {
		leader                int32
		replicas, isr, adding []int32
		behind                int
	}{
		"in sync":                     {0, []int32{0, 1}, []int32{0, 1}, nil, 0},
		"lagging":                     {0, []int32{0, 1}, []int32{0}, nil, 1},
		"another broker is lagging":   {1, []int32{0, 1}, []int32{1}, nil, 0},
		"not a replica":               {0, []int32{0, 2}, []int32{0}, nil, 0},
		"no leader":                   {-1, []int32{0, 1}, nil, nil, 0},
		"being added":                 {0, []int32{0, 1}, []int32{0}, []int32{1}, 0},
		"lagging while another joins": {0, []int32{0, 1, 2}, []int32{0}, []int32{2}, 1},
	} {
		moves := &kmsg.ListPartitionReassignmentsResponse{Topics: []kmsg.ListPartitionReassignmentsResponseTopic{
			{Topic: "t", Partitions: []kmsg.ListPartitionReassignmentsResponseTopicPartition{{AddingReplicas: c.adding}}},
		}}
		topics := topicWith(kmsg.MetadataResponseTopicPartition{Leader: c.leader, Replicas: c.replicas, ISR: c.isr})
		if got := outOfSync(self, topics, moves); len(got) != c.behind {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

// quorumWith returns a quorum whose voters have the IDs 0, 1, … and these log end offsets.
func quorumWith(highWatermark int64, ends ...int64) *quorumState {
	state := &quorumState{}
	state.HighWatermark = highWatermark
	for id, end := range ends {
		state.CurrentVoters = append(state.CurrentVoters,
			kmsg.DescribeQuorumResponseTopicPartitionReplicaState{ReplicaID: int32(id), LogEndOffset: end})
	}
	return state
}

func TestControllerMustVoteAndCatchUp(t *testing.T) {
	c := &syncCheck{id: 1, target: -1}
	wantError(t, c.checkVoter(quorumWith(-1, 100, 0)), "up to offset 0") // a new leader has committed nothing yet
	wantError(t, c.checkVoter(quorumWith(100, 100)), "not one of the voters [0]")
	wantError(t, c.checkVoter(quorumWith(110, 110, 99)), "up to offset 99 of 100")
	wantError(t, c.checkVoter(quorumWith(120, 120, 110)), "")
}
