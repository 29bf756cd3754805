package messages

import (
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/brolga-io/brolga/internal/cli/clitest"
)

func TestProducerClasses(t *testing.T) {
	t.Parallel()
	produce := func(property string) (code int, stderr string, counts []int64) {
		c, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(3, "t"))
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		env, _, output := clitest.Env("a\nb\nc\nd\ne\nf\n")
		code = RunConsoleProducer(env, []string{"--topic", "t", "--bootstrap-server", c.ListenAddrs()[0], "--command-property", property})
		for partition := range int32(3) {
			counts = append(counts, c.PartitionInfo("t", partition).HighWatermark)
		}
		slices.Sort(counts)
		return code, output.String(), counts
	}
	for _, c := range []struct {
		property, stderr string
		code             int
		counts           []int64
	}{
		{"partitioner.class=", "", 0, []int64{0, 0, 6}},
		{"partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner", "", 0, []int64{2, 2, 2}},
		{"partitioner.class=com.example.Custom", "Invalid value com.example.Custom for configuration partitioner.class", 1, []int64{0, 0, 0}},
		{"interceptor.classes=com.example.Audit", "Ignoring interceptor.classes", 0, []int64{0, 0, 6}},
	} {
		code, stderr, counts := produce(c.property)
		if code != c.code {
			t.Errorf("%s: exit code %d, want %d: %s", c.property, code, c.code, stderr)
		}
		if !slices.Equal(counts, c.counts) {
			t.Errorf("%s: the partitions got %v records, want %v", c.property, counts, c.counts)
		}
		if !strings.Contains(stderr, c.stderr) || (c.stderr == "" && stderr != "") {
			t.Errorf("%s: stderr is %q, want %q", c.property, stderr, c.stderr)
		}
	}
}
