package messages

import (
	"math"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/cli/java"
)

func TestEventWriter(t *testing.T) {
	env, stdout, _ := clitest.Env("")
	w := &eventWriter{env: env}
	w.write("startup_complete", nil)
	w.write("producer_send_success", sentEvent{jsonText{nil}, jsonText{[]byte("<\"\xff>")}, -1, "t", 2})
	w.write("rate", struct {
		A, B, C jsonDouble
	}{1, jsonDouble(math.NaN()), jsonDouble(math.Inf(1))})
	want := `{"timestamp":1795395723045,"name":"startup_complete"}
{"timestamp":1795395723045,"name":"producer_send_success","key":null,"value":"<\"\ufffd>","offset":-1,"topic":"t","partition":2}
{"timestamp":1795395723045,"name":"rate","A":1.0,"B":"NaN","C":"Infinity"}
`
	// Go 1.26 escapes the replacement character, and 1.27 does not. Both are the same JSON.
	if got := strings.ReplaceAll(stdout.String(), "\ufffd", `\ufffd`); got != want {
		t.Errorf("got:\n%swant:\n%s", got, want)
	}
}

func TestVerifiableConsumerPlan(t *testing.T) {
	for _, c := range []struct{ args, key, want string }{
		{"", "partition.assignment.strategy", "org.apache.kafka.clients.consumer.RangeAssignor"},
		{"", "enable.auto.commit", "false"},
		{"", "session.timeout.ms", ""},
		{"--session-timeout 6000", "session.timeout.ms", "6000"},
		{"--group-protocol CONSUMER --session-timeout 6000 --group-remote-assignor range", "session.timeout.ms", ""},
		{"--group-protocol CONSUMER --group-remote-assignor range", "group.remote.assignor", "range"},
		{"--group-protocol consumer", "partition.assignment.strategy", ""},
		{"--enable-autocommit", "enable.auto.commit", "true"},
		{"--reset-policy latest", "auto.offset.reset", "latest"},
		{"--group-instance-id one", "group.instance.id", "one"},
		{"", "client.id", "consumer-g-1"},
	} {
		env, _, _ := clitest.Env("")
		p := newVerifiableConsumerArgs()
		given, err := p.Parse(strings.Fields("--broker-list a:1 --topic t --group-id g " + c.args))
		if err != nil {
			t.Fatal(err)
		}
		plan, err := p.plan(env, given)
		if err != nil {
			t.Errorf("%q: %v", c.args, err)
			continue
		}
		if got := plan.props[c.key]; got != c.want {
			t.Errorf("%q: %s is %q, want %q", c.args, c.key, got, c.want)
		}
		if got := plan.props["bootstrap.servers"]; got != "a:1" {
			t.Errorf("%q: bootstrap.servers is %q, want a:1", c.args, got)
		}
	}
}

func TestVerifiableProducerPlan(t *testing.T) {
	env, _, _ := clitest.Env("")
	p := newVerifiableProducerArgs()
	given, err := p.Parse(strings.Fields(
		"--bootstrap-server a:1 --topic t --max-messages 9 --value-prefix 3 --repeating-keys 2 --message-create-time 5 --acks 0"))
	if err != nil {
		t.Fatal(err)
	}
	plan, err := p.plan(env, given)
	if err != nil {
		t.Fatal(err)
	}
	if plan.maxMessages != 9 {
		t.Errorf("the plan has %d messages, want 9", plan.maxMessages)
	}
	if plan.prefix != "3." {
		t.Errorf(`the prefix is %q, want "3."`, plan.prefix)
	}
	if plan.repeatingKeys != 2 {
		t.Errorf("the plan has %d repeating keys, want 2", plan.repeatingKeys)
	}
	if want := time.UnixMilli(5); !plan.createTime.Equal(want) {
		t.Errorf("the create time is %v, want %v", plan.createTime, want)
	}
	for _, key := range []string{"acks", "retries"} {
		if got := plan.props[key]; got != "0" {
			t.Errorf("%s is %q, want 0", key, got)
		}
	}
}

func TestCommitFailure(t *testing.T) {
	resp := kmsg.NewPtrOffsetCommitResponse()
	topic := kmsg.NewOffsetCommitResponseTopic()
	topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitResponseTopicPartition{},
		kmsg.OffsetCommitResponseTopicPartition{ErrorCode: 22})
	resp.Topics = append(resp.Topics, topic)
	if err := commitFailure(resp, nil); java.ExceptionClass(err) != java.ErrorsPackage+"IllegalGenerationException" {
		t.Errorf("%v", err)
	}
	if err := commitFailure(nil, kerr.FencedInstanceID); java.ExceptionClass(err) != java.ErrorsPackage+"FencedInstanceIdException" {
		t.Errorf("%v", err)
	}
	if err := commitFailure(kmsg.NewPtrOffsetCommitResponse(), nil); err != nil {
		t.Error(err)
	}
}
