package shard

import (
	"errors"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// CodeOf maps a coordinator error to a code that makes clients of all versions retry, rediscovering the coordinator if
// necessary. It never returns UNKNOWN_SERVER_ERROR, which clients do not retry.
func CodeOf(err error) wire.ErrorCode {
	switch {
	case err == nil:
		return wire.None
	case errors.Is(err, ErrLoading):
		return wire.CoordinatorLoadInProgress
	case errors.Is(err, ErrProducerFenced):
		return wire.InvalidProducerEpoch
	case errors.Is(err, ErrCoordinatorFenced):
		return wire.TransactionCoordinatorFenced
	}

	for _, elsewhere := range []error{ErrNotLeader, ErrStaleEpoch, ErrUnknownOutcome, ErrStorage, ErrLoadFailed} {
		if errors.Is(err, elsewhere) {
			return wire.NotCoordinator // another broker is or will be the coordinator
		}
	}

	// Timeouts, too few replicas and a closed shard are all retriable.
	return wire.CoordinatorNotAvailable
}
