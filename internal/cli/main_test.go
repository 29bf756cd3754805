package cli

import (
	"os"
	"os/signal"
	"testing"

	"github.com/brolga-io/brolga/internal/launch/proctest"
)

func TestMain(m *testing.M) {
	// A shell starts background processes with SIGINT ignored. Listening for it restores the
	// default for child processes.
	signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	proctest.Main(m)
}
