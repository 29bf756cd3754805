package balancer

import (
	"strings"
	"testing"
)

func TestOverridesRestoreOnlyTheirOwnChanges(t *testing.T) {
	// An event is the value that the job wants, or "=" and the value that an operator sets. The config is checked after each.
	for name, c := range map[string]struct {
		override func(current, record, wanted string) (string, string)
		events   [][2]string
	}{
		"rate that was unset":     {overrideNumber, [][2]string{{"5", "5"}, {"5", "5"}, {"", ""}}},
		"earlier rate":            {overrideNumber, [][2]string{{"=9", "9"}, {"5", "5"}, {"6", "6"}, {"", "9"}}},
		"earlier, equal rate":     {overrideNumber, [][2]string{{"=5", "5"}, {"5", "5"}, {"", "5"}}},
		"rate set meanwhile":      {overrideNumber, [][2]string{{"=9", "9"}, {"5", "5"}, {"=7", "7"}, {"5", "7"}, {"", "7"}}},
		"rate set by both":        {overrideNumber, [][2]string{{"5", "5"}, {"=7", "7"}, {"6", "6"}, {"", "7"}}},
		"rate deleted meanwhile":  {overrideNumber, [][2]string{{"=9", "9"}, {"5", "5"}, {"=", ""}, {"5", "5"}, {"", ""}}},
		"list that was unset":     {overrideList, [][2]string{{"0:1,0:2", "0:1,0:2"}, {"1:1", "1:1"}, {"", ""}}},
		"earlier list":            {overrideList, [][2]string{{"=0:1,3:3", "0:1,3:3"}, {"0:1,0:2", "0:1,3:3,0:2"}, {"", "0:1,3:3"}}},
		"wildcard":                {overrideList, [][2]string{{"=*", "*"}, {"0:1", "*"}, {"", "*"}}},
		"list replaced meanwhile": {overrideList, [][2]string{{"0:1", "0:1"}, {"=3:3", "3:3"}, {"0:1", "3:3,0:1"}, {"", "3:3"}}},
	} {
		var value, record string
		for i, event := range c.events {
			if set, byOperator := strings.CutPrefix(event[0], "="); byOperator {
				value = set
			} else {
				value, record = c.override(value, record, event[0])
			}
			if value != event[1] {
				t.Errorf("%s, event %d: the config is %q, want %q", name, i, value, event[1])
			}
		}
		if record != "" {
			t.Errorf("%s: the override %q is left", name, record)
		}
	}
}
