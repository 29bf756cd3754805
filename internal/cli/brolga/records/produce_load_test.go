package records

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brolga-io/brolga/embedded"
	"github.com/brolga-io/brolga/internal/base/sched/waittest"
	"github.com/brolga-io/brolga/internal/cli/clitest"
)

// create creates a topic with one partition, and configs of the form name=value.
func (c cluster) create(topic string, settings ...string) {
	c.Helper()
	configs := map[string]*string{}
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		configs[name] = &value
	}

	client, err := kgo.NewClient(kgo.SeedBrokers(c.broker.Addrs()...))
	if err != nil {
		c.Fatal(err)
	}
	defer client.Close()
	if _, err := kadm.NewClient(client).CreateTopic(c.Context(), 1, 1, configs, topic); err != nil {
		c.Fatal(err)
	}
	c.eventuallyWritable(topic)
}

func (c cluster) eventuallyWritable(topic string) {
	c.Helper()
	waittest.Eventually(c.T, func() error {
		if env, _, errs := clitest.Env(""); c.execute(env, "produce "+topic) != 0 {
			return fmt.Errorf("%s", errs)
		}
		return nil
	})
}

// runFile runs a command on a regular file whose first line has already been read, and returns its exit code and standard error.
func (c cluster) runFile(line, text string) (int, string) {
	c.Helper()
	const header = "header\n"
	path := filepath.Join(c.TempDir(), "input")
	if err := os.WriteFile(path, []byte(header+text), 0o600); err != nil {
		c.Fatal(err)
	}
	file, err := os.Open(path)
	if err != nil {
		c.Fatal(err)
	}
	defer file.Close()
	file.Seek(int64(len(header)), io.SeekStart)

	env, _, errs := clitest.Env("")
	env.Stdin = file
	return c.execute(env, line), errs.String()
}

// incompressible returns text that takes at least size bytes, however it is compressed.
func incompressible(size int) string {
	noise := make([]byte, size)
	rand.Read(noise)
	return base64.StdEncoding.EncodeToString(noise)
}

func TestProduceRefusesARecordThatIsPastTheRetention(t *testing.T) {
	t.Parallel()
	c := start(t, "t")
	const old = `{"key":"k","value":"v","timestamp":1000}`
	c.run("produce t --input json", old, 1, "line 1.*retention.ms=604800000.*--new-timestamps.*--allow-expired")
	c.prints("consume t", "")
	c.run("produce t --input json --new-timestamps", old, 0, silent)
	c.run("produce t --input json --allow-expired", old, 0, silent)
	c.run("produce t --input json", `{"value":"v","timestamp":-1}`, 0, silent)

	for i, exempt := range []string{"retention.ms=-1", "cleanup.policy=compact", "message.timestamp.type=LogAppendTime"} {
		c.create(fmt.Sprint("exempt", i), exempt)
		c.run(fmt.Sprint("produce --input json exempt", i), old, 0, silent)
	}
	c.create("both", "cleanup.policy=compact,delete")
	c.run("produce both --input json", old, 1, "retention")

	if _, err := c.broker.Inject(embedded.Fault{API: "DescribeConfigs", Error: "TOPIC_AUTHORIZATION_FAILED"}); err != nil {
		t.Fatal(err)
	}
	c.run("produce t --input json", old, 0, silent)
}

func TestProduceRefusesATimestampThatTheBrokerWouldReject(t *testing.T) {
	t.Parallel()
	c := start(t)
	c.create("t", "message.timestamp.before.max.ms=1000000000000")
	c.create("appended", "message.timestamp.before.max.ms=1000000000000", "message.timestamp.type=LogAppendTime")

	for config, record := range map[string]string{
		"before": `{"value":"v","timestamp":1000}`, "after": `{"value":"v","timestamp":4000000000000}`,
	} {
		c.run("produce t --input json --allow-expired", record, 1, "message.timestamp."+config+".max.ms.*--new-timestamps")
		c.run("produce t --input json --new-timestamps", record, 0, silent)
		c.run("produce appended --input json", record, 0, silent)
	}
}

func TestAFileIsCheckedBeforeTheFirstWrite(t *testing.T) {
	t.Parallel()
	c := start(t)
	c.create("t", "cleanup.policy=compact,delete", "max.message.bytes=1000")

	const good = `{"key":"k","value":"v"}` + "\n"
	for reason, bad := range map[string]string{
		"--repartition": `{"key":"k","value":"v","partition":4}`,
		"retention":     `{"key":"k","value":"v","timestamp":1000}`,
		"after.max.ms":  `{"key":"k","value":"v","timestamp":4000000000000}`,
		"no key":        `{"value":"v"}`,
		"maximum size":  `{"key":"k","value":"` + incompressible(5000) + `"}`,
		"line 3":        `{`,
	} {
		if code, errs := c.runFile("produce t --input json", good+good+bad); code != 1 || !strings.Contains(errs, reason) {
			t.Errorf("got exit code %d, want 1 and %q:\n%s", code, reason, errs)
		}
	}
	c.prints("consume t", "")

	compressible := strings.Repeat("a", 5000)
	if code, errs := c.runFile("produce t --key k", "1\n"+compressible+"\n3\n"); code != 0 {
		t.Fatal(errs)
	}
	c.prints("consume t --format %v;", "1;"+compressible+";3;")
}

func TestAStreamThatFailsSaysHowToContinue(t *testing.T) {
	t.Parallel()
	c := start(t, "t")
	c.run("produce t --key-separator :", "a:1\n\nb:2\nc\nd:4\n", 1, "line 4.*were written: sed '1,3d'.*this command's input.*UTF-16")
	c.run("produce t --input array --key-field id", `[{"id":1},{"id":2},{}]`, 1, "Elements 1 to 2 of this command's input were written")

	var gaps progress
	for i, written := range []bool{true, true, false, true, false, false, true, true} {
		gaps.add(i+1, written)
	}
	if got := gaps.advice(); !strings.Contains(got, "sed '1,2d;4,4d;7,8d'") {
		t.Errorf("after one partition has failed: %s", got)
	}
}
