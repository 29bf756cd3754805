package mirror

import (
	"context"
	"math/bits"
	"sync"

	"golang.org/x/sync/semaphore"
)

// memory lends buffers for fetch responses within a budget. A buffer is taken once the size of a response is known, so idle
// fetchers hold nothing.
type memory struct {
	limit int64
	free  *semaphore.Weighted
	pools [32]sync.Pool // by the binary logarithm of the size
}

func newMemory(limit int64) *memory { return &memory{limit: limit, free: semaphore.NewWeighted(limit)} }

// take waits for a buffer of n bytes. One that exceeds the budget waits for all of it, so that a large batch can still be copied.
func (m *memory) take(ctx context.Context, n int) (b []byte, release func(), err error) {
	class := bits.Len(uint(n - 1))
	charge := min(int64(1)<<class, m.limit)
	if err := m.free.Acquire(ctx, charge); err != nil {
		return nil, nil, err
	}
	if 1<<class > m.limit {
		return make([]byte, n), func() { m.free.Release(charge) }, nil
	}
	buffer, ok := m.pools[class].Get().(*[]byte)
	if !ok {
		buffer = new(make([]byte, 1<<class))
	}
	return (*buffer)[:n], func() {
		m.pools[class].Put(buffer)
		m.free.Release(charge)
	}, nil
}

// fetchBytes returns the size to ask for. It leaves room for other fetchers, and for the response's headers in the same buffer.
func (m *memory) fetchBytes() int32 { return int32(min(m.limit/4, 16<<20) / 16 * 15) }
