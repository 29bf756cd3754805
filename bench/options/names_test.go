package options

import "testing"

func TestRowSelection(t *testing.T) {
	for _, test := range []struct {
		name, row string
		want      bool
	}{
		{"fetch-tail", "fetch-tail", true}, {"fetch", "fetch-tail", true}, {"fetch-tail", "fetch-tail-10-consumers", true},
		{"group-100", "group-1000-join-cpu", false}, {"tail", "fetch-tail", false}, {"fetch-tail", "fetch", false},
		{"", "startup", false},
	} {
		if got := matchesRow(test.name, test.row); got != test.want {
			t.Errorf("matchesRow(%q, %q) = %t", test.name, test.row, got)
		}
	}
}
