package group

import (
	"sync/atomic"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/broker/shard"
)

// jumpingClock is a clock whose wall time can be advanced while it runs.
type jumpingClock struct {
	sched.SystemClock
	ahead atomic.Int64 // nanoseconds
}

func (c *jumpingClock) WallMs() int64 {
	return time.Now().Add(time.Duration(c.ahead.Load())).UnixMilli()
}

func (c *jumpingClock) runtime() *shard.Runtime { return shard.NewRuntime(c) }
