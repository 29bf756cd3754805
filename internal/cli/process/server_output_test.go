package process

import (
	"fmt"
	"strings"
	"testing"
)

func TestServerOutputIsNotBuffered(t *testing.T) {
	var out strings.Builder
	env := &Env{Stdout: newOutputBuffer(&out)}
	env.RunsServer()
	fmt.Fprint(env.Stdout, "Denied")
	if out.String() != "Denied" {
		t.Errorf("got %q immediately after the write, want Denied", out.String())
	}
}
