package replica

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestThrottleWindow: a burst may be as large as the rate allows for the whole window.
func TestThrottleWindow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for window, atOnce := range map[time.Duration]int{0: 100, 7 * time.Second: 700} {
			limit := newThrottle(func() int64 { return 100 }, window)
			limit.record(atOnce)
			if held := limit.delay(); held != 0 {
				t.Errorf("window %v: held for %v after %d bytes", window, held, atOnce)
			}
			limit.record(50)
			if held := limit.delay(); held.Round(10*time.Millisecond) != 500*time.Millisecond {
				t.Errorf("window %v: held for %v after 50 bytes more", window, held)
			}
		}
	})
}
