package lab

import (
	_ "embed"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/launch/proctest"
	"github.com/brolga-io/brolga/test/framework/harness"
)

//go:embed testdata/opticks.txt
var opticks string

// lines returns the first n lines of the text, or all if n is 0.
func lines(n int) []string {
	all := strings.Split(strings.TrimSuffix(opticks, "\n"), "\n")
	if n == 0 {
		n = len(all)
	}
	return all[:n]
}

func TestMain(m *testing.M) { proctest.Main(m) }

// runPartsCAndD runs the command line and consumer group parts on a new broker and returns the
// transcript.
func runPartsCAndD(t *testing.T, tools harness.Tools) []step {
	d := &session{T: t, broker: harness.Start(t, "log.retention.ms=-1"), tools: tools}
	commandLine(d)
	committedOffsets(d)
	resets(d)
	return d.steps
}

func TestCommandLineAndConsumerGroups(t *testing.T) {
	t.Parallel()
	runPartsCAndD(t, harness.BrolgaTools())
}
