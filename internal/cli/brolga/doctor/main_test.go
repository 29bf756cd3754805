package doctor

import (
	"testing"

	"github.com/brolga-io/brolga/internal/cli/native"
	"github.com/brolga-io/brolga/internal/cli/process"
	"github.com/brolga-io/brolga/internal/launch/proctest"
)

func TestMain(m *testing.M) { proctest.Main(m) }

func runCommand(env *process.Env, args []string) int { return native.Run(env, Command(env), args) }
