package tasks

import (
	"encoding/json"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/console"
)

// The commands are tested against brokers in test/tasks.

func TestMistakesAreRejectedBeforeConnecting(t *testing.T) {
	t.Parallel()
	address := "127.0.0.1:" + clitest.ClosedPort(t)
	for line, want := range map[string]string{
		"topic create t -p 0": "minimum is 1", "topic create t -c retention.ms": "name=value", "topic alter t": "one of --set",
		"topic delete-records t --all=false": "is required", "topic delete-records t --all --partition=": "partition numbers",
		"topic delete-records t --before-time 1700000000": "milliseconds", "topic delete-records t --before-time=-1h": "expected an age",
		"group reset-offsets g --to-earliest --to-latest": "cannot be combined", "group delete-offsets g --topic t:": "partition numbers",
		"acl delete -y": "is required", "acl delete --topic t --principal=": "is empty", "acl delete --topic t --host=": "is empty",
		"acl create --principal a --producer --topic t --deny": "cannot be combined", "acl list --principal user:a": "case-sensitive",
		"produce t --value v --tombstone": "cannot be combined", "produce t --input json --key-separator :": "cannot be combined",
		"produce t --value-schema 0": "start at 1", "consume t --filter key==": "--filter", "consume t -g g -o 1": "cannot be combined",
		"consume t --format json": "--json", "redrive t --search=": "is empty", "redrive t --filter=": "--filter",
	} {
		env, _, stderr := clitest.Env("")
		root := native.Family("brolga", "",
			TopicCommand(env), GroupCommand(env), ACLCommand(env), ProduceCommand(env), ConsumeCommand(env), RedriveCommand(env))
		code := native.Execute(env, root, append(strings.Fields(line), "-b", address))
		if code != native.ExitUsage || !strings.Contains(stderr.String(), want) {
			t.Errorf("%s: exit code %d, want 2 and %q:\n%s", line, code, want, stderr)
		}
	}
}

func TestParseTime(t *testing.T) {
	t.Parallel()
	want := time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC)
	for _, text := range []string{"2d", "47h60m", "2026-11-23", "2026-11-23 00:00", "2026-11-23T01:00:00+01:00", "1795392000000"} {
		if got, err := parseTime(text, want.Add(48*time.Hour)); err != nil || !got.Equal(want) {
			t.Errorf("%s: got %v, %v", text, got, err)
		}
	}
}

// typist answers a prompt after doing something else.
type typist func()

func (f typist) Read(p []byte) (int, error) {
	f()
	return copy(p, "y\n"), io.EOF
}

func TestRecordsThatArriveDuringThePromptAreSpared(t *testing.T) {
	t.Parallel()
	address := clitest.StartFake(t)
	var run func(line string) string
	run = func(line string) string {
		env, stdout, stderr := clitest.Env("")
		env.Console, env.Stdin = true, typist(func() { run("produce t --value late") })
		root := native.Family("brolga", "", TopicCommand(env), GroupCommand(env), ProduceCommand(env), ConsumeCommand(env))
		if code := native.Execute(env, root, append(strings.Fields(line), "-b", address)); code != 0 {
			t.Errorf("%s: exit code %d: %s", line, code, stderr)
		}
		return stdout.String()
	}
	run("topic create t -p 1")
	run("produce t --value early")
	for _, line := range []string{"topic delete-records t --all", "group reset-offsets g --topic t --to-latest"} {
		run(line)
		if got := run("consume t -g g"); got != "late\n" {
			t.Errorf("after %s: got %q", line, got)
		}
	}
}

var invalidRecords = []string{
	`null`, `{"key":"k"}`, `{"value":"v","header":[]}`, `{"value":"v"}{"value":"w"}`, "{\"value\":\"\xff\"}", `{"value":"v","partition":-1}`,
	`{"value":"00","valueEncoding":"hex"}`, `{"value":"!","valueEncoding":"base64"}`, `{"value":"v","timestamp":1700000000000000}`,
	`{"value":"v","headers":[{"value":"v"}]}`, `{"value":"8","valueOriginal":{"base64":"AAAABw==","textCrc":1}}`,
	`{"value":"\ud83d"}`,
}

func TestInvalidJSONRecords(t *testing.T) {
	t.Parallel()
	for _, line := range invalidRecords {
		if r, err := fromJSON([]byte(line), nil, nil); err == nil {
			t.Errorf("%s: got %+v", line, r)
		}
	}
}

// FuzzJSONRecord parses arbitrary bytes as a line, and checks that they survive a round trip as each part of a record.
func FuzzJSONRecord(f *testing.F) {
	for _, line := range append(invalidRecords, "", `\ud83d`) {
		f.Add([]byte(line))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		_, _ = fromJSON(data, nil, nil) // must not panic
		data = append([]byte{}, data...)
		want := &kgo.Record{Key: data, Value: data, Headers: []kgo.RecordHeader{{Key: string(data), Value: data}}, Timestamp: time.UnixMilli(1)}
		line, err := json.Marshal(toJSON(want, console.Decoded{Text: data}, console.Decoded{Text: []byte("{}"), Deserializer: "schema"}))
		format, _ := detectInput(line)
		if err != nil || format != inputJSON {
			t.Fatalf("%s: %v", line, err)
		}
		if got, err := fromJSON(line, nil, nil); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v", line, got, err)
		}
	})
}
