package reassign

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/cli/adminclient"
	"github.com/brolga-io/brolga/internal/cli/java"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/model/wire"
)

const existingReassignmentMessage = "Cannot execute because there is an existing partition assignment.  " +
	"Use --additional to override this and create a new partition assignment in addition to the existing one. " +
	"The --additional flag can also be used to change the throttle by resubmitting the current reassignment."

// runExecute starts the reassignments in a file.
func (t *reassignTool) runExecute() error {
	plan, err := t.readPlan()
	if err == nil {
		err = plan.checkExecutable()
	}
	if err != nil {
		return err
	}

	inProgress, err := allReassignments(t.admin)
	if err != nil {
		return err
	}
	if len(inProgress) > 0 && !t.set.Has(t.additional) {
		return process.Terse(existingReassignmentMessage)
	}

	replicas, err := t.currentReplicas(plan)
	if err != nil {
		return err
	}
	if err := t.printCurrent("Current partition replica assignment\n\n%s\n\n"+
		"Save this to use as the --reassignment-json-file option during rollback\n", replicas); err != nil {
		return err
	}

	// The throttles are set first, so that they apply from the start of the copying.
	if err := t.setThrottles(plan, inProgress, replicas); err != nil {
		return err
	}

	allowFactorChange := !t.set.Has(t.disallowFactorChange)
	errs, err := alterReassignments(t.admin, plan.replicas, allowFactorChange)
	if err != nil {
		return err
	}
	if len(errs) > 0 {
		return process.Terse("Error reassigning partition(s):\n" + partitionErrors(errs))
	}
	t.env.Outf("Successfully started partition reassignment%s for %s\n",
		plural(len(plan.partitions)), joinPartitions(slices.Clone(plan.partitions), ","))

	return t.startDirMoves(plan.dirs)
}

// currentReplicas returns the current replicas after checking that the brokers and partitions
// in the file exist.
func (t *reassignTool) currentReplicas(plan *reassignmentPlan) (map[clusterinfo.TopicPartition][]int32, error) {
	cluster, err := t.admin.DescribeCluster(adminclient.ClusterQuery{})
	if err != nil {
		return nil, java.ExecutionFailed(err)
	}
	for _, tp := range plan.partitions {
		for _, id := range plan.replicas[tp] {
			if !slices.Contains(cluster.IDs(), id) {
				return nil, adminCommandFailed(fmt.Sprintf("Unknown broker id %d", id))
			}
		}
	}

	all, err := replicasOf(t.admin, plan.topics())
	if err == nil {
		err = mustHaveTopics(plan.topics(), all)
	}
	if err != nil {
		return nil, err
	}

	found := map[clusterinfo.TopicPartition][]int32{}
	var missing []clusterinfo.TopicPartition
	for _, tp := range plan.partitions {
		if replicas, known := all[tp]; known {
			found[tp] = replicas
		} else {
			missing = append(missing, tp)
		}
	}
	if len(missing) > 0 {
		text := "Unable to find partition: " + joinPartitions(missing, ", ")
		return nil, java.ExecutionFailed(java.BrokerError(int16(wire.UnknownTopicOrPartition), &text))
	}
	return found, nil
}

// printCurrent prints the current assignment, including log directories, so that it can be restored. format has one %s for the JSON.
func (t *reassignTool) printCurrent(format string, replicas map[clusterinfo.TopicPartition][]int32) error {
	var all []partitionReplica
	for tp, ids := range replicas {
		for _, id := range ids {
			all = append(all, partitionReplica{tp, id})
		}
	}
	dirs, err := replicaDirs(t.admin, all)
	if err != nil {
		return err
	}

	names := map[partitionReplica]string{}
	for r, at := range dirs {
		if at.current != "" {
			names[r] = at.current
		}
	}

	t.env.Outf(format, assignmentJSON(replicas, names))
	return nil
}

const dirMoveRetryDelay = 100 * time.Millisecond

// startDirMoves starts the moves between log directories. It retries on brokers that do not host the replica yet.
func (t *reassignTool) startDirMoves(dirs map[partitionReplica]string) error {
	timeoutMs, err := t.set.Number(t.timeout)
	if err != nil {
		return err
	}

	pending := maps.Clone(dirs)
	deadline := t.env.Now().Add(time.Duration(timeoutMs) * time.Millisecond)
	for len(pending) > 0 {
		started, err := alterReplicaDirs(t.admin, pending)
		if err != nil {
			return err
		}
		for _, r := range started {
			t.env.Outf("Successfully started moving log directory to %s for replica %s-%d with broker %d \n", pending[r], r.Topic,
				r.Partition, r.broker)
			delete(pending, r)
		}

		if len(pending) == 0 {
			break
		}
		if !t.env.Now().Before(deadline) {
			return process.Terse(fmt.Sprintf("Timed out before log directory move%s could be started for: %s",
				plural(len(pending)), joinReplicas(pending)))
		}
		_ = sched.Sleep(context.Background(), dirMoveRetryDelay) // it cannot be canceled
	}
	return nil
}

func plural(n int) string {
	if n == 1 {
		return ""
	}
	return "s"
}

func joinReplicas(dirs map[partitionReplica]string) string {
	list := slices.SortedFunc(maps.Keys(dirs), compareReplicas)
	names := make([]string, len(list))
	for i, r := range list {
		names[i] = r.String()
	}
	return strings.Join(names, ",")
}

// runCancel cancels the in-progress reassignments that are listed in a file.
func (t *reassignTool) runCancel() error {
	plan, err := t.readPlan()
	if err != nil {
		return err
	}

	inProgress, err := reassignmentsOf(t.admin, plan.partitions)
	if err != nil {
		return err
	}
	toCancel := map[clusterinfo.TopicPartition][]int32{}
	for tp, r := range inProgress {
		if len(r.adding) > 0 || len(r.removing) > 0 {
			toCancel[tp] = nil // nil replicas cancel the reassignment
		}
	}

	if len(toCancel) == 0 {
		t.env.Outln("None of the specified partition reassignments are active.")
	} else {
		errs, err := alterReassignments(t.admin, toCancel, true)
		if err != nil {
			return err
		}
		if len(errs) > 0 {
			return process.Terse(fmt.Sprintf("Error cancelling partition reassignment%s for:\n%s", plural(len(errs)), partitionErrors(errs)))
		}
		t.env.Outf("Successfully cancelled partition reassignment%s for: %s\n", plural(len(toCancel)),
			joinPartitions(clusterinfo.SortedPartitions(toCancel), ","))
	}

	if err := t.cancelDirMoves(plan); err != nil {
		return err
	}
	if t.set.Has(t.preserveThrottles) {
		return nil
	}
	return t.clearThrottles(plan)
}

// cancelDirMoves cancels moves between log directories by moving each replica to its current directory.
func (t *reassignTool) cancelDirMoves(plan *reassignmentPlan) error {
	dirs, err := replicaDirs(t.admin, plan.dirReplicas())
	if err != nil {
		return err
	}

	back := map[partitionReplica]string{}
	for _, r := range plan.dirReplicas() {
		if at := dirs[r]; at.current != "" && at.future != "" {
			back[r] = at.current
		}
	}

	if len(back) == 0 {
		// Kafka's tool does not print a newline here.
		t.env.Outf("None of the specified partition moves are active.")
		return nil
	}
	return t.startDirMoves(back)
}
