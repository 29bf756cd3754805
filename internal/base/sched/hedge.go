package sched

import "time"

const (
	hedgeDelay    = 300 * time.Millisecond
	hedgeAttempts = 4
)

// Hedge calls f, and calls it again concurrently whenever 300 ms pass without a result, up to four times in all. It returns the first
// success, or the last error once no call is running. It is for a read-only request that a client sends to each broker in turn, so that
// a broker that hangs causes only a short delay. f must have its own timeout, because Hedge does not end the remaining calls.
func Hedge[T any](f func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}

	// There is room for every result, so that a call that ends after Hedge has returned does not block forever.
	results := make(chan result, hedgeAttempts)
	next := time.NewTimer(0) // the first call starts at once
	defer next.Stop()

	started, finished := 0, 0
	for {
		select {
		case <-next.C:
			go func() {
				value, err := f()
				results <- result{value, err}
			}()
			started++
			if started < hedgeAttempts {
				next.Reset(hedgeDelay)
			}
		case r := <-results:
			finished++
			if r.err == nil || finished == started {
				return r.value, r.err
			}
		}
	}
}
