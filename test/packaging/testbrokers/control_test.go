package testbrokers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

const rejectProduce = `{"op":"inject","fault":{"api":"Produce","error":"INVALID_RECORD"}}`

func TestControlChannel(t *testing.T) {
	t.Parallel()
	cmd := command(t, "--control", "--topic", "orders:2")
	commands, err := cmd.StdinPipe()
	check(t, err)
	s := start(t, cmd)
	expect := func(line, want string) {
		t.Helper()
		fmt.Fprintln(commands, line)
		if got, err := s.stdout.ReadString('\n'); err != nil || got != want+"\n" {
			t.Fatalf("%s: got %q, %v; want %s", line, got, err, want)
		}
	}
	expect(rejectProduce, `{"id":1,"hits":0,"remaining":1}`)
	client, err := kgo.NewClient(kgo.SeedBrokers(s.BootstrapServers), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	check(t, err)
	defer client.Close()
	if err := client.ProduceSync(t.Context(), &kgo.Record{Topic: "orders", Partition: 1}).FirstErr(); !errors.Is(err, kerr.InvalidRecord) {
		t.Errorf("produced with %v", err)
	}
	expect(`{"op":"status","id":1}`, `{"id":1,"hits":1,"remaining":0}`)
	check(t, commands.Close())
	s.awaitGone(t)
}

func TestCommandsNeedTheControlFlag(t *testing.T) {
	t.Parallel()
	cmd := command(t)
	cmd.Stdin = strings.NewReader(rejectProduce + "\n")
	start(t, cmd).roundTrip(t)
}

func TestNormalServerRejectsTheTestFlags(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), waittest.Timeout)
	defer cancel()
	for _, flag := range []string{"--control", "--topic=t", "--nodes=3", "--max-replication-factor=1"} {
		cmd := exec.CommandContext(ctx, harness.Binary(t), "server", flag)
		cmd.Dir = t.TempDir()
		out, err := cmd.CombinedOutput()
		if err == nil {
			t.Errorf("%s: the command succeeded:\n%s", flag, out)
		}
		if left, _ := os.ReadDir(cmd.Dir); len(left) > 0 {
			t.Errorf("%s: the command left %v, want nothing", flag, left)
		}
		if want := "requires --ephemeral"; !strings.Contains(string(out), want) {
			t.Errorf("%s: the output lacks %q:\n%s", flag, want, out)
		}
	}
}
