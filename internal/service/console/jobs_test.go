package console

import (
	"errors"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/records/budget"
)

func TestJobRoutesNeedBrolga(t *testing.T) {
	w := newTestEnv(t)
	for _, route := range []string{"search", "retry", "skip", "skip?dryRun=true"} {
		problem := w.rejected("POST", "groups/g/jobs/"+route, manage.JobSelection{Key: new("s3cret")}, 400, "INVALID_REQUEST")
		if !strings.Contains(problem.Message, "needs brolga") {
			t.Errorf("%s: the message is %q", route, problem.Message)
		}
	}
	if log := w.log.String(); strings.Contains(log, "s3cret") {
		t.Errorf("the log has the key: %s", log)
	}
}

func TestReadOnlyConsoleOnlyListsJobs(t *testing.T) {
	w := newTestEnv(t, func(o *Options) { o.ReadOnly = true })
	selection := manage.JobSelection{Topic: "t"}
	w.rejected("POST", "groups/g/jobs/search", selection, 400, "INVALID_REQUEST") // it has reached the fake brokers
	w.rejected("POST", "groups/g/jobs/retry", selection, 403, "READ_ONLY")
	w.rejected("POST", "groups/g/jobs/skip", selection, 403, "READ_ONLY")
}

func TestLargeKeysShortenTheListOfJobs(t *testing.T) {
	c := &call{memory: &lease{pool: newTestEnv(t).s.memory}}
	defer c.memory.end()
	key := strings.Repeat("k", maxJobKeyBytes/2)

	jobs, err := c.fitJobs([]manage.Job{{}, {Key: &key}, {Key: &key}, {Key: &key}})
	if err != nil {
		t.Fatal(err)
	}
	if len(jobs) != 3 {
		t.Errorf("got %d jobs, want 3", len(jobs))
	}

	if err := c.memory.add(userMemory - c.memory.bytes); err != nil {
		t.Fatal(err)
	}
	if _, err := c.fitJobs(jobs); !errors.Is(err, budget.ErrExhausted) {
		t.Errorf("without memory, the error is %v", err)
	}
}
