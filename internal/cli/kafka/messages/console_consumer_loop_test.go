package messages

import (
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/process"
)

// TestStartPositionsByDuration verifies that with by_duration, a partition without a committed offset is left to the client library.
// The library represents that policy by a timestamp, which must not be committed as an offset.
func TestStartPositionsByDuration(t *testing.T) {
	reset, err := resetOffset(&process.Env{Now: time.Now}, "by_duration:PT1H")
	if err != nil {
		t.Fatal(err)
	}
	consumer := &consoleConsumer{conf: &consumerConfig{reset: reset}, opened: make(chan struct{}), positions: newPositions()}
	close(consumer.opened)

	offsets, err := consumer.startPositions(t.Context(), map[string]map[int32]kgo.Offset{"t": {0: reset, 1: kgo.NewOffset().At(7)}})
	if err != nil {
		t.Fatal(err)
	}

	if got := offsets["t"][0]; got != reset {
		t.Errorf("partition 0 starts at %v, want %v", got, reset)
	}
	toCommit := consumer.positions.takeChanged()["t"]
	if got, ok := toCommit[0]; ok {
		t.Errorf("partition 0 would commit offset %d, want no commit", got.Offset)
	}
	if got := toCommit[1].Offset; got != 7 {
		t.Errorf("partition 1 would commit offset %d, want 7", got)
	}
}

// TestConsoleConsumerResetPolicies runs the tool several times in one group, on a topic with an old and a recent record.
func TestConsoleConsumerResetPolicies(t *testing.T) {
	addr := clitest.StartFake(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(addr), kgo.DefaultProduceTopic("t"), kgo.AllowAutoTopicCreation(),
		kgo.RecordPartitioner(kgo.ManualPartitioner()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	produce := func(value string, age time.Duration) {
		t.Helper()
		if err := client.ProduceSync(t.Context(), &kgo.Record{Value: []byte(value), Timestamp: time.Now().Add(-age)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
	consume := func(policy, autoCommit string) (printed, logged string) {
		env, stdout, stderr := clitest.Env("")
		env.Now = time.Now
		RunConsoleConsumer(env, []string{"--bootstrap-server", addr, "--topic", "t", "--group", "g", "--max-messages", "1",
			"--timeout-ms", "10000", "--command-property", "auto.offset.reset=" + policy, "--command-property", "enable.auto.commit=" + autoCommit})
		return stdout.String(), stderr.String()
	}
	produce("old", 2*time.Hour)
	produce("recent", 0)

	const noOffset = "NoOffsetForPartitionException: Undefined offset with no reset policy for partitions: [t-0"
	for _, autoCommit := range []string{"true", "false"} {
		if printed, logged := consume("none", autoCommit); printed != "" || !strings.Contains(logged, noOffset) {
			t.Errorf("none without a committed offset, auto-commit %s: printed %q, logged %q", autoCommit, printed, logged)
		}
	}

	if printed, logged := consume("by_duration:PT1H", "true"); printed != "recent\n" {
		t.Errorf("by_duration: printed %q, logged %q", printed, logged)
	}

	produce("next", 0)
	if printed, logged := consume("none", "true"); printed != "next\n" {
		t.Errorf("none with a committed offset: printed %q, logged %q", printed, logged)
	}
}
