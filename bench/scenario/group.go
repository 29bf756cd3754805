package scenario

import (
	"errors"
	"math"
	"syscall"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/scenario/members"
)

// manyMembers measures the broker's CPU time for forming large classic groups, from the start of the first client until
// all members have assignments.
func manyMembers() Scenario {
	return Scenario{
		Rows: []Row{
			{Name: "group-100-join-cpu", Desc: "100 members join a group", Unit: "CPU s", Target: 0.1},
			{Name: "group-1000-join-cpu", Desc: "999 members join a group", Unit: "CPU s", Target: 0.8},
			{Name: "group-1000-rebalance-cpu", Desc: "… one more member joins", Unit: "CPU s"},
			{Name: "group-1000-rebalance-time", Desc: "… time until all are reassigned", Unit: "s",
				Target: math.Round(10*(members.Heartbeat.Seconds()+0.4)) / 10},
		},
		Run:     runMembers,
		Repeats: 3,
	}
}

// runMembers forms groups of 100 and of 1,000 members, and then adds a member to the larger
// one.
func runMembers(k brokers.Kind, dir string) (rows []Measure, err error) {
	b, err := k.With("group.initial.rebalance.delay.ms=0").StartIn(dir)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, b.Terminate(syscall.SIGKILL)) }()
	if err := b.AwaitReady(); err != nil {
		return nil, err
	}
	if err := members.CreateTopic(b); err != nil {
		return nil, err
	}
	small, err := members.Join(b, "small", 100)
	if err != nil {
		return nil, err
	}
	large, err := members.Join(b, "large", members.Partitions-1)
	return withoutBaseline(small.CPU, large.CPU, large.OneCPU, large.OneSeconds), err
}
