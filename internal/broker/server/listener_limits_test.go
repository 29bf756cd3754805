package server

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestPerListenerConnectionRate verifies that one listener's rate limit does not affect another listener.
func TestPerListenerConnectionRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(Config{Limits: Limits{PerListener: map[string]ListenerLimits{"A": {MaxCreationRate: 10}}}}, nil)
		defer s.Shutdown(0)
		begin := time.Now()
		a, b := s.newCreationLimiter(), s.newCreationLimiter()
		for range 21 {
			s.waitForRate("A", a)
			s.waitForRate("B", b)
		}
		if took := time.Since(begin).Round(time.Microsecond); took != 1100*time.Millisecond {
			t.Errorf("21 connections at 10 a second after a burst of 10 took %v", took)
		}
	})
}
