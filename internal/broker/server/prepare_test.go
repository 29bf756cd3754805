package server

import (
	"slices"
	"testing"
	"testing/synctest"
)

// TestStagedRequestThatIsNotReady verifies that a request that is not ready is staged again after Prepare, and that
// later requests do not overtake it.
func TestStagedRequestThatIsNotReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newTestHandler()
		_, _, c := startPipe(t, Config{}, h)
		in := append(frame(keyStaged, 1, stageOK), frame(keyStaged, 2, stageLater)...)
		in = append(in, frame(keyStaged, 3, stageOK)...)
		done := collect(t, c, 3)
		mustWrite(t, c, in)
		if got := <-done; !slices.Equal(got, []int32{1, 2, 3}) {
			t.Errorf("answers %v", got)
		}
		if !slices.Equal(h.commits, []int{1, 2}) {
			t.Errorf("commits of %v requests, want 1 and 2", h.commits)
		}
	})
}
