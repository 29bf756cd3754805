package topics

import (
	"fmt"
	"strings"
	"testing"
)

func TestPartitionRules(t *testing.T) {
	for rules, want := range map[string]string{
		"mail":         "mail-0 mail-1 mail-2",
		"mail:1":       "mail-1",
		"mail:1-":      "mail-1 mail-2",
		"mail:-2":      "mail-0 mail-1",
		"mail:0-2":     "mail-0 mail-1",
		"mail:1-1":     "",
		":2":           "mail-2 post-2",
		"post:0,mail:": "mail-0 mail-1 mail-2 post-0",
		".*:1":         "mail-1 post-1",
	} {
		f, err := parsePartitionRules(rules)
		if err != nil {
			t.Fatalf("%s: %v", rules, err)
		}
		var got []string
		for _, topic := range []string{"mail", "post"} {
			for p := range int32(3) {
				if f(topic, p) {
					got = append(got, fmt.Sprintf("%s-%d", topic, p))
				}
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: %v, want %s", rules, got, want)
		}
	}
	for _, rules := range []string{"mail:x", "a:1:2", "mail:99999999999", "mail:1-2-3"} {
		if _, err := parsePartitionRules(rules); err == nil {
			t.Errorf("%q is accepted", rules)
		}
	}
}
