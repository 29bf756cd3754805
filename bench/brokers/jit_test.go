package brokers

import "testing"

func TestCompilerSeconds(t *testing.T) {
	const rest = " S 1 2 3 0 -1 4194368 100 0 0 0 1234 66 0 0 20 0 70 0"
	if got, ok := compilerSeconds("42 (C2 CompilerThre)" + rest); !ok || got != 13 {
		t.Errorf("got %v, %t; want 13 s", got, ok)
	}
	for _, stat := range []string{"42 (data-plane-kafk)" + rest, "42 (C1 CompilerThre) S 1", ""} {
		if _, ok := compilerSeconds(stat); ok {
			t.Errorf("%q was counted", stat)
		}
	}
}
