package quorum

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/broker/peer"
)

// If Verify succeeded without a controller, the next Fetch could use one that has appeared since, without comparing the logs.
func TestVerifyFailsWithoutCandidates(t *testing.T) {
	source := NewNetworkSource(NetworkSourceOptions{Candidates: func() []string { return nil }, Logger: quiet(t)})
	defer source.Close()
	if err := source.Verify(Query{}, func(PeerState) error { return nil }); !errors.Is(err, peer.ErrNoAddress) {
		t.Errorf("got %v, want %v", err, peer.ErrNoAddress)
	}
}
