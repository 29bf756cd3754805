package controller

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/cockroachdb/datadriven"
)

// TestScenarios runs the data-driven scenarios in testdata/scenarios. After an intended change, regenerate the expected
// output with:
//
//	make test PKG=internal/broker/controller RUN=TestScenarios ARGS=-rewrite
func TestScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/scenarios/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d scenarios, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			s := &scenario{}
			datadriven.RunTest(t, file, s.command)
			s.check() // replaying the log must yield the same state
		})
	}
}

// scenario is a controller with five brokers and one partition.
type scenario struct{ *partitionFixture }

// command executes one scenario command. The output is the partition state, preceded by the error code if the request
// was rejected.
//
//	topic 1 2 3 [min.insync.replicas=2]     create one partition with replicas on these brokers
//	fence 1                                 expire the broker's session
//	heartbeat 1                             send a heartbeat from a caught-up broker
//	restart 1 [lost=true]                   register a new incarnation, which may have lost records
//	shutdown 1                              request a controlled shutdown
//	alter-isr 1 2 [epoch=0]                 request this ISR as the leader (of that epoch)
//	elect preferred, elect unclean          kafka-leader-election
//	reassign 3 4 5                          kafka-reassign-partitions; cancels if no brokers are given
//	config min.insync.replicas=2            kafka-configs for the topic
func (s *scenario) command(t *testing.T, d *datadriven.TestData) string {
	t.Helper()
	code := wire.None
	switch d.Cmd {
	case "topic":
		var configs []string
		for _, arg := range d.CmdArgs {
			if len(arg.Vals) > 0 {
				configs = append(configs, arg.Key, arg.Vals[0])
			}
		}
		s.partitionFixture = newPartitionFixtureOf(t, 5, brokers(t, d), configs...)
	case "fence":
		s.fence(brokers(t, d)[0])
	case "heartbeat":
		s.unfence(brokers(t, d)[0])
	case "restart":
		s.restart(brokers(t, d)[0], !d.HasArg("lost"))
	case "shutdown":
		id := brokers(t, d)[0]
		s.heartbeat(id, s.epochs[id], func(r *wire.BrokerHeartbeatRequest) { r.WantShutDown = true })
	case "alter-isr":
		_, code = s.alterISR(brokers(t, d), func(r *wire.AlterPartitionRequest, p *partitionRequest) {
			if d.HasArg("epoch") {
				d.ScanArgs(t, "epoch", &p.LeaderEpoch)
			}
		})
	case "elect":
		kind := electPreferred
		if d.HasArg("unclean") {
			kind = electUnclean
		}
		code = s.elect(kind, "t", 0)
	case "reassign":
		code = s.reassign(brokers(t, d)...).ErrorCode
	case "config":
		s.alter(metadata.Resource{Type: metadata.TopicResource, Name: "t"}, d.CmdArgs[0].Key, d.CmdArgs[0].Vals[0])
	default:
		d.Fatalf(t, "unknown command %s", d.Cmd)
	}
	if code != wire.None {
		return code.Name() + "\n" + s.partition()
	}
	return s.partition()
}

// partition formats the current partition state.
func (s *scenario) partition() string {
	p := s.image().TopicByName("t").Partition(0)
	text := fmt.Sprintf("leader %d, epoch %d, ISR %v", p.Leader, p.LeaderEpoch, p.ISR)
	if p.Leader == metadata.NoLeader {
		text = fmt.Sprintf("no leader, epoch %d, ISR %v", p.LeaderEpoch, p.ISR)
	}
	if len(p.ELR) > 0 {
		text += fmt.Sprintf(", eligible %v", p.ELR)
	}
	if len(p.AddingReplicas)+len(p.RemovingReplicas) > 0 {
		text += fmt.Sprintf(", adding %v, removing %v", p.AddingReplicas, p.RemovingReplicas)
	}
	if p.LeaderRecoveryState != metadata.Recovered {
		text += ", recovering"
	}
	return text
}

// brokers returns the broker IDs in a command's arguments.
func brokers(t *testing.T, d *datadriven.TestData) []int32 {
	t.Helper()
	var ids []int32
	for _, arg := range d.CmdArgs {
		if len(arg.Vals) > 0 {
			continue
		}
		id, err := strconv.ParseInt(arg.Key, 10, 32)
		if err != nil {
			d.Fatalf(t, "%s is no broker", arg.Key)
		}
		ids = append(ids, int32(id))
	}
	return slices.Clip(ids)
}
