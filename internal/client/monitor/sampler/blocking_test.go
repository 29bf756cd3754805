package sampler

import (
	"testing"

	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

func TestGroupWithHiddenMembersCanBeBlocked(t *testing.T) {
	open := BlockingTransaction{Stable: 5, End: 9}
	for state, want := range map[string]bool{"Stable": true, "Empty": false} {
		g := &Group{State: state, membersHidden: true, Commits: map[clusterinfo.TopicPartition]Commit{open.TopicPartition: {Offset: 5}}}
		if got := new(Cluster).IsWaiting(t.Context(), g, open); got != want {
			t.Errorf("%s: got %v, want %v", state, got, want)
		}
	}
}
