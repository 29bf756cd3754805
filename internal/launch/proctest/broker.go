package proctest

import (
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
)

// ClusterID is the ID of the clusters that Format creates. They can share it because they never connect to each other.
const ClusterID = "MkU3OEVBNTcwNTJENDM2Qg"

// CombinedNode returns the properties that make a node both a broker and a controller. controllers lists the addresses of
// the controller listeners of nodes 1, 2 and so on, and listeners the node's other listeners.
func CombinedNode(id int, controllers []string, listeners string) []string {
	var voters []string
	for i, address := range controllers {
		voters = append(voters, fmt.Sprintf("%d@%s", i+1, address))
	}
	return []string{
		"process.roles=broker,controller",
		fmt.Sprint("node.id=", id),
		"controller.quorum.voters=" + strings.Join(voters, ","),
		"listeners=" + listeners + ",CONTROLLER://" + controllers[id-1],
		"controller.listener.names=CONTROLLER",
		"inter.broker.listener.name=PLAINTEXT",
	}
}

// Lines returns properties as sorted key=value lines.
func Lines(properties map[string]string) []string {
	var lines []string
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		lines = append(lines, key+"="+properties[key])
	}
	return lines
}

// WriteConfig writes key=value lines to a properties file.
func WriteConfig(file string, lines []string) error {
	return os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o600)
}

// Format formats the data directories of a properties file with ClusterID. args are passed to kafka-storage format.
func Format(binary, file string, args ...string) error {
	return FormatAs(ClusterID, binary, file, args...)
}

// FormatAs is like Format, for a cluster that needs an ID of its own.
func FormatAs(clusterID, binary, file string, args ...string) error {
	args = append([]string{"kafka-storage", "format", "--cluster-id", clusterID, "--config", file}, args...)
	format := exec.Command(binary, args...)
	format.Env = append(os.Environ(), "BROLGA_STATE_DIR=none") // benchmarks have no Main that hides the user's state directory
	if out, err := format.CombinedOutput(); err != nil {
		return fmt.Errorf("failed to format the directories of %s: %w: %s", file, err, out)
	}
	return nil
}

// Standalone returns the command for a single broker with its data in dir, which needs no formatting. Its HTTP
// listeners, whose default ports are fixed, are disabled unless the key=value overrides set them.
func Standalone(binary, dir string, overrides ...string) *exec.Cmd {
	defaults := []string{
		"console.listener=none", "metrics.listener=none", "schema.registry.listener=none", "http.proxy.listener=none", "tables.listener=none",
	}

	args := []string{"server"}
	for _, o := range slices.Concat(defaults, overrides, []string{"log.dirs=" + dir}) {
		args = append(args, "--override", o)
	}
	return exec.Command(binary, args...)
}

// AwaitReady calls ready until it returns nil. It gives up when the process exits, or after waittest.Timeout.
func (p *Process) AwaitReady(ctx context.Context, ready func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, waittest.Timeout)
	defer cancel()
	return waittest.Poll(ctx, waittest.Timeout, 10*time.Millisecond, func() error {
		if p.Running() {
			return ready(ctx)
		}
		cancel() // ends the polling
		return fmt.Errorf("the process exited: %v", p.ExitState())
	})
}

// AwaitBroker is AwaitReady for a broker, which is ready when it responds to a request on a plaintext listener.
func (p *Process) AwaitBroker(ctx context.Context, address string) error {
	return p.AwaitReady(ctx, func(ctx context.Context) error {
		client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.RequestRetries(0))
		if err != nil {
			return err
		}
		defer client.Close()
		return client.Ping(ctx)
	})
}
