package health

import (
	"fmt"
	"slices"

	"github.com/brolga-io/brolga/internal/base/wording"
)

// FailingPhrase describes a share group whose jobs keep failing, like the phrases of Group.Problem.
const FailingPhrase = "failing"

// Workload describes the jobs of a share partition, or the sum over those of a group.
type Workload struct {
	Startable int64 `json:"startable"` // jobs that an idle member could start now
	Busy      int64 `json:"busy"`      // members that hold jobs
	Failing   int64 `json:"failing"`   // incomplete jobs that have failed
	// Accepted changes whenever a job succeeds. It also starts again when a leader loads the state.
	Accepted int64 `json:"accepted"`
}

// Add returns the sum of two workloads.
func (w Workload) Add(o Workload) Workload {
	return Workload{w.Startable + o.Startable, w.Busy + o.Busy, w.Failing + o.Failing, w.Accepted + o.Accepted}
}

// OldestJob describes the first incomplete job of a share partition. It has no key, which is record data.
type OldestJob struct {
	Running bool   `json:"running,omitempty"`
	Failure string `json:"failure,omitempty"` // why its last delivery has failed
	Behind  int    `json:"behind,omitempty"`  // the jobs that wait for it, because they have its key
}

// keepsFailing reports whether the job has failed, and has been the oldest for a while.
func (w Wait) keepsFailing() bool { return w.Job.Failure != "" && w.Stopped > 0 }

// Failing reports whether a share group is held up by a job that keeps failing, whether or not it is late yet.
func (g Group) Failing() bool { return slices.ContainsFunc(g.Waits, Wait.keepsFailing) }

// queueAdvice implements advice for a share group with members.
func (g Group) queueAdvice(oldest Wait) string {
	work, list := g.Workload, "brolga job list "+wording.ShellOperands(g.Name)
	if oldest.Unread {
		return "No worker reads that topic: start some. If the group has left it for good, stop all its workers for a moment, " +
			"and use brolga group delete-offsets. "
	}
	if work == nil { // the brokers are Apache Kafka, or a leader has not responded
		return "If its workers complete jobs, add more or speed them up. Otherwise, check what they are waiting for. "
	}

	switch idle := int64(g.Members) - work.Busy; {
	case work.Failing > 1 && !g.Succeeding:
		return "Its jobs fail and none succeeds, so more workers would not help: check the handler and what it depends on. " +
			"Once that is repaired, brolga job retry ends the waits. "
	case oldest.keepsFailing():
		text := "That job keeps failing. Look at it with " + list +
			", and then repair the cause and use brolga job retry, or dead-letter it with brolga job skip. "
		if idle <= 0 && work.Startable > work.Busy+work.Failing {
			text += "Other jobs are also waiting for a free worker. "
		}
		return text
	case idle <= 0 && !g.Succeeding:
		return "All its workers hold jobs and complete none: check whether the handler hangs or is unavailable. " + list + " shows the jobs. "
	case oldest.Job.Running && oldest.Stopped > 0:
		return "A worker has been holding that job for long: check whether its call hangs. " + list + " shows the worker. "
	case oldest.Job.Behind > 0 && work.Startable <= idle:
		return "One key has more jobs than can run one after another, so more workers would not help: speed up its jobs, or spread them " +
			"over more keys. " + list + " shows the key. "
	case work.Busy == 0 && !g.Succeeding:
		return "Its members take no jobs although some are ready: check that they are still polling. "
	}
	return "Its workers cannot keep up: add more, or speed them up. "
}

// explainWorkload states what the members of a share group are doing.
func (g Group) explainWorkload() string {
	progress := "No job has succeeded lately."
	if g.CatchingUp {
		progress = "Its backlog is shrinking."
	} else if g.Succeeding {
		progress = "Jobs are succeeding."
	}
	return fmt.Sprintf("%s Busy workers: %d. Jobs that could start: %d. Failing jobs: %d.",
		progress, g.Workload.Busy, g.Workload.Startable, g.Workload.Failing)
}

// describe returns the sentences about the job, each after a space.
func (j OldestJob) describe() (text string) {
	if j.Failure != "" {
		text = " Its last failure: " + j.Failure + "."
	}
	if j.Behind > 0 {
		text += fmt.Sprintf(" %s behind it with the same key.", wording.CountThat(j.Behind, "job", "waits", "wait"))
	}
	return text
}
