package group

import "github.com/brolga-io/brolga/internal/model/wire"

// fetchCode translates an error code for OffsetFetch. Consumers before Kafka 3.9 treat COORDINATOR_NOT_AVAILABLE in
// that response as fatal.
func fetchCode(code wire.ErrorCode) wire.ErrorCode {
	if code == wire.CoordinatorNotAvailable {
		return wire.NotCoordinator
	}
	return code
}
