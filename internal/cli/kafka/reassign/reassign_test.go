package reassign

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

func TestParseMoves(t *testing.T) {
	for text, want := range map[string]string{
		`{"version":1,"partitions":[{"topic":"t","partition":1,"replicas":[2,1],"log_dirs":["any","/d"]},{"topic":"t",` +
			`"partition":0,"replicas":[1]}]}`: "",
		`{"partitions":[{"topic":"t","partition":0,"replicas":[1]}]}`: "",
		`{}`:              "Partition reassignment list cannot be empty",
		`nonsense`:        "The input string is not a valid JSON",
		`[1]`:             "Expected JSON object, received [1]",
		`{"version":"1"}`: "Expected `Integer` value, received \"1\"",
		`{"version":2}`:   "Not supported version field value 2",
		`{"partitions":[{"topic":"t","partition":0}]}`: "No such field " +
			"exists: `replicas`",
		`{"partitions":[{"topic":"t","partition":0,"replicas":[]}]}`: "Partition replica " +
			"list cannot be empty",
		`{"partitions":[{"topic":"t","partition":0,"replicas":["1"]}]}`: "Expected `Integer` " +
			"value, received \"1\"",
		`{"partitions":[{"topic":"t","partition":0,"replicas":[1,2],"log_dirs":["any"]}]}`: "Size of replicas " +
			"list [1, 2] is different from size of log dirs list [any] for partition t-0",
		`{"partitions":[{"topic":"t","partition":0,"replicas":[1],"log_dirs":[1]}]}`: "Expected `String` " +
			"value, received 1",
		`{"partitions":[{"topic":"t","partition":0,"replicas":[1,2,1,2]}]}`: "Partition replica " +
			"lists may not contain duplicate entries: t-0 contains multiple entries for 1,2",
		`{"partitions":[{"topic":"t","partition":0,"replicas":[1]},{"topic":"t","partition":0,"replicas":[2]}]}`: "Partition reassignment " +
			"contains duplicate topic partitions: t-0",
	} {
		m, err := parsePlan(text)
		if err == nil {
			err = m.checkExecutable()
		}
		got := ""
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

func TestAssignmentJSON(t *testing.T) {
	got := assignmentJSON(map[clusterinfo.TopicPartition][]int32{{Topic: "t", Partition: 10}: {1, 2}, {Topic: "t", Partition: 9}: {3}},
		map[partitionReplica]string{{clusterinfo.TopicPartition{Topic: "t", Partition: 10}, 2}: "/d<"})
	want := `{"version":1,"partitions":[{"topic":"t","partition":9,"replicas":[3],"log_dirs":["any"]},{"topic":"t",` +
		`"partition":10,"replicas":[1,2],"log_dirs":["any","/d<"]}]}`
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	m, err := parsePlan(got)
	if err != nil {
		t.Fatalf("decoding the encoded value: %v", err)
	}
	if len(m.partitions) != 2 {
		t.Errorf("decoded the partitions %v, want 2", m.partitions)
	}
	if len(m.dirs) != 1 {
		t.Errorf("decoded the directories %v, want one", m.dirs)
	}
}

func TestPartitionStates(t *testing.T) {
	m, err := parsePlan(`{"partitions":[{"topic":"t","partition":10,"replicas":[1,2]},{"topic":"t","partition":2,` +
		`"replicas":[3]},{"topic":"t","partition":1,"replicas":[3]},{"topic":"gone","partition":0,"replicas":[1]}]}`)
	if err != nil {
		t.Fatal(err)
	}
	got := partitionStates(m,
		map[clusterinfo.TopicPartition]reassignment{{Topic: "t", Partition: 2}: {replicas: []int32{1, 3}, adding: []int32{3}}},
		map[clusterinfo.TopicPartition][]int32{{Topic: "t", Partition: 10}: {1, 2}, {Topic: "t", Partition: 1}: {3, 1},
			{Topic: "t", Partition: 2}: {1, 3}})
	want := `Status of partition reassignment:
There is no active reassignment of partition gone-0, but replica set is  rather than 1.
There is no active reassignment of partition t-1, but replica set is 3,1 rather than 3.
Reassignment of partition t-2 is still in progress.
Reassignment of partition t-10 is completed.`
	if got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestDirStates(t *testing.T) {
	m := &reassignmentPlan{dirs: map[partitionReplica]string{}}
	dirs := map[partitionReplica]replicaDir{}
	for i, at := range []replicaDir{{}, {current: "/a"}, {current: "/to"}, {current: "/a", future: "/to"}, {current: "/a", future: "/b"}} {
		r := partitionReplica{clusterinfo.TopicPartition{Topic: "t", Partition: int32(i)}, 1}
		m.dirs[r] = "/to"
		if i > 0 {
			dirs[r] = at
		}
	}
	got, moving := dirStates(m, dirs)
	want := `Partition t-0 is not found in any live log dir on broker 1. There is likely an offline log directory on the broker.
Partition t-1 on broker 1 is not being moved from log dir /a to /to.
Reassignment of replica t-2-1 completed successfully.
Reassignment of replica t-3-1 is still in progress.
Partition t-4 on broker 1 is being moved to log dir /b instead of /to.`
	if got != want || !moving {
		t.Errorf("moving %v, got:\n%s\nwant:\n%s", moving, got, want)
	}
}

func TestProposedRoutes(t *testing.T) {
	m, err := parsePlan(`{"partitions":[{"topic":"t","partition":0,"replicas":[2,3]},{"topic":"t","partition":1,"replicas":[1,4]}]}`)
	if err != nil {
		t.Fatal(err)
	}
	routes := proposedRoutes(m, map[clusterinfo.TopicPartition]reassignment{
		{Topic: "t", Partition: 1}: {replicas: []int32{1, 2, 3}, adding: []int32{3}, removing: []int32{2}},
		{Topic: "u", Partition: 0}: {replicas: []int32{5, 6}, adding: []int32{6}},
	}, map[clusterinfo.TopicPartition][]int32{{Topic: "t", Partition: 0}: {1, 2}, {Topic: "t", Partition: 1}: {1, 2, 3}})
	for tp, want := range map[clusterinfo.TopicPartition]string{{Topic: "t", Partition: 0}: "[1 2] [3]",
		{Topic: "t", Partition: 1}: "[1 2] [4]",
		{Topic: "u", Partition: 0}: "[5] [6]"} {
		if got := fmt.Sprint(routes[tp].sources, routes[tp].destinations); got != want {
			t.Errorf("%s moves %s, want %s", tp, got, want)
		}
	}
}

func TestCheckFactor(t *testing.T) {
	if err := checkFactor(3, 3); err != nil {
		t.Errorf("a factor of 3 on 3 brokers was rejected: %v", err)
	}
	if checkFactor(4, 3) == nil {
		t.Error("a factor of 4 on 3 brokers was accepted")
	}
	if checkFactor(1, 0) == nil {
		t.Error("a factor of 1 without brokers was accepted")
	}
}

func TestReassignOptions(t *testing.T) {
	for args, want := range map[string]string{
		"--bootstrap-server a:1 --list": "",
		"--bootstrap-controller a:1 --cancel --reassignment-json-file f --timeout 5 --preserve-throttles": "",
		"--bootstrap-server a:1 --execute --reassignment-json-file f --additional --throttle 5 --replica-alter-log-dirs-throttle " +
			"6 --timeout 1 --disallow-replication-factor-change": "",
		"--bootstrap-server a:1 --generate --topics-to-move-json-file f --broker-list 1,2 --disable-rack-aware": "",
		"--bootstrap-server a:1 --list --timeout 4": `Option "[timeout]" ` +
			`can't be used with action "[list]"`,
		"--bootstrap-controller a:1 --execute --reassignment-json-file f": `Option "[bootstrap-controller]" can't ` +
			`be used with action "[execute]"`,
	} {
		o := newReassignOptions()
		env, _, _ := clitest.Env("")
		words := strings.Fields(args)
		var err error
		if o.set, err = o.parser.Parse(words); err != nil {
			t.Fatal(err)
		}
		got := ""
		if err := o.check(env, words); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%s: %q, want %q", args, got, want)
		}
	}
}

func TestRepeated(t *testing.T) {
	if got := repeated([]int32{1, 2, 1, 1, 3, 2}); !slices.Equal(got, []int32{1, 2}) {
		t.Errorf("%v", got)
	}
}
