//go:build integration

package apps

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/fleet"
	"github.com/brolga-io/brolga/test/framework/harness"
)

// ledgerInstance is an instance of the application Ledger with one stream thread.
type ledgerInstance struct {
	name, state string
	*harness.Process
}

func (i *ledgerInstance) start(t *testing.T, f *fleet.Fleet) {
	t.Helper()
	i.Process = logOnFailure(t, harness.JavaProgram(t, "streams", "Ledger", f.Bootstrap(), "bank", i.state, "postings", "balances",
		"group.protocol=streams", "num.stream.threads=1", "client.id="+i.name))
}

// TestStreamsProtocol runs three instances of a stateful application in a streams group (KIP-1071), with a repartition
// topic, standby replicas and exactly_once_v2. Each posting must be counted exactly once although every broker is killed
// together with an instance, and although an instance returns as a zombie after its session has expired.
func TestStreamsProtocol(t *testing.T) {
	f := startThree(t, "group.streams.num.standby.replicas=1",
		"group.streams.min.session.timeout.ms=10000", "group.streams.session.timeout.ms=10000",
		"group.streams.min.heartbeat.interval.ms=1000", "group.streams.heartbeat.interval.ms=1000")
	createTopics(t, f, 3, "postings", "balances")
	instances := []*ledgerInstance{{name: "a"}, {name: "b"}, {name: "c"}}
	for _, i := range instances {
		i.state = t.TempDir()
		i.start(t, f)
	}
	awaitTasks(t, f, 3)
	stop := feed(t, f, posting)
	awaitGrowth(t, f, "balances", "at the start")

	for round, broker := range f.Nodes {
		victim := instances[round]
		broker.Kill()
		victim.Kill()
		begin := time.Now()
		awaitTasks(t, f, 2)
		awaitGrowth(t, f, "balances", fmt.Sprintf("while broker %d and instance %s are down", broker.ID, victim.name))
		t.Logf("broker %d and instance %s killed: all tasks ran again after %s", broker.ID, victim.name, time.Since(begin).Round(time.Second))
		broker.Start(t)
		if round == 1 {
			victim.state = t.TempDir() // it must restore its stores from the changelog
		}
		victim.start(t, f)
		f.AwaitBrokers(t, len(f.Nodes))
		awaitInSync(t, f)
		awaitTasks(t, f, 3)
		awaitGrowth(t, f, "balances", "after the restarts")
	}

	zombie := instances[0]
	zombie.Signal(syscall.SIGSTOP)
	awaitTasks(t, f, 2)
	awaitGrowth(t, f, "balances", "while an instance is frozen")
	zombie.Signal(syscall.SIGCONT)
	awaitTasks(t, f, 3)
	awaitGrowth(t, f, "balances", "after the frozen instance has resumed")

	n := stop()
	waittest.Within(t, growthTimeout, func() error { return checkBalances(t, f, n) })
	for _, i := range instances {
		i.Stdin.Close()
	}
	for _, i := range instances {
		if code := i.Wait(t, waittest.Timeout); code != 0 || strings.Contains(i.Stdout.String(), "ERROR") {
			t.Errorf("instance %s exited with %d:\n%s", i.name, code, i.Stdout)
		}
	}
	if err := checkBalances(t, f, n); err != nil {
		t.Error(err)
	}
	checkChangelog(t, f, accounts)
	t.Logf("%d postings were counted exactly once", n)
}

// awaitTasks waits until the group is stable with the given number of members, all six tasks are active, and the three
// stateful tasks have a standby. It fails the test if a task ever has two owners, or two copies in one instance.
func awaitTasks(t *testing.T, f *fleet.Fleet, members int) {
	t.Helper()
	admin, client := f.Admin(t), f.Client(t)
	defer admin.Close()
	defer client.Close()
	waittest.Within(t, growthTimeout, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		coordinator := admin.FindGroupCoordinators(ctx, "bank")["bank"]
		if coordinator.Err != nil {
			return coordinator.Err
		}
		req := kmsg.NewPtrStreamsGroupDescribeRequest()
		req.Groups = []string{"bank"}
		resp, err := req.RequestWith(ctx, client.Broker(int(coordinator.NodeID)))
		if err != nil {
			return err
		}
		g := resp.Groups[0]
		active, standby, copies := map[string]bool{}, map[string]bool{}, map[string]bool{}
		for _, m := range g.Members {
			add := func(role map[string]bool, tasks []kmsg.TaskIDs, exclusive bool) {
				for _, ids := range tasks {
					for _, partition := range ids.Partitions {
						task := fmt.Sprintf("%s_%d", ids.SubtopologyID, partition)
						if (exclusive && role[task]) || copies[m.ProcessID+task] {
							t.Fatalf("task %s is assigned twice: %+v", task, g.Members)
						}
						role[task], copies[m.ProcessID+task] = true, true
					}
				}
			}
			add(active, m.Assignment.ActiveTasks, true)
			add(standby, m.Assignment.StandbyTasks, false)
		}
		if g.State != "Stable" || len(g.Members) != members || len(active) != 6 || len(standby) != 3 {
			return errors.Join(kerr.ErrorForCode(g.ErrorCode), fmt.Errorf("the group is %s with %d of %d members, active tasks %v and standbys %v",
				g.State, len(g.Members), members, active, standby))
		}
		return nil
	})
}
