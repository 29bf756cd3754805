package gc

import (
	"testing"
	"time"
)

func TestRunsWaitForABackupAttempt(t *testing.T) {
	c, attempting := newCluster(t), true
	c.opts.Defer = func() bool { return attempting }
	c.pass(time.Minute)
	s := c.image.Storage()
	if s.Generation != 0 {
		t.Fatalf("during the attempt, the generation is %d, want 0", s.Generation)
	}
	if ms := c.Status().CompletedMs; ms != 0 {
		t.Fatalf("during the attempt, a run completed at %d", ms)
	}
	if len(s.Tokens) != 1 {
		t.Fatalf("during the attempt, the tokens are %v, want one", s.Tokens)
	}
	attempting = false
	if c.pass(time.Second); c.image.Storage().Generation != 1 || c.Status().CompletedMs == 0 {
		t.Errorf("no run has followed the attempt: %+v", c.Status())
	}
}

func TestCheckOwner(t *testing.T) {
	c := newCluster(t)
	c.pass(time.Minute)
	must(t, c.CheckOwner(t.Context()))
	c.clone().pass(time.Minute)
	if c.CheckOwner(t.Context()) == nil {
		t.Error("the token of a copy of the cluster went unnoticed")
	}
}
