package replica

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/cockroachdb/datadriven"
)

// TestScenarios runs the scenarios in testdata/scenarios and compares the results. After an
// intended change, -rewrite updates them:
//
//	make test PKG=internal/broker/replica RUN=TestScenarios ARGS=-rewrite
func TestScenarios(t *testing.T) {
	files, err := filepath.Glob("testdata/scenarios/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d scenarios, %v", len(files), err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := &scenario{}
				datadriven.RunTest(t, file, s.command)
			})
		})
	}
}

// scenario is a cluster with one partition. Brokers, logs and replication are real; files,
// connections and the controller are simulated.
type scenario struct{ *lab }

// command executes one line of a scenario and then advances time by a second, so that its effects are visible.
//
//	cluster 1 2 3 [min.insync.replicas=2] [unclean=true]   start brokers with one replica each; the first leads
//	cluster 1 2 remote.storage.enable=true                 the same, with tiered storage
//	archive 1 2                                            upload all records and evict them on these brokers
//	produce a b [acks=1] [to=2]                            produce one batch (default: acks=all, to the leader)
//	consume 2                                              consume from a broker
//	disconnect 3 1                                         block fetches from 3 to 1 until "reconnect"
//	kill 1, restart 1 [power-loss]                         kill -9 and restart; power-loss drops unsynced data
//	restart 1 disk-loss                                    restart with an empty disk
//	freeze 1, thaw 1                                       disconnect from the controller, which fences the broker
//	elect 2 [unclean]                                      make a broker the leader; unclean also resets the ISR
//	wait 45s                                               advance time
//	logs                                                   print each replica's log and high watermark
func (s *scenario) command(t *testing.T, d *datadriven.TestData) string {
	t.Helper()
	defer func() {
		time.Sleep(time.Second)
		synctest.Wait()
	}()
	words, options := arguments(d)
	switch d.Cmd {
	case "cluster":
		return s.cluster(t, numbers(t, words), options)
	case "produce":
		return s.send(t, words, options)
	case "consume":
		values, _ := s.readAll(numbers(t, words)[0], 0)
		return strings.Join(values, " ")
	case "archive":
		s.archive("t", numbers(t, words)...)
		r, _ := s.leaderOf("t").Remote()
		return fmt.Sprintf("the remote log ends at offset %d", r.EndOffset)
	case "disconnect":
		ids := numbers(t, words)
		s.lab.disconnect(ids[0], ids[1])
		return ""
	case "reconnect":
		s.lab.reconnect()
		return ""
	case "kill":
		s.lab.kill(numbers(t, words)[0])
	case "restart":
		if broker := numbers(t, words[:1])[0]; slices.Contains(words, "disk-loss") {
			s.wipe(broker)
		} else {
			s.lab.restart(broker, slices.Contains(words, "power-loss"))
		}
	case "freeze":
		s.lab.freeze(numbers(t, words)[0])
		s.fence(numbers(t, words)[0])
	case "thaw":
		s.resumeBroker(numbers(t, words)[0])
	case "elect":
		if broker := numbers(t, words[:1])[0]; slices.Contains(words, "unclean") {
			s.change("t", broker, broker)
		} else {
			s.change("t", broker)
		}
	case "wait":
		pause, err := time.ParseDuration(words[0])
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(pause)
	case "logs":
		return s.logs()
	default:
		d.Fatalf(t, "unknown command %s", d.Cmd)
	}
	time.Sleep(time.Second)
	synctest.Wait()
	return s.partition()
}

func (s *scenario) cluster(t *testing.T, brokers []int32, options map[string]string) string {
	s.lab = newLab(t, false, brokers...)
	s.unclean = options["unclean"] == "true"
	s.topic("t", brokers...)
	if value, ok := options["min.insync.replicas"]; ok {
		s.apply(&wire.ConfigRecord{ResourceType: topicResource, ResourceName: "t", Name: "min.insync.replicas", Value: &value})
	}
	if options["remote.storage.enable"] == "true" {
		s.tier("t")
	}
	return s.partition()
}

// send produces a batch and returns the result that the client gets.
func (s *scenario) send(t *testing.T, values []string, options map[string]string) string {
	to := s.state("t").Leader
	if broker, ok := options["to"]; ok {
		to = numbers(t, []string{broker})[0]
	}
	if options["acks"] == "1" {
		s.stageOnly(to, "t", values...)
		return "written by the leader"
	}
	_, err := s.produce(to, "t", values...)
	if code := wire.None; errors.As(err, &code) {
		return code.Name()
	}
	if err != nil {
		t.Fatal(err)
	}
	return "committed"
}

// partition formats the partition's state according to the metadata.
func (s *scenario) partition() string {
	p := s.state("t")
	text := fmt.Sprintf("leader %d, epoch %d, ISR %v", p.Leader, p.LeaderEpoch, p.ISR)
	if p.Leader == metadata.NoLeader {
		text = fmt.Sprintf("no leader, epoch %d, ISR %v", p.LeaderEpoch, p.ISR)
	}
	return text
}

// logs returns the content of each replica.
func (s *scenario) logs() string {
	var text strings.Builder
	for _, id := range slices.Sorted(slices.Values(s.state("t").Replicas)) {
		if !s.brokers[id].alive {
			fmt.Fprintf(&text, "broker %d is down\n", id)
			continue
		}
		fmt.Fprintf(&text, "broker %d has %v, high watermark %d\n", id, s.values(id, "t"), s.part(id, "t").HighWatermark())
	}
	return text.String()
}

// arguments splits a command into words and options.
func arguments(d *datadriven.TestData) (words []string, options map[string]string) {
	options = map[string]string{}
	for _, arg := range d.CmdArgs {
		if len(arg.Vals) == 0 {
			words = append(words, arg.Key)
			continue
		}
		options[arg.Key] = arg.Vals[0]
	}
	return words, options
}

func numbers(t *testing.T, words []string) []int32 {
	t.Helper()
	ids := make([]int32, len(words))
	for i, word := range words {
		id, err := strconv.ParseInt(word, 10, 32)
		if err != nil {
			t.Fatal(err)
		}
		ids[i] = int32(id)
	}
	return ids
}
