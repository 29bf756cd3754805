package doctor

import (
	"testing"

	"github.com/brolga-io/brolga/internal/cli/clitest"
)

func TestMain(m *testing.M) { clitest.Main(m) }
