//go:build integration

package cli

import (
	"io"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
)

func TestConsumersKeepRecordsThatTheyCouldNotWrite(t *testing.T) {
	t.Parallel()
	bootstrap := clitest.StartBroker(t, 1).Bootstrap
	run := func(line, stdin string, stdout io.Writer) (code int, logged string) {
		env, _, stderr := clitest.Env(stdin)
		env.Stdout = stdout
		words := append(strings.Fields(line), "--bootstrap-server", bootstrap)
		code = Run(env, words[0], words[1:])
		return code, stderr.String()
	}
	const records = "1\n2\n3\n"
	for _, line := range []string{
		"kafka-topics --create --topic t --partitions 1",
		"kafka-configs --alter --group share --add-config share.auto.offset.reset=earliest",
		"kafka-console-producer --topic t",
	} {
		if code, logged := run(line, records, io.Discard); code != 0 {
			t.Fatalf("%s: %s", line, logged)
		}
	}

	reader, closed := io.Pipe()
	_ = reader.Close()
	for _, line := range []string{
		"kafka-console-consumer --topic t --group classic --from-beginning --max-messages 3 --timeout-ms 30000",
		"kafka-console-share-consumer --topic t --group share --max-messages 3 --timeout-ms 30000",
	} {
		if _, logged := run(line, "", closed); !strings.Contains(logged, "Unable to write to standard out") {
			t.Errorf("%s logged %q for a closed pipe", line, logged)
		}
		var printed strings.Builder
		if _, logged := run(line, "", &printed); printed.String() != records {
			t.Errorf("%s then printed %q, want %q: %s", line, &printed, records, logged)
		}
	}
}
