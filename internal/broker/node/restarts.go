package node

import (
	"errors"

	"github.com/brolga-io/brolga/internal/broker/quorum"
)

// Restarts reports whether a node that has failed with this error should be closed and started
// again in the same process.
func Restarts(err error) bool {
	return errors.Is(err, ErrRestart) || errors.Is(err, quorum.ErrCopyDeleted)
}
