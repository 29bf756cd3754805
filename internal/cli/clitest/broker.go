package clitest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

// Broker holds the addresses of node 1 of a test cluster.
type Broker struct {
	Bootstrap  string // host:port of the client listener
	Controller string // host:port of the controller listener
}

// StartFake starts an in-process fake broker with node ID 1 and returns its address. It stops when the
// test ends.
func StartFake(t *testing.T) string {
	t.Helper()
	c, err := kfake.NewCluster(kfake.NumBrokers(2), kfake.DefaultNumPartitions(1), kfake.AllowAutoTopicCreation(),
		kfake.BrokerConfigs(map[string]string{"group.initial.rebalance.delay.ms": "0"}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	// In the recordings, the only broker has node ID 1 and is the controller, so remove node 0.
	if err := c.RemoveNode(0); err != nil {
		t.Fatal(err)
	}
	return c.ListenAddrs()[0]
}

// StartBroker starts an empty cluster of brolga processes and waits until all brokers have registered.
// Each setting is a key=value line for all nodes, in which {{listeners}} stands for the default listeners. The nodes stop
// when the test ends.
func StartBroker(t *testing.T, brokers int, settings ...string) Broker {
	t.Helper()
	var first Broker
	voters, controllers := "", make([]string, brokers)
	for i := range controllers {
		controllers[i] = "127.0.0.1:" + ClosedPort(t)
		voters += fmt.Sprintf(",%d@%s", i+1, controllers[i])
	}

	for i, controller := range controllers {
		bootstrap := "127.0.0.1:" + ClosedPort(t)
		StartNode(t, i+1, bootstrap, controller, voters[1:], brokers > 1, settings...)
		if i == 0 {
			first = Broker{Bootstrap: bootstrap, Controller: controller}
		}
	}

	AwaitPort(t, first.Bootstrap)
	cl, err := kgo.NewClient(kgo.SeedBrokers(first.Bootstrap), kgo.RetryTimeout(time.Second))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	waittest.Until(t, "all brokers have registered", func() bool {
		resp, err := kmsg.NewPtrMetadataRequest().RequestWith(t.Context(), cl)
		return err == nil && len(resp.Brokers) == brokers
	})
	return first
}

// StartNode starts one brolga process with both roles and does not wait for it. voters is the value of
// controller.quorum.voters. Set format for a node of a multi-node cluster: its directory is then
// formatted with a fixed cluster ID. The node stops when the test ends.
func StartNode(t *testing.T, id int, bootstrap, controller, voters string, format bool, settings ...string) {
	t.Helper()

	dir := t.TempDir()
	file := filepath.Join(dir, "server.properties")
	offsetsReplicas := 1
	if format { // part of a multi-node cluster
		offsetsReplicas = 3
	}

	text := fmt.Sprintf(`process.roles=broker,controller
node.id=%d
controller.quorum.voters=%s
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://%s,CONTROLLER://%s
log.dirs=%s
offsets.topic.replication.factor=%[6]d
transaction.state.log.replication.factor=%[6]d
transaction.state.log.min.isr=1
share.coordinator.state.topic.replication.factor=%[6]d
share.coordinator.state.topic.min.isr=1
group.initial.rebalance.delay.ms=0
console.listener=none
metrics.listener=none
`, id, voters, bootstrap, controller, filepath.Join(dir, "data"), offsetsReplicas)
	text += strings.ReplaceAll(strings.Join(settings, "\n"), "{{listeners}}", "PLAINTEXT://"+bootstrap+",CONTROLLER://"+controller)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}

	if format {
		if err := proctest.Format(Binary(t), file); err != nil {
			t.Fatal(err)
		}
	}
	StartProcess(t, fmt.Sprint("broker ", id), exec.Command(Binary(t), "server", file))
}

// StartProcess starts a program and kills it when the test ends. If the test fails, the end of the output is logged.
func StartProcess(t *testing.T, name string, cmd *exec.Cmd) *proctest.Process {
	t.Helper()
	var log Buffer
	cmd.Stdout, cmd.Stderr = &log, &log
	p, err := proctest.Start(cmd)
	if err != nil {
		t.Fatal(err)
	}

	t.Cleanup(func() {
		p.Kill()
		if t.Failed() {
			t.Logf("log of %s:\n%s", name, LastLines(log.String(), 20))
		}
	})
	return p
}
