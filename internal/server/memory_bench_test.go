package server

import "testing"

// BenchmarkMemory measures the time that a large request or response spends under memory.mu.
func BenchmarkMemory(b *testing.B) {
	var m memory
	for b.Loop() {
		m.tryAcquire(1)
		m.release(1)
	}
}
