package health

import (
	"strings"
	"testing"
	"time"
)

func TestAdviceForALateQueueFitsItsCause(t *testing.T) {
	const failure = "status 500"
	for want, c := range map[string]struct {
		members             int
		work                Workload
		job                 OldestJob
		succeeding, stopped bool
	}{
		"It has no workers":      {0, Workload{Startable: 9}, OldestJob{}, false, true},
		"cannot keep up":         {2, Workload{Startable: 9, Busy: 2, Failing: 3}, OldestJob{Running: true, Behind: 5}, true, false},
		"none succeeds":          {2, Workload{Failing: 9}, OldestJob{Failure: failure}, false, true},
		"complete none":          {2, Workload{Startable: 9, Busy: 2}, OldestJob{Running: true}, false, true},
		"That job keeps failing": {2, Workload{Failing: 1}, OldestJob{Failure: failure, Behind: 5}, false, true},
		"also waiting for":       {1, Workload{Startable: 9, Busy: 1, Failing: 1}, OldestJob{Failure: failure}, true, true},
		"holding that job":       {2, Workload{Busy: 1}, OldestJob{Running: true}, true, true},
		"One key has more jobs":  {2, Workload{Busy: 1}, OldestJob{Running: true, Behind: 500}, true, false},
		"still polling":          {2, Workload{Startable: 9}, OldestJob{}, false, true},
	} {
		wait := Wait{Topic: "t", Offset: 7, Duration: time.Hour, Job: c.job}
		if c.stopped {
			wait.Stopped = time.Hour
		}
		g := Group{Name: "g", Type: "share", Limit: time.Minute, Waits: []Wait{wait}, Members: c.members, Workload: &c.work}
		g.Succeeding = c.succeeding

		f := g.Finding()
		if !strings.Contains(f.Remedy, want) {
			t.Errorf("want %q, got %s", want, f.Remedy)
		}
		if !strings.Contains(f.Cause, "Offset 7 of t-0") || !strings.Contains(f.Cause, c.job.Failure) {
			t.Errorf("%s: the cause lacks the position or the failure: %s", want, f.Cause)
		}
		if g.Failing() != (c.job.Failure != "") {
			t.Errorf("%s: Failing is %v", want, g.Failing())
		}
	}
}

func TestSeveralLateQueuesKeepTheirAdvice(t *testing.T) {
	late := func(name string, unread bool, work *Workload) Group {
		return Group{Name: name, Type: "share", Members: 1, Waits: []Wait{{Topic: "t", Duration: time.Hour, Unread: unread}}, Workload: work}
	}
	observed := healthy()
	observed.Groups.Value = []Group{late("a", true, &Workload{}), late("b", false, &Workload{Failing: 2}), late("kafka", false, nil)}
	remedy := Evaluate(observed).Find(GroupLate).Remedy
	for _, want := range []string{"Group a: No worker reads that topic", "Group b: Its jobs fail", "Group kafka: If its workers"} {
		if !strings.Contains(remedy, want) {
			t.Errorf("the remedy lacks %q: %s", want, remedy)
		}
	}
}
