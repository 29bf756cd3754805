package rerun

import (
	"os"
	"testing"
)

// once reports whether the scenario is selected and this is its first run.
func once(scenario string) bool {
	return os.Getenv("SCENARIO") == scenario && os.Mkdir(os.Getenv("MARKER"), 0o700) == nil
}

func TestMain(m *testing.M) {
	if once("setup fails") {
		os.Exit(1)
	}
	code := m.Run()
	if once("teardown fails") {
		code = 1
	}
	os.Exit(code)
}

func TestScenario(t *testing.T) {
	switch {
	case os.Getenv("SCENARIO") == "always fails", once("fails once"):
		t.Run("subtest", func(t *testing.T) { t.Fail() })
	case once("exits"):
		os.Exit(1)
	case once("panics"):
		panic("once")
	}
}
