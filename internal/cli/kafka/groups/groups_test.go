package groups

import (
	"fmt"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

func TestCSVLine(t *testing.T) {
	if got := csvLine([]string{"g", `a"b`, "1"}); got != `g,"a""b",1` {
		t.Errorf("line %s", got)
	}
}

func TestTableWidths(t *testing.T) {
	tab := &table{columns: []tableColumn{{"A", 3}, {"B", 4}, {"C", 0}}}
	tab.add("long one", "x", "last")
	tab.fit(0)
	if got := tab.header() + "|" + tab.format(tab.rows[0]); got != "A        B    C|long one x    last" {
		t.Errorf("printed %q", got)
	}
	tab.drop(1)
	if got := tab.header() + "|" + tab.format(tab.rows[0]); got != "A        C|long one last" {
		t.Errorf("without B %q", got)
	}
}

func TestAssignmentText(t *testing.T) {
	for want, partitions := range map[string][]clusterinfo.TopicPartition{
		"-":         nil,
		"t:0,1,10":  {{Topic: "t", Partition: 10}, {Topic: "t", Partition: 0}, {Topic: "t", Partition: 1}},
		"a:0;b:1,2": {{Topic: "b", Partition: 2}, {Topic: "a", Partition: 0}, {Topic: "b", Partition: 1}},
	} {
		if got := assignmentText(partitions); got != want {
			t.Errorf("%v: %s, want %s", partitions, got, want)
		}
	}
}

// TestStateWarnings verifies that a rebalancing group produces a warning above the table rather than an error.
func TestStateWarnings(t *testing.T) {
	for state, want := range map[string]string{
		"Stable":              "",
		"Empty":               "\nConsumer group 'g' has no active members.\n",
		"PreparingRebalance":  "\nWarning: Consumer group 'g' is rebalancing.\n",
		"CompletingRebalance": "\nWarning: Consumer group 'g' is rebalancing.\n",
		"Assigning":           "\nWarning: Consumer group 'g' is rebalancing.\n",
		"Reconciling":         "\nWarning: Consumer group 'g' is rebalancing.\n",
	} {
		env, stdout, stderr := clitest.Env("")
		tool := &groupsTool{Client: &adminclient.Client{Client: &connection.Client{Env: env}}}
		if !tool.warnAboutState(&describedGroup{id: "g", state: state}, 1) {
			t.Errorf("%s: warnAboutState returned false, want true", state)
		}
		if stderr.String() != want {
			t.Errorf("%s: the warning is %q, want %q", state, stderr, want)
		}
		if stdout.Len() > 0 {
			t.Errorf("%s: printed %q, want nothing", state, stdout)
		}
	}
	env, stdout, _ := clitest.Env("")
	tool := &groupsTool{Client: &adminclient.Client{Client: &connection.Client{Env: env}}}
	if tool.warnAboutState(&describedGroup{id: "g", state: "Dead"}, 1) || stdout.String() != "\nError: Consumer group 'g' does not exist.\n" {
		t.Errorf("dead: %q", stdout)
	}
}

func TestParseTopicPartitions(t *testing.T) {
	for arg, want := range map[string]string{
		"t:0":    "[t-0]",
		"t:0,2":  "[t-0 t-2]",
		"t:":     "Invalid topic arg 't:', expected topic name and partitions",
		"t:0:1":  "Invalid topic arg 't:0:1', expected topic name and partitions",
		"t:a":    "Invalid partition 'a' specified in topic arg 't:a''",
		"t:0,,1": "Invalid partition '' specified in topic arg 't:0,,1''",
	} {
		got, err := parseTopicPartitions(arg)
		text := fmt.Sprint(got)
		if err != nil {
			text = err.Error()
		}
		if text != want {
			t.Errorf("%s: %s, want %s", arg, text, want)
		}
	}
}

// FuzzTopicPartitions checks that no value of --topic makes its parser panic.
func FuzzTopicPartitions(f *testing.F) {
	for _, s := range []string{"g:0,1", "t:0-5,u:3-", "", "=", "[", ":"} {
		f.Add(s)
	}
	f.Fuzz(func(_ *testing.T, text string) {
		_, _ = parseTopicPartitions(text)
	})
}
