package server

import (
	"bytes"
	"io"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/process"
)

func TestServerLogIsNotBuffered(t *testing.T) {
	var out bytes.Buffer
	env := process.SystemEnv()
	env.Stdout = &out
	env.Server = func(_ []string, stdout, _ io.Writer) int {
		if _, err := io.WriteString(stdout, "line\n"); err != nil || out.String() != "line\n" {
			t.Errorf("stdout has %q: %v", out.String(), err)
		}
		return 0
	}
	process.Run(env, func(env *process.Env) int { return RunStart(env, []string{"server.properties"}) })
}
