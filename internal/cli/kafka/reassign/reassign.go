package reassign

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/connection"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
)

// Run runs kafka-reassign-partitions.
func Run(env *process.Env, args []string) int {
	opts := newReassignOptions()
	var err error
	if opts.set, err = opts.parser.Parse(args); err != nil {
		env.Errln(err.Error()) // like Kafka's tool, without the table of options
		return 1
	}
	if err := opts.check(env, args); err != nil {
		return opts.parser.Stop(env, err)
	}

	err = (&reassignTool{reassignOptions: opts, env: env}).run()
	var terse *process.TerseError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &terse):
		env.Outln(err.Error())
	default:
		env.Outln("Error: " + err.Error())
		env.Outln(java.ExceptionLine(err))
		env.Outf("%s\n", java.CauseLine(err))
	}
	return 1
}

// reassignTool holds the state of one invocation of kafka-reassign-partitions.
type reassignTool struct {
	*reassignOptions
	env   *process.Env
	admin *adminclient.Client
}

func (t *reassignTool) run() error {
	props, err := connection.LoadPropsOption(t.set, t.commandConfig)
	if err != nil {
		return err
	}
	props.OrDefault("client.id", "reassign-partitions-tool")

	if t.set.Has(t.controller) {
		servers, err := t.set.Value(t.controller)
		if err != nil {
			return err
		}
		quorum, err := adminclient.OpenControllers(t.env, props, servers)
		if err != nil {
			return err
		}
		defer quorum.Close()
		if t.admin, err = quorum.Active(); err != nil {
			return err
		}
	} else {
		servers, err := t.set.Value(t.bootstrap)
		if err != nil {
			return err
		}
		if t.admin, err = adminclient.New(t.env, props, servers); err != nil {
			return err
		}
		defer t.admin.Close()
	}

	switch t.action {
	case t.verify:
		return t.runVerify()
	case t.generate:
		return t.runGenerate()
	case t.execute:
		return t.runExecute()
	case t.cancel:
		return t.runCancel()
	}
	return t.runList()
}

func (t *reassignTool) runList() error {
	current, err := allReassignments(t.admin)
	if err != nil {
		return err
	}
	if len(current) == 0 {
		t.env.Outln("No partition reassignments found.")
		return nil
	}

	t.env.Outln("Current partition reassignments:")
	for _, tp := range clusterinfo.SortedPartitions(current) {
		r := current[tp]
		line := fmt.Sprintf("%s: replicas: %s.", tp, adminclient.JoinIDs(r.replicas, ","))
		if len(r.adding) > 0 {
			line += " adding: " + adminclient.JoinIDs(r.adding, ",") + "."
		}
		if len(r.removing) > 0 {
			line += " removing: " + adminclient.JoinIDs(r.removing, ",") + "."
		}
		t.env.Outln(line)
	}
	return nil
}

// readPlan reads the file given with --reassignment-json-file.
func (t *reassignTool) readPlan() (*reassignmentPlan, error) {
	text, err := t.readFile(t.file)
	if err != nil {
		return nil, err
	}
	return parsePlan(text)
}

// topics returns the sorted names of the file's topics.
func (p *reassignmentPlan) topics() []string {
	var topics []string
	for _, tp := range p.partitions {
		topics = append(topics, tp.Topic)
	}
	return sortedCompact(topics)
}

// dirReplicas returns the sorted replicas for which the file specifies a log directory.
func (p *reassignmentPlan) dirReplicas() []partitionReplica {
	var list []partitionReplica
	for r := range p.dirs {
		list = append(list, r)
	}
	slices.SortFunc(list, compareReplicas)
	return list
}

// runVerify prints the progress of each partition and replica. When all are done, it removes the throttles, unless
// --preserve-throttles is given.
func (t *reassignTool) runVerify() error {
	plan, err := t.readPlan()
	if err != nil {
		return err
	}

	inProgress, err := allReassignments(t.admin)
	if err != nil {
		return err
	}
	replicas, err := replicasOf(t.admin, plan.topics())
	if err != nil {
		return err
	}
	t.env.Outln(partitionStates(plan, inProgress, replicas))

	dirs, err := replicaDirs(t.admin, plan.dirReplicas())
	if err != nil {
		return err
	}
	text, moving := dirStates(plan, dirs)
	t.env.Outln(text)

	// inProgress also has the reassignments that are not in the file, which share the brokers' throttles.
	if len(inProgress) > 0 || moving || t.set.Has(t.preserveThrottles) {
		return nil
	}
	return t.clearThrottles(plan)
}

// partitionStates returns the progress of each partition in the file.
func partitionStates(
	plan *reassignmentPlan, inProgress map[clusterinfo.TopicPartition]reassignment, replicas map[clusterinfo.TopicPartition][]int32,
) string {
	lines := []string{"Status of partition reassignment:"}
	for _, tp := range clusterinfo.SortedPartitions(plan.replicas) {
		target := plan.replicas[tp]
		_, active := inProgress[tp]
		switch {
		case active:
			lines = append(lines, fmt.Sprintf("Reassignment of partition %s is still in progress.", tp))
		case slices.Equal(target, replicas[tp]):
			lines = append(lines, fmt.Sprintf("Reassignment of partition %s is completed.", tp))
		default:
			lines = append(lines, fmt.Sprintf("There is no active reassignment of partition %s, but replica set is %s rather than %s.",
				tp, adminclient.JoinIDs(replicas[tp], ","), adminclient.JoinIDs(target, ",")))
		}
	}
	return strings.Join(lines, "\n")
}

// dirStates returns the progress of the moves between log directories, and whether any is not
// finished.
func dirStates(plan *reassignmentPlan, dirs map[partitionReplica]replicaDir) (text string, moving bool) {
	var lines []string
	for _, replica := range plan.dirReplicas() {
		target := plan.dirs[replica]
		dir, known := dirs[replica]
		switch {
		case !known || dir.current == "":
			lines = append(lines,
				fmt.Sprintf("Partition %s is not found in any live log dir on broker %d. There is likely an offline log directory on the broker.",
					replica.TopicPartition, replica.broker))
		case dir.future == target:
			moving = true
			lines = append(lines, fmt.Sprintf("Reassignment of replica %s is still in progress.", replica))
		case dir.future != "":
			moving = true
			lines = append(lines, fmt.Sprintf("Partition %s on broker %d is being moved to log dir %s instead of %s.", replica.TopicPartition,
				replica.broker, dir.future, target))
		case dir.current == target:
			lines = append(lines, fmt.Sprintf("Reassignment of replica %s completed successfully.", replica))
		default:
			lines = append(lines, fmt.Sprintf("Partition %s on broker %d is not being moved from log dir %s to %s.", replica.TopicPartition,
				replica.broker, dir.current, target))
		}
	}
	return strings.Join(lines, "\n"), moving
}
