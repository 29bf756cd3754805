package console

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/client/manage"
	"github.com/brolga-io/brolga/internal/client/monitor/history"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/service/console/view"
)

func (t *routeTable) balancing() {
	t.tag = "brokers"
	const c = "/clusters/{cluster}/balancing"
	t.get(c, "getBalancing", "Get the brokers' modes and the progress of the running or last balancing operation.", noInput((*call).balancing))
	t.post(c+"/plan", "planBalancing", "Plan a rebalance, a decommission or maintenance, without executing it.", change((*call).planBalancing))
	t.post(c, "startBalancing", "Execute a plan. The operation runs in the cluster.", change((*call).startBalancing))
	t.patch(c, "changeBalancing", "Cancel the running operation, or change its throttle.", change((*call).changeBalancing))
}

func (k *cluster) balancer() adminapi.Balancer { return adminapi.Balancer{Kafka: k.Client} }

func (c *call) balancing() (view.Balancing, error) {
	cluster := c.cluster
	// Every list of brokers asks for their modes, so spare the broker from logging a denial.
	if cluster.AuthorizedOperations(c, auth.Cluster, "").Denies(auth.Describe) {
		return view.Balancing{}, kerr.ClusterAuthorizationFailed
	}

	status, err := cluster.balancer().Status(c)
	if errors.Is(err, wire.UnsupportedVersion) {
		return view.Balancing{Unsupported: err.Error()}, nil
	} else if err != nil {
		return view.Balancing{}, err
	}

	result := view.Balancing{
		Automatic: status.Automatic, AutomaticMessage: status.AutomaticMessage, DeadBrokerTimeoutMs: jsontype.Int64(status.DeadBrokerTimeoutMs),
		DefaultThrottle: jsontype.Int64(status.DefaultThrottle),
	}

	dirs := cluster.LogDirs.Fresh(c, cluster.Now, cluster.LogDirs.Interval())
	for _, broker := range status.Brokers {
		load := view.BalancingLoad{Bytes: -1, Replicas: broker.Replicas, Leaders: broker.Leaders}
		if dirs != nil && len(dirs.Brokers[broker.ID].Dirs) > 0 {
			load.Bytes = 0
			for _, dir := range dirs.Brokers[broker.ID].Dirs {
				for _, l := range dir.Logs {
					load.Bytes += jsontype.Int64(l.Bytes)
				}
			}
		}
		result.Brokers = append(result.Brokers,
			view.BalancingBroker{ID: broker.ID, Rack: broker.Rack, Mode: broker.Mode, Online: broker.Online, Load: load})
	}

	if j := status.Job; j != nil {
		result.Job = &view.BalancingJob{
			ID: j.ID, Title: j.Title(), State: string(j.State), Message: j.Message, Started: jsontype.Millis(j.StartedMs),
			Ended:    jsontype.Millis(j.EndedMs),
			Throttle: jsontype.Int64(j.Throttle), Partitions: j.Partitions, Moved: j.Moved, Skipped: j.Skipped, Bytes: jsontype.Int64(j.Bytes),
			// A remaining time of -1 means that there is no estimate, in either unit.
			Copied: jsontype.Int64(j.CopiedBytes), RemainingMs: jsontype.Int64(max(1000*j.RemainingSeconds, -1)), Moving: balancingMoves(j.Moving),
		}
	}
	return result, nil
}

func balancingMoves(moves []adminapi.Move) (rows []view.BalancingMove) {
	for _, m := range moves {
		rows = append(rows, view.BalancingMove{
			Topic: m.Topic, Partition: m.Partition, From: m.From, To: m.To, Bytes: jsontype.Int64(m.Bytes), Copied: jsontype.Int64(m.CopiedBytes),
		})
	}
	return rows
}

// checkBalancingQuery bounds what is sent to the cluster and repeated in the command line.
func checkBalancingQuery(in view.BalancingQuery) error {
	const maxBrokers = 500
	kinds := []adminapi.BalanceKind{
		adminapi.Rebalance, adminapi.Decommission, adminapi.Maintenance, adminapi.EndMaintenance, adminapi.Recommission,
	}
	switch {
	case !slices.Contains(kinds, adminapi.BalanceKind(in.Kind)):
		return failure.Invalid("kind", "Unknown operation.")
	case len(in.Brokers) > maxBrokers:
		return failure.Invalid("brokers", fmt.Sprintf("Select at most %d brokers.", maxBrokers))
	}
	return nil
}

// clusterCommand returns a `brolga cluster` command line.
func (k *cluster) clusterCommand(words ...string) *manage.Command {
	return k.BrolgaCommand(append([]string{"cluster"}, words...)...)
}

// balancingCommand returns the command line that performs the same operation.
func (k *cluster) balancingCommand(in view.BalancingQuery) string {
	words := []string{strings.TrimPrefix(in.Kind, "end-")} // end-maintenance is "maintenance --end"
	for _, id := range in.Brokers {
		words = append(words, fmt.Sprint(id))
	}

	line := k.clusterCommand(words...)
	switch kind := adminapi.BalanceKind(in.Kind); {
	case kind == adminapi.EndMaintenance:
		line.Add("--end")
	case kind == adminapi.Maintenance && in.Force:
		line.Add("--force")
	case kind.IsJob() && in.Throttle > 0:
		line.Add("--throttle", text(in.Throttle))
	}
	return line.String()
}

func (c *call) planBalancing(in view.BalancingQuery) (view.BalancingPlan, error) {
	cluster := c.cluster
	if err := checkBalancingQuery(in); err != nil {
		return view.BalancingPlan{}, err
	}

	kind := adminapi.BalanceKind(in.Kind)
	opts := adminapi.PlanOptions{Kind: kind, Targets: in.Brokers, Throttle: int64(in.Throttle), Force: in.Force}
	plan, err := cluster.balancer().Plan(c, opts)
	if err != nil {
		return view.BalancingPlan{}, err
	}

	result := view.BalancingPlan{
		Done: jsontype.Done{Message: strings.Join(plan.Steps, " "), Command: cluster.balancingCommand(in), DryRun: true, Warnings: plan.Warnings},
		ID:   plan.ID, Steps: plan.Steps, Partitions: plan.Partitions, Moves: balancingMoves(plan.Moves),
	}

	load := func(l adminapi.BrokerLoad) view.BalancingLoad {
		if !kind.IsJob() {
			l.Bytes = -1
		}
		return view.BalancingLoad{Bytes: jsontype.Int64(l.Bytes), Replicas: l.Replicas, Leaders: l.Leaders}
	}
	for _, b := range plan.Brokers {
		result.Brokers = append(result.Brokers, view.BalancingBroker{
			ID: b.ID, Rack: b.Rack, Mode: b.Mode, Online: b.Online, Load: load(b.Before), After: new(load(b.After)),
		})
	}
	return result, nil
}

// maxBalancingID is longer than any ID of a plan or a job.
const maxBalancingID = 64

func (c *call) startBalancing(in view.StartBalancing) (jsontype.Done, error) {
	cluster := c.cluster
	switch err := checkBalancingQuery(in.Query); {
	case err != nil:
		return jsontype.Done{}, err
	case in.Plan == "" || len(in.Plan) > maxBalancingID:
		return jsontype.Done{}, failure.Invalid("plan", "Specify the ID of a plan.")
	}

	done := jsontype.Done{DryRun: c.DryRun, Command: cluster.balancingCommand(in.Query), Message: "The plan will be executed."}
	if c.DryRun {
		return done, nil
	}

	status, err := cluster.balancer().Start(c, in.Plan)
	if err != nil {
		return jsontype.Done{}, err
	}

	// A plan that has not started a job is reported by the modes that the brokers now have.
	if status.Job != nil && status.Job.ID == in.Plan {
		done.Message = fmt.Sprintf("The %s has started.", status.Job.Title())
	} else {
		var inMaintenance []int32
		for _, b := range status.Brokers {
			if b.Mode == string(adminapi.Maintenance) {
				inMaintenance = append(inMaintenance, b.ID)
			}
		}
		done.Message = "The plan was executed. No broker is in maintenance."
		if len(inMaintenance) > 0 {
			done.Message = fmt.Sprintf("The plan was executed. In maintenance: %s.", adminapi.BrokersText(inMaintenance))
		}
	}

	c.LogChange(history.Event{Sentence: done.Message})
	return done, nil
}

func (c *call) changeBalancing(in view.ChangeBalancing) (jsontype.Done, error) {
	cluster := c.cluster
	switch {
	case in.Job == "" || len(in.Job) > maxBalancingID:
		return jsontype.Done{}, failure.Invalid("job", "Specify the ID of the running operation.")
	case !in.Cancel && in.Throttle < adminapi.MinThrottle:
		return jsontype.Done{}, failure.Invalid("throttle", "The throttle must be at least 1 KiB/s.")
	}

	done := jsontype.Done{DryRun: c.DryRun, Command: cluster.clusterCommand("cancel").String(), Message: "The operation will be changed."}
	if !in.Cancel {
		done.Command = cluster.clusterCommand("throttle", text(in.Throttle)).String()
	}
	if c.DryRun {
		return done, nil
	}

	var status *adminapi.BalanceStatus
	var err error
	if in.Cancel {
		status, err = cluster.balancer().Cancel(c, in.Job)
	} else {
		status, err = cluster.balancer().SetThrottle(c, in.Job, int64(in.Throttle))
	}

	switch {
	case err != nil:
		return jsontype.Done{}, err
	case status.Job == nil:
		return jsontype.Done{}, failure.NotFound("No operation is running.")
	case in.Cancel:
		done.Message = strings.TrimSpace(fmt.Sprintf("The %s was canceled. %s", status.Job.Title(), status.Job.Message))
	default:
		done.Message = fmt.Sprintf("The %s is throttled to %s/s per broker.", status.Job.Title(), wording.FormatBytes(status.Job.Throttle))
	}

	c.LogChange(history.Event{Sentence: done.Message})
	return done, nil
}
