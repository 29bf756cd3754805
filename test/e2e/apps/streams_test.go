//go:build integration

package apps

import (
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// TestStreams verifies that with exactly_once_v2, each posting is counted exactly once and the changelog matches the
// output. When the application is killed, its successor restores the store from the changelog.
func TestStreams(t *testing.T) {
	f := startThree(t)
	createTopics(t, f, 3, "postings", "balances")
	state := t.TempDir()
	run := func() *harness.Process {
		p := logOnFailure(t, harness.JavaProgram(t, "streams", "Ledger", f.Bootstrap(), "bank", state, "postings", "balances"))
		p.Stdout.Until(t, growthTimeout, "running Streams", func(text string) bool { return strings.Contains(text, "state RUNNING") })
		return p
	}
	p := run()
	stop := feed(t, f, posting)
	killEach(t, f, "balances")
	p.Kill()
	p = run()
	awaitGrowth(t, f, "balances", "after the program was killed")
	n := stop()
	waittest.Eventually(t, func() error { return checkBalances(t, f, n) })
	p.Stdin.Close()
	if code := p.Wait(t, waittest.Timeout); code != 0 {
		t.Errorf("Streams exited with %d:\n%s", code, p.Stderr)
	}
	if err := checkBalances(t, f, n); err != nil {
		t.Error(err)
	}
	checkChangelog(t, f, accounts)
}

const accounts = 7

// posting returns the input record with number i.
func posting(i int) *kgo.Record {
	return &kgo.Record{Topic: "postings", Value: fmt.Appendf(nil, "account-%d %d", i%accounts, i)}
}

// checkChangelog verifies that the changelog and the output end with the same value for each account.
func checkChangelog(t *testing.T, f *fleet.Fleet, accounts int) {
	t.Helper()
	last := map[string]string{}
	for _, r := range committed(t, f, "balances") {
		last[string(r.Key)] = string(r.Value)
	}
	logged := map[string]string{}
	for _, r := range committed(t, f, "bank-ledger-changelog") {
		logged[string(r.Key)] = string(r.Value)
	}
	if len(last) != accounts || fmt.Sprint(logged) != fmt.Sprint(last) {
		t.Errorf("the changelog ends with %v, the output with %v", logged, last)
	}
}

// checkBalances returns nil if the accounts have counted n postings, each once and without gaps in an account's
// sequence. It fails the test if that can no longer become true.
func checkBalances(t *testing.T, f *fleet.Fleet, n int) error {
	t.Helper()
	numbers, seen := map[string]int{}, map[int]bool{}
	for _, r := range committed(t, f, "balances") {
		var number, id int
		if _, err := fmt.Sscan(string(r.Value), &number, &id); err != nil {
			t.Fatalf("%q: %v", r.Value, err)
		}
		account := string(r.Key)
		if numbers[account]++; number != numbers[account] || seen[id] {
			t.Fatalf("%s at %d-%d: posting %d has number %d but is at position %d in its account; seen before: %v",
				account, r.Partition, r.Offset, id, number, numbers[account], seen[id])
		}
		seen[id] = true
	}
	if len(seen) != n {
		return fmt.Errorf("%d of %d postings are counted", len(seen), n)
	}
	return nil
}
