package shard

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
)

func TestCodeOf(t *testing.T) {
	for err, want := range map[error]wire.ErrorCode{
		nil: wire.None, ErrLoading: wire.CoordinatorLoadInProgress, ErrNotLeader: wire.NotCoordinator,
		ErrStaleEpoch: wire.NotCoordinator, ErrStorage: wire.NotCoordinator, ErrUnknownOutcome: wire.NotCoordinator,
		ErrLoadFailed: wire.NotCoordinator, ErrClosed: wire.CoordinatorNotAvailable,
		errTimedOut: wire.CoordinatorNotAvailable, errors.New("too few replicas"): wire.CoordinatorNotAvailable,
	} {
		if got := CodeOf(err); got != want {
			t.Errorf("%v: %s, want %s", err, got.Name(), want.Name())
		} else if got != wire.None && !got.Retriable() {
			t.Errorf("%v: %s is not retriable", err, got.Name())
		}
	}
}

// The expected values were computed with Java's String.hashCode.
func TestPartitionOf(t *testing.T) {
	for id, want := range map[string]int32{
		"": 0, "a": 47, "console-consumer-12345": 6, "connect-cluster": 13, "my.group": 11,
		"polygenelubricants": 0, // hashes to math.MinInt32
		"grüße":              23, "\U0001F9A9": 43,
	} {
		if got := PartitionOf(id, 50); got != want {
			t.Errorf("%q: %d, want %d", id, got, want)
		}
	}
}
