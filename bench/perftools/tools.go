package perftools

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/brolga-io/brolga/bench/brokers"
	"github.com/brolga-io/brolga/bench/load"
	"github.com/brolga-io/brolga/bench/machine"
	"github.com/brolga-io/brolga/bench/workload"
)

// toolTimeout only catches a hang.
const toolTimeout = 10 * time.Minute

// Tools runs Kafka's Java tools. Their settings are the defaults, which include acks=all.
type Tools struct {
	jars, logging string
	cpus          []int
	brokerCPU     int

	payloadFile string // has one record value per line
	Records     int    // per run
}

// NewTools adds the flags of the tools to a set. Call Prepare after parsing them.
func NewTools(flags *flag.FlagSet) *Tools {
	t := &Tools{}
	flags.StringVar(&t.jars, "tools", "test/e2e/compat/java/target/tools", "directory of the Kafka tool JARs")
	flags.StringVar(&t.logging, "tools-logging", "test/e2e/compat/java/log4j2-tools.xml", "Log4j configuration for the Kafka tools")
	flags.IntVar(&t.Records, "records", 2_000_000, "records of 1 KB per run of a Kafka tool")
	return t
}

// Prepare divides the cores between the broker and the tools, and writes the producer's records to a file in dir.
func (t *Tools) Prepare(dir string) error {
	if _, err := os.Stat(t.jars); err != nil {
		return fmt.Errorf("failed to find Kafka's tools: %w (run make deps DEPS=kafka)", err)
	}
	var err error
	if t.brokerCPU, t.cpus, err = machine.DivideCores(); err != nil {
		return err
	}

	t.payloadFile = filepath.Join(dir, "records.json")
	return os.WriteFile(t.payloadFile, bytes.Join(workload.Documents(), []byte("\n")), 0o600)
}

// OnItsCore returns k as a single broker on the core that the tools do not use.
func (t Tools) OnItsCore(k brokers.Kind) brokers.Kind {
	return k.WithSharedSettings(1).OnCPU(t.brokerCPU)
}

// toolRun describes one run of a tool.
type toolRun struct {
	rate        float64 // records per second, as the tool reports it
	utilization float64 // the tool's CPU time divided by its running time, so 1 is one busy core
}

// produce runs kafka-producer-perf-test without a throttle.
func (t Tools) produce(ctx context.Context, addr, compression string) (toolRun, error) {
	return t.run(ctx, parseProducerSummary, "ProducerPerformance", addr,
		"--throughput", "-1", "--payload-file", t.payloadFile, "--command-property", "compression.type="+compression)
}

// consume runs kafka-consumer-perf-test, which reads the topic from its beginning in a new group.
func (t Tools) consume(ctx context.Context, addr string) (toolRun, error) {
	return t.run(ctx, parseConsumerSummary, "ConsumerPerformance", addr, "--hide-header")
}

// run fails unless the tool has processed all records. The tools exit with 0 even after a failed request or a timeout.
func (t Tools) run(ctx context.Context, parse func(line string) (summary, bool), class, addr string, args ...string) (toolRun, error) {
	ctx, cancel := context.WithTimeout(ctx, toolTimeout)
	defer cancel()

	// The language selects the decimal separator of the output.
	java := []string{"java", "-Xmx512M", "-Duser.language=en", "-Dlog4j2.configurationFile=" + t.logging,
		"-cp", filepath.Join(t.jars, "*"), "org.apache.kafka.tools." + class}
	common := []string{"--bootstrap-server", addr, "--topic", load.Topic, "--num-records", strconv.Itoa(t.Records)}
	command := machine.OnCPUs(t.cpus, slices.Concat(java, common, args))
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)

	began := time.Now()
	output, err := cmd.CombinedOutput()
	if err != nil {
		return toolRun{}, fmt.Errorf("%s: %w: %s", class, err, output)
	}
	elapsed := time.Since(began)

	lines := strings.Split(strings.TrimSpace(string(output)), "\n")
	total, ok := parse(lines[len(lines)-1])
	if !ok || total.records < t.Records {
		return toolRun{}, fmt.Errorf("%s did not report %d records: %s", class, t.Records, output)
	}

	cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return toolRun{rate: total.rate, utilization: cpu.Seconds() / elapsed.Seconds()}, nil
}

// summary holds the totals from the last line of a tool's output.
type summary struct {
	records int
	rate    float64 // records per second
}

// producerSummary does not match the progress lines, which have no percentiles.
var producerSummary = regexp.MustCompile(`^(\d+) records sent, (\S+) records/sec .* 99\.9th\.$`)

func parseProducerSummary(line string) (summary, bool) {
	match := producerSummary.FindStringSubmatch(line)
	if match == nil {
		return summary{}, false
	}
	return newSummary(match[1], match[2])
}

// parseConsumerSummary returns the rate that excludes the time to join the group.
func parseConsumerSummary(line string) (summary, bool) {
	const records, fetchRate = 4, 9 // data.consumed.in.nMsg and fetch.nMsg.sec

	fields := strings.Split(line, ", ")
	if len(fields) != fetchRate+1 {
		return summary{}, false
	}
	return newSummary(fields[records], fields[fetchRate])
}

func newSummary(recordsText, rateText string) (summary, bool) {
	records, recordsErr := strconv.Atoi(recordsText)
	rate, rateErr := strconv.ParseFloat(rateText, 64)
	return summary{records: records, rate: rate}, recordsErr == nil && rateErr == nil
}
