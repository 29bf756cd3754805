package admin

import (
	"bytes"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/cli/process"
)

func TestOnlyYesConfirmsAPlan(t *testing.T) {
	for _, c := range []struct {
		input             string
		terminal, proceed bool
	}{{"y\n", true, true}, {" YES \n", true, true}, {"\n", true, false}, {"", true, false}, {"no\n", true, false}, {"y\n", false, false}} {
		env := process.SystemEnv()
		env.Stdin, env.Stdout, env.Console = strings.NewReader(c.input), new(bytes.Buffer), c.terminal
		process.Run(env, func(env *process.Env) int {
			if err := Confirm(t.Context(), env, false, "Proceed?"); (err == nil) != c.proceed {
				t.Errorf("%+v: %v", c, err)
			}
			return 0
		})
	}
}
