package metrics

import "sync/atomic"

// Counter is a monotonic counter. The zero value is ready to use.
type Counter struct{ n atomic.Int64 }

// Inc adds one.
func (c *Counter) Inc() { c.n.Add(1) }

// Add adds n, which must not be negative.
func (c *Counter) Add(n int64) { c.n.Add(n) }

// Value returns the count.
func (c *Counter) Value() int64 { return c.n.Load() }

// Source holds a function that returns a component's values at scrape time. The zero value reports nothing.
type Source[T any] struct{ fn atomic.Pointer[func() T] }

// Set sets the function, which must not block. It replaces any previous function.
func (s *Source[T]) Set(fn func() T) { s.fn.Store(&fn) }

// call calls the function; ok is false if there is none.
func (s *Source[T]) call() (value T, ok bool) {
	fn := s.fn.Load()
	if fn == nil {
		return value, false
	}
	return (*fn)(), true
}
