package mirror

import (
	"context"
	"fmt"
	"math/bits"
	"sync"
	"sync/atomic"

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
	class := bits.Len(uint(n - 1)) // rounds n up to a power of two
	charge := min(int64(1)<<class, m.limit)
	if err := m.free.Acquire(ctx, charge); err != nil {
		return nil, nil, err
	}

	// A buffer beyond the budget is neither rounded up nor kept in a pool.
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

const (
	defaultResponseBytes = 1 << 30
	// elementBytes estimates the memory of a decoded struct or string, and of what is derived from it.
	elementBytes = 128
)

// allowance limits the memory of the responses that some links hold together, and of what has been kept of earlier ones. It fails
// instead of waiting, because a source decides when a response ends.
type allowance struct {
	limit int64
	used  atomic.Int64
}

func (m *Manager) newAllowance() *allowance { return &allowance{limit: m.o.Config.ResponseBytes} }

// take counts n bytes, even if it fails.
func (a *allowance) take(n int) error {
	if a.used.Add(int64(n)) > a.limit {
		return tooLarge(a.limit)
	}
	return nil
}

const sizeAdvice = "allow the mirror's principal to describe fewer topics and groups in the source"

func tooLarge(limit int64) error {
	return fmt.Errorf("the source's responses need more than %d MiB of memory: raise this broker's memory limit (GOMEMLIMIT), or %s",
		limit>>20, sizeAdvice)
}
