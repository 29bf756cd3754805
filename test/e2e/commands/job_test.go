//go:build integration

package commands

import (
	"testing"

	"github.com/brolga-io/brolga/test/framework/harness"
)

func TestJobCommandsSteerAQueueWhileItsWorkersRun(t *testing.T) {
	s := startJobs(t)
	if harness.Kafka() {
		s.exits(1, "brolga job list g", "needs brolga")
		return
	}
	s.run(`brolga group alter g --set share.delivery.order=key --set share.retry.backoff.ms=1h --set share.retry.backoff.max.ms=1h
		seq 3 | brolga produce jobs --key bob; seq 2 | brolga produce jobs --key ann; seq 2 | brolga produce jobs --key eve
		seq 2 | brolga produce jobs --key ''; touch broken`)
	const handler = `read job; case $job in *bob*|*eve*) ! test -e broken || exit 3;; esac; echo "$job"`
	w := s.work("g jobs --from-beginning --workers 2 -- sh -c '" + handler + "'")

	s.soonExits(0, "brolga job list g", `0 bob \S+ retrying 1 in \S+ 2 exit code 3 jobs 0 5 eve .* 0 running, 2 retrying.* 0 ready, 3 blocked`)
	s.exits(0, "brolga job list g --key bob --state blocked --json", `^{[^}]*"key":"bob"[^}]*"offset":1} {[^}]*"offset":2}$`)
	s.exits(0, "brolga job list g --key ''", "No incomplete job matches")
	s.exits(0, "brolga job list g --topic jobs --limit 2", "0 1 bob")
	s.exits(0, "brolga job list g --topic jobs --limit 2", "These are the oldest 2")
	s.exits(0, "brolga job list g --offset 3", "3 +ann .* complete")
	s.exits(0, "brolga job list g --offset 99", "99 .* not-reached")
	s.exits(1, "brolga job list g --topic other", "does not read topic other")

	s.exits(2, "brolga job skip g --yes", "one of --topic")
	s.exits(2, "brolga job skip g --key bob --key eve --yes", "only one key")
	s.exits(0, "brolga job skip g --offset 3 --yes", "No job was changed. 1 job is complete")
	s.exits(0, "brolga job skip g --key bob --dry-run", "3 jobs will be skipped")
	s.exits(0, "brolga job skip g --key bob --yes", "3 jobs were skipped, and dead-lettered to dlq.g")
	s.exits(0, "brolga consume dlq.g --json --count 1", `skipped by an operator.*"__dlq.errors.last.failure","value":"exit code 3"`)

	s.run("rm broken")
	s.exits(0, "brolga job retry g --key eve --yes", "1 job was retried now. 1 job is not waiting")
	w.await(w.Stdout, `"offset":6,`)
	s.run("brolga redrive dlq.g --yes")
	w.await(w.Stdout, `(?s)"bob","value":"1".*"bob","value":"2".*"bob","value":"3"`)
	w.stop(9, 0, 2, 0)
}

func TestResetOfAQueueCountsAndSparesItsFinishedJobs(t *testing.T) {
	s := startJobs(t)
	if harness.Kafka() {
		t.Skip("Kafka has no backoff with which a job stays behind")
	}
	s.run("brolga group alter g --set share.retry.backoff.ms=1h --set share.retry.backoff.max.ms=1h; seq 10 | brolga produce jobs")
	w := s.work(`g jobs --from-beginning -- grep -v -e '"offset":0,' -e '"offset":5,'`)
	w.await(w.Stdout, `"offset":9,`)
	w.stop(8, 0, 2, 0)

	for offset, want := range map[string]string{"0": "8 records .* again and 0 skipped", "3": "6 records .* again and 1 skipped"} {
		s.soonExits(0, "brolga group reset-offsets g --dry-run --to-offset "+offset, want)
	}
	s.exits(0, "brolga group reset-offsets g --topic jobs:0 --skip-through 4 --yes", "1 job was skipped")
	s.exits(0, "brolga job list g --topic jobs --json", `^{[^}]*"offset":5}$`)

	s.run("brolga group alter g --set share.failed.records=drop")
	s.soonExits(1, "brolga job skip g --offset 5 --dry-run", "drops its failed jobs")
}
